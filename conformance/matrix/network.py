"""Nodes of every language in one network on loopback, each kind as sender, relay and recipient.

There is one relay of each kind, and they are linked in a chain. Each sender and recipient knows only its relay.
Every sender is new, so its message has no other way. Ends with 1 unless all are proven and received.
"""

from __future__ import annotations

import sys
from contextlib import ExitStack

from seats import C, Failure, Python, Tom, Wheel

Node = C | Python | Tom | Wheel
KINDS: dict[str, type[Node]] = {"C": C, "Python": Wheel, "Rust": Tom, "port": Python}


def join(ends: ExitStack, kind: type[Node], relay: Node | None, to: str | None = None) -> Node:
    node = kind(relay.place if relay else None, to)
    ends.callback(node.end)
    if relay:
        node.meet(relay.address)
        relay.meet(node.address)
    return node


def is_proven(kind: type[Node], relay: Node, recipient: Node) -> bool:
    with ExitStack() as ends:
        try:
            sender = join(ends, kind, relay, recipient.address)
            text = f"from {sender.address}"
            sender.say(recipient.address, text)
            return recipient.hear(text) == sender.address
        except Failure as why:
            print(why, file=sys.stderr)
            return False


def show(*cells: str) -> None:
    print("".join(f"{cell:11}" for cell in cells).rstrip(), flush=True)


def main() -> int:
    results: list[bool] = []
    with ExitStack() as ends:
        relays: list[Node] = []
        for kind in KINDS.values():
            relays.append(join(ends, kind, relays[-1] if relays else None))
        show("sender", "relay", *(f"to {name}" for name in KINDS))
        for through, relay in zip(KINDS, relays, strict=True):
            recipients = [join(ends, kind, relay) for kind in KINDS.values()]
            for name, kind in KINDS.items():
                row = [is_proven(kind, relay, recipient) for recipient in recipients]
                show(name, through, *("proven" if proven else "MISSING" for proven in row))
                results += row
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
