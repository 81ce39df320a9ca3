"""The codes of transfers."""

import subprocess
from pathlib import Path

from ..adapters.door import Door
from ..scene import Scene
from ..table import situation
from ..verdicts import Coded, Json, expect, until
from .codes import await_listed


def offer(sender: Door, recipient: Door, path: Path) -> str:
    """Returns the id that the transfer has at its recipient."""
    sender.ask("send_file", to=recipient.address, path=str(path))
    offers = until("the offer", lambda: [it for it in recipient.ask("transfers") if it.get("name") == path.name])
    return str(offers[0]["id"])


def ends_with(code: str, door: Door, do: str, **fields: Json) -> None:
    """The command waits for a transfer, and fails with it. The other doors return at once, and list it."""
    try:
        transfer = door.ask(do, **fields)
    except Coded as error:
        expect("the code", error.code, code)
    else:
        await_listed(door, "transfers", code, id=transfer["id"])


@situation("code awaits_acceptance", shared=True)
def unanswered_offer(scene: Scene) -> None:
    path = scene.file()
    offer(scene.door, scene.friend, path)
    await_listed(scene.door, "transfers", "awaits_acceptance", name=path.name)


@situation("code awaits_resume", shared=True)
def name_taken_at_the_recipient(scene: Scene) -> None:
    path = scene.file()
    transfer = offer(scene.door, scene.friend, path)
    scene.friend.ask("get_file", transfer=transfer, into=str(folder_with_other(scene, path)))
    await_listed(scene.door, "transfers", "awaits_resume", name=path.name)


@situation("code cancelled", shared=True, command="the command lists only transfers that can go on")
def declined_offer(scene: Scene) -> None:
    path = scene.file()
    transfer = offer(scene.door, scene.friend, path)
    scene.friend.ask("cancel_transfer", transfer=transfer)
    await_listed(scene.door, "transfers", "cancelled", name=path.name)


@situation("code blocked")
def offer_of_a_blocked_sender(scene: Scene) -> None:
    path = scene.file()
    offer(scene.friend, scene.door, path)
    scene.door.ask("block", address=scene.friend.address)
    await_listed(scene.door, "transfers", "blocked", name=path.name)


@situation("code unsendable", shared=True)
def link_in_a_folder(scene: Scene) -> None:
    path = scene.file()
    path.with_name("link").symlink_to(path)
    ends_with("unsendable", scene.door, "send_file", to=scene.friend.address, path=str(path.parent))


@situation("code disk", shared=True)
def folder_that_takes_no_file(scene: Scene) -> None:
    folder = scene.folder()
    # Permissions would not stop root.
    subprocess.run(["mount", "-t", "tmpfs", "-o", "ro", "none", folder], check=True)
    scene.callback(lambda: subprocess.run(["umount", "--lazy", folder], check=True))
    ends_with("disk", scene.door, "get_file", transfer=offer(scene.friend, scene.door, scene.file()), into=str(folder))


@situation("code name_taken", shared=True)
def name_taken(scene: Scene) -> None:
    path = scene.file()
    transfer = offer(scene.friend, scene.door, path)
    ends_with("name_taken", scene.door, "get_file", transfer=transfer, into=str(folder_with_other(scene, path)))


@situation("code source_changed", shared=True)
def changed_after_the_offer(scene: Scene) -> None:
    path = scene.file()
    transfer = offer(scene.friend, scene.door, path)
    path.write_text(path.read_text().upper())
    ends_with("source_changed", scene.door, "get_file", transfer=transfer, into=str(scene.folder()))


def folder_with_other(scene: Scene, path: Path) -> Path:
    """A folder in which another file has the name of this one."""
    folder = scene.folder()
    (folder / path.name).write_text("another")
    return folder
