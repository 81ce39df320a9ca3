"""The client for scripts without asyncio. Each call runs that of `tom_protocol.Client` and waits for it."""

from __future__ import annotations

import asyncio
import threading
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar

from . import _errors, api
from ._calls import BlockingCalls
from ._client import Client as AsyncClient
from ._client import Sending as AsyncSending
from ._errors import ClosedError
from ._types import Broadcast, Event, Message, State

__all__ = ["Client", "Sending", "UnprovenError"]

_P = ParamSpec("_P")
_T = TypeVar("_T")


class UnprovenError(_errors.UnprovenError):
    """A `tom_protocol.UnprovenError` whose `sending` blocks."""

    sending: Sending | None  # type: ignore[assignment]


class _Loop:
    """An event loop on a thread of its own, which ends when this is collected."""

    def __init__(self) -> None:
        self._loop = loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._serve, args=[loop], name="tom-asyncio", daemon=True)
        self._thread.start()
        weakref.finalize(self, loop.call_soon_threadsafe, loop.stop)

    @staticmethod
    def _serve(loop: asyncio.AbstractEventLoop) -> None:
        loop.run_forever()
        loop.close()

    def run(self, start: Callable[[], Awaitable[_T]]) -> _T:
        # The error travels as a value, because a future may replace a `TimeoutError` by a copy.
        async def attempt() -> tuple[_T] | Exception:
            try:
                return (await start(),)
            except Exception as error:
                return error

        if not self._thread.is_alive():
            raise ClosedError("this node runs in the parent process; start a new one")
        future = asyncio.run_coroutine_threadsafe(attempt(), self._loop)
        try:
            outcome = future.result()
        finally:
            # After a KeyboardInterrupt, nothing may go on waiting for a message.
            future.cancel()
        if isinstance(outcome, Exception):
            raise outcome
        return outcome[0]


def _blocking(
    method: Callable[Concatenate[AsyncClient, _P], Awaitable[_T]],
) -> Callable[Concatenate[Client, _P], _T]:
    def wait(self: Client, /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        return self._run(lambda: method(self._client, *args, **kwargs))

    return wraps(method)(wait)


def _sending(
    method: Callable[Concatenate[AsyncClient, _P], Awaitable[AsyncSending]],
) -> Callable[Concatenate[Client, _P], Sending]:
    def wait(self: Client, /, *args: _P.args, **kwargs: _P.kwargs) -> Sending:
        return Sending(self, _blocking(method)(self, *args, **kwargs))

    return wraps(method)(wait)


def _with_arguments_of(_model: Callable[_P, object]) -> Callable[[Any], Callable[Concatenate[Client, _P], None]]:
    return lambda function: function


class Client(BlockingCalls):
    """A node with the arguments and methods of `tom_protocol.Client`. Any thread may use it.

    It runs inside `with`, or from `start` to `close`.
    """

    @_with_arguments_of(AsyncClient)
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        self._client = AsyncClient(*args, **kwargs)
        self._loop = _Loop()

    def _run(self, start: Callable[[], Awaitable[_T]]) -> _T:
        try:
            return self._loop.run(start)
        except _errors.UnprovenError as error:
            unproven = UnprovenError(str(error))
            unproven.sending = Sending(self, error.sending) if error.sending else None
            raise unproven from None

    def start(self) -> Client:
        """Starts the node. Raises `ValueError` for a wrong setting, and `StartError` for a folder or socket."""
        self._run(self._client.start)
        return self

    def __enter__(self) -> Client:
        return self.start()

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def address(self) -> str:
        """The address that others send to."""
        return self._client.address

    def _call(self, request: api.Request) -> Any:
        return self._run(lambda: self._client._call(request))

    def messages(self) -> Iterator[Message]:
        """Confirms and yields messages until the node closes. Each message goes to one reader."""
        return _Stream(self, self._client.messages())

    def events(self) -> Iterator[Event]:
        """Yields every event from now on."""
        return _Stream(self, self._client.events())

    def broadcasts(self) -> Iterator[Broadcast]:
        """Yields the open network's broadcasts from now on."""
        return _Stream(self, self._client.broadcasts())

    @contextmanager
    def hold(self, *, timeout: float | None = None, set_aside: float = 0) -> Iterator[Message]:
        """Gives the next message, and confirms it when the block ends. See `tom_protocol.Client.hold`."""
        holding = self._client.hold(timeout=timeout, set_aside=set_aside)
        message = self._run(holding.__aenter__)
        try:
            yield message
        except BaseException as error:
            # A stand-in, since KeyboardInterrupt and SystemExit would stop the event loop.
            ending = Exception() if isinstance(error, Exception) else asyncio.CancelledError()
            self._run(lambda: holding.__aexit__(type(ending), ending, None))
            raise
        self._run(lambda: holding.__aexit__(None, None, None))

    close = _blocking(AsyncClient.close)
    send = _sending(AsyncClient.send)
    submit = _sending(AsyncClient.submit)
    receive = _blocking(AsyncClient.receive)
    mark_read = _blocking(AsyncClient.mark_read)
    outbox = _blocking(AsyncClient.outbox)
    recall = _blocking(AsyncClient.recall)
    invite = _blocking(AsyncClient.invite)
    join = _blocking(AsyncClient.join)
    status = _blocking(AsyncClient.status)
    role = _blocking(AsyncClient.role)
    score = _blocking(AsyncClient.score)


class _Stream(Generic[_T]):
    def __init__(self, client: Client, stream: AsyncIterator[_T]) -> None:
        self._client = client
        self._stream = stream

    def __iter__(self) -> _Stream[_T]:
        return self

    def __next__(self) -> _T:
        try:
            return self._client._run(self._stream.__anext__)
        except StopAsyncIteration:
            raise StopIteration from None


class Sending:
    """The progress of an outgoing message. See `tom_protocol.Sending`."""

    def __init__(self, client: Client, sending: AsyncSending) -> None:
        self._client = client
        self._sending = sending

    def __repr__(self) -> str:
        return repr(self._sending)

    @property
    def id(self) -> bytes:
        """Its name in `Client.outbox` and for `Client.recall`."""
        return self._sending.id

    @property
    def message_id(self) -> bytes:
        """The `Message.id` that its recipient sees."""
        return self._sending.message_id

    @property
    def state(self) -> State:
        """Its state, until it is proven or expires."""
        return self._sending.state

    @property
    def holders(self) -> int:
        """How many nodes have it in custody for an offline recipient."""
        return self._sending.holders

    def wait_delivered(self, *, timeout: float | None = None) -> None:
        """Waits for the recipient's proof, or raises `UnprovenError`."""
        self._client._run(lambda: self._sending.wait_delivered(timeout=timeout))
