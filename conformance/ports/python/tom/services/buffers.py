"""The two directions of a stream (chapter "Streams": Bytes)."""

from __future__ import annotations

from dataclasses import dataclass, field

FIRST_LIMIT = 16_384  # STR-11
GAPS = 1_024  # STR-12
SEGMENT = 1_100  # bytes, with which its envelope fits 1,200 (STR-15)


@dataclass
class Outgoing:
    unsent: bytearray = field(default_factory=bytearray)
    offset: int = 0
    limit: int = FIRST_LIMIT
    ended: bool = False
    end_sent: bool = False
    done: bool = False  # the other application has read it all (STR-13)

    def peek(self) -> tuple[bytes, bool] | None:
        """The next segment's bytes, and whether they are the last."""
        data = bytes(self.unsent[: min(SEGMENT, self.limit - self.offset)])
        is_last = self.ended and not self.end_sent and len(data) == len(self.unsent)
        return (data, is_last) if data or is_last else None

    def sent(self, size: int, is_last: bool) -> None:
        del self.unsent[:size]
        self.offset += size
        self.end_sent = is_last


class Incoming:
    def __init__(self) -> None:
        self.read_to = 0
        self.limit = FIRST_LIMIT
        self.end: int | None = None
        self.end_read = False
        self._bytes = bytearray()  # from `read_to` on, with zeros in the gaps
        self._ranges = [(0, 0)]  # what has arrived, in order

    @property
    def readable(self) -> int:
        return self._ranges[0][1] - self.read_to

    @property
    def is_whole(self) -> bool:
        return self._ranges[0][1] == self.end

    def put(self, offset: int, data: bytes, is_last: bool) -> bool:
        """False if the segment breaks STR-12."""
        stop = offset + len(data)
        if stop > (self.limit if self.end is None else self.end):
            return False
        if is_last and (self.end not in (None, stop) or stop < self._ranges[-1][1]):
            return False
        if is_last:
            self.end = stop
        start = max(offset, self._ranges[0][1])
        if start < stop:
            self._bytes = self._bytes.ljust(stop - self.read_to, b"\0")
            self._bytes[start - self.read_to : stop - self.read_to] = data[start - offset :]
            self._note(start, stop)
        return len(self._ranges) - 1 <= GAPS

    def _note(self, start: int, stop: int) -> None:
        merged = [(0, 0)]
        for low, high in sorted([*self._ranges, (start, stop)]):
            last_low, last_high = merged[-1]
            if low <= last_high:
                merged[-1] = (last_low, max(high, last_high))
            else:
                merged.append((low, high))
        self._ranges = merged

    def read(self, most: int) -> bytes:
        data = bytes(self._bytes[: min(most, self.readable)])
        del self._bytes[: len(data)]
        self.read_to += len(data)
        self.end_read = self.read_to == self.end
        return data
