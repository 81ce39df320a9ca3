"""`tom`, `tom-smol` and the bindings tell their peers when they stop (NLK-48).

The peer is the port in Python, outside the open network. It would take a minute to notice mere silence.
"""

from __future__ import annotations

import sys
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from members import JavaScript
from seats import BUILT, HERE, PATIENCE, C, Python, Smol, Wheel, report, spawn


def play(command: Sequence[str | Path]) -> None:
    with ExitStack() as ends:
        peer = spawn(*Python.command, *HERE, "chat")
        ends.callback(peer.end)
        place = peer.wait_for_line("^tom1.*@")
        folder = ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))
        node = spawn(*(str(word).format(peer=place, folder=folder) for word in command))
        ends.callback(node.end)
        peer.wait_for_line("^linked to ")
        node.end(PATIENCE)
        peer.wait_for_line("^no link to ")


def main() -> int:
    tom = [str(BUILT / "tom"), "--data", "{folder}", "node", "--with-parent", "--no-lan", "--no-port-mapping"]
    linked = [*HERE, "--peer", "{peer}"]
    commands: dict[str, Sequence[str | Path]] = {
        "tom": [*tom, *linked],
        "tom without QUIC": [*tom, "--link", "noise", *linked],
        "tom-smol": [*Smol.command, *linked, "chat"],
        "C": [*C.command, *linked],
        "Python": [*Wheel.command, *linked],
        "JavaScript": [*JavaScript.command, *HERE, "--join", "tom://{peer}"],
    }
    results = [report(f"{name} says that it stops", partial(play, command)) for name, command in commands.items()]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
