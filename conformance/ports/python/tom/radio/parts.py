"""Items of which some parts have arrived (chapter "Radio": Parts)."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..conventions import HOUR, le, un_le
from ..drops import Drop, Reason
from . import wire
from .air import BYTES, ITEMS, Air
from .medium import Settings, rounded_up


@dataclass
class Unfinished:
    size: int
    count: int
    ends: int
    parts: dict[int, bytes] = field(default_factory=dict)
    sender: bytes = b""  # of the latest part
    asks: int = 0  # that are left
    ask_at: int = 0
    mark: bytes = b""  # of any part


class Parts:
    def __init__(self, settings: Settings, air: Air) -> None:
        self._s, self._air = settings, air
        self._all: dict[bytes, Unfinished] = {}  # by `id`, `len` and `count`, the oldest first

    def add(self, now: int, record: bytes, sender: bytes, directed: bool, mark: bytes) -> tuple[bytes, bytes] | None:
        """The whole item and its mark, if this FRAG completes it (RAD-16)."""
        key, size, index, count = record[1:5] + record[6:7], un_le(record[3:5]), record[5], record[6]
        if size > BYTES // 2:
            raise Drop(Reason.TOO_BIG)
        if key not in self._all and not self.make_room(size):
            raise Drop(Reason.FORWARD_FULL)
        it = self._all.setdefault(key, Unfinished(size, count, now + 2 * HOUR))
        it.parts[index], it.mark = record[7:], mark or it.mark
        if len(it.parts) == count:
            del self._all[key]
            whole = b"".join(part for _, part in sorted(it.parts.items()))
            if wire.id_of(whole) != key[:2]:
                raise Drop(Reason.BAD_LENGTH)
            return whole, it.mark
        it.sender, it.asks, it.ask_at = sender, 1 if directed else 3, self._later(now)
        if directed and all(later in it.parts for later in range(index, count)):
            self._ask(now, key, it)
            self._air.quiet_until = now  # RAD-13
        return None

    def make_room(self, size: int) -> bool:
        """RAD-37."""
        while True:
            sizes = [len(it.raw) for it in self._air.items] + [it.size for it in self._all.values()]
            if len(sizes) < ITEMS and sum(sizes) + size <= BYTES:
                return True
            if not self._all:
                return False
            del self._all[next(iter(self._all))]

    def _later(self, now: int) -> int:
        return now + 2 * self._s.packet_time + self._air.random(1, 8) * self._s.slot

    def _ask(self, now: int, key: bytes, it: Unfinished) -> None:
        """RAD-17."""
        bits = sum(1 << index for index in range(it.count) if index not in it.parts)
        record = bytes([wire.MISSING]) + key[:2] + le(bits, rounded_up(it.count, 8))
        self._air.asks = [ask for ask in self._air.asks if ask[1][1:3] != key[:2]] + [(it.sender, record)]
        it.asks, it.ask_at = it.asks - 1, self._later(now + self._s.packet_time)

    def tick(self, now: int) -> None:
        self._all = {key: it for key, it in self._all.items() if it.ends > now}  # RAD-35
        for key, it in self._all.items():
            if it.asks and it.ask_at <= now:
                self._ask(now, key, it)

    def deadline(self) -> int | None:
        return min((it.ask_at for it in self._all.values() if it.asks), default=None)
