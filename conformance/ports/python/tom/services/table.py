"""All streams of a node, and their turns (chapter "Streams": Turns, Limits)."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

from .stream import Stream

STREAMS = 256


class Table:
    def __init__(self) -> None:
        self.by_number: dict[int, Stream] = {}  # the next to have its turn first
        self._numbered = 0

    def all(self) -> list[Stream]:
        return list(self.by_number.values())

    def find(self, pk: bytes, id_: bytes) -> Stream | None:
        return next((it for it in self.by_number.values() if it.peer == pk and it.id == id_), None)

    def has_room(self, pk: bytes, size: int = STREAMS, counts: Callable[[Stream], bool] = lambda _: True) -> bool:
        """In a shared table."""
        peers = [it.peer for it in self.by_number.values() if counts(it)]
        free = size - len(peers)
        has = peers.count(pk)
        return has < free and (free > size // 4 or has <= free // 32)

    def add(self, stream: Stream) -> None:
        self._numbered += 1
        stream.number = self._numbered
        self.by_number[stream.number] = stream

    def run(self) -> None:
        for stream in self.all():
            stream.run()
            if stream.reset is not None and (stream.closed or not stream.handed):
                del self.by_number[stream.number]
        turns = deque(self.all())
        while turns:
            stream = turns.popleft()
            if stream.take_turn():
                turns.append(stream)
                self.by_number[stream.number] = self.by_number.pop(stream.number)
