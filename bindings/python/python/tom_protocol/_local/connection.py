"""One connection to a running node."""

from __future__ import annotations

import asyncio
import json
import socket
from collections import deque
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from .lines import Lost, checked, encode

# About all that a socket holds. The node skips events while it is full.
_READ_BYTES = 256 << 10
_NO_ANSWER = object()


class Connection:
    """It uses the socket itself. A transport of asyncio would drop unread answers when a write fails, and would not
    tell which requests have never left.
    """

    def __init__(self, connected: socket.socket) -> None:
        self.on_line: Callable[[Any], None] = lambda _: None
        """Gets the lines that no request waits for."""
        self._loop = asyncio.get_running_loop()
        self.ended: asyncio.Future[None] = self._loop.create_future()
        self._socket = connected
        self._unread, self._unsent = bytearray(), bytearray()
        self._sent_bytes = 0
        self._in_order: deque[asyncio.Future[Any]] = deque()
        self._by_tag: dict[int, asyncio.Future[Any]] = {}
        self._last_tag = 0
        self._loop.add_reader(connected, self._read)

    def write(self, line: bytes) -> int:
        """Returns a mark for `has_sent`."""
        mark = self._sent_bytes + len(self._unsent) + len(line)
        is_flushed = not self._unsent
        self._unsent += line
        if is_flushed and not self.ended.done() and not self._flush():
            self._loop.add_writer(self._socket, self._write_more)
        return mark

    def has_sent(self, mark: int) -> bool:
        """If not, the node has not got that line."""
        return self._sent_bytes >= mark

    def begin(self, request: Mapping[str, object], *, tagged: bool = False) -> Asked:
        """Writes a request. Without a tag, it is answered after all earlier ones."""
        self._last_tag += 1
        mark = self.write(encode({**request, "tag": self._last_tag} if tagged else request))
        answered = self._loop.create_future()
        if self.ended.done():
            answered.set_result(_NO_ANSWER)
        elif tagged:
            self._by_tag[self._last_tag] = answered
        else:
            self._in_order.append(answered)
        return Asked(self, mark, answered, tagged)

    async def ask(self, request: Mapping[str, object]) -> Any:
        return await self.begin(request).answer()

    def close(self) -> None:
        if self.ended.done():
            return
        self._loop.remove_reader(self._socket)
        self._loop.remove_writer(self._socket)
        self.close_socket()
        self.ended.set_result(None)
        for answered in *self._in_order, *self._by_tag.values():
            answered.set_result(_NO_ANSWER)
        self._in_order.clear()
        self._by_tag.clear()

    def close_socket(self) -> None:
        """It needs no event loop."""
        # A forked child may have the socket too, and the node would not notice a mere `close`.
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()

    def _flush(self) -> bool:
        """Returns whether there is no more to do."""
        try:
            count = self._socket.send(self._unsent)
        except BlockingIOError:
            return False
        except OSError:
            # `_read` notices the end, after the node's last answers.
            return True
        self._sent_bytes += count
        del self._unsent[:count]
        return not self._unsent

    def _write_more(self) -> None:
        if self._flush():
            self._loop.remove_writer(self._socket)

    def _read(self) -> None:
        try:
            data = self._socket.recv(_READ_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self.close()
            return
        self._unread += data
        if b"\n" not in data:
            return
        *lines, self._unread = self._unread.split(b"\n")
        for line in lines:
            if not self.ended.done():
                self._hear(json.loads(line))

    def _hear(self, line: Any) -> None:
        if self._in_order:
            self._in_order.popleft().set_result(line)
        elif self._by_tag and line.get("tag") in self._by_tag:
            self._by_tag.pop(line["tag"]).set_result(line)
        else:
            self.on_line(line)


class Asked:
    """A request that was written. The node cannot cancel it, so it outlives whoever waits for it."""

    def __init__(self, connection: Connection, mark: int, answered: asyncio.Future[Any], tagged: bool) -> None:
        self.answered = answered
        self._connection, self._mark, self._tagged = connection, mark, tagged

    async def answer(self) -> Any:
        await asyncio.shield(self.answered)
        return self.result()

    def result(self) -> Any:
        if (line := self.answered.result()) is _NO_ANSWER:
            raise Lost(was_sent=self._connection.has_sent(self._mark))
        return checked(line)["reply"] if self._tagged else checked(line)
