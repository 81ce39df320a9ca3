"""Ids that say which message they follow (chapter "Order": Numbers)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..conventions import H, le, un_le
from ..memory import remember
from ..message import Message

if TYPE_CHECKING:
    from ..node import Node

NUMBERS = 2**56
FOLLOWS = 0xA7


def number_of(id_: bytes) -> int:
    return un_le(id_[:7])


def ahead(number: int, of: int) -> int:
    return (number - of) % NUMBERS


def follows(orig: bytes | None, ref: bytes) -> bool:
    return orig is not None and orig != ref and orig[7] == FOLLOWS


def following_none(id_: bytes) -> bytes:
    return id_[:7] + bytes([FOLLOWS - 1]) + id_[8:] if id_[7] == FOLLOWS else id_


class Numbers:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._last: dict[tuple[bytes, bytes | None], int] = {}  # by recipient and port (PRT-9)

    def id_for(self, message: Message) -> bytes:
        """Empty for one that begins a run (ORD-1)."""
        unsettled = [it for it in self._node.outbox.to_peer(message.to) if it.visible and it.port == message.port]
        if not unsettled:
            return b""
        last = self._last.get((message.to, message.port))
        if last is None:
            skipped = 2**24 + 256 * un_le(self._node.entropy.id()[:4])  # ORD-2
            number = number_of(unsettled[-1].id) + skipped + 1
        else:
            number = last + 1
        filler = H(message.to)[:8]
        return le(number % NUMBERS, 7) + bytes([FOLLOWS]) + filler

    def written(self, message: Message) -> None:
        remember(self._last, (message.to, message.port), number_of(message.id), self._node.config.room("outbox"))
