"""Joins the fragments that come over one link (NLK-45, NLK-47)."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field

from ...link import MAX_FRAME
from ...memory import remember
from .wire import Fragment, Missing

INCOMPLETE = 2  # NLK-47
REMEMBERED = 8  # NLK-45


@dataclass
class Incomplete:
    count: int
    missing: int  # as a bitmap
    length: int = 0
    parts: dict[int, bytes] = field(default_factory=dict)

    def add(self, fragment: Fragment) -> None:
        """One that is too long keeps no bytes, but is completed all the same, so that its sender stops."""
        if self.missing >> fragment.index & 1:
            self.missing ^= 1 << fragment.index
            self.length += len(fragment.data)
            self.parts[fragment.index] = fragment.data
            if self.length > MAX_FRAME:
                self.parts.clear()


class Receiver:
    def __init__(self) -> None:
        self._incomplete: dict[int, Incomplete] = {}  # the first has waited longest for a fragment
        self._complete: deque[int] = deque(maxlen=REMEMBERED)

    def take(self, fragment: Fragment) -> tuple[Missing | None, bytes]:
        """The answer if one is due, and the datagram if this fragment completes it."""
        if fragment.id in self._complete:
            return Missing(fragment.id, fragment.round, 0) if fragment.asks else None, b""
        it = self._incomplete.get(fragment.id) or Incomplete(fragment.count, (1 << fragment.count) - 1)
        if it.count != fragment.count:
            return None, b""
        it.add(fragment)
        answer = Missing(fragment.id, fragment.round, it.missing)
        if it.missing:
            remember(self._incomplete, fragment.id, it, INCOMPLETE)
            return answer if fragment.asks else None, b""
        self._incomplete.pop(fragment.id, None)
        self._complete.append(fragment.id)
        return answer, b"".join(part for _, part in sorted(it.parts.items()))
