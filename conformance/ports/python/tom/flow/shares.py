"""How much of the outbox and the inbox one party gets (chapter "Shares and flow control": Shares)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..drops import Drop, Reason, Refused
from ..memory import BLOCK_ROOM, blocks_of, remember
from ..message import Message
from .notices import RETURN

if TYPE_CHECKING:
    from ..node import Node

SHARED_FROM = 128  # entries of a table
SMALL = 8  # blocks
NOTICE_LIFE = 60  # FLW-5


def _fits(size: int, left: int, has: int, is_modest: bool, fills_gap: bool) -> bool:
    """FLW-2, and the exception of FLW-4."""
    if left >= (size // 8 if fills_gap else int(size * tuning.PARTY_RESERVE)):
        return True
    return has <= left // 32 and (is_modest or left >= size // 8)


class Shares:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._refused: dict[bytes, int] = {}  # until the sender has fewer messages than this (FLW-4)

    def _has_room(self, table: str, pk: bytes, used: list[int], own: list[int], blocks: int, fills_gap: bool = False) -> bool:
        """The lists hold the blocks of each message."""
        size = self._node.config.room(table)
        if size < SHARED_FROM:
            return len(used) < size
        is_modest = blocks <= SMALL and (table == "outbox" or self._node.contacts.is_friend(pk))
        has_entry = _fits(size, size - len(used) - 1, len(own), is_modest, fills_gap)
        return has_entry and _fits(BLOCK_ROOM, BLOCK_ROOM - sum(used) - blocks, sum(own), is_modest, fills_gap)

    def _has_answered(self, pk: bytes) -> bool:
        node = self._node
        pair = None if node.hybrid is None else node.hybrid.pairs.get(pk)
        if pair is not None and (pair.keys or pair.pinned or pair.classical):
            return True
        return node.routes.direct_link(pk) is not None or bool(node.sessions.of(pk))

    def check_outbox(self, message: Message) -> None:
        messages = self._node.outbox.messages.values()
        size = min(self._node.config.room("outbox"), self._node.config.room("contacts"))
        others = {it.to for it in messages} - {message.to}
        if size >= SHARED_FROM and len(others) >= 3 * size // 4 and not self._has_answered(message.to):
            raise Refused("too many recipients have not answered")  # HYB-28
        own = [it.blocks for it in messages if it.to == message.to and it.visible and message.port is None]  # PRT-8
        if not self._has_room("outbox", message.to, [it.blocks for it in messages], own, message.blocks):
            raise Refused("the recipient's share of the outbox is full")

    def _unread(self, pk: bytes) -> list[int]:
        return [blocks_of(it.body) for it in self._node.inbox.waiting.values() if it.sender == pk and it.port is None]

    def check_inbox(self, pk: bytes, body: bytes, is_named: bool, fills_gap: bool) -> None:
        node = self._node
        waiting = node.inbox.waiting.values()
        own = [] if is_named else self._unread(pk)  # PRT-7
        senders = {it.sender for it in waiting}
        is_crowded = len(senders) >= node.config.room("contacts") * tuning.UNREAD_SENDER_SHARE
        if is_crowded and pk not in senders and not node.contacts.is_friend(pk):
            raise Drop(Reason.INBOX_FULL)  # FLW-3
        if own and pk in self._refused and not fills_gap:
            raise Drop(Reason.INBOX_FULL)  # FLW-4
        if self._has_room("inbox", pk, [blocks_of(it.body) for it in waiting], own, blocks_of(body), fills_gap):
            return
        if own and pk not in self._refused:
            remember(self._refused, pk, len(own) - int(len(own) * tuning.RESUME_SHARE), node.config.room("inbox"))
        raise Drop(Reason.INBOX_FULL)

    def taken(self, pk: bytes) -> None:
        """FLW-5."""
        if pk in self._refused and len(self._unread(pk)) < self._refused[pk]:
            del self._refused[pk]
            self._node.outbox.notice(pk, RETURN, NOTICE_LIFE)
