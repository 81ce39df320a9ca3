"""Recognises the publications that a node gets again after its restart, from the publishers that still have them."""

from __future__ import annotations

import math
from collections import deque
from dataclasses import dataclass

from ._backend import NUMBERS_PER_RUN

_REMEMBERED = 16_384
# How far two estimates of one publication's time may differ, in seconds. Its publisher gives it in whole ones.
_TOLERANCE = 1.2


@dataclass(slots=True)
class Heard:
    """A publication, as all readers of a program share it."""

    place: int
    publisher: str
    data: bytes
    published: float | None
    """On the monotonic clock."""
    late: bool
    missed: int
    first_place: int
    """Lower than `place` if the node had it before a restart."""


@dataclass(frozen=True, slots=True)
class _Trace:
    fingerprint: int
    publisher: str
    published: float
    first_place: int


class Replays:
    """A publication has no id, so it is known by its publisher, its bytes and its time. A doubtful one is `late`."""

    def __init__(self, own_address: str) -> None:
        self._own_address = own_address
        self._newest = 0
        self._traces: deque[_Trace] = deque(maxlen=_REMEMBERED)
        self._expected: dict[int, deque[_Trace]] = {}
        self._latest_by_publisher: dict[str, float] = {}
        self._first_places: dict[int, int] = {}

    def mark(self, heard: Heard) -> None:
        """It may be given the same place again, for a slower reader."""
        if heard.published is None:
            return
        if heard.place // NUMBERS_PER_RUN > self._newest // NUMBERS_PER_RUN:
            self._begin_run()
        trace = _Trace(hash((heard.publisher, heard.data)), heard.publisher, heard.published, heard.place)
        if heard.place > self._newest:
            self._newest = heard.place
            if original := self._take_original(trace):
                self._first_places[heard.place] = original.first_place
            else:
                self._traces.append(trace)
        heard.first_place = self._first_places.get(heard.place, heard.place)
        if heard.first_place == heard.place:
            heard.late |= self._may_be_stale(trace)

    def _begin_run(self) -> None:
        self._expected, self._latest_by_publisher, self._first_places = {}, {}, {}
        for trace in self._traces:
            self._expected.setdefault(trace.fingerprint, deque()).append(trace)
            self._latest_by_publisher[trace.publisher] = trace.published

    def _take_original(self, trace: _Trace) -> _Trace | None:
        alike = self._expected.get(trace.fingerprint)
        while alike and alike[0].published < trace.published - _TOLERANCE:
            alike.popleft()
        if not alike or alike[0].published > trace.published + _TOLERANCE:
            return None
        # Another publisher replays before it goes on. This node cannot, so its new publication may look like an old one.
        is_own = trace.publisher == self._own_address
        return None if is_own and trace.published > self._latest_by_publisher[trace.publisher] else alike.popleft()

    def _may_be_stale(self, trace: _Trace) -> bool:
        """The node cannot tell, since it has forgotten what came before its restart."""
        latest = self._latest_by_publisher.get(trace.publisher, -math.inf)
        is_alike = bool(self._expected.get(trace.fingerprint))
        return trace.published < (latest + _TOLERANCE if is_alike else latest - _TOLERANCE)
