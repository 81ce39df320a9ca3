"""Each form of an invite, and each use of one."""

import socket
from collections.abc import Callable
from functools import partial
from urllib.parse import quote

from ..adapters.command import Command
from ..adapters.door import HOST
from ..adapters.libraries import NodeJs
from ..adapters.local_api import LocalApi
from ..scene import ABSENT, Scene, deliver
from ..table import situation
from ..verdicts import code_of, expect, until

PAGE = "https://example.org/chat/"
DEAD_PLACE = f"{HOST}:9"
Form = Callable[[LocalApi], str]


def place_of(peer: LocalApi) -> str:
    return str(peer.ask("invite")["places"][0])


FORMS: dict[str, Form] = {
    "plain": lambda peer: peer.invite,
    "pasted with brackets and line breaks": lambda peer: f" <{peer.invite[:40]}\r\n> {peer.invite[40:]}>\n",
    "in a sentence, above a signature": lambda peer: f"Here is my invite: {peer.invite}.\nAnn",
    "in a Markdown link": lambda peer: f"[{peer.invite[:20]}...]({peer.invite})",
    "in HTML": lambda peer: f'<a href="tom://{peer.address}@{DEAD_PLACE}?name=Ann&amp;at={place_of(peer)}">Ann</a>',
    "in a page's link": lambda peer: f"{PAGE}#{peer.invite}",
    "in an escaped link": lambda peer: f"{PAGE}#{quote(peer.invite, safe='')}",
    "with commas between its places": lambda peer: f"tom://{peer.address}@{DEAD_PLACE},{place_of(peer)}?name=Ann",
    "as ADDRESS@HOST:PORT": lambda peer: f"{peer.address}@{place_of(peer)}",
}
BROKEN = {
    "cut in its address": f"tom://{ABSENT[:30]}",
    "cut before its port": f"tom://{ABSENT}@{HOST}",
    "mistyped, in a link": f"{PAGE}#tom://{ABSENT[:-1]}q@{DEAD_PLACE}",
}


def names_and_reaches(form: Form, scene: Scene) -> None:
    door, peer = scene.door, scene.stranger()
    expect("the holder of a grant", door.ask("grant", holder=form(peer), service="web")["holder"], peer.address)
    deliver(door, peer, form(peer))


def is_refused(invite: str, scene: Scene) -> None:
    expect("the code of a send", code_of(lambda: scene.door.send(invite, "hello")), "bad_invite")


for name, form in FORMS.items():
    situation(f"invite {name}")(partial(names_and_reaches, form))
for name, broken in BROKEN.items():
    situation(f"invite {name}", shared=True)(partial(is_refused, broken))


@situation("address pasted with a space and a line break", shared=True)
def pasted_address(scene: Scene) -> None:
    deliver(scene.door, scene.friend, f" {scene.friend.address}\n")


@situation("invite whose only way is `via`")
def via(scene: Scene) -> None:
    relay, peer = scene.stranger(), scene.stranger()
    deliver(peer, relay)
    deliver(scene.door, peer, f"tom://{peer.address}@{DEAD_PLACE}?via={relay.address}@{place_of(relay)}")


@situation("invite to join by")
def join(scene: Scene) -> None:
    peer = scene.stranger()
    scene.door.ask("join", invite=f"{PAGE}#{peer.invite}")
    deliver(scene.door, peer, peer.address)


@situation("invite for a call, a file and a group")
def other_recipients(scene: Scene) -> None:
    door, provider, recipient, member = scene.door, scene.stranger(), scene.stranger(), scene.stranger()
    expect("the provider's answer", code_of(lambda: door.call(f"{PAGE}#{provider.invite}", "none")), "no_service")
    door.ask("send_file", to=f"{PAGE}#{recipient.invite}", path=str(scene.file()))
    until("the offer", lambda: recipient.ask("transfers"))
    door.ask("invite_member", group=door.ask("create_group", name="club")["group"], address=f"{PAGE}#{member.invite}")
    until("the invitation", lambda: member.ask("groups"))


@situation("invite for a name, a grant or a block dials nobody")
def dials_nobody(scene: Scene) -> None:
    door, peer = scene.door, scene.stranger()
    # `tom name` is the command's way to join.
    if not isinstance(door, Command):
        door.ask("set_name", address=peer.invite, name="Ben")
    door.ask("grant", holder=peer.invite, service="web")
    door.ask("block", address=peer.invite)
    # A dial would have had as long as this later one.
    deliver(door, scene.stranger())
    expect("the links of the invite's maker", peer.ask("status")["links"], [])


@situation("invite without a secret cannot be cancelled")
def has_no_secret(scene: Scene) -> None:
    door = scene.door
    code = code_of(lambda: door.ask("cancel_invite", invite=door.invite))
    expect("the code", code, "unsupported" if isinstance(door, NodeJs) else "invalid")


@situation("invite is listed and cancelled", nodejs="its own node lacks the DHT", c="libtom lacks the DHT")
def is_cancelled(scene: Scene) -> None:
    """What a cancelled invite does in a DHT is tested in tom-engine/src/tests/rendezvous/cancel.rs."""
    silent_router = scene.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    silent_router.bind(("127.0.0.1", 0))
    folder = scene.folder(f'meet = true\ndht-router = ["127.0.0.1:{silent_router.getsockname()[1]}"]')
    maker = scene.start(LocalApi, folder)
    by_text, by_id, kept = made = [maker.ask("invite") for _ in range(3)]
    maker.stop()

    door = scene.open(folder)
    expect("the list", [it["id"] for it in door.ask("invites")], [it["id"] for it in made])
    door.ask("cancel_invite", invite=f"{PAGE}#{by_text['invite']}")
    door.ask("cancel_invite", invite=by_id["id"])
    expect("the code of a repetition", code_of(lambda: door.ask("cancel_invite", invite=by_id["id"])), "not_found")
    door.kill()
    expect("the list after a crash", [it["id"] for it in scene.start(LocalApi, folder).ask("invites")], [kept["id"]])
