"""Recipients that slow this node (chapter "Slowing strangers": Pauses)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..conventions import LIFE, MS
from ..memory import remember

if TYPE_CHECKING:
    from ..node import Node

REPORTED = 30_000  # PAC-7


class Pauses:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._ends: dict[bytes, int] = {}

    def begin(self, pk: bytes, seconds: int) -> None:
        node = self._node
        if node.contacts.is_friend(pk):
            remember(self._ends, pk, node.now + min(seconds, LIFE) * MS, node.config.room("contacts"))

    def end(self, pk: bytes) -> None:
        """A return notice has come (PAC-6)."""
        if self._ends.get(pk, 0) <= self._node.now:
            return
        self._ends[pk] = self._node.now
        for message in self._node.outbox.to_peer(pk):
            if message.deposit is None:
                self._node.outbox.deposit_anew(message)

    def custody_from(self, pk: bytes) -> int:
        return self._ends[pk] + tuning.PAUSE_GRACE if pk in self._ends else 0

    def slowed_by(self) -> list[bytes]:
        return [pk for pk, end in self._ends.items() if self._node.now < end + REPORTED]
