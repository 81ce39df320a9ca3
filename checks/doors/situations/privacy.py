"""The options in a folder's `config.toml` bind whoever opens it."""

import time

from ..adapters.door import HOST, Door
from ..adapters.libraries import Classical, NodeJs
from ..scene import ABSENT, Scene, deliver, fill_inbox, restart
from ..table import situation
from ..verdicts import GLANCE_MS, Coded, Json, expect, until

NO_FOLDER = "libtom opens no folder and no socket: its program does"


def open_unless_refused(scene: Scene, config: str, **options: Json) -> Door | None:
    """Node.js lacks some options. It may refuse the folder, if it names the option."""
    try:
        return scene.open(scene.folder(config), **options)
    except Coded as error:
        if scene.kind is NodeJs and error.code == "cannot_start" and config.split()[0] in str(error):
            return None
        raise


@situation("saved hybrid-only", c=NO_FOLDER)
def hybrid_only(scene: Scene) -> None:
    door, classical = scene.open(scene.folder("hybrid-only = true")), scene.start(Classical)
    classical.ask("join", invite=door.invite)
    until("a link", lambda: classical.ask("status")["links"])
    door.ask("submit", to=classical.address, hex="00")
    until("the message to go or stall", lambda: all(it["code"] == "awaits_hybrid" for it in door.ask("outbox")))
    expect("messages held back from a classical node", len(door.ask("outbox")), 1)
    expect("the protection of a first message", deliver(door, scene.stranger())["protection"], "hybrid")


@situation("saved contacts-only", c=NO_FOLDER)
def contacts_only(scene: Scene) -> None:
    door, stranger = scene.open(scene.folder("contacts-only = true")), scene.stranger(proof_wait_ms=GLANCE_MS)
    stranger.ask("join", invite=door.invite)
    until("a link", lambda: stranger.ask("status")["links"])
    expect("a stranger's proof", stranger.send(door.address, "from a stranger"), False)
    contact = scene.stranger()
    deliver(door, contact)
    fill_inbox(door, contact, "from a contact")
    expect("the first message", door.take(), "from a contact")


@situation("saved no-store", c=NO_FOLDER)
def no_store(scene: Scene) -> None:
    if door := open_unless_refused(scene, "no-store = true"):
        door.ask("submit", to=ABSENT, hex="00")
        door.stop()
        restart(door)
        expect("the outbox after a restart", door.ask("outbox"), [])


@situation("saved advertise none", c=NO_FOLDER)
def advertise_none(scene: Scene) -> None:
    if door := open_unless_refused(scene, 'advertise = "none"'):
        peer = scene.stranger()
        deliver(door, peer)
        expect("what it advertises", door.ask("status")["candidates"], [])
        places = [place for it in peer.ask("peers") if it["address"] == door.address for place in it["at"]]
        expect("the places that its peer has learnt", places, [])


@situation("saved proxy, which is down", c=NO_FOLDER)
def proxy(scene: Scene) -> None:
    if door := open_unless_refused(scene, f'proxy = "socks5h://{HOST}:1080"'):
        peer = scene.stranger()
        door.ask("submit", to=peer.invite, hex="00")
        time.sleep(GLANCE_MS / 1000)
        expect("the peer's links", peer.ask("status")["links"], [])
        expect("messages that wait", len(door.ask("outbox")), 1)
