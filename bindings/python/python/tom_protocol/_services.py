"""Services, and the calls and streams that come to them."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from typing import TYPE_CHECKING, Any

from . import api
from ._bridge import T, deadline_after
from ._errors import ClosedError, GoneError, NotConnectedError, RefusedError, ResetError, coded, reset_by
from ._streams import StreamWriter, Transport, closer, spawn

if TYPE_CHECKING:
    from ._client import Client


def discard(task: asyncio.Task[T], release: Callable[[T], object]) -> None:
    """Releases what a task gives that nobody waits for."""
    task.add_done_callback(lambda task: task.cancelled() or task.exception() or release(task.result()))


async def acquire(work: Coroutine[Any, Any, T], release: Callable[[T], object]) -> T:
    """The node may have answered a request that is cancelled. So it runs to its end, and is then undone."""
    task = spawn(work)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        discard(task, release)
        raise


async def connect(node: Client, request: api.ConnectRequest) -> tuple[asyncio.StreamReader, StreamWriter]:
    def close(connected: api.ConnectAnswer) -> None:
        node._tell({"do": "stream_close", "stream": connected["stream"]})

    try:
        connected = await acquire(node.call(request), close)
    except RefusedError as refusal:
        raise coded(NotConnectedError(str(refusal)), refusal.code) from None
    transport = Transport(node, connected["stream"], connected["provider"])
    return transport.reader, StreamWriter(transport)


async def serve(node: Client, request: api.ServeRequest) -> Service:
    name = request["service"]
    await acquire(node.call(request), lambda _: node._tell({"do": "unserve", "service": name}))
    return Service(node, name)


def _ended(node: Client, why: str) -> ClosedError:
    return coded(ClosedError(why), "node_stopped" if node._work.is_closing else "not_found")


class Incoming:
    """A call or a stream that a caller has opened. If it is dropped, the caller cannot tell whether it has run."""

    sender: str
    """The authenticated caller."""
    rights: int
    """The rights bits of the caller's grant. A caller that is allowed without a grant has all but bit 31."""
    is_call: bool
    request: bytes
    """The whole request of a call. Empty for a stream."""

    def __init__(self, node: Client, accepted: api.AcceptAnswer) -> None:
        request = accepted.get("request")
        self.sender, self.rights = accepted["from"], accepted["rights"]
        self.is_call, self.request = request is not None, bytes.fromhex(request or "")
        self._node, self._stream = node, accepted["stream"]
        self._close = closer(self, node, self._stream)
        self._transport: Transport | None = None

    async def reply(self, data: bytes | bytearray) -> None:
        """Answers with up to 120,000 bytes. Raises `ConnectionResetError` if the caller is known to have given up."""
        self._check_unused()
        await asyncio.shield(spawn(self._reply(data.hex())))

    async def _reply(self, digits: str) -> None:
        try:
            await self._node.call({"do": "reply", "stream": self._stream, "hex": digits})
        except RefusedError as error:
            raise reset_by(error) from None

    def stream(self) -> tuple[asyncio.StreamReader, StreamWriter]:
        """Returns the stream's reader and writer. It can be called only once."""
        self._check_unused()
        self._transport = Transport(self._node, self._stream, self.sender)
        self._close.detach()
        return self._transport.reader, StreamWriter(self._transport)

    def abort(self) -> None:
        """Resets the call or stream, unless its reply or its end has been written."""
        if self._transport:
            self._transport.abandon()
        else:
            self._close()

    def _check_unused(self) -> None:
        if not self._close.alive:
            raise RuntimeError("`stream` or `abort` has been called already")


class Service(AsyncIterator[Incoming]):
    """Yields calls and streams. It ends with `async with`, at `close`, or when it is collected."""

    def __init__(self, node: Client, name: str) -> None:
        self._node, self._name = node, name
        self._unserve = weakref.finalize(self, node._tell, {"do": "unserve", "service": name})
        self._accepting: asyncio.Task[Incoming] | None = None
        node._work.services.add(self)

    async def accept(self, *, timeout: float | None = None) -> Incoming:
        """Returns the next call or stream, or raises `TimeoutError` or `ClosedError`. Cancelling it loses nothing."""
        deadline = deadline_after(timeout)
        while self._unserve.alive:
            # The request outlives a cancellation, and its result waits for the next caller.
            accepting = self._accepting = self._accepting or spawn(self._next(self._node, self._name))
            left = None if deadline is None else deadline - asyncio.get_running_loop().time()
            await asyncio.wait([accepting], timeout=left)
            if not accepting.done():
                raise TimeoutError
            if self._accepting is accepting:
                self._accepting = None
                return accepting.result()
        raise _ended(self._node, f"{self._name} is not served any more")

    @staticmethod
    async def _next(node: Client, name: str) -> Incoming:
        try:
            return Incoming(node, await node.call({"do": "accept", "service": name}))
        except ValueError as error:
            raise _ended(node, str(error)) from None

    async def run(self, handler: Callable[[Incoming], Awaitable[object]]) -> None:
        """Gives each call or stream to `handler` in a task of its own, until the service and those tasks have ended.

        What a handler leaves open is aborted. Its exception goes to the loop's exception handler. Cancelling this
        cancels the handlers.
        """
        tasks: set[asyncio.Task[None]] = set()

        def start(incoming: Incoming) -> None:
            task = asyncio.create_task(self._handle(handler, incoming))
            tasks.add(task)
            task.add_done_callback(tasks.discard)
            task.add_done_callback(lambda _: incoming.abort())
            # A stream may last for ever, so a stop waits only for calls.
            if incoming.is_call:
                self._node._work.workers.append(task)
                task.add_done_callback(self._node._work.workers.remove)

        try:
            async for incoming in self:
                start(incoming)
            await asyncio.gather(*tasks, return_exceptions=True)
        finally:
            for task in tasks:
                task.cancel()

    async def _handle(self, handler: Callable[[Incoming], Awaitable[object]], incoming: Incoming) -> None:
        try:
            await handler(incoming)
        except (ResetError, ClosedError):
            # A caller may leave at any time, and must not be able to fill the log that way.
            pass
        except Exception as error:
            context = {"message": f"the handler of {self._name} has failed", "exception": error}
            asyncio.get_running_loop().call_exception_handler(context)

    async def close(self) -> None:
        """Ends the service and frees its name. Calls and streams that were already accepted continue."""
        self._unserve()
        if accepting := self._accepting:
            self._accepting = None
            discard(accepting, Incoming.abort)

    async def __anext__(self) -> Incoming:
        try:
            return await self.accept()
        except GoneError:
            raise
        except ClosedError:
            raise StopAsyncIteration from None

    async def __aenter__(self) -> Service:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()
