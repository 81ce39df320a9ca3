"""Getting a session although a RESP is late or lost (chapter "Shares and flow control": A late RESP)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..conventions import MS
from ..memory import remember
from ..message import Message, Waits

if TYPE_CHECKING:
    from ..node import Node

MOST_DOUBLINGS = 7  # with which the pause is over any session request interval
REQUEST_LIFE = 60  # seconds (FLW-31)


class Handshakes:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._unanswered: dict[bytes, int] = {}  # the k of FLW-34

    def _pending(self, pk: bytes) -> list[bytes]:
        return [ref for ref, it in self._node.sessions.pending.items() if it.peer == pk]

    def _in_flight(self, ref: bytes) -> Message | None:
        found = self._node.outbox.envelope(ref)
        return found[0] if found is not None and found[0].now is found[1] else None

    def overtook_resp(self, sid: bytes) -> bool:
        """If a DATA did, the SEAL is repeated (FLW-32)."""
        for pending in self._node.sessions.pending.values():
            if pending.sid == sid and (message := self._in_flight(pending.ref)):
                self._node.outbox.schedule.hasten(message)
                return True
        return False

    def pause(self, pk: bytes) -> int:
        """FLW-34."""
        return min(MS << self._unanswered.get(pk, 0), tuning.SESSION_REQUEST_INTERVAL)

    def make_room(self, pk: bytes, newest: bool = False) -> None:
        if not self._node.outbox.may_offer(pk):
            del self._node.sessions.pending[self._pending(pk)[-1 if newest else 0]]

    def seal_proven(self, message: Message) -> None:
        """FLW-34."""
        node, pk = self._node, message.to
        if message.of_exchange or not self._pending(pk) or node.sessions.usable(pk, node.now) is not None:
            return
        if not message.visible:
            count = min(self._unanswered.get(pk, 0) + 1, MOST_DOUBLINGS)
            remember(self._unanswered, pk, count, node.config.room("contacts"))
        for held in node.outbox.to_peer(pk):
            if held.waits is Waits.SESSION:
                held.due = node.now

    def seal_refused(self, message: Message) -> None:
        """FLW-31."""
        node, pk = self._node, message.to
        message.wants_session = True
        lost_resp = not all(map(self._in_flight, self._pending(pk)))
        if lost_resp and node.sessions.usable(pk, node.now) is None and node.outbox.take_request(pk):
            self.make_room(pk, newest=True)
            node.outbox.notice(pk, b"", REQUEST_LIFE)

    def session_stands(self, pk: bytes) -> None:
        self._unanswered.pop(pk, None)
