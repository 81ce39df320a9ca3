"""Repeats the first HELLO of a link outside the open network (NLK-50)."""

from __future__ import annotations

from collections.abc import Callable

from ... import tuning

LIFE = 20_000
TIMES = 8


class Greeting:
    """`put` sends a datagram."""

    def __init__(self, put: Callable[[bytes], None]) -> None:
        self._put = put
        self._datagram = b""
        self._left = 0
        self._next = self._ends = 0
        self._heard = False

    def sent(self, now: int, datagram: bytes) -> None:
        if not self._datagram:
            self._datagram, self._left = datagram, TIMES
            self._next, self._ends = now + tuning.GREETING_PAUSE, now + LIFE

    def heard(self, now: int) -> None:
        if self._heard:
            self._repeat(now)
        self._heard = True

    def deadline(self) -> int | None:
        return self._next if self._left and not self._heard else None

    def run(self, now: int) -> None:
        if not self._heard:
            self._repeat(now)

    def _repeat(self, now: int) -> None:
        """The pause also keeps two ends from answering each other's answers."""
        if now >= self._ends:
            self._left = 0
        if self._left and now >= self._next:
            self._left -= 1
            self._next = now + tuning.GREETING_PAUSE
            self._put(self._datagram)
