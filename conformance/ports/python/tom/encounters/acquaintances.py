"""Whom a node meets, and how often (chapter "Encounters": Acquaintances)."""

from __future__ import annotations

from dataclasses import dataclass

from ..beats import MOST
from ..conventions import HOUR
from ..memory import remember

DAY = 24 * HOUR
TOP_COUNT = 255
LONGEST_PAUSE, SELDOM = 600_000, 300_000  # ENC-11


@dataclass
class Acquaintance:
    handle: bytes
    count: int = 0


class Acquaintances:
    def __init__(self) -> None:
        self._known: dict[bytes, Acquaintance] = {}  # by head, the one met longest ago first
        self._halved: int | None = None
        self._began: int | None = None  # the latest encounter
        self._mean_pause = LONGEST_PAUSE

    @property
    def meets_seldom(self) -> bool:
        return self._mean_pause >= SELDOM

    def encounter_begins(self, now: int) -> None:
        """ENC-11."""
        if self._began is not None:
            self._mean_pause = (7 * self._mean_pause + min(now - self._began, LONGEST_PAUSE)) // 8
        self._began = now

    def count(self, handle: bytes, now: int) -> None:
        """ENC-4."""
        self._age(now)
        it = self._known.get(handle[:4])
        if it is None or it.handle != handle:
            it = Acquaintance(handle)
        it.count = min(it.count + 1, TOP_COUNT)
        remember(self._known, handle[:4], it, MOST)
        if self._halved is None:
            self._halved = now

    def level(self, head: bytes, now: int) -> int:
        self._age(now)
        it = self._known.get(head)
        return 0 if it is None else it.count.bit_length()

    def _age(self, now: int) -> None:
        if self._halved is not None and (days := (now - self._halved) // DAY):
            self._halved += days * DAY
            for it in self._known.values():
                it.count >>= days
            self._known = {head: it for head, it in self._known.items() if it.count}
