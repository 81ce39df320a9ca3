"""Three drivers in two languages as sender, relay and recipient, in all orders, over sockets on loopback.

A writes to B over the relay, B writes back, the two find a direct link, and the relay goes: what A writes then has no
other way. Ends with 1 unless everything was proven to its sender and read by the application it was for.
"""

from __future__ import annotations

import sys
import time
from contextlib import ExitStack
from itertools import permutations

from seats import Failure, Python, Seat, Smol, Tom, linked

ROW = "{:9} {:9} {:9} {:>9} {:>6} {:>8} {:>8} {:>8}"


def message(sender: Seat, recipient: Seat, text: str, row: dict[str, int]) -> str:
    """How long its proof took."""
    start = time.monotonic()
    sender.say(recipient.address, text)
    took = time.monotonic() - start
    row["proven"] += 1
    row["delivered"] += recipient.hear(text) == sender.address
    return f"{took * 1_000:.0f} ms"


def play(order: tuple[type[Seat], ...]) -> bool:
    """Prints its row; whether all is well."""
    row = {"delivered": 0, "proven": 0}
    times = {"there": "-", "back": "-", "direct": "no"}
    with ExitStack() as ends:

        def start(kind: type[Seat], *arguments: str) -> Seat:
            seat = kind(*arguments)
            ends.callback(seat.end)
            return seat

        try:
            relay = start(order[1])
            b = start(order[2], relay.place)
            a = start(order[0], relay.place, b.address)
            linked(a, relay)
            linked(b, relay)
            times["there"] = message(a, b, "there", row)
            times["back"] = message(b, a, "back", row)
            linked(a, b)
            relay.end()
            times["direct"] = message(a, b, "directly", row)
        except Failure as why:
            print(why, file=sys.stderr)
    print(ROW.format(*(kind.name for kind in order), *(f"{n} of 3" for n in row.values()), *times.values()), flush=True)
    return row == {"delivered": 3, "proven": 3}


def main() -> int:
    print(ROW.format("A", "relay", "B", "delivered", "proven", "there", "back", "direct"))
    results = [play(order) for order in permutations((Tom, Smol, Python))]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
