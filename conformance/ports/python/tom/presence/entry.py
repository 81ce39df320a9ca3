"""What is known of one identity (chapter "Presence and the anchor": Observers)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from ..conventions import HOUR
from ..memory import remember
from .wire import Claim, Presence

LIFE = 40  # days
VOTES = 4  # as many as there are leaves


def merged(claims: Iterable[Claim], today: int) -> tuple[Claim, ...]:
    """The current claim, and then any evidence (PRS-9)."""
    evidence: tuple[Claim, ...] = ()
    latest: dict[int, Claim] = {}  # by version, of the state seen first
    for it in claims:
        if today - it.day > LIFE:
            continue
        before = latest.setdefault(it.version, it)
        if before.state == it.state and it.day > before.day:
            latest[it.version] = it
        elif before.state != it.state and it.version and not evidence:
            evidence = before, it
    return (latest[max(latest)], *evidence) if latest else ()


@dataclass
class Entry:
    pk: bytes
    claim: Claim
    first: int
    made: int  # or restored, on the monotonic clock
    days: int = 0
    counted: int = -1  # the last day that added to `days`
    evidence: tuple[Claim, ...] = ()
    source: bytes = b""  # stands for the block that it came from
    unobserved: int | None = None  # since when
    votes: dict[int, tuple[int, int]] = field(default_factory=dict)  # `first` and `days`, by sector

    def frame(self) -> Presence:
        return Presence(self.pk, self.first, self.days, (self.claim, *self.evidence))

    def merge(self, claims: tuple[Claim, ...], today: int) -> None:
        """PRS-8, PRS-9."""
        if result := merged((self.claim, *claims), today):
            self.claim, self.evidence = result[0], self.evidence or result[1:]
        if self.counted < today and any(it.day == today for it in claims):
            self.counted = today
            self._raise_days(self.days + 1, today)

    def vote(self, sector: int, frame: Presence, now: int, today: int) -> None:
        """PRS-10."""
        remember(self.votes, sector, (frame.first, frame.days), VOTES)
        quorum = 2 if now - self.made < HOUR else 3
        if len(self.votes) >= quorum:
            self.first = min(self.first, sorted(first for first, _ in self.votes.values())[quorum - 1])
            self._raise_days(sorted(days for _, days in self.votes.values())[-quorum], today)

    def _raise_days(self, days: int, today: int) -> None:
        self.days = max(self.days, min(days, today - self.first + 1))
