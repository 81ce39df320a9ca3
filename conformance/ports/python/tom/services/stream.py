"""One end of a stream (chapter "Streams": Bytes, Credit)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from .. import tuning
from ..above.grants import Grant
from ..above.streams import ABORTED, VIOLATION, Credit, Frame, Open, Reset, Segment
from ..conventions import le, un_le
from ..message import Message
from .buffers import Incoming, Outgoing
from .post import Post

if TYPE_CHECKING:
    from ..node import Node

CALL = 120_000  # the most bytes of a request, and of a reply
WINDOW = 131_072  # there is memory for that in every stream, so STR-20 never applies
GIVE_UP = 120_000


class Stream:
    def __init__(self, node: Node, post: Post, peer: bytes, opening: Open, is_caller: bool) -> None:
        self._node = node
        self._post = post
        self.peer = peer
        self.opening = opening
        self.is_caller = is_caller
        self.since = node.now
        self.number = 0
        self.outgoing = Outgoing()
        self.incoming = Incoming()
        self.grant: Grant | None = None
        self.of_stranger = False
        self.reset: Reset | None = None  # by either end
        self.answered = not is_caller
        self.arrived = not is_caller  # its OPEN has a proof or an answer
        self.cautious = False  # it sends nothing before the answer (STR-10)
        self.deferred = False  # SRV-22
        self.handed = False  # to the application
        self.closed = False
        self._unwritten: list[Frame] = [opening] if is_caller else []
        self._unproven: dict[Message, Frame] = {}
        self._heard_at = node.now
        self._nudged_at = node.now
        self._proven_at = node.now
        self._owes_credit = False
        self._told_done = False

    @property
    def id(self) -> bytes:
        return self.opening.stream

    # What comes

    def on_frame(self, frame: Segment | Credit | Reset) -> None:
        if self.reset is not None:
            return
        self._heard_at = self._node.now
        self.arrived = True
        if isinstance(frame, Reset):
            self.end(frame)
            return
        self.answered = True
        if isinstance(frame, Credit):
            self.outgoing.limit = max(self.outgoing.limit, un_le(frame.limit))
            self.outgoing.done |= frame.done and self.outgoing.end_sent
        elif not self.incoming.put(un_le(frame.offset), frame.bytes, frame.end):
            self.abort(VIOLATION)

    def _proven(self, message: Message) -> None:
        self.arrived |= isinstance(self._unproven.pop(message, None), Open)
        self._heard_at = self._node.now
        self._proven_at = self._node.now

    # The end

    def _recall(self) -> list[Frame]:
        frames = list(self._unproven.values())
        for message in self._unproven:
            self._node.outbox.recall(message)
        self._unproven.clear()
        return frames

    def end(self, reset: Reset) -> None:
        """What has arrived can still be read (STR-14)."""
        self.reset = reset
        self._recall()

    def abort(self, reason: int = ABORTED) -> None:
        """If the RESET finds no room, the peer's next CREDIT gets GONE."""
        if self.reset is None:
            unseen = not self.is_caller and (not self.handed or (self.deferred and self.closed))  # STR-9
            reset = Reset(self.id, unseen, reason, 0)
            self.end(reset)
            self._post.send(self.peer, reset)

    def close(self) -> None:
        self.closed = True
        if not self.outgoing.ended:
            self.abort()

    def _is_flushed(self) -> bool:
        return self.outgoing.end_sent and not (self._unwritten or self._unproven or self._credit_is_due())

    def _is_deadlocked(self) -> bool:
        """Each end lacks credit. If both have closed, they would keep each other alive for ever."""
        incoming, outgoing = self.incoming, self.outgoing
        peer_waits = incoming.read_to + incoming.readable == incoming.limit and not incoming.is_whole
        return peer_waits and outgoing.offset == outgoing.limit and bool(outgoing.unsent) and not self._unproven

    # What leaves

    def _write(self, frame: Frame) -> bool:
        message = self._post.send(self.peer, frame)
        if message is None:
            return False
        if not self._unproven:
            self._proven_at = self._node.now
        message.on_proof = partial(self._proven, message)
        self._unproven[message] = frame
        return True

    def _wanted_limit(self) -> int:
        return CALL if self.opening.call else self.incoming.read_to + WINDOW

    def _credit_is_due(self) -> bool:
        incoming = self.incoming
        if self._owes_credit:
            return True
        if self.deferred or not self.answered:
            return False
        if self.opening.call:
            return incoming.limit < CALL and not incoming.is_whole  # STR-8
        return self._wanted_limit() - incoming.limit >= WINDOW // 4 or incoming.end_read != self._told_done

    def _write_credit(self) -> None:
        limit = self._wanted_limit()
        if self._write(Credit(self.id, self.incoming.end_read, le(limit, 8))):
            self.incoming.limit = limit
            self._told_done = self.incoming.end_read
            self._owes_credit = False

    def take_turn(self) -> bool:
        """Whether it has written a frame (STR-18)."""
        if self.reset is not None:
            return False
        if self._unwritten:
            written = self._post.window_is_open(self.peer) and self._write(self._unwritten[0])
            if written:
                del self._unwritten[0]
            return written
        piece = self.outgoing.peek()
        if piece is None or (self.cautious and not self.answered) or not self._post.window_is_open(self.peer):
            return False
        data, is_last = piece
        written = self._write(Segment(self.id, is_last, le(self.outgoing.offset, 8), data))
        if written:
            self.outgoing.sent(len(data), is_last)
        return written

    # Time

    def _nudge_at(self) -> int:
        return max(self._heard_at, self._nudged_at) + tuning.STREAM_SILENCE

    def deadline(self) -> int | None:
        if self.reset is not None:
            return None
        due = min(self._nudge_at(), self._heard_at + GIVE_UP)
        return min(due, self._proven_at + tuning.STREAM_SILENCE) if self._unproven else due

    def run(self) -> None:
        now = self._node.now
        if now - self._heard_at >= GIVE_UP:
            self.abort()  # STR-16
        if self.reset is not None:
            return
        if self._unproven and now - self._proven_at >= tuning.STREAM_SILENCE:
            self._write_again()
        if now >= self._nudge_at():
            self._nudged_at = now
            if self.closed and self._is_deadlocked():
                self.abort()
                return
            self._owes_credit |= self.arrived  # one that overtook the OPEN would get GONE
        if self._credit_is_due():
            self._write_credit()
        if self.closed and self._is_flushed():
            self.finish()

    def _write_again(self) -> None:
        """STR-15. One CREDIT replaces all earlier ones."""
        frames = self._recall()
        self._owes_credit |= any(isinstance(it, Credit) for it in frames)
        self._unwritten[:0] = [it for it in frames if not isinstance(it, Credit)]

    def finish(self) -> None:
        """The peer is told only if it would wait for a reader."""
        self.closed = True
        if self.incoming.end_read:
            self.end(Reset(self.id, False, ABORTED, 0))
        else:
            self.abort()
