"""Rust and Python nodes in one ring, over sockets on loopback.

A Python node joins `tom`, and both become members. A second knows only the Python member, and has to find `tom` and make it
its other home. A third then writes to the second, and `tom` to the third.
"""

from __future__ import annotations

import sys
from contextlib import ExitStack

from seats import PORT, Failure, Python, Tom


class OpenPython(Python):
    command = [sys.executable, PORT]


class OpenTom(Tom):
    alone = ["--no-lan", "--no-port-mapping"]


def play() -> None:
    with ExitStack() as ends:

        def join(*arguments: str) -> OpenPython:
            node = OpenPython(*arguments)
            ends.callback(node.end)
            return node

        tom = OpenTom()
        ends.callback(tom.end)
        member = join(tom.place)
        tom.meet(member.address)
        b = join(member.place)
        tom.until("second member and neighbour", lambda it: min(it["network"]["size"], it["network"]["neighbours"]) >= 2)
        a = join(member.place, b.address)
        a.say(b.address, "there")
        b.hear("there")
        tom.say(a.address, "from Rust")
        a.hear("from Rust")
        print("ring: tom and python are members of one ring, and first messages are proven")


def main() -> int:
    try:
        play()
    except Failure as why:
        print(f"error: {why}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
