"""How many blocks may be in flight (chapter "Shares and flow control": The window)."""

from __future__ import annotations

FIRST = 64  # FLW-7
WIDEST = 4_096
LEAST_LIVE = 40  # BBR-7
SEGMENT = 5  # the blocks of a short envelope


class Window:
    """It keeps the round trip near its target."""

    def __init__(self) -> None:
        self.size: float = FIRST
        self.base: int | None = None

    @property
    def target(self) -> int:
        return 3 * (self.base or 0) // 2 + 100

    def measure(self, trip: int, is_short: bool) -> None:
        if self.base is None or trip < self.base:
            self.base = trip
        elif self.size < 2 and is_short:
            self.base += (trip - self.base) // 8

    def proven(self, blocks: int, trip: int | None, is_limited: bool) -> None:
        """FLW-9. There is no round trip for a message that was sent again."""
        change = blocks if trip is None else min(blocks, blocks * (self.target - trip) / max(trip, 1))
        if change < 0 or is_limited:
            self.size = min(max(self.size + change, 1), WIDEST)

    def lost(self, blocks: int, in_flight: int, is_mild: bool) -> None:
        """FLW-10."""
        size = min(self.size, in_flight)
        cut = min(2 * blocks, size / 4) if is_mild else min(8 * blocks, size / 2)
        self.size = max(size - cut, 1)


class LiveWindow(Window):
    """TCP Reno's, which the chapter "Congestion control" allows in place of BBR (PRT-11)."""

    def __init__(self) -> None:
        super().__init__()
        self._threshold: float = WIDEST
        self._recovering = 0  # blocks from before the last cut, whose loss causes no other

    def proven(self, blocks: int, trip: int | None, is_limited: bool) -> None:
        self._recovering = max(self._recovering - blocks, 0)
        if is_limited:
            growth = blocks if self.size < self._threshold else SEGMENT * blocks / self.size
            self.size = min(self.size + growth, WIDEST)

    def lost(self, blocks: int, in_flight: int, is_mild: bool) -> None:
        if not self._recovering:
            self._recovering = in_flight
            self._threshold = max(self.size / 2, LEAST_LIVE)
        self.size = self._threshold if is_mild else LEAST_LIVE
