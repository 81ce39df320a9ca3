"""A message whose sender has its proof is handled, and after a clean stop only once."""

# Covers: DRV-50

from ..scene import Scene, fill_inbox, restart
from ..table import situation
from ..verdicts import expect


@situation("failing handler gets the message again", c="libtom hands a message out once in a run, and calls no handler")
def comes_again(scene: Scene) -> None:
    door = scene.door
    fill_inbox(door, scene.stranger(), "first", "second")
    door.fail()
    expect("the jobs", [door.take(), door.take()], ["first", "second"])


@situation("failing handler loses nothing in a restart")
def outlasts_a_restart(scene: Scene) -> None:
    door = scene.door
    fill_inbox(door, scene.stranger(), "first")
    door.fail()
    door.stop()
    restart(door)
    expect("the job", door.take(), "first")


@situation("failing loop loses nothing in a clean stop")
def loop_fails(scene: Scene) -> None:
    door = scene.door
    fill_inbox(door, scene.stranger(), "first", "second")
    door.fail_in_loop()
    door.stop()
    restart(door)
    expect("the jobs", [door.take(), door.take()], ["first", "second"])


@situation("clean stop runs no job twice")
def clean_stop(scene: Scene) -> None:
    door = scene.door
    fill_inbox(door, scene.stranger(), "first", "second")
    expect("the job before the stop", door.take_and_stop(), "first")
    restart(door)
    expect("the job after it", door.take(), "second")
