"""What a node of the open network does when its time has come."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from .memory import remember

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

MOST_BARRED = 256

Chore = Callable[[], None]


class Chores:
    """Each is done once, however often it was asked for."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._due: dict[Chore, int] = {}

    def soon(self, chore: Chore, wait: int) -> None:
        at = self._node.now + wait
        self._due[chore] = min(self._due.get(chore, at), at)

    def postpone(self, chore: Chore, wait: int) -> None:
        self._due[chore] = self._node.now + wait

    def __contains__(self, chore: Chore) -> bool:
        return chore in self._due

    def deadline(self) -> int | None:
        return min(self._due.values(), default=None)

    def run(self) -> None:
        while due := [it for it, at in self._due.items() if at <= self._node.now]:
            chore = min(due, key=self._due.__getitem__)
            del self._due[chore]
            chore()


class Backoff:
    """Intervals that double while a condition holds. `Company.review` polls it, and runs when it is due."""

    def __init__(self, node: Node, company: Company, first: int, last: int, waits: bool = False) -> None:
        """With `waits`, the first try comes after an interval too."""
        self._node = node
        self._company = company
        self._first, self._last, self._waits = first, last, waits
        self._at: int | None = None
        self.tries = 0

    def start_over(self) -> None:
        self._at, self.tries = None, 0

    def is_due(self, condition: bool = True) -> bool:
        now = self._node.now
        if not condition:
            self.start_over()
            return False
        if self._at is None:
            self._at = now + self._first * self._waits
        due = self._at <= now
        if due:
            self._at = now + min(self._first << min(self.tries + self._waits, 20), self._last)
            self.tries += 1
        self._company.chores.soon(self._company.review, self._at - now)
        return due


class Embargo:
    """Keys that are left alone for a time."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._until: dict[bytes, int] = {}

    def add(self, pk: bytes, time: int) -> None:
        remember(self._until, pk, max(self._node.now + time, self._until.get(pk, 0)), MOST_BARRED)

    def lift(self, pk: bytes) -> None:
        self._until.pop(pk, None)

    def __contains__(self, pk: bytes) -> bool:
        return self._until.get(pk, 0) > self._node.now

    def remaining(self) -> list[int]:
        return [at - self._node.now for at in self._until.values() if at > self._node.now]
