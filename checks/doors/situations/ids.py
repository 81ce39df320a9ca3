"""A message has one id of 32 digits, whichever door shows it. Its second half is that of its sender."""

# Covers: DRV-49

from ..scene import Scene, restart
from ..table import situation
from ..verdicts import expect


@situation("sent message has its recipient's id")
def sent(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    at_sender = door.send_for_id(friend.address, "hello")
    expect("the number of digits", len(at_sender), 32)
    expect("the id at the recipient", friend.take_id(), at_sender)


@situation("received message has its sender's id")
def received(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    first, second = (friend.send_for_id(door.address, text) for text in ("first", "second"))
    expect("the second half of the next id", second[16:], first[16:])
    expect("the id at the recipient", door.take_id(), first)
    door.stop()
    restart(door)
    expect("the id of a message from the store", door.take_id(), second)
