"""Nodes in Rust, C, Python and JavaScript join by each other's invites, and prove messages of 60 kB in every order.

They have their default settings, except that they listen on loopback and ask no router or local network. In each order
the first and the last join by the invite of the one in the middle. The first writes to the last, and the last and
the middle one write to each other. Ends with 1 unless every message is proven and received whole.
"""

from __future__ import annotations

import json
import secrets
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from functools import partial
from itertools import permutations
from pathlib import Path

from seats import BUILT, HERE, PATIENCE, Failure, Wheel, report, spawn

LENGTH = 60_000


class Chat:
    """An example `chat`. It writes to one recipient, which is fixed at its start."""

    command: list[str]

    def __init__(self, ends: ExitStack, invite: str | None, to: str | None) -> None:
        self._node = spawn(*self.command, *HERE, *(["--join", invite] if invite else []), *([to] if to else []))
        ends.callback(self._node.end)
        self.address = self._node.wait_for_line("^tom1.*@").split("@")[0]
        self.invite = self._node.wait_for_line("^tom://")

    def say(self, _to: str, text: str) -> None:
        self._node.write_line(text)
        self._node.wait_for_line("^delivered$")

    def hear(self, sender: str) -> str:
        return self._node.wait_for_line(f"^{sender}: ").split(": ")[1]


class C(Chat):
    command = [str(BUILT / "tom-c-chat")]


class Python(Chat):
    command = [str(part) for part in Wheel.command if part != "--closed"]


class JavaScript(Chat):
    command = ["node", str(Path(__file__).parents[2] / "bindings/js/examples/chat.js")]


class Rust:
    """`tom node`, and the commands that talk with it."""

    def __init__(self, ends: ExitStack, invite: str | None, _to: str | None) -> None:
        self._tom = [str(BUILT / "tom"), "--data", ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))]
        options = [*HERE, "--no-lan", "--no-port-mapping", *(["--join", invite] if invite else [])]
        node = spawn(*self._tom, "--json", "node", "--with-parent", *options)
        ends.callback(node.end)
        self.address = node.ready()["peer"].split("@")[0]
        self.invite = json.loads(self._run("--json", "invite"))["invite"]
        self._ears = spawn(*self._tom, "--json", "listen")
        ends.callback(self._ears.end)

    def _run(self, *arguments: str) -> str:
        command = subprocess.run([*self._tom, *arguments], capture_output=True, text=True)
        if command.returncode != 0:
            raise Failure(command.stdout + command.stderr)
        return command.stdout

    def say(self, to: str, text: str) -> None:
        self._run("send", "--wait", str(PATIENCE), to, text)

    def hear(self, sender: str) -> str:
        return str(json.loads(self._ears.wait_for_line(f'"from":"{sender}"'))["text"])


Member = C | JavaScript | Python | Rust


def prove(sender: Member, recipient: Member) -> None:
    text = secrets.token_hex(LENGTH // 2)
    sender.say(recipient.address, text)
    if recipient.hear(sender.address) != text:
        raise Failure("the message has changed")


def play(first: type[Member], middle: type[Member], last: type[Member]) -> None:
    with ExitStack() as ends:
        host = middle(ends, None, None)
        recipient = last(ends, host.invite, host.address)
        sender = first(ends, host.invite, recipient.address)
        prove(sender, recipient)
        prove(recipient, host)
        prove(host, recipient)


def main() -> int:
    kinds: list[type[Member]] = [Rust, C, Python, JavaScript]
    results = [
        report(f"60 kB: {first.__name__} and {last.__name__} join {middle.__name__}", partial(play, first, middle, last))
        for first, middle, last in permutations(kinds, 3)
    ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
