"""A stream of the node as a reader and a writer of asyncio."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Coroutine
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from ._bridge import T
from ._errors import ResetError, TomError, coded, reset_by

if TYPE_CHECKING:
    from ._client import Client

# The most that one request writes.
_CHUNK = 120_000
_HIGH_WATER = 64 << 10


def spawn(work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    """A task whose result may be ignored. The backend keeps it alive while it waits for the node."""
    task = asyncio.create_task(work)
    task.add_done_callback(lambda task: task.cancelled() or task.exception())
    return task


def closer(owner: object, node: Client, stream: int) -> weakref.finalize[..., object]:
    """Closes a stream once: when it is called, or else when its owner is collected."""
    return weakref.finalize(owner, node._tell, {"do": "stream_close", "stream": stream})


class Transport(asyncio.Transport):
    """Has at most one read and one write under way, and no task while it is idle."""

    def __init__(self, node: Client, stream: int, peer: str) -> None:
        super().__init__({"peername": peer})
        self._node, self._stream = node, stream
        self._close = closer(self, node, stream)
        self.reader = asyncio.StreamReader()
        self.reader.set_transport(self)
        # It serves only the writer. Its own reader would lose a whole answer when a later write fails.
        self.protocol = asyncio.StreamReaderProtocol(asyncio.StreamReader())
        self._unsent = bytearray()
        self._low, self._high = _HIGH_WATER // 4, _HIGH_WATER
        self._reading_is_paused = self._writing_is_paused = False
        self._has_read_end = self._wants_end = self._has_written_end = False
        self._is_closing = self._is_lost = False
        self._error: Exception | None = None
        self._reading = spawn(self._read())
        self._writing: asyncio.Task[None] | None = None

    def is_reading(self) -> bool:
        return not (self._reading_is_paused or self._has_read_end or self._is_closing)

    def pause_reading(self) -> None:
        self._reading_is_paused = True

    def resume_reading(self) -> None:
        self._reading_is_paused = False
        if self._reading.done():
            self._reading = spawn(self._read())

    async def _read(self) -> None:
        try:
            while self.is_reading():
                chunk = await self._node.call({"do": "stream_read", "stream": self._stream})
                self.reader.feed_data(bytes.fromhex(chunk["hex"]))
                if chunk["ended"]:
                    self._has_read_end = True
                    self.reader.feed_eof()
        except TomError as error:
            self._lose(reset_by(error))

    def write(self, data: bytes | bytearray | memoryview) -> None:
        # As with a socket, it is `drain` that reports a lost stream.
        if self._is_closing:
            return
        if self._wants_end:
            raise RuntimeError("the stream's end has been written")
        self._unsent += data
        self._pace()
        self._flush()

    def can_write_eof(self) -> bool:
        return True

    def write_eof(self) -> None:
        self._wants_end = True
        self._flush()

    def get_write_buffer_size(self) -> int:
        return len(self._unsent)

    def get_write_buffer_limits(self) -> tuple[int, int]:
        return self._low, self._high

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        if high is None:
            high = _HIGH_WATER if low is None else 4 * low
        if low is None:
            low = high // 4
        if not high >= low >= 0:
            raise ValueError("the limits must be high >= low >= 0")
        self._low, self._high = low, high
        self._pace()

    def _pace(self) -> None:
        is_full = len(self._unsent) > (self._low if self._writing_is_paused else self._high)
        if is_full != self._writing_is_paused and not self._is_lost:
            self._writing_is_paused = is_full
            (self.protocol.pause_writing if is_full else self.protocol.resume_writing)()

    def _flush(self) -> asyncio.Task[None]:
        if self._writing is None or self._writing.done():
            self._writing = spawn(self._write())
        return self._writing

    async def _write(self) -> None:
        try:
            while not self._is_lost and (self._unsent or self._wants_end != self._has_written_end):
                part = self._unsent[:_CHUNK]
                end = self._wants_end and len(part) == len(self._unsent)
                await self._node.call({"do": "stream_write", "stream": self._stream, "hex": part.hex(), "end": end})
                self._has_written_end = end
                del self._unsent[: len(part)]
                self._pace()
        except TomError as error:
            # It is no failure to close a stream that the other end has ended and closed first.
            if not (self._is_closing and self._has_read_end and not self._unsent):
                self._lose(reset_by(error))
        if self._is_closing:
            self._lose(None)

    async def finish(self) -> None:
        self.write_eof()
        await asyncio.shield(self._flush())
        if self._is_closing:
            raise self._error or coded(ResetError("the stream has been closed"), "stream_closed")
        try:
            await self._node.call({"do": "stream_wait", "stream": self._stream})
        except TomError as error:
            raise reset_by(error) from None

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self) -> None:
        if self._has_written_end:
            self._lose(None)
        elif not self._is_closing:
            self._is_closing = True
            self.write_eof()

    def abort(self) -> None:
        self._fail_reader(coded(ResetError("the stream has been aborted"), "stream_closed"))
        self._lose(None)

    def abandon(self) -> None:
        """Only a writer that has asked for an end of file gives one."""
        (self.close if self._wants_end else self.abort)()

    def _fail_reader(self, error: Exception) -> None:
        if not (self._has_read_end or self._is_lost):
            self.reader.set_exception(error)

    def _lose(self, error: Exception | None) -> None:
        if self._is_lost:
            return
        if error:
            self._fail_reader(error)
        if not self.reader.exception():
            self.reader.feed_eof()
        self._is_closing = self._is_lost = True
        self._error = error
        self._unsent.clear()
        self._reading.cancel()
        self._close()
        self.protocol.connection_lost(error)


class StreamWriter(asyncio.StreamWriter):
    """The writer of a stream. `get_extra_info("peername")` is the other end's authenticated address.

    `close` and `write_eof` give the other end an end of file. `transport.abort` gives it a `ConnectionResetError`, and
    so does a writer that is dropped without either.
    """

    def __init__(self, transport: Transport) -> None:
        self._stream = transport
        self._home = asyncio.get_running_loop()
        super().__init__(transport, transport.protocol, None, self._home)

    async def finish(self) -> None:
        """Writes an end of file, and waits until the other program has read everything. Nothing else proves that."""
        await self._stream.finish()

    def __del__(self) -> None:
        # asyncio's writer would close, and so pass off what a failed task has written as complete.
        if not self._stream.is_closing():
            with suppress(RuntimeError):
                self._home.call_soon_threadsafe(self._stream.abandon)
