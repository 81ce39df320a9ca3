"""Frames as live messages, within their part of the outbox (chapter "Streams": Frames, Turns)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..above import ports, streams
from ..envelope import NORMAL
from ..identity import handle_of
from ..memory import ANY
from ..message import Message

if TYPE_CHECKING:
    from ..node import Node

LIFE = 120  # seconds, after which its stream is given up anyway (STR-16)


class Post:
    def __init__(self, node: Node) -> None:
        self._node = node

    def _has_room(self, pk: bytes, part: int) -> bool:
        """One peer gets a quarter of that part."""
        peers = [it.to for it in self._node.outbox.messages.values() if it.is_live]
        return len(peers) < max(part, 2) and peers.count(pk) < max(part // 4, 2)

    def window_is_open(self, pk: bytes) -> bool:
        """STR-18. Segments leave half of the room to the other frames."""
        node = self._node
        if not self._has_room(pk, node.config.room("outbox") // 4):
            return False
        queue = node.flow.queue(pk, is_live=True)
        return sum(it.blocks for it in queue.messages) < queue.window.size

    def send(self, pk: bytes, frame: streams.Frame, quiet: bool = False, in_session: bool = True) -> Message | None:
        """None without room (STR-2)."""
        node = self._node
        if node.unix is None or not self._has_room(pk, node.config.room("outbox") // 2):
            return None
        flags = ports.LIVE | ports.QUIET * quiet | ports.SESSION * in_session
        body = ports.content_of(flags, ports.STREAMS, streams.encode(frame))
        message = Message(pk, handle_of(pk), body, NORMAL, node.unix + LIFE, False, policy=node.config.hybrid or ANY)
        if not node.contacts.know(pk, own=True) or not node.outbox.offer(message):
            return None
        node.doors.set_quiet(pk, quiet)
        return message

    def refuse(self, pk: bytes, id_: bytes, reason: int, unseen: bool, age: int = 0) -> None:
        """A RESET for a stream that this node does not have."""
        self.send(pk, streams.Reset(id_, unseen, reason, age), quiet=True)
