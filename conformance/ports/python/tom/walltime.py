"""Wall time: what the driver's clock shows, or what neighbours say (chapter "Conventions": Time)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from . import tuning
from .conventions import LAST_SECOND, MS
from .link import Hello
from .memory import Bucket
from .neighbour import Link

ENOUGH = 3  # neighbours for a median
OUTVOTED = 2  # the bit of HELLO's features (CON-17)
UNIT = 256 * MS  # in which they say how far the clock is ahead
FAR = 2**23  # of these no more fit


@dataclass(frozen=True)
class Clock:
    """One that has a say, as how many milliseconds it is ahead of the monotonic clock."""

    ahead: int
    votes: int
    goes_by: int  # the time of its node


class WallTime:
    """Kept as how many milliseconds it is ahead of the monotonic clock: so it goes on by itself."""

    def __init__(self, now: int, unix: int | None, skew: int) -> None:
        self._half = skew * MS // 2
        self._ahead: int | None = None
        self._clock: int | None = None  # the driver's
        self._outvoted = False
        self._first_median: int | None = None
        self._reached = now
        self._counted: int | None = None  # the time by which the ends of messages go (CON-16)
        self._steps = Bucket.of(tuning.CLOCK_STEP_RATE)
        if unix is not None:
            self.set(now, unix, ())

    def unix(self, now: int) -> int | None:
        """None as well behind the last second, where a neighbour's word may put a node."""
        if self._ahead is None:
            return None
        unix = (self._ahead + now) // MS
        return unix if 0 <= unix <= LAST_SECOND else None

    def moment(self, now: int, unix: int) -> int | None:
        """When that second begins, on the monotonic clock."""
        if self._ahead is None or self.unix(now) is None:
            return None
        return unix * MS - self._ahead

    def features(self) -> int:
        """What HELLO says of the driver's clock (CON-17)."""
        if self._clock is None or self._ahead is None:
            return 0
        units = (self._clock - self._ahead + UNIT // 2) // UNIT
        return max(-FAR, min(FAR - 1, units)) % (2 * FAR) << 8 | (OUTVOTED if self._outvoted else 0)

    def stepped(self, now: int) -> int | None:
        """How many seconds it has moved by, if by so many that ends have to move, too (CON-16)."""
        if self._ahead is None or self._counted is None or abs(self._ahead - self._counted) <= self._half:
            return None
        before, self._counted = self._counted, self._ahead
        return (self._ahead + now) // MS - (before + now) // MS

    # What moves it. `links` are all that are up, the oldest first

    def set(self, now: int, unix: int, links: Iterable[Link]) -> bool:
        """The driver's clock. What neighbours corrected lasts, unless that was set meanwhile: then true."""
        clock = unix * MS - now
        by = None if self._clock is None else clock - self._clock
        was_set = by is not None and abs(by) > tuning.CLOCK_JUMP
        if self._ahead is None or by is None or was_set:
            self._ahead, self._outvoted = clock, False
        else:
            self._ahead += by
        self._clock = clock
        self._first_known()
        self._compare(now, links)
        return was_set

    def hear(self, now: int, k: Link, hello: Hello, links: Iterable[Link]) -> None:
        """A neighbour greeted (CON-12, CON-14, CON-15)."""
        if hello.unix is not None:
            k.ahead = hello.unix * MS - now
            if self._clock is not None:  # it says whole seconds: they are taken to begin when those of the own clock do
                k.ahead += (self._clock - k.ahead) % MS
            k.clock = k.ahead + ((hello.features >> 8) + FAR) % (2 * FAR) * UNIT - FAR * UNIT
            k.outvoted = bool(hello.features & OUTVOTED)
        if self._clock is not None:
            self._compare(now, links)
            return
        if hello.unix is None:
            return
        if self.unix(now) is None:
            self._ahead = k.ahead
            self._first_known()
        said = [it.ahead for it in _who_said(links) if it.ahead is not None]
        if len(said) >= ENOUGH:
            self._follow(now, sorted(said)[(len(said) - 1) // 2])

    def _first_known(self) -> None:
        if self._counted is None:
            self._counted = self._ahead

    def _follow(self, now: int, median: int) -> None:
        assert self._ahead is not None
        if self._first_median is None:
            self._first_median = self._reached = now
        by = median - self._ahead
        if now - self._first_median >= tuning.SETTLING_TIME:
            most = int((now - self._reached) * tuning.CLOCK_SLEW)
            by = max(-most, min(most, by))
        self._ahead += by
        self._reached = now

    def _compare(self, now: int, links: Iterable[Link]) -> None:
        """Its own clock counts unless it is contradicted."""
        links = list(links)
        others = _who_said(k for k in links if k.forwards)
        if not others or self._clock is None or self._ahead is None:
            return
        if len(others) > 1:
            said = self._most_agree(others)
        elif all(k.dialed for k in links if k.pk == others[0].pk) and others[0].ahead is not None:
            said = others[0].ahead
        else:
            return
        wrong = abs(said - self._clock) > self._half
        time = said if wrong else self._clock
        if self._counted is not None and abs(time - self._counted) > self._half and not self._steps.take(now):
            return  # it waits for the next Clock or HELLO
        self._ahead, self._outvoted = time, wrong and len(others) > 1

    def _most_agree(self, others: Sequence[Link]) -> int:
        """Step 3: the clock with most votes, of several the one near which most go, of these its own or the oldest link's."""
        assert self._clock is not None
        clocks = [Clock(self._clock, 2, self._clock)]
        clocks += [Clock(k.clock, 1 if k.outvoted else 2, k.ahead) for k in others if k.ahead is not None]

        def near(a: int, b: int) -> bool:
            return abs(a - b) <= self._half

        def rank(it: Clock) -> tuple[int, int]:
            votes = sum(other.votes for other in clocks if near(other.ahead, it.ahead))
            return votes, sum(near(other.goes_by, it.ahead) for other in clocks)

        return max(clocks, key=rank).ahead  # the first of those that are alike


def _who_said(links: Iterable[Link]) -> list[Link]:
    """One link for each neighbour, the oldest on which it said its time."""
    said: dict[bytes, Link] = {}
    for k in links:
        if k.ahead is not None:
            said.setdefault(k.pk, k)
    return list(said.values())[:tuning.CLOCK_VOTERS]
