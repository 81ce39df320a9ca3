"""Carriers over asyncio's streams."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from . import _native
from ._backend import Line
from ._errors import ClosedError

# How long a node that has stopped waits for its last output to be written, in seconds.
_LINGER = 0.5


class Attachment:
    """A carrier that `Client.attach` has given to a node. It stays attached whether or not this object is kept."""

    def __init__(self, line: Line, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._line = line
        self._reader = reader
        self._writer = writer
        self._cause: Exception = ClosedError("this node has stopped")
        self._is_over = asyncio.Event()
        self._task = asyncio.create_task(self._run())

    async def ended(self) -> Exception:
        """Waits until the carrier is gone, and returns why. Safe to cancel.

        That is the streams' own error, `EOFError` after the end of the input, or `ClosedError` after `detach` or the
        node's `close`.
        """
        await asyncio.wait([self._task])
        return self._cause

    async def detach(self) -> None:
        """Ends the carrier's links, and closes its writer. Messages wait for another way."""
        self._end(ClosedError("this carrier was detached"))
        await self.ended()

    async def _finish(self) -> None:
        """For a node that has stopped."""
        await asyncio.wait([self._task], timeout=_LINGER)
        self._end(self._cause)
        await self.ended()

    def _end(self, cause: Exception) -> None:
        if not self._is_over.is_set():
            self._cause = cause
            self._is_over.set()

    async def _run(self) -> None:
        copies = [asyncio.create_task(self._end_after(copy)) for copy in (self._copy_input, self._copy_output)]
        try:
            await self._is_over.wait()
        finally:
            for copy in copies:
                copy.cancel()
            self._close_writer()
            await asyncio.wait(copies)
            await self._line.detach()

    async def _end_after(self, copy: Callable[[], Awaitable[None]]) -> None:
        try:
            await copy()
        except Exception as error:
            self._end(error)

    async def _copy_input(self) -> None:
        while data := await self._reader.read(_native.Line.BUFFER):
            await self._line.write(data)
        raise EOFError("the other end has closed the carrier")

    async def _copy_output(self) -> None:
        # A long queue would only delay urgent packets, and be taken for loss.
        self._writer.transport.set_write_buffer_limits(_native.Line.BUFFER)
        while data := await self._line.read():
            self._writer.write(data)
            await self._writer.drain()
        raise ClosedError("this node has stopped")

    def _close_writer(self) -> None:
        transport = self._writer.transport
        if transport.is_closing():
            return
        if transport.get_write_buffer_size():
            # `close` would wait for ever for an end that does not read.
            transport.abort()
        else:
            self._writer.close()
