"""A key that is retired, by the door's user or by a friend."""

from ..scene import Scene, restart
from ..table import situation
from ..verdicts import code_of, expect, until
from .codes import raises


@raises("retired")
def message_to_a_retired_friend(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    statement = friend.ask("sign_retirement")["statement"]
    friend.ask("retire", statement=statement, tell=[door.address])
    until("the door's proof", lambda: not friend.ask("retirements")[0]["untold"])
    restart(door)
    expect("the error of `unblock`", code_of(lambda: door.ask("unblock", address=friend.address)), "retired")
    door.ask("submit", to=friend.address, hex="00")


@situation("own key is retired at a friend")
def own_key(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    friend.ask("set_name", name="Ann", address=door.address)
    friend.ask("set_verified", address=door.address, verified=True)
    statement = door.ask("sign_retirement")["statement"]
    door.ask("retire", statement=f"My laptop is gone: {statement}.")
    until("the friend to hear", lambda: friend.ask("retirements"))
    expect("the friend's error", code_of(lambda: friend.ask("submit", to=door.address, hex="00")), "retired")
    expect("the mark", friend.ask("people")[0]["verified"], False)
