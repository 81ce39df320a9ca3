"""What is done in a running lab. Times are in seconds, and None means never."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from .lab import Lab
from .network import HOME_NETWORK
from .nodes import Tom
from .rows import Change
from .sandbox import PATIENCE, Failure, wait_until

# 2,752 pings take 54 minutes.
PING_INTERVAL = 54 * 60 / 2752
RESTARTS = (("a", Change.RESTART), ("b", Change.RESTART))
# Each happens once. A line stays down until the next change.
TROUBLES = (
    *RESTARTS,
    *((home, change) for home in "ab" for change in (Change.OUTAGE, Change.REPAIR, Change.MOBILE, Change.WIFI)),
)


@dataclass
class Result:
    error: str = ""
    joined: float | None = None
    first: float | None = None
    # Counted from the first proof. Negative if the link came before it.
    direct: float | None = None
    pings: list[float | None] = field(default_factory=list)
    # For each change: the next message, and the first one that is direct again.
    next_message: list[float | None] = field(default_factory=list)
    direct_again: list[float | None] = field(default_factory=list)
    # In a row with a story: until the link is back, or the node says why there is none.
    outcome: float | None = None
    # In a story that repeats something: the time of each move, each friend's first proof, or each role's.
    each: list[float | None] = field(default_factory=list)
    # Node a's IP bytes after its friends have left, and those of them that were for the DHT.
    traffic: int | None = None
    dht_traffic: int = 0
    notes: list[str] = field(default_factory=list)


def invite(lab: Lab) -> None:
    """Lets node a join by the invite of node b."""
    if not isinstance(lab.a, Tom) or not isinstance(lab.b, Tom):
        raise Failure("only tom has invites")
    made = next(lab.b.ask(do="invite"))
    next(lab.a.ask(do="join", invite=made["invite"]))


def meet(lab: Lab, result: Result, limit: float) -> None:
    """Sends one message, and waits for a direct link."""
    a, b = lab.a, lab.b
    result.joined = lab.join_time
    result.first = a.ping(b, PATIENCE)
    proven = time.monotonic()
    if result.first is None:
        raise Failure("the first message was not proven")
    if wait_until(lambda: a.is_direct(b), limit):
        result.direct = max(-result.first, a.direct_at.get(b.address, time.monotonic()) - proven)


def talk(lab: Lab, result: Result, pause: float) -> None:
    """Goes through the row's changes, then sends messages both ways. A direct link must do without the seeds."""
    a, b = lab.a, lab.b
    for name, change in lab.row.changes:
        time.sleep(pause)
        lab.apply(name, change)
        changed = time.monotonic()
        result.next_message.append(a.ping(b, PATIENCE))
        direct = wait_until(lambda: pings_directly(lab, result))
        result.direct_again.append(time.monotonic() - changed if direct else None)
    if isinstance(a, Tom) and not lab.row.b and HOME_NETWORK in a.remote(b):
        result.notes.append("linked through the router")
    if [result.direct, *result.direct_again][-1] is not None:
        lab.unplug_seeds()
    for sender, recipient in [(a, b), (b, a)] * 5:
        result.pings.append(sender.ping(recipient, PATIENCE))
        if result.pings[-1] is None:
            break


def pings_directly(lab: Lab, result: Result) -> bool:
    assert isinstance(lab.a, Tom)
    result.pings.append(lab.a.ping(lab.b, PATIENCE))
    return result.pings[-1] is not None and lab.a.sent_directly()


def idle(lab: Lab, result: Result, seconds: float) -> None:
    """Counts the IP bytes of node a at rest, then sends a message. A direct link must do without the seeds."""
    time.sleep(15)
    host = lab.a.host
    host.count("sent", output="oifname wan")
    host.count("received", input="iifname wan")
    time.sleep(seconds)
    sent, received = (host.counted_bytes(name) / seconds for name in ("sent", "received"))
    if isinstance(lab.a, Tom):
        result.notes.append(f"a has {len(lab.a.status()['links'])} links")
    way = "reachable"
    if result.direct is not None:
        way = "direct"
        lab.unplug_seeds()
    result.pings.append(lab.a.ping(lab.b, 10))
    state = f"no longer {way}" if result.pings[-1] is None else f"still {way}"
    result.notes.append(f"{state} after {seconds:g} s, in which a sent {sent:.1f} B/s and received {received:.1f} B/s")


@dataclass(frozen=True)
class Schedule:
    pings: int
    ping_every: float
    changes: Iterator[tuple[str, Change]]
    change_every: float


def soak(lab: Lab, result: Result, schedule: Schedule) -> None:
    """Pings on a fixed schedule, while the homes' networks change."""
    started, changes, pending = time.monotonic(), 0, []
    # No ping may wait for a thread, since that time would not count.
    with ThreadPoolExecutor(schedule.pings) as pool:
        for index in range(schedule.pings):
            due = index * schedule.ping_every
            time.sleep(max(0, started + due - time.monotonic()))
            if due >= (changes + 1) * schedule.change_every and (change := next(schedule.changes, None)):
                lab.apply(*change)
                changes += 1
            pending.append(pool.submit(lab.a.ping, lab.b, PATIENCE))
    result.pings = [ping.result() for ping in pending]
    relayed = sum(seed.status()["counters"]["forwarded"] for seed in lab.seeds if isinstance(seed, Tom))
    result.notes.append(f"{changes} changes of network; the seeds relayed {relayed} envelopes")
