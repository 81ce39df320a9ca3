"""Firmware on a serial line, a node on smol as its only neighbour, and a third node on tokio beyond that.

    python3 conformance/matrix/leaf.py HOST IMAGE

The leaf writes to the third, which answers; the leaf writes again, inside the session. It ends with 0 when all was
proven to it. `HOST` runs the image and carries the packets of its line to the neighbour.
"""

from __future__ import annotations

import sys
from contextlib import ExitStack

from seats import Failure, Smol, Tom, linked, spawn


def play(host: str, image: str) -> None:
    with ExitStack() as ends:
        relay = Smol()
        ends.callback(relay.end)
        # Without a store its first answer is in session already, and need not wait for a record.
        node = Tom(relay.place, None, "--no-store")
        ends.callback(node.end)
        linked(node, relay)
        board = spawn(host, image, node.address, relay.place)
        ends.callback(board.end, 5)  # it has an emulator to end
        leaf = node.hear("a one-shot from a leaf")
        node.say(leaf, "opened, here is one in session")
        if node.hear("and one in session") != leaf or board.wait() != 0:
            raise Failure("the leaf has not all its proofs")
        print(f"leaf {leaf}: two messages there and one back over {relay.name}, all proven")


def main() -> int:
    try:
        play(*sys.argv[1:])
    except Failure as why:
        print(f"error: {why}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
