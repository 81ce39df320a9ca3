"""The client that does everything: sockets, time, storage and finding others."""

from __future__ import annotations

import asyncio
import json
import os
import weakref
from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Any, Literal

from . import _services, _topics, api
from ._backend import Away, Backend, Held, Outgoing, Progress
from ._bridge import as_millis, deadline_after
from ._calls import AsyncCalls
from ._carriers import Attachment
from ._closing import Work, is_on_purpose, worker
from ._errors import ClosedError, InvalidError, RefusedError, UnknownOutcomeError, UnprovenError, coded
from ._files import Offers, Transfer, absolute, wait_for_room_ms
from ._groups import Group, Post
from ._local.node import RunningNode
from ._loops import Loop, Run
from ._own import OwnNode
from ._pages import Feed
from ._streams import StreamWriter
from ._subscriptions import Subscriptions
from ._turns import Source
from ._types import Broadcast, Carrier, Event, Message, Priority, Role, Score, State, Status, Unsettled
from ._waiting import Stream, arrivals
from ._watches import Watches

_PROVEN = ("delivered", "read")
# In seconds.
CLOSE_TIMEOUT = 5


def _as_list(texts: str | Iterable[str]) -> list[str]:
    return [texts] if isinstance(texts, str) else list(texts)


class Client(AsyncCalls):
    """A node. It runs inside `async with`, or from `start` to `close`.

    The function `attach` makes a client of a node that runs already.

    Args:
        data: The folder for identity, known peers, outbox and inbox. Without one, nothing is written to disk.
        secret: The identity's 32 secret bytes. Default: those in `data`, or else new ones.
        join: Invites (`tom://...`) of friends to dial.
        seeds: First contacts in the open network, as `ADDRESS@HOST:PORT`.
        peers: Nodes to stay linked with, in the same form.
        open: Whether to join the open network. Default: yes, unless only `peers` are given.
        lan: Whether to find nodes by multicast DNS. The local network then sees this node's address.
        name: The name that the node claims in the open network and in invites.
        listen: The `IP:PORT` for QUIC and Noise links. Default: all addresses.
        noise: A separate `IP:PORT` for Noise links. Default: none.
        advertise: Each `IP:PORT` that others may dial. Default: those that the node detects.
        strict: Turns off port mapping, port search, QUIC 0-RTT data and links through 6to4 and Teredo.
        hybrid_only: Whether to send and take only messages with post-quantum encryption. Default: it is preferred.
        meet: Whether to meet friends behind NATs through the BitTorrent DHT, whose nodes then see this IP address.
            Default: as the command has saved it in `data`, or else no.
        dht_routers: Each `HOST:PORT` at which to enter the DHT. Default: the saved ones, or else the public ones.
    """

    def __init__(
        self,
        data: str | os.PathLike[str] | None = None,
        *,
        secret: bytes | None = None,
        join: str | Iterable[str] = (),
        seeds: str | Iterable[str] = (),
        peers: str | Iterable[str] = (),
        open: bool | None = None,
        lan: bool = False,
        name: str | None = None,
        listen: str | None = None,
        noise: str | None = None,
        advertise: str | Iterable[str] | None = None,
        strict: bool = False,
        hybrid_only: bool = False,
        meet: bool | None = None,
        dht_routers: str | Iterable[str] = (),
    ) -> None:
        self._options: dict[str, object] = {
            "data": None if data is None else absolute(data),
            "secret": os.urandom(32) if secret is None and data is None else secret,
            "join": _as_list(join),
            "seeds": _as_list(seeds),
            "peers": _as_list(peers),
            "open": open,
            "lan": lan,
            "name": name,
            "listen": listen,
            "noise": noise,
            "advertise": None if advertise is None else _as_list(advertise),
            "strict": strict,
            "hybrid_only": hybrid_only,
            "meet": meet,
            "dht_routers": _as_list(dht_routers),
        }
        self._backend: Backend | None = None
        self._has_started = False
        self._subscriptions = Subscriptions()
        self._feeds_of_groups: weakref.WeakValueDictionary[str, Feed[Post]] = weakref.WeakValueDictionary()
        self._work = Work()
        self._watches = Watches()
        self._attachments: set[Attachment] = set()
        self._reasons: asyncio.Future[dict[str, str]] | None = None

    async def start(self) -> Client:
        """Starts the node. Raises `ValueError` for a wrong setting, and `StartError` for a folder or socket."""
        if self._backend is not None:
            raise RuntimeError("a Client starts only once; make a new one")
        return await self._start(OwnNode(self._options))

    async def _start(self, backend: Backend) -> Client:
        self._backend = backend
        try:
            await backend.start()
        except BaseException:
            await self.close()
            raise
        self._has_started = True
        return self

    async def close(self, *, timeout: float = CLOSE_TIMEOUT) -> None:
        """Stops the node. Unsettled messages wait in the data folder; without one they are lost.

        After `attach` it only hangs up, and the node goes on.

        First it waits up to `timeout` seconds for the messages that other tasks or threads are handling, and for the
        calls that `Service.run` is handling. Meanwhile no further message or call is handed out.

        It confirms the last message of the caller's loop, and of one that `break` or `return` has left. While an
        exception is being handled, it confirms none.
        """
        await self._close(is_on_purpose(), timeout)

    async def _close(self, on_purpose: bool, timeout: float = CLOSE_TIMEOUT) -> None:
        if not timeout >= 0:
            raise ValueError("the timeout must be 0 or more seconds")
        if self._backend is not None:
            self._backend.adopt_loop()
            try:
                await self._work.finish(timeout, on_purpose)
            finally:
                await self._backend.close()
                await asyncio.gather(*(attachment._finish() for attachment in self._attachments))

    async def __aenter__(self) -> Client:
        return self if self._is_attached() else await self.start()

    async def __aexit__(self, *exception: object) -> None:
        await self._close(on_purpose=exception[0] is None)

    def _is_attached(self) -> bool:
        return isinstance(self._backend, RunningNode)

    def _started(self) -> Backend:
        if self._backend is None or not self._has_started:
            raise ClosedError("this node has not started; use `async with Client(...) as node`")
        return self._backend

    @property
    def address(self) -> str:
        """The address that others send to."""
        return self._started().address

    async def send(
        self,
        to: str,
        data: bytes | bytearray,
        *,
        timeout: float | None = 10,
        lifetime: float | None = None,
        priority: Priority = "normal",
        port: str | None = None,
        require_hybrid: bool = False,
    ) -> Sending:
        """Returns only with the recipient's proof. Raises `UnprovenError` after `timeout` seconds or on expiry.

        Neither the timeout nor cancellation recalls the message. The node tries for `lifetime` seconds, by default
        for nearly 24 hours. `to` is an address or an invite. A `port` has to be open at the recipient.
        With `require_hybrid` the message waits, and may expire, rather than leave without post-quantum encryption.
        """
        deadline = deadline_after(timeout)
        sending = await self._submit(Outgoing(to, data, lifetime, priority, port, require_hybrid), deadline)
        try:
            await sending._wait(deadline)
        except UnprovenError as error:
            if sending.state == "pending" and (reason := await self._reason_for(sending.id)):
                error.args = (f"{error}: {reason}", *error.args[1:])
            raise
        return sending

    async def _submit(self, message: Outgoing, deadline: float | None) -> Sending:
        backend = self._started()
        try:
            progress = await backend.submit(message, deadline)
        except TimeoutError:
            late = UnprovenError("the node did not accept the message in time; see its outbox and status")
            raise coded(late, "not_accepted") from None
        except RefusedError as refusal:
            if refusal.code != "not_stored":
                raise
            # The message may still leave, so it is not refused.
            raise coded(UnprovenError(str(refusal)), refusal.code) from None
        return Sending(backend, progress)

    async def _reason_for(self, id: bytes) -> str | None:
        """Why a message waits. Sends that end together share one look at the outbox."""

        async def look() -> dict[str, str]:
            with suppress(ClosedError, Away):
                outbox = await self._started().unless_away(self.call({"do": "outbox"}), deadline_after(0))
                return {it["id"]: it["reason"] for it in outbox}
            return {}

        if self._reasons is None or self._reasons.done():
            self._reasons = asyncio.ensure_future(look())
        return (await asyncio.shield(self._reasons)).get(id.hex())

    async def submit(
        self,
        to: str,
        data: bytes | bytearray,
        *,
        lifetime: float | None = None,
        priority: Priority = "normal",
        port: str | None = None,
        require_hybrid: bool = False,
    ) -> Sending:
        """Returns once the message is in the outbox, and on disk if there is a data folder. Waits for room."""
        return await self._submit(Outgoing(to, data, lifetime, priority, port, require_hybrid), None)

    def messages(self, *, port: str | None = None) -> AsyncIterator[Message]:
        """Yields messages until the node closes. Each message goes to one reader.

        With a store, a message is confirmed when the loop asks for the next, or by `close`. After an exception it comes
        again. Without a store it is confirmed at once.

        The request `open_port` opens a `port`. Without one, this reads the default port.
        """
        return self._messages(port)

    def _messages(self, port: str | None) -> Loop[Message]:
        self._started()
        return Loop(partial(self._next_message, Source(port)))

    async def _next_message(self, source: Source, run: Run) -> Message:
        own = worker()
        self._work.turns.ask_for_next(source, own)
        held = await self._next_held(source.port, None)
        message = held.message()
        if self._started().has_store:
            self._work.turns.begin(source, own, run, held)
        else:
            held.confirm()
        return message

    async def _next_held(self, port: str | None, deadline: float | None) -> Held:
        held = await self._started().hold(port, deadline)
        if self._work.is_closing:
            held.release()
            raise ClosedError("this node is closing")
        return held

    def events(self) -> AsyncIterator[Event]:
        """Yields every event from now on. A reader that falls far behind gets the `Notice` `Missed`.

        With the program's own node, it begins with the unseen `outcomes` of the messages from before the start.
        """
        next_event = self._started().events()
        return Stream(lambda: next_event(None))

    def broadcasts(self) -> AsyncIterator[Broadcast]:
        """Yields the open network's broadcasts from now on. A slow reader loses some."""
        return Stream(self._started().broadcasts())

    async def _call(self, request: api.Request) -> Any:
        return await self._started().call(request)

    def _tell(self, request: api.Request) -> None:
        self._started().tell(request)

    async def receive(self, *, timeout: float | None = None, port: str | None = None) -> Message:
        """Confirms and returns the next message, or raises `TimeoutError`. Cancelling it loses no message."""
        async with self.hold(timeout=timeout, port=port) as message:
            return message

    @asynccontextmanager
    async def hold(
        self, *, timeout: float | None = None, set_aside: float = 0, port: str | None = None
    ) -> AsyncIterator[Message]:
        """Yields the next message, and confirms it when the block ends. After an exception it returns to the inbox.

        If the block fails, the message stays unconfirmed but lets others pass for `set_aside` seconds. With
        `math.inf` it does so until the node closes. A cancelled block returns it at once.
        """
        if not set_aside >= 0:
            raise ValueError("set_aside must be 0 or more seconds")
        self._work.turns.confirm_left(port)
        held = await self._next_held(port, deadline_after(timeout))
        self._work.workers.append(own := worker())
        try:
            yield held.message()
        except BaseException as error:
            if set_aside and isinstance(error, Exception):
                asyncio.get_running_loop().call_later(set_aside, held.release)
            else:
                held.release()
            raise
        else:
            held.confirm()
        finally:
            self._work.workers.remove(own)

    async def mark_read(self, message: Message) -> None:
        """Sends a read receipt."""
        await self._started().mark_read(message)

    async def serve(
        self,
        service: str,
        *,
        allow: str | Iterable[str] = (),
        public: bool = False,
        listed: bool = False,
        tags: str | Iterable[str] = (),
        grant: str | None = None,
        description: str | None = None,
        input_schema: Mapping[str, object] | None = None,
    ) -> _services.Service:
        """Offers a service for calls and streams. Only this node, allowed nodes and holders of grants may use it.

        Args:
            service: `NAME`, or `NAME@ADDRESS` if that address's grants count too.
            allow: The addresses that may use the service.
            public: Whether everybody may use the service.
            listed: Whether to list the service in the directory.
            tags: The tags by which the service is found in the directory.
            grant: The owner's grant with right 31, to list another's name.
            description: Describes the service, and makes it a tool of `tom mcp`. Requests and replies are then
                JSON objects.
            input_schema: The JSON Schema of that tool's arguments.
        """
        request: api.ServeRequest = {
            "do": "serve",
            "service": service,
            "allow": _as_list(allow),
            "public": public,
            "list": listed,
            "tags": _as_list(tags),
            "grant": grant,
            "description": description,
            "input_schema": None if input_schema is None else json.dumps(dict(input_schema)),
        }
        return await _services.serve(self, request)

    async def connect(
        self,
        service: str,
        *,
        to: str | Iterable[str] = (),
        tags: str | Iterable[str] = (),
        grant: str | None = None,
        timeout: float = 10,
    ) -> tuple[asyncio.StreamReader, StreamWriter]:
        """Opens a stream, or raises `ConnectionRefusedError`. The arguments are those of `call_service`."""
        request: api.ConnectRequest = {
            "do": "connect",
            "service": service,
            "to": _as_list(to),
            "tags": _as_list(tags),
            "grant": grant,
            "deadline_ms": as_millis(timeout),
        }
        return await _services.connect(self, request)

    async def call_service(
        self,
        service: str,
        data: bytes | bytearray,
        *,
        to: str | Iterable[str] = (),
        tags: str | Iterable[str] = (),
        grant: str | None = None,
        timeout: float = 10,
        idempotent: bool = False,
    ) -> bytes:
        """Returns the reply. Raises `RefusedError` if the call has not run, and `UnknownOutcomeError` if it may have.

        It may also have run after cancellation or a `ClosedError`.

        Args:
            service: `NAME` or `NAME@ADDRESS`.
            data: Up to 120,000 bytes.
            to: The providers, in the order in which to try them. Default: those in the directory.
            tags: The tags that a provider from the directory must all have.
            grant: The grant that admits this node, as the request `grant` returns it.
            timeout: In seconds.
            idempotent: Whether the call may run more than once, so that a silent provider can be replaced.
        """
        request: api.CallRequest = {
            "do": "call",
            "service": service,
            "hex": data.hex(),
            "to": _as_list(to),
            "tags": _as_list(tags),
            "grant": grant,
            "deadline_ms": as_millis(timeout),
            "idempotent": idempotent,
        }
        called = await self.call(request)
        if called["outcome"] == "refused":
            raise RefusedError(f"the call has not run: {called['reason']}", "other", called["code"])
        if called["outcome"] != "replied":
            unknown = UnknownOutcomeError(f"the call may have run: {called['reason']}", called["provider"])
            raise coded(unknown, called["code"])
        return bytes.fromhex(called["hex"])

    async def subscribe(self, name: str, *, secret: str | None = None) -> _topics.Topic:
        """Subscribes to a topic, to read it or to publish in it.

        Args:
            name: `NAME`, or `NAME@ADDRESS` if only that address and the holders of its grants may publish.
            secret: Makes the topic private to those who know it. Choose one that nobody can guess.
        """
        return _topics.Topic(self, name, await self._subscriptions.enter(self._started(), name, secret))

    async def create_group(self, name: str) -> Group:
        """Creates a group that this node owns."""
        return Group(self, await self.call({"do": "create_group", "name": name}))

    async def groups(self) -> list[Group]:
        """This node's groups, and the invitations that it has received."""
        return [Group(self, it) for it in await self.call({"do": "groups"})]

    def invitations(self) -> AsyncIterator[Group]:
        """Yields the unanswered invitations to groups, and then each new one. Anybody can send one."""

        async def look() -> dict[bytes, Group]:
            return {it.id: it for it in await self.groups() if it.state == "invited"}

        return arrivals(self, look, "Group")

    async def send_file(self, to: str, path: str | os.PathLike[str], *, timeout: float | None = None) -> Transfer:
        """Offers a file or a folder. It moves once the recipient accepts it; `wait_delivered` waits for the proof.

        While too many transfers are under way it waits, and after `timeout` raises with the code `busy` or `limit`.
        """
        wait_ms = wait_for_room_ms(timeout)
        request: api.SendFileRequest = {"do": "send_file", "to": to, "path": absolute(path), "wait_ms": wait_ms}
        sent = Transfer(self, await self._started().unless_away(self.call(request), deadline_after(timeout)))
        sent._watch()
        return sent

    async def transfers(self) -> list[Transfer]:
        """The offers and transfers of files in both directions, with the last 256 that have ended."""
        return [Transfer(self, it) for it in await self.call({"do": "transfers"})]

    def offers(self) -> AsyncIterator[Transfer]:
        """Yields the unanswered offers of files, and then each new one. Anybody can send one."""
        self._started()
        return Stream(Offers(self).next)

    async def outbox(self) -> list[Unsettled]:
        """The messages under way, oldest first."""
        return await self._started().outbox()

    async def outcomes(self, *, seen: bool = False) -> list[api.Ended]:
        """How the messages have ended whose outcome no program has seen. With `seen`, they are not listed again."""
        return await self.call({"do": "outcomes", "seen": seen})

    async def recall(self, id: bytes) -> None:
        """Stops sending a message. If it has arrived, it stays with its recipient."""
        await self._started().recall(id)

    async def invite(self, at: str | Iterable[str] = ()) -> str:
        """A `tom://` link with every way to reach this node, or only with each `HOST:PORT` in `at`."""
        try:
            return (await self.call({"do": "invite", "at": _as_list(at)}))["invite"]
        except RefusedError as refusal:
            raise InvalidError(str(refusal), refusal.code) from None

    async def invites(self) -> list[api.OpenInvite]:
        """The invites that have a secret and still work, oldest first. Only those made with `meet` have one."""
        return await self.call({"do": "invites"})

    async def cancel_invite(self, invite: str) -> None:
        """Ends the secret of an invite, given as its link or its id, so that it finds this node in the DHT no more.

        The address and the places in it stay true, and those who have met this node stay in touch.
        """
        await self.call({"do": "cancel_invite", "invite": invite})

    async def join(self, invite: str) -> str:
        """Starts dialling the node that made an invite, and returns its address."""
        return await self._started().join(invite)

    async def attach(self, carrier: Carrier, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> Attachment:
        """Links this node with whoever is at the other end of the streams, such as a serial port or a program's pipes.

        The node frames, repairs, authenticates and paces. It owns the streams, and closes `writer` when the attachment
        ends. The bytes move only while this event loop runs.

        Raises `ValueError`, and leaves the streams alone, if the description is impossible, if the node has no room
        for it, or for the medium `packets`, which a stream cannot keep apart.
        """
        line = await self._started().attach(carrier)
        attachment = Attachment(line, reader, writer)
        self._attachments.add(attachment)
        attachment._task.add_done_callback(lambda _: self._attachments.discard(attachment))
        return attachment

    async def status(self) -> Status:
        """The node's current status."""
        return await self._started().status()

    async def role(self) -> Role:
        """The role that the open network has recently given this node."""
        return (await self.status()).role

    async def score(self) -> Score:
        """What this node has done for others, and they for it. All zero outside the open network."""
        return (await self.status()).score


async def attach(path: str | os.PathLike[str], *, reconnect_timeout: float | None = 60) -> Client:
    """Uses a `tom node` that runs on this machine, with its identity, store and links. Several programs may do so.

    Raises `ClosedError` if it does not run. If it stops later, the client waits for its return, and then goes on with
    its subscriptions, services and messages.

    Args:
        path: The node's data folder, or its `api.json` for TCP.
        reconnect_timeout: After so many seconds without the node, every call and every loop raises `ClosedError`.
    """
    if reconnect_timeout is not None and not reconnect_timeout >= 0:
        raise ValueError("reconnect_timeout must be 0 or more seconds")
    return await Client()._start(RunningNode(absolute(path), reconnect_timeout))


class Sending:
    """The progress of an outgoing message. The node sends it whether or not this object is kept."""

    def __init__(self, bridge: Backend, progress: Progress) -> None:
        # The node runs for as long as its bridge is kept, and so for as long as this can be awaited.
        self._bridge = bridge
        self._progress = progress

    def __repr__(self) -> str:
        return f"<Sending {self.id.hex()}: {self.state}>"

    @property
    def id(self) -> bytes:
        """The message's id, which is the same at both ends."""
        return self._progress.now()[0]

    @property
    def message_id(self) -> bytes:
        """The `Message.id` that the recipient sees, which is `id`."""
        return self.id

    @property
    def state(self) -> State:
        """The message's state until its proof or expiry. `Client.events` reports read receipts and late proofs."""
        return self._progress.now()[1]

    @property
    def holders(self) -> int:
        """How many nodes hold the message for an offline recipient."""
        return self._progress.now()[2]

    @property
    def protection(self) -> Literal["classical", "hybrid"] | None:
        """`hybrid` if the message stays secret against a quantum computer. `None` until its proof or expiry."""
        return self._progress.protection()

    async def wait_delivered(self, *, timeout: float | None = None) -> None:
        """Waits for the recipient's proof, or raises `UnprovenError`.

        After `attach` it raises `UnknownOutcomeError` if the node has restarted, and no longer knows the message.
        """
        await self._wait(deadline_after(timeout))

    async def _wait(self, deadline: float | None) -> None:
        if self.state not in _PROVEN:
            with suppress(TimeoutError):
                await self._progress.settled(deadline)
        if (state := self.state) not in _PROVEN:
            unproven = UnprovenError(f"no proof of delivery; the message's state is {state!r}", self)
            raise coded(unproven, "expired" if state == "expired" else "unproven")
