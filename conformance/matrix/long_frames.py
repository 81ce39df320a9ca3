"""The port in Python and each Rust driver prove a message of 60 kB to each other, over a Noise link on loopback.

No packet holds such a message, so both ends need long frames. Each of the two dials once. Ends with 1 unless every
message is proven and received whole.
"""

from __future__ import annotations

import secrets
import sys
from contextlib import ExitStack
from functools import partial

from seats import Failure, Python, Seat, Smol, Tom, linked, report

LENGTH = 60_000


def prove(sender: Seat, recipient: Seat) -> None:
    text = secrets.token_hex(LENGTH // 2)
    sender.say(recipient.address, text)
    if recipient.hear(text) != sender.address:
        raise Failure("the message has another sender")


def play(dialling: type[Seat], dialled: type[Seat]) -> None:
    with ExitStack() as ends:
        b = dialled()
        ends.callback(b.end)
        a = dialling(b.place, b.address)
        ends.callback(a.end)
        linked(a, b)
        prove(a, b)
        prove(b, a)


def main() -> int:
    pairs: list[tuple[type[Seat], type[Seat]]] = [(Python, Tom), (Tom, Python), (Python, Smol), (Smol, Python)]
    results = [report(f"60 kB each way: {a.name} dials {b.name}", partial(play, a, b)) for a, b in pairs]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
