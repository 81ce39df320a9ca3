"""Nodes of several drivers on loopback, each a process, that are talked with in one way."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from checks.process import Failure, Process, expect, wait_for

PATIENCE = 30  # seconds, for anything to happen
HERE = ["--listen", "127.0.0.1:0"]
PORT = Path(__file__).resolve().parent.parent / "ports/python/node.py"
BUILT = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "debug"


def spawn(*command: str | Path) -> Process:
    """All programs here end with their input, and so with this process, however that ends."""
    return Process(*command, patience_s=PATIENCE)


class Chat:
    """A node whose command `chat` is all there is to it."""

    command: list[str | Path]
    subcommand = ["chat"]

    def __init__(self, relay: str | None = None, to: str | None = None) -> None:
        peer = [] if relay is None else ["--peer", relay]
        self._node = spawn(*self.command, *HERE, *peer, *self.subcommand, *([] if to is None else [to]))
        self.place = self._node.wait_for_line("^tom1.*@")
        self.address = self.place.split("@")[0]
        self._said = 0

    def say(self, _to: str, text: str) -> None:
        """Until it is proven delivered. To whom it knows."""
        self._said += 1
        self._node.write_line(text)
        self._node.wait_for_line("^delivered$", self._said)

    def hear(self, text: str) -> str:
        """Who wrote this; until its application has it."""
        return self._node.wait_for_line(f"^tom1.*: {text}$").split(":")[0]

    def end(self) -> None:
        self._node.end()


class Smol(Chat):
    """Rust on smol, over Noise."""

    name = "tom-smol"
    command = [BUILT / "tom-smol"]


class Python(Chat):
    """The port in Python, over Noise."""

    name = "python"
    command = [sys.executable, PORT, "--closed"]

    def meet(self, peer: str) -> None:
        """Until there is a link."""
        self._node.wait_for_line(f"^linked to {peer}$")


class C(Chat):
    """The example `chat` of the C library, over Noise."""

    name = "c"
    command = [BUILT / "tom-c-chat", "--closed"]
    subcommand = []

    def meet(self, peer: str) -> None:
        """Until there is a link."""
        self._node.wait_for_line(f"^linked to {peer}$")


class Wheel(Python):
    """The example `chat` of the Python package, over QUIC and Noise."""

    name = "wheel"
    command = [BUILT.parent / "wheel/venv/bin/python", PORT.parents[3] / "bindings/python/examples/chat.py", "--closed"]
    subcommand = []


class Tom:
    """Rust on tokio, over QUIC and Noise: a node, and commands that talk with it."""

    name = "tom"
    alone = ["--closed"]  # its options without a relay

    def __init__(self, relay: str | None = None, _to: str | None = None, *options: str) -> None:
        self._dir = tempfile.TemporaryDirectory(prefix="tom-")
        peer = self.alone if relay is None else ["--peer", relay]
        node = ["node", "--with-parent", "--link", "quic,noise", *options]
        self._node = spawn(*self._tom(), "--json", *node, *HERE, *peer)
        self.place = self._node.ready()["noise"]
        self.address = self.place.split("@")[0]
        self._ears = spawn(*self._tom(), "listen")

    def _tom(self) -> list[str | Path]:
        return [BUILT / "tom", "--data", self._dir.name]

    def say(self, to: str, text: str) -> None:
        send = subprocess.run([*self._tom(), "send", "--wait", str(PATIENCE), to, text], capture_output=True, text=True)
        expect(send.returncode == 0, send.stdout + send.stderr)

    def hear(self, text: str) -> str:
        return self._ears.wait_for_line(f"^tom1.*: {text}$").split(":")[0]

    def meet(self, peer: str) -> None:
        self.until(f"link to {peer}", lambda status: any(link["peer"] == peer for link in status["links"]))

    def until(self, what: str, shows: Callable[[Any], bool]) -> None:
        """Waits for its status to show something."""
        wait_for(what, lambda: shows(self._status()), PATIENCE, pause_s=0.05)

    def _status(self) -> Any:
        return json.loads(subprocess.run([*self._tom(), "--json", "status"], capture_output=True, check=True).stdout)

    def end(self) -> None:
        self._ears.end()
        self._node.end()
        self._dir.cleanup()


Seat = Smol | Python | Tom


def linked(one: Seat, other: Seat) -> None:
    """Until there is a link between them. `tom-smol` does not tell of its links: the other one does."""
    if isinstance(one, Smol):
        one, other = other, one
    assert not isinstance(one, Smol)
    one.meet(other.address)


def report(row: str, play: Callable[[], None]) -> bool:
    """Plays a row, and prints and returns whether all of it was proven."""
    try:
        play()
    except Failure as why:
        print(why, file=sys.stderr)
        print(f"{row}: MISSING", flush=True)
        return False
    print(f"{row}: proven", flush=True)
    return True
