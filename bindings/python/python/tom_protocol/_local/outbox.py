"""Hands messages to the node. Each has a tag, which its two answers repeat."""

from __future__ import annotations

import asyncio
import itertools
import math
import weakref
from collections import deque
from dataclasses import dataclass, field
from typing import Any

from .._backend import Outgoing
from .._errors import CodedError, InvalidError, RefusedError, UnknownOutcomeError, coded
from .connection import Connection
from .lines import Lost, encode, failure_in
from .link import Link
from .outcomes import Outcomes, Sent

# Longer than any message lives, so the second answer is its end.
_WAIT_MS = 26 * 3_600_000
# The node stops reading while 1 MiB waits to be accepted, and counts so much more for each message.
_OVERHEAD = 1 << 10
# These shares keep a recipient whose outbox is full from holding up others. They also bound what a crash leaves unknown.
_BYTES_PER_RECIPIENT = 128 << 10
_SHARED_BYTES = 512 << 10


@dataclass(eq=False)
class _Unaccepted:
    tag: int
    line: bytes
    size: int
    lane: _Lane
    accepted: asyncio.Future[Sent | Exception]
    mark: int = 0

    def end(self, outcome: Sent | Exception) -> None:
        if not self.accepted.done():
            self.accepted.set_result(outcome)


@dataclass(eq=False)
class _Lane:
    """The messages for one port of one recipient, in their order."""

    key: tuple[str, str | None]
    unwritten: deque[_Unaccepted] = field(default_factory=deque)
    written_bytes: int = 0


class Outbox:
    """A message waits here only while its caller does."""

    def __init__(self, link: Link, outcomes: Outcomes) -> None:
        self._link, self._outcomes = link, outcomes
        self._tags = itertools.count()
        self._lanes: dict[tuple[str, str | None], _Lane] = {}
        self._written: dict[int, _Unaccepted] = {}
        self._written_bytes = 0
        self._accepted: weakref.WeakValueDictionary[int, Sent] = weakref.WeakValueDictionary()
        self._connection: Connection | None = None
        self._opening: asyncio.Task[None] | None = None

    async def submit(self, message: Outgoing, deadline: float | None) -> Sent:
        self._link.check()
        tag, key = next(self._tags), (message.to, message.port)
        line = encode(_request(message, tag))
        lane = self._lanes.setdefault(key, _Lane(key))
        size, accepted = len(message.data) + _OVERHEAD, self._link.loop.create_future()
        waiting = _Unaccepted(tag, line, size, lane, accepted)
        lane.unwritten.append(waiting)
        self._write(lane)
        try:
            await self._link.wait(accepted, deadline)
        finally:
            if accepted.cancel():
                waiting.line = b""
                self._write(lane)
        if isinstance(outcome := waiting.accepted.result(), Exception):
            raise outcome
        return outcome

    def _write(self, lane: _Lane) -> None:
        while lane.unwritten:
            first = lane.unwritten[0]
            if first.accepted.done():
                lane.unwritten.popleft()
            elif self._connection is None:
                self._opening = self._opening or self._link.spawn(self._open())
                return
            elif self._has_room(lane):
                first.mark = self._connection.write(first.line)
                self._written[first.tag] = lane.unwritten.popleft()
                self._count(lane, first.size)
            else:
                return
        if not lane.written_bytes and self._lanes.get(lane.key) is lane:
            del self._lanes[lane.key]

    def _has_room(self, lane: _Lane) -> bool:
        has_share = lane.written_bytes < _BYTES_PER_RECIPIENT and self._written_bytes < _SHARED_BYTES
        return has_share or not lane.written_bytes

    def _count(self, lane: _Lane, size: int) -> None:
        lane.written_bytes += size
        self._written_bytes += size

    def _write_all(self) -> None:
        for lane in list(self._lanes.values()):
            self._write(lane)

    async def _open(self) -> None:
        try:
            self._connection = connection = await self._link.open()
            connection.on_line = self._hear
            connection.ended.add_done_callback(lambda _: self._lose(connection))
        except CodedError as error:
            for lane in self._lanes.values():
                for waiting in lane.unwritten:
                    waiting.end(error)
        self._opening = None
        self._write_all()

    def _hear(self, answer: Any) -> None:
        failure = failure_in(answer)
        if "tag" not in answer and self._connection:
            # Nothing tells which message the node could not read.
            self._connection.close()
        elif waiting := self._written.pop(answer["tag"], None):
            self._count(waiting.lane, -waiting.size)
            if failure is None:
                sent = self._accepted[waiting.tag] = self._outcomes.follow(answer["id"])
                sent.update(answer)
                waiting.end(sent)
            else:
                waiting.end(_unknown() if isinstance(failure, Lost) else failure)
            # A node that is stopping takes no more.
            if not isinstance(failure, Lost):
                self._write(waiting.lane)
        elif ended := self._accepted.pop(answer["tag"], None):
            if failure is None:
                ended.update(answer)
            # A node that is stopping answers before the message's end.
            self._outcomes.ask_for(ended)

    def _lose(self, connection: Connection) -> None:
        self._connection = None
        if self._link.has_ended():
            return
        for waiting in reversed(self._written.values()):
            self._count(waiting.lane, -waiting.size)
            if connection.has_sent(waiting.mark):
                waiting.end(_unknown())
            else:
                waiting.lane.unwritten.appendleft(waiting)
        self._written.clear()
        for sent in list(self._accepted.values()):
            self._outcomes.ask_for(sent)
        self._accepted.clear()
        self._write_all()


def _unknown() -> UnknownOutcomeError:
    text = "the node has stopped before it answered, so the message may be in its outbox, or delivered"
    return coded(UnknownOutcomeError(text), "node_stopped")


def _request(message: Outgoing, tag: int) -> dict[str, object]:
    if not (isinstance(message.to, str) and isinstance(message.port, str | None)):
        raise TypeError("the recipient and the port must be text")
    if not isinstance(message.data, bytes | bytearray):
        raise TypeError("the data must be bytes")
    if message.priority in ("interactive", "bulk"):
        raise RefusedError("the local API has only the priority normal", "other", "unsupported")
    if message.priority != "normal":
        raise InvalidError("the priority is interactive, normal or bulk")
    if message.lifetime is not None and not 0 < message.lifetime < 1 << 32:
        raise InvalidError("the lifetime must be 1 to 86,100 seconds")
    return {
        "do": "send",
        "tag": tag,
        "to": message.to,
        "hex": message.data.hex(),
        "wait_ms": _WAIT_MS,
        "life_s": None if message.lifetime is None else math.ceil(message.lifetime),
        "port": message.port,
        "require_hybrid": bool(message.require_hybrid),
    }
