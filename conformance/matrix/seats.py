"""Nodes of several drivers on loopback, each a process, that are talked with in one way."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

PATIENCE = 30  # seconds, for anything to happen
HERE = ["--listen", "127.0.0.1:0"]
PORT = Path(__file__).resolve().parent.parent / "ports/python/node.py"
BUILT = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "debug"


class Missing(Exception):
    """What did not happen in time."""


class Process:
    """A program and what it says. All here end with their input, and so with this process, however that ends."""

    def __init__(self, *command: str | Path) -> None:
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._lines: list[str] = []
        self._ended = False
        self._news = threading.Condition()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self._process.stdout or ():
            with self._news:
                self._lines.append(line.rstrip("\n"))
                self._news.notify_all()
        with self._news:
            self._ended = True
            self._news.notify_all()

    def wait(self, pattern: str, times: int = 1) -> str:
        """The line that is so many times like this."""

        def found() -> list[str]:
            return [line for line in self._lines if re.search(pattern, line)][times - 1 :]

        with self._news:
            self._news.wait_for(lambda: found() or self._ended, PATIENCE)
            if not found():
                raise Missing(f"{self._process.args}: no {pattern[:200]!r} in {[line[:200] for line in self._lines]}")
            return found()[0]

    def lines(self) -> list[str]:
        with self._news:
            return list(self._lines)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def type(self, line: str) -> None:
        """A line of input."""
        assert self._process.stdin is not None
        self._process.stdin.write(line + "\n")
        self._process.stdin.flush()

    def exit(self) -> int:
        """Its exit code, when it has done its work."""
        try:
            return self._process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            raise Missing(f"{self._process.args}: it does not end") from None

    def end(self, patience: float = 0) -> None:
        """Ends its input, and the process too if it is still there so many seconds later."""
        assert self._process.stdin is not None
        self._process.stdin.close()
        try:
            self._process.wait(patience)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


class Chat:
    """A node whose command `chat` is all there is to it."""

    command: list[str | Path]
    subcommand = ["chat"]

    def __init__(self, relay: str | None = None, to: str | None = None) -> None:
        peer = [] if relay is None else ["--peer", relay]
        self._node = Process(*self.command, *HERE, *peer, *self.subcommand, *([] if to is None else [to]))
        self.place = self._node.wait("^tom1.*@")
        self.address = self.place.split("@")[0]
        self._said = 0

    def say(self, _to: str, text: str) -> None:
        """Until it is proven delivered. To whom it knows."""
        self._said += 1
        self._node.type(text)
        self._node.wait("^delivered$", self._said)

    def hear(self, text: str) -> str:
        """Who wrote this; until its application has it."""
        return self._node.wait(f"^tom1.*: {text}$").split(":")[0]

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
        self._node.wait(f"^linked to {peer}$")


class C(Chat):
    """The example `chat` of the C library, over Noise."""

    name = "c"
    command = [BUILT / "tom-c-chat", "--closed"]
    subcommand = []

    def meet(self, peer: str) -> None:
        """Until there is a link."""
        self._node.wait(f"^linked to {peer}$")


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
        self._node = Process(*self._tom(), "--json", *node, *HERE, *peer)
        self.place = json.loads(self._node.wait("ready"))["ready"]["noise"]
        self.address = self.place.split("@")[0]
        self._ears = Process(*self._tom(), "listen")

    def _tom(self) -> list[str | Path]:
        return [BUILT / "tom", "--data", self._dir.name]

    def say(self, to: str, text: str) -> None:
        send = subprocess.run([*self._tom(), "send", "--wait", str(PATIENCE), to, text], capture_output=True, text=True)
        if send.returncode != 0:
            raise Missing(send.stdout + send.stderr)

    def hear(self, text: str) -> str:
        return self._ears.wait(f"^tom1.*: {text}$").split(":")[0]

    def meet(self, peer: str) -> None:
        self.until(f"link to {peer}", lambda status: any(link["peer"] == peer for link in status["links"]))

    def until(self, what: str, shows: Callable[[Any], bool]) -> None:
        """Waits for its status to show something."""
        until = time.monotonic() + PATIENCE
        while time.monotonic() < until:
            status = subprocess.run([*self._tom(), "--json", "status"], capture_output=True, check=True)
            if shows(json.loads(status.stdout)):
                return
            time.sleep(0.05)
        raise Missing(f"no {what}")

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
    except Missing as why:
        print(why, file=sys.stderr)
        print(f"{row}: MISSING", flush=True)
        return False
    print(f"{row}: proven", flush=True)
    return True
