"""The nodes and folders of a situation."""

import tempfile
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path
from typing import TypeVar

from .adapters.door import Door
from .adapters.local_api import LocalApi
from .verdicts import Json, expect

D = TypeVar("D", bound=Door)
# Nobody runs a node with this address.
ABSENT = "tom1qp6jtp6720jy6hdrp5k0yjagx66p80uzpp2h3vlezpva9fz7lzkdy50y87f"


class Scene(ExitStack):
    """Closing it kills its nodes and removes their folders."""

    def __init__(self, kind: type[Door]) -> None:
        super().__init__()
        self.kind = kind
        self._root = Path(self.enter_context(tempfile.TemporaryDirectory()))

    def folder(self, config: str = "") -> Path:
        folder = Path(tempfile.mkdtemp(dir=self._root))
        if config:
            (folder / "config.toml").write_text(config + "\n")
        return folder

    def file(self) -> Path:
        folder = self.folder()
        path = folder / f"{folder.name}.txt"
        path.write_text(folder.name)
        return path

    def start(self, kind: type[D], folder: Path | None = None, **options: Json) -> D:
        node = kind(folder or self.folder(), self.folder() / "log", self, **options)
        node.start()
        return node

    def open(self, folder: Path | None = None, **options: Json) -> Door:
        """Starts a node through the door under test."""
        return self.start(self.kind, folder, **options)

    def stranger(self, **options: Json) -> LocalApi:
        """Starts a `tom node` that knows nobody."""
        return self.start(LocalApi, **options)

    @cached_property
    def door(self) -> Door:
        return self.open()

    @cached_property
    def friend(self) -> LocalApi:
        """A `tom node` that `door` has written to."""
        friend = self.stranger()
        deliver(self.door, friend)
        return friend

    def logs(self) -> str:
        return "".join(log.read_text()[-1000:] for log in self._root.glob("*/log"))


def deliver(door: Door, peer: LocalApi, to: str = "") -> Json:
    """Sends a message, by default to the peer's invite, and returns it as the peer has got it."""
    expect("the proof", door.send(to or peer.invite, "hello"), True)
    message = peer.receive()
    expect("what has arrived", (message["from"], message["text"]), (door.address, "hello"))
    return message


def fill_inbox(door: Door, sender: LocalApi, *texts: str) -> None:
    for text in texts:
        expect(f"the proof of {text!r}", sender.send(door.invite, text), True)


def restart(door: Door) -> None:
    """The old process ends first, even if its node has stopped."""
    door.kill()
    door.start()
