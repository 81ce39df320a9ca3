"""Recognises the publications that a node gets again after its restart, from the publishers that still have them."""

from __future__ import annotations

import math
from collections import OrderedDict
from dataclasses import dataclass

_MAX_RUNS = 1_024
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
    run: str
    """Empty if its publisher or the node is of release 0.6 or earlier."""
    count: int


class Replays:
    """How far one reader has read each publisher."""

    def __init__(self) -> None:
        self._counts: OrderedDict[tuple[str, str], int] = OrderedDict()
        self._newest = -math.inf
        self._newest_before = -math.inf

    def note_restart(self) -> None:
        self._newest_before = self._newest

    def is_repeat(self, heard: Heard) -> bool:
        return not heard.late and heard.count <= self._counts.get((heard.publisher, heard.run), -1)

    def take(self, heard: Heard) -> bool:
        """Returns whether a later one has come before it, or may have."""
        key = heard.publisher, heard.run
        is_known = key in self._counts
        if heard.run and not heard.late:
            self._counts[key] = heard.count
            self._counts.move_to_end(key)
            if len(self._counts) > _MAX_RUNS:
                self._counts.popitem(last=False)
        if heard.published is None:
            return heard.late
        self._newest = max(self._newest, heard.published)
        # Without a count to compare, only its time tells. One without a number may be a repeat too.
        doubt = -_TOLERANCE if heard.run else _TOLERANCE
        return heard.late or (not is_known and heard.published < self._newest_before + doubt)
