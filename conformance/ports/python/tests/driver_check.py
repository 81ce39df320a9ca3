"""Whether a driver keeps its duties while all goes wrong that may (chapter "The node and its driver": What a driver owes).

Two watched nodes write to each other, phase after phase. All must arrive once and be proven, whatever is in the way.
Not looked at: what the node owes its driver; DRV-22, since this port has no `Backpressure`; DRV-29, since `net` removes no
record unasked.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, replace

from driver_audit import MINUTE, Breach, Stuck
from driver_watch import Watch
from medium import Medium, Station

from net.driver import Driver
from tom.candidates import from_text
from tom.identity import Identity
from tom.memory import FULL, Config, Open
from tom.outputs import Dial

NOBODY = Identity(bytes(32)).pk
HOUR = 60 * MINUTE
PATIENCE = 60_000  # milliseconds for all to arrive, once nothing is in the way any more


class Check:
    def __init__(self, medium: Medium, watch: Watch, seed: int, durable: bool) -> None:
        self.medium, self.watch, self.durable = medium, watch, durable
        self.rng = random.Random(seed)
        part = Open(1, 4, custody=64, prekeys=True) if seed % 2 else None  # then it always has something due
        config = Config(FULL, durable=durable, most=1_200, open=part)
        self.a, self.b = medium.add(config), medium.add(config)
        self.both_ways = (self.a, self.b), (self.b, self.a)
        self.sent: dict[str, tuple[Station, bytes, Station]] = {}
        self.a.join(self.b)

    def burst(self, a: Station, b: Station) -> None:
        for _ in range(self.rng.randrange(3, 8)):  # no more than are answered at once after a restart (SES-31)
            text = f"{len(self.sent)} ".ljust(self.rng.choice([0, 100, 900]), "x")
            self.sent[text] = a, a.send(b, text), b

    def exchange(self) -> None:
        for _ in range(3):
            for a, b in self.both_ways:
                self.burst(a, b)
                self.medium.run(self.rng.randrange(300))

    def missing(self) -> int:
        """How many have not come once, or are not proven."""
        got = {it: Counter(it.got) for it in (self.a, self.b)}
        return sum(got[b][text] != 1 or a.states.get(id_) != "delivered" for text, (a, id_, b) in self.sent.items())

    def settle(self) -> None:
        """Nothing is in the way, until all has arrived and the last answers, too."""
        self.watch.ease()
        end = self.medium.at.now + PATIENCE
        while self.missing() and self.medium.at.now < end:
            self.medium.run(200)
        self.medium.run(200)

    # The phases

    def lose_feedback(self) -> None:
        """The medium does not take all, and half of what the node is told of that is lost."""
        self.watch.takes = lambda: self.rng.random() < 0.8
        self.watch.hears = lambda: self.rng.random() < 0.5
        self.exchange()

    def tick_late(self) -> None:
        """Also somebody is dialled where somebody else answers, and wall time is set."""
        self.watch.late = self.rng.randrange(100, 2_000)
        self.watch.dials[self.a.me.pk] = Dial(NOBODY, (from_text(*self.b.place),))
        self.medium.at = replace(self.medium.at, unix_ms=self.medium.at.unix_ms + self.rng.randrange(5_000, 1_000_000))
        self.exchange()
        self.medium.run(MINUTE + 1_000)

    def fail_to_write(self) -> None:
        """At times, and then always from when some messages were accepted: what is over cannot be removed."""
        self.watch.writes = lambda: self.rng.random() < 0.3
        self.exchange()
        self.settle()
        self.burst(self.a, self.b)
        self.watch.writes = lambda: False
        self.medium.run(5_000)
        self.watch.ease()
        self.medium.run(MINUTE)

    def stand_still(self) -> None:
        """One of them for some seconds, and then the machine for an hour. The clocks go on."""
        for a, b in self.both_ways:
            b.away = True
            self.burst(a, b)
            self.medium.run(self.rng.randrange(1_500, 3_000))
            b.away = False
            self.watch.rested()
            self.exchange()
        self.medium.pass_time(self.medium.at.now + HOUR)
        self.watch.rested()
        self.medium.run(self.watch.patience + 500)
        self.exchange()

    def restart(self) -> None:
        """Each of them, with messages under way; and for a while it has no room for a link to the other."""
        for a, b in self.both_ways:
            if self.durable:
                self.burst(b, a)
            b.away = True
            self.burst(a, b)
            self.medium.run(self.rng.randrange(2_000))
            b.away = False
            self.watch.full = {a.me.pk}
            self.watch.dials[b.me.pk] = Dial(a.me.pk, (from_text(*a.place),))
            b.start()
            self.medium.run(MINUTE + 1_000)
            self.watch.full = set()
            b.join(a)
            self.settle()
            self.watch.rested()  # a link that comes soon after another may lose some seconds (NLK-21)


@dataclass(frozen=True)
class Phase:
    name: str
    play: Callable[[Check], None]
    clause: int  # to blame where nothing else tells why a message is missing


QUIET = Phase("quiet", Check.exchange, 20)
LOST_FEEDBACK = Phase("lost feedback", Check.lose_feedback, 25)
LATE_TICKS = Phase("late ticks", Check.tick_late, 21)
FAILING_WRITES = Phase("failing writes", Check.fail_to_write, 28)
STAND_STILL = Phase("stand-still", Check.stand_still, 21)
RESTART = Phase("restart", Check.restart, 16)
ALL = QUIET, LOST_FEEDBACK, LATE_TICKS, FAILING_WRITES, STAND_STILL, RESTART


def check(
    medium: Medium,
    kind: type[Driver] = Driver,
    seed: int = 0,
    durable: bool = False,
    phases: tuple[Phase, ...] = ALL,
    patience: int = 0,
) -> list[Breach]:
    """The duties that drivers of this kind broke in the first phase in which they broke any, in that order."""
    watch = Watch(kind, lambda: medium.at, patience)
    watch.phase = phases[0].name
    with watch.on():
        it = Check(medium, watch, seed, durable)
        for phase in phases:
            watch.phase = phase.name
            try:
                phase.play(it)
                it.settle()
            except Stuck:
                return watch.breaches
            watch.close()
            if it.missing() and not watch.breaches:
                watch.blame(phase.clause, f"{it.missing()} messages did not arrive once, or are not proven", "both")
            if watch.breaches:
                return watch.breaches
    return []
