"""The client for scripts without asyncio. Each method runs its counterpart in `tom_protocol.Client` and waits."""

from __future__ import annotations

import asyncio
import os
import socket
import threading
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial, wraps
from typing import Any, Concatenate, Generic, Literal, ParamSpec, TypeVar

from . import _carriers, _errors, _files, _groups, _services, _topics, api
from ._calls import BlockingCalls
from ._client import CLOSE_TIMEOUT
from ._client import Client as AsyncClient
from ._client import Sending as AsyncSending
from ._client import attach as attach_async
from ._closing import calling_thread, is_on_purpose
from ._errors import ClosedError, GoneError
from ._loops import Run
from ._native import DropWatch
from ._streams import StreamWriter
from ._types import Broadcast, Carrier, Event, Message, State

__all__ = [
    "Attachment",
    "Client",
    "Group",
    "Incoming",
    "Sending",
    "Service",
    "Stream",
    "Topic",
    "Transfer",
    "UnprovenError",
    "attach",
]

_P = ParamSpec("_P")
_T = TypeVar("_T")
_U = TypeVar("_U")
_Inner = TypeVar("_Inner")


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
        thread = threading.current_thread()

        # The error travels as a value, because a future may replace a `TimeoutError` by a copy.
        async def attempt() -> tuple[_T] | Exception:
            calling_thread.set(thread)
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


def _wrapping(
    method: Callable[Concatenate[AsyncClient, _P], Awaitable[_T]], wrap: Callable[[Client, _T], _U]
) -> Callable[Concatenate[Client, _P], _U]:
    def wait(self: Client, /, *args: _P.args, **kwargs: _P.kwargs) -> _U:
        return wrap(self, _blocking(method)(self, *args, **kwargs))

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
            unproven = _errors.coded(UnprovenError(str(error)), error.code)
            unproven.sending = Sending(self, error.sending) if error.sending else None
            raise unproven from None

    def _do(self, action: Callable[[], _T]) -> _T:
        async def in_loop() -> _T:
            return action()

        return self._run(in_loop)

    def start(self) -> Client:
        """Starts the node. Raises `ValueError` for a wrong setting, and `StartError` for a folder or socket."""
        self._run(self._client.start)
        return self

    def __enter__(self) -> Client:
        return self if self._client._is_attached() else self.start()

    def __exit__(self, *exception: object) -> None:
        self._run(partial(self._client._close, on_purpose=exception[0] is None))

    def close(self, *, timeout: float = CLOSE_TIMEOUT) -> None:
        """Stops the node, or hangs up after `attach`. See `tom_protocol.Client.close`."""
        self._run(partial(self._client._close, is_on_purpose(), timeout))

    @property
    def address(self) -> str:
        """The address that others send to."""
        return self._client.address

    def _call(self, request: api.Request) -> Any:
        return self._run(lambda: self._client._call(request))

    def messages(self, *, port: str | None = None) -> Iterator[Message]:
        """Yields messages until the node closes. See `tom_protocol.Client.messages`."""
        return _WatchedStream(self, self._client._messages(port).fetch)

    def events(self) -> Iterator[Event]:
        """Yields every event from now on."""
        return _Stream(self, self._client.events())

    def broadcasts(self) -> Iterator[Broadcast]:
        """Yields the open network's broadcasts from now on."""
        return _Stream(self, self._client.broadcasts())

    @contextmanager
    def hold(self, *, timeout: float | None = None, set_aside: float = 0, port: str | None = None) -> Iterator[Message]:
        """Yields the next message, and confirms it when the block ends. See `tom_protocol.Client.hold`."""
        holding = self._client.hold(timeout=timeout, set_aside=set_aside, port=port)
        message = self._run(holding.__aenter__)
        try:
            yield message
        except BaseException as error:
            # A stand-in, since KeyboardInterrupt and SystemExit would stop the event loop.
            ending = Exception() if isinstance(error, Exception) else asyncio.CancelledError()
            self._run(lambda: holding.__aexit__(type(ending), ending, None))
            raise
        self._run(lambda: holding.__aexit__(None, None, None))

    def invitations(self) -> Iterator[Group]:
        """Yields the unanswered invitations to groups, and then each new one. Anybody can send one."""
        return map(lambda group: Group(self, group), _Stream(self, self._client.invitations()))

    def offers(self) -> Iterator[Transfer]:
        """Yields the unanswered offers of files, and then each new one. Anybody can send one."""
        return map(lambda transfer: Transfer(self, transfer), _Stream(self, self._client.offers()))

    def attach(self, carrier: Carrier, connection: socket.socket) -> Attachment:
        """Runs a carrier over a connected stream socket. See `tom_protocol.Client.attach`.

        The node owns the socket, and also closes it if the description is refused.
        """

        async def start() -> _carriers.Attachment:
            reader, writer = await asyncio.open_connection(sock=connection)
            try:
                return await self._client.attach(carrier, reader, writer)
            except BaseException:
                writer.close()
                raise

        return Attachment(self, self._run(start))

    send = _wrapping(AsyncClient.send, lambda client, sending: Sending(client, sending))
    submit = _wrapping(AsyncClient.submit, lambda client, sending: Sending(client, sending))
    serve = _wrapping(AsyncClient.serve, lambda client, service: Service(client, service))
    connect = _wrapping(AsyncClient.connect, lambda client, pair: Stream(client, *pair))
    subscribe = _wrapping(AsyncClient.subscribe, lambda client, topic: Topic(client, topic))
    create_group = _wrapping(AsyncClient.create_group, lambda client, group: Group(client, group))
    groups = _wrapping(AsyncClient.groups, lambda client, groups: [Group(client, it) for it in groups])
    send_file = _wrapping(AsyncClient.send_file, lambda client, transfer: Transfer(client, transfer))
    transfers = _wrapping(AsyncClient.transfers, lambda client, transfers: [Transfer(client, it) for it in transfers])
    call_service = _blocking(AsyncClient.call_service)
    receive = _blocking(AsyncClient.receive)
    mark_read = _blocking(AsyncClient.mark_read)
    outbox = _blocking(AsyncClient.outbox)
    outcomes = _blocking(AsyncClient.outcomes)
    recall = _blocking(AsyncClient.recall)
    invite = _blocking(AsyncClient.invite)
    invites = _blocking(AsyncClient.invites)
    cancel_invite = _blocking(AsyncClient.cancel_invite)
    join = _blocking(AsyncClient.join)
    status = _blocking(AsyncClient.status)
    role = _blocking(AsyncClient.role)
    score = _blocking(AsyncClient.score)


def attach(path: str | os.PathLike[str], *, reconnect_timeout: float | None = 60) -> Client:
    """Uses a `tom node` that runs on this machine. See `tom_protocol.attach`."""
    client = Client()
    client._client = client._run(lambda: attach_async(path, reconnect_timeout=reconnect_timeout))
    return client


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


class _WatchedStream(Generic[_T]):
    """Like `_loops.Loop`. Only the caller's thread refers to it, so it is dropped there."""

    def __init__(self, client: Client, fetch: Callable[[Run], Awaitable[_T]]) -> None:
        self._client, self._fetch = client, fetch
        self._begin_run()

    def _begin_run(self) -> None:
        self._run = Run()
        self._watch = DropWatch(self._run.end)

    def __iter__(self) -> _WatchedStream[_T]:
        return _WatchedStream(self._client, self._fetch)

    def __next__(self) -> _T:
        try:
            return self._client._run(partial(self._fetch, self._run))
        except GoneError:
            raise
        except (ClosedError, StopAsyncIteration):
            raise StopIteration from None
        except BaseException:
            # A KeyboardInterrupt may come between the two threads, so that the caller never sees what was fetched.
            self._run.end(by_exception=True)
            self._begin_run()
            raise


class Sending:
    """The progress of an outgoing message. See `tom_protocol.Sending`."""

    def __init__(self, client: Client, sending: AsyncSending) -> None:
        self._client = client
        self._sending = sending

    def __repr__(self) -> str:
        return repr(self._sending)

    @property
    def id(self) -> bytes:
        """The message's id, which is the same at both ends."""
        return self._sending.id

    @property
    def message_id(self) -> bytes:
        """The `Message.id` that the recipient sees, which is `id`."""
        return self._sending.message_id

    @property
    def state(self) -> State:
        """The message's state, until it is proven or expires."""
        return self._sending.state

    @property
    def holders(self) -> int:
        """How many nodes hold the message for an offline recipient."""
        return self._sending.holders

    @property
    def protection(self) -> Literal["classical", "hybrid"] | None:
        """`hybrid` if the message stays secret against a quantum computer. `None` until its proof or expiry."""
        return self._sending.protection

    def wait_delivered(self, *, timeout: float | None = None) -> None:
        """Waits for the recipient's proof, or raises `UnprovenError`."""
        self._client._run(lambda: self._sending.wait_delivered(timeout=timeout))


class Service:
    """Yields calls and streams. See `tom_protocol.Service`."""

    def __init__(self, client: Client, service: _services.Service) -> None:
        self._client = client
        self._service = service

    def accept(self, *, timeout: float | None = None) -> Incoming:
        """Returns the next call or stream, or raises `TimeoutError` or `ClosedError`."""
        return Incoming(self._client, self._client._run(lambda: self._service.accept(timeout=timeout)))

    def close(self) -> None:
        """Ends the service and frees its name. Calls and streams that were already accepted continue."""
        self._client._run(self._service.close)

    def __iter__(self) -> Iterator[Incoming]:
        return (Incoming(self._client, incoming) for incoming in _Stream(self._client, self._service))

    def __enter__(self) -> Service:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Incoming:
    """A call or a stream that a caller has opened. See `tom_protocol.Incoming`."""

    def __init__(self, client: Client, incoming: _services.Incoming) -> None:
        self._client = client
        self._incoming = incoming
        self.sender, self.rights = incoming.sender, incoming.rights
        self.is_call, self.request = incoming.is_call, incoming.request

    def reply(self, data: bytes | bytearray) -> None:
        """Answers with up to 120,000 bytes."""
        self._client._run(lambda: self._incoming.reply(data))

    def stream(self) -> Stream:
        """Returns the stream. It can be called only once."""
        return Stream(self._client, *self._client._do(self._incoming.stream))

    def abort(self) -> None:
        """Resets the call or stream, unless its reply or its end has been written."""
        self._client._do(self._incoming.abort)


class Stream:
    """An ordered, two-way byte stream. `with` closes it, or resets it after an exception."""

    def __init__(self, client: Client, reader: asyncio.StreamReader, writer: StreamWriter) -> None:
        self._client = client
        self._reader, self._writer = reader, writer
        self.peer: str = writer.get_extra_info("peername")

    def read(self, size: int = -1) -> bytes:
        """Reads up to `size` bytes, by default all. Returns `b""` at the end. A reset raises `ConnectionResetError`."""
        return self._client._run(lambda: self._reader.read(size))

    def write(self, data: bytes | bytearray) -> None:
        """Writes all of `data`, and waits until there is room for more."""
        self._client._do(lambda: self._writer.write(data))
        self._client._run(self._writer.drain)

    def write_eof(self) -> None:
        """Writes an end of file. The stream can still be read."""
        self._client._do(self._writer.write_eof)

    def finish(self) -> None:
        """Writes an end of file, and waits until the other program has read everything. Nothing else proves that."""
        self._client._run(self._writer.finish)

    def close(self) -> None:
        """Writes an end of file, and releases the stream."""
        if not self._writer.is_closing():
            self._client._do(self._writer.close)
            self._client._run(self._writer.wait_closed)

    def __enter__(self) -> Stream:
        return self

    def __exit__(self, kind: object, *exception: object) -> None:
        if kind is None:
            self.close()
        else:
            self._client._do(self._writer.transport.abort)


class _Wrapper(Generic[_Inner]):
    def __init__(self, client: Client, inner: _Inner) -> None:
        self._client = client
        self._inner = inner

    def __repr__(self) -> str:
        return repr(self._inner)


def _forwarding(
    method: Callable[Concatenate[_Inner, _P], Awaitable[_T]],
) -> Callable[Concatenate[_Wrapper[_Inner], _P], _T]:
    def wait(self: _Wrapper[_Inner], /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        return self._client._run(lambda: method(self._inner, *args, **kwargs))

    return wraps(method)(wait)


class Topic(_Wrapper[_topics.Topic]):
    """Yields publications, with this node's own. See `tom_protocol.Topic`."""

    publish = _forwarding(_topics.Topic.publish)
    receive = _forwarding(_topics.Topic.receive)
    peers = _forwarding(_topics.Topic.peers)
    wait_for_peer = _forwarding(_topics.Topic.wait_for_peer)
    close = _forwarding(_topics.Topic.close)

    def __iter__(self) -> Iterator[_topics.Publication]:
        return _Stream(self._client, self._inner)

    def __enter__(self) -> Topic:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Group(_Wrapper[_groups.Group], _groups.GroupView):
    """A group, or an invitation to one. See `tom_protocol.Group`."""

    def _view(self) -> api.Group:
        return self._inner._view()

    def __iter__(self) -> Iterator[_groups.Post]:
        return _WatchedStream(self._client, self._inner._resume().fetch)

    def posts(self) -> Iterator[_groups.Post]:
        """Yields the unread posts and those of the last day, with this node's own, and then each new one."""
        return _WatchedStream(self._client, self._inner._new_reader().next)

    invite = _forwarding(_groups.Group.invite)
    accept = _forwarding(_groups.Group.accept)
    decline = _forwarding(_groups.Group.decline)
    remove = _forwarding(_groups.Group.remove)
    leave = _forwarding(_groups.Group.leave)
    members = _forwarding(_groups.Group.members)
    post = _forwarding(_groups.Group.post)
    post_file = _forwarding(_groups.Group.post_file)
    fetch_file = _forwarding(_groups.Group.fetch_file)
    unproven = _forwarding(_groups.Group.unproven)
    wait_delivered = _forwarding(_groups.Group.wait_delivered)


class Attachment(_Wrapper[_carriers.Attachment]):
    """A carrier that a node runs. See `tom_protocol.Attachment`."""

    def ended(self) -> Exception:
        """Waits until the carrier is gone, and returns why."""
        return self._client._run(self._inner.ended)

    detach = _forwarding(_carriers.Attachment.detach)


class Transfer(_Wrapper[_files.Transfer], _files.TransferView):
    """A file or a folder on its way, in either direction. See `tom_protocol.Transfer`."""

    def _view(self) -> api.Transfer:
        return self._inner._view()

    accept = _forwarding(_files.Transfer.accept)
    cancel = _forwarding(_files.Transfer.cancel)
    refresh = _forwarding(_files.Transfer.refresh)
    wait_delivered = _forwarding(_files.Transfer.wait_delivered)
