"""The codes of starts, messages and wrong requests."""

import socket

from ..adapters.door import HOST
from ..adapters.libraries import Classical
from ..scene import ABSENT, Scene, deliver
from ..table import situation
from ..verdicts import GLANCE_MS, code_of, until
from .codes import await_listed, raises
from .privacy import NO_FOLDER

NO_SECRET = "`tom node` takes its identity from the folder"
ONLY_STATE = "it reports the message's state, and no error"
NO_OPTION = "Node.js has no such setting"


@raises("cannot_start", c=NO_FOLDER)
def port_in_use(scene: Scene) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as other:
        other.bind((HOST, 0))
        scene.open(listen=f"{HOST}:{other.getsockname()[1]}")


@raises("other_identity", command=NO_SECRET, api=NO_SECRET, c=NO_FOLDER)
def other_secret(scene: Scene) -> None:
    first = scene.open(secret_hex="01" * 32)
    first.stop()
    scene.open(first.folder, secret_hex="02" * 32)


@raises("node_stopped", api="the connection ends with its node", c="a freed node must not be used")
def after_the_stop(scene: Scene) -> None:
    scene.door.stop()
    scene.door.call(ABSENT, "web")


@raises("no_place", nodejs=NO_OPTION, c=NO_FOLDER)
def invite_of_a_hidden_node(scene: Scene) -> None:
    scene.open(scene.folder('advertise = "none"')).ask("invite")


@raises("unsupported", nodejs=NO_OPTION, c=NO_FOLDER)
def anchor_of_a_closed_node(scene: Scene) -> None:
    scene.open(scene.folder("closed = true")).ask("anchor")


@raises("unreadable", shared=True, command="a command line that cannot be parsed gets only a text")
def unknown_request(scene: Scene) -> None:
    scene.door.ask("fly")


@raises("invalid", shared=True)
def message_to_itself(scene: Scene) -> None:
    scene.door.ask("submit", to=scene.door.address, hex="00")


@raises("bad_invite", shared=True)
def call_to_half_an_invite(scene: Scene) -> None:
    scene.door.call(f"tom://{ABSENT}@{HOST}", "web")


@raises("too_large", shared=True)
def long_message(scene: Scene) -> None:
    scene.door.send(scene.friend.invite, "x" * 65_400)


@raises("not_found", shared=True)
def port_that_is_not_open(scene: Scene) -> None:
    scene.door.ask("close_port", port="chat")


@raises("not_permitted", shared=True)
def grant_that_may_not_be_passed_on(scene: Scene) -> None:
    parent = scene.friend.ask("grant", holder=scene.door.address, service="web")["grant"]
    scene.door.ask("grant", holder=ABSENT, service="web", parent=parent)


@situation("code unproven", command=ONLY_STATE, api=ONLY_STATE, c=ONLY_STATE)
def absent_recipient(scene: Scene) -> None:
    door = scene.open(proof_wait_ms=GLANCE_MS)
    # On a slow machine the time can be up before the message is accepted, which has another code.
    until("unproven", lambda: code_of(lambda: door.send(ABSENT, "hello")) == "unproven")


@situation("code awaits_route")
def no_neighbour(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    address = friend.address
    friend.stop()
    until("the link's end", lambda: not door.ask("status")["links"])
    # The stranger's key is missing too.
    for to in (address, ABSENT):
        sent = door.ask("submit", to=to, hex="00", require_hybrid=True)
        await_listed(door, "outbox", "awaits_route", id=sent["id"])


@situation("code awaits_key", shared=True)
def hybrid_for_an_absent_recipient(scene: Scene) -> None:
    # Without a link, that would be named instead.
    deliver(scene.door, scene.friend)
    sent = scene.door.ask("submit", to=ABSENT, hex="00", require_hybrid=True)
    await_listed(scene.door, "outbox", "awaits_key", id=sent["id"])


@situation("code recalled", shared=True, command="`tom recall` prints the outcome, which is then seen")
def recalled_message(scene: Scene) -> None:
    sent = scene.door.ask("submit", to=ABSENT, hex="00")
    scene.door.ask("recall", id=sent["id"])
    await_listed(scene.door, "outcomes", "recalled", id=sent["id"])


@situation("code awaits_hybrid")
def hybrid_for_a_classical_recipient(scene: Scene) -> None:
    door, classical = scene.door, scene.start(Classical)
    door.send(classical.invite, "hello")
    sent = door.ask("submit", to=classical.address, hex="00", require_hybrid=True)
    await_listed(door, "outbox", "awaits_hybrid", id=sent["id"])


@situation("code awaits_peer", shared=True)
def closed_port(scene: Scene) -> None:
    sent = scene.door.ask("submit", to=scene.friend.address, hex="00", port="closed")
    await_listed(scene.door, "outbox", "awaits_peer", id=sent["id"])
