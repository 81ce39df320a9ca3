"""Ten nodes of the port in Python and ten `tom node`s in one ring, over sockets on loopback.

Hybrid mail crosses the ring in both directions, and calls get their replies. Then two recipients are away while mail is
written to them. Its two senders and eight more nodes are killed, and the recipients come back to get it from the holders.
"""

from __future__ import annotations

import sys
import time
from contextlib import ExitStack

from durable import Python, Rust, expect, until
from seats import PATIENCE, Failure

EACH = 10
LISTS_LAG = 25  # seconds, until no list shows a member that has left (RNG-17)
SPREAD = 12  # seconds, for a round of custody and two repeats (CUS-4)

Member = Python | Rust


def in_order(nodes: list[Member]) -> list[Member]:
    return sorted(nodes, key=lambda it: it.standing()[0] or "")


def is_one_ring(nodes: list[Member]) -> bool:
    """Each is a member, and is linked to the next on either side."""
    ring = in_order(nodes)
    for at, node in enumerate(ring):
        position, linked = node.standing()
        if position is None or not {ring[at - 1].address, ring[(at + 1) % len(ring)].address} <= set(linked):
            return False
    return True


def hears_hybrid(recipient: Member, sender: Member, text: str) -> None:
    message = recipient.hear(text)
    expect(message["from"] == sender.address and message["protection"] == "hybrid", f"not hybrid from its sender: {message}")


def mail(pythons: list[Python], rusts: list[Rust]) -> None:
    """The two directions use different pairs, so that each implementation both asks for a key and answers."""
    for at, (python, rust) in enumerate(zip(pythons, rusts, strict=True)):
        python.process.write_line("from Python")
        hears_hybrid(rust, python, "from Python")
        python.wait("state", state="delivered")
        rust.say(pythons[at - 1].address, "from Rust", lambda report: report["delivered"])
        hears_hybrid(pythons[at - 1], rust, "from Rust")


def calls(python: Python, rust: Rust, seed: str) -> None:
    request = b"ping".hex()
    called = rust.api.ask("call", service="echo", to=[python.address], hex=request, deadline_ms=60_000)
    expect(called["outcome"] == "replied" and called["hex"] == request, f"no echo from Python: {called}")
    rust.api.ask("serve", service="pong", allow=[python.address])
    python.process.end(PATIENCE)
    python.start(seed, "call", "--wait", "60", rust.address, "pong", "ping")
    accepted = rust.api.ask("accept", service="pong")
    expect(accepted["request"] == request, f"another request: {accepted}")
    rust.api.ask("reply", stream=accepted["stream"], hex=b"pong".hex())
    python.wait("called", outcome="replied", text="pong")
    expect(python.process.wait() == 0, "the call ends with an error")
    python.start(seed)


def custody(pythons: list[Python], rusts: list[Rust]) -> None:
    """Between pairs that have a key from `mail`. Every other node along the ring dies, so that some holder is left."""
    senders: list[Member] = [pythons[2], rusts[6]]
    recipients: list[Member] = [rusts[2], pythons[5]]
    others = [it for it in in_order([*pythons, *rusts]) if it not in senders + recipients]
    for node in recipients:
        node.process.end(PATIENCE)
    # Until then a way may end at the wrong node, and the holders need not be five in a row.
    time.sleep(LISTS_LAG)
    known = len(pythons[2].said("kept"))
    pythons[2].process.write_line("kept")
    rusts[6].say(pythons[5].address, "kept", lambda report: report["holders"])
    until("holder", lambda: any(it["holders"] for it in pythons[2].said("kept")[known:]))
    time.sleep(SPREAD)
    killed = senders + others[::2]
    expect(len(killed) == EACH, "not half of the nodes")
    for node in killed:
        node.process.kill()
    for node in recipients:
        node.start(others[1].place)
    for sender, recipient in zip(senders, recipients, strict=True):
        hears_hybrid(recipient, sender, "kept")


def play() -> None:
    began = time.monotonic()

    def passed(what: str) -> None:
        print(f"twenty: {what} ({time.monotonic() - began:.0f} s)", flush=True)

    with ExitStack() as ends:
        first = Rust(ends, None)
        rusts = [first, *(Rust(ends, first.place) for _ in range(EACH - 1))]
        pythons = [Python(ends, rusts[at - 3].place, rusts[at].address) for at in range(EACH)]
        until("ring of all twenty", lambda: is_one_ring([*pythons, *rusts]))
        passed("all are members of one ring")
        mail(pythons, rusts)
        passed("ten hybrid messages are proven in each direction")
        calls(pythons[8], rusts[3], first.place)
        passed("a call has its reply in each direction")
        until("ring with the caller in it again", lambda: is_one_ring([*pythons, *rusts]))
        custody(pythons, rusts)
        passed("hybrid mail comes from custody in each direction, with ten nodes killed")


def main() -> int:
    try:
        play()
    except Failure as why:
        print(f"error: {why}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
