"""A folder that is opened twice, copied, or opened again."""

import shutil

from ..scene import Scene, deliver, fill_inbox, restart
from ..table import situation
from ..verdicts import PATIENCE_MS, code_of, expect


@situation("second opener is refused, and harms nothing")
def second_opener(scene: Scene) -> None:
    door = scene.door
    expect("the second start", code_of(lambda: scene.open(door.folder)), "cannot_start")
    fill_inbox(door, scene.stranger(), "proven")
    restart(door)
    expect("the inbox after a kill", door.take(), "proven")


@situation("copied folder revives no grant", c="libtom sees records and no file, so it forbids restoring a copy")
def copied_folder(scene: Scene) -> None:
    door, holder, backup = scene.door, scene.stranger(), scene.folder() / "backup"
    grant = door.ask("grant", holder=holder.address, service="web")["grant"]

    def use(grant: str) -> str | None:
        request = {"service": "web", "to": [door.invite], "grant": grant, "deadline_ms": PATIENCE_MS}
        return code_of(lambda: holder.ask("connect", **request))

    door.stop()
    shutil.copytree(door.folder, backup, ignore=lambda _, names: [it for it in names if (door.folder / it).is_socket()])
    restart(door)
    door.ask("serve", service="web")
    expect("the grant's error after a mere restart", use(grant), None)
    door.ask("revoke", grant=grant)
    expect("the revoked grant's error", use(grant), "grant_revoked")

    door.stop()
    door.folder = backup
    restart(door)
    door.ask("serve", service="web")
    expect("its error in the copy", use(grant), "grant_revoked")


@situation("restart keeps the invite")
def old_invite(scene: Scene) -> None:
    door, invite = scene.door, scene.door.invite
    door.stop()
    restart(door)
    newcomer = scene.stranger()
    expect("a newcomer's proof", newcomer.send(invite, "first"), True)
    deliver(door, newcomer, newcomer.address)


@situation("restart after a kill keeps inbox and outbox")
def waiting_mail(scene: Scene) -> None:
    door, friend = scene.door, scene.friend
    fill_inbox(door, friend, "unread")
    friend.stop()
    door.ask("submit", to=friend.invite, hex=b"unsent".hex())
    door.kill()
    friend.start()
    door.start()
    expect("the inbox", door.take(), "unread")
    message = friend.receive()
    expect("what the friend gets", (message["from"], message["text"]), (door.address, "unsent"))
