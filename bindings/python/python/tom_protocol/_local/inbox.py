"""The messages of one port of a running node.

The node hands a listener as many messages as its window has room for, and no other program gets those. So the first
listener has a window of one, and a wider one is opened only for readers that hold several messages at once.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict, deque
from dataclasses import dataclass, field
from typing import Any

from .._errors import CodedError
from .._native import port_number
from .._types import Message
from .connection import Connection
from .lines import Lost, encode
from .link import PAUSE, Link, resolve

_MAX_WINDOW = 1_024
# A node that is killed may not have stored the last confirmations.
_REMEMBERED = 4_096
# In seconds: how long a message waits here for a reader, and how long the node may take to hand over one that it has.
_GIVE_BACK = 1
_HANDOVER = 0.05
_LONGEST_HANDOVER = 1
_REFERENCE_BYTES = 8

_Key = tuple[str, bytes]


def _key(message: Message) -> _Key:
    """Without the id's second half, which changes if the node is upgraded from 0.7."""
    return message.sender, message.id[:_REFERENCE_BYTES]


@dataclass(eq=False)
class _Listener:
    connection: Connection
    window: int
    unconfirmed: set[Received] = field(default_factory=set)
    in_use: int = 0
    """How many of those the program holds."""
    is_too_wide: bool = False


class Received:
    """A message that is not confirmed."""

    def __init__(self, inbox: Inbox, listener: _Listener, message: Message) -> None:
        self.listener: _Listener | None = listener
        """None from the end of its connection until the node hands it over again."""
        self._inbox, self._message = inbox, message

    def message(self) -> Message:
        return self._message

    def confirm(self) -> None:
        self._inbox.confirm(self)

    def release(self) -> None:
        self._inbox.release(self)


class Inbox:
    def __init__(self, link: Link, port: str | None) -> None:
        self._link, self._port, self._port_number = link, port, port_number(port)
        self._listeners: list[_Listener] = []
        self._stopping: set[asyncio.Future[None]] = set()
        self._opening: asyncio.Task[None] | None = None
        self._ready: deque[Received] = deque()
        self._readers: OrderedDict[asyncio.Future[None], None] = OrderedDict()
        self._in_use: set[Received] = set()
        self._unbound: dict[_Key, Received] = {}
        """Those in use whose listener has ended."""
        self._confirmed: OrderedDict[_Key, None] = OrderedDict()
        self._must_listen = False
        self._handed_over_by = 0.0
        self._recent_demand = 0
        self._review: asyncio.TimerHandle | None = None

    async def hold(self, deadline: float | None) -> Received:
        self._link.check()
        last_deadline = None if deadline is None else max(deadline, self._link.loop.time() + _LONGEST_HANDOVER)
        try:
            while not self._ready:
                try:
                    await self._wait(deadline)
                except TimeoutError:
                    # What the node has already is in time.
                    now = self._link.loop.time()
                    is_coming = self._link.session and (self._opening or now < self._handed_over_by)
                    if not (self._ready or is_coming and last_deadline and now < last_deadline):
                        raise
                    deadline = now + _HANDOVER / 5
            received = self._ready.popleft()
            self._in_use.add(received)
            if received.listener:
                received.listener.in_use += 1
            self._recent_demand = max(self._recent_demand, len(self._in_use) + len(self._readers))
            return received
        finally:
            self._advance()

    def confirm(self, received: Received) -> None:
        self._confirmed[_key(received.message())] = None
        if len(self._confirmed) > _REMEMBERED:
            self._confirmed.popitem(last=False)
        if listener := received.listener:
            listener.unconfirmed.discard(received)
            self._write_taken(listener, received.message())
        self._let_go(received)

    def release(self, received: Received) -> None:
        if received.listener:
            self._ready.appendleft(received)
        self._let_go(received)

    def stop(self) -> set[asyncio.Future[None]]:
        """Returns what to wait for, until the confirmations are on the node's disk."""
        for listener in list(self._listeners):
            self._stop(listener)
        return self._stopping

    async def _wait(self, deadline: float | None) -> None:
        reader = self._link.loop.create_future()
        self._readers[reader] = None
        self._advance()
        try:
            await self._link.wait(reader, deadline)
            reader.result()
        finally:
            self._readers.pop(reader, None)

    def _advance(self) -> None:
        """Wakes one reader, which then wakes the next."""
        if self._link.has_ended():
            return
        if self._ready:
            if self._readers:
                resolve(self._readers.popitem(last=False)[0])
            self._review = self._review or self._link.loop.call_later(_GIVE_BACK, self._give_back)
        elif (self._readers or self._must_listen) and not self._opening:
            if all(len(it.unconfirmed) >= it.window for it in self._listeners):
                self._opening = self._link.spawn(self._open())

    def _let_go(self, received: Received) -> None:
        self._in_use.remove(received)
        self._unbound.pop(_key(received.message()), None)
        if listener := received.listener:
            listener.in_use -= 1
            # Two listeners would mix up the order of messages.
            is_spare = listener is not self._listeners[-1] and not listener.unconfirmed
            if is_spare or listener.is_too_wide and not listener.in_use:
                self._stop(listener)
        self._advance()

    def _give_back(self) -> None:
        """Leaves to other programs the messages that wait here, while this one reads too few."""
        for listener in list(self._listeners):
            listener.is_too_wide = listener.window > 2 * self._recent_demand
            if listener.is_too_wide and not listener.in_use:
                self._stop(listener)
        self._recent_demand, self._review = 0, None
        self._advance()

    async def _open(self) -> None:
        try:
            # Their messages come first.
            while self._stopping:
                await asyncio.wait(self._stopping)
            connection = await self._link.open()
            listener = _Listener(connection, min(_MAX_WINDOW, 2 * len(self._in_use) or 1))
            self._listeners.append(listener)
            connection.on_line = lambda line: self._hear(listener, line)
            connection.ended.add_done_callback(lambda _: self._lose(listener))
            self._must_listen = False
            try:
                await connection.ask({"do": "listen", "port": self._port, "confirm": True, "window": listener.window})
            except BaseException:
                connection.close()
                raise
            self._handed_over_by = self._link.loop.time() + _HANDOVER
        except Lost:
            await asyncio.sleep(PAUSE)
        except CodedError as error:
            self._must_listen = False
            while self._readers:
                self._readers.popitem(last=False)[0].set_exception(error)
        self._opening = None
        self._advance()

    def _hear(self, listener: _Listener, line: Any) -> None:
        if "message" not in line:
            # That is the answer to `stop`, or an error. Both end the stream.
            listener.connection.close()
        elif listener in self._listeners:
            self._take(listener, self._message(line["message"]))

    def _take(self, listener: _Listener, message: Message) -> None:
        if _key(message) in self._confirmed:
            self._write_taken(listener, message)
        elif received := self._unbound.pop(_key(message), None):
            received.listener = listener
            listener.in_use += 1
            listener.unconfirmed.add(received)
        else:
            self._ready.append(received := Received(self, listener, message))
            listener.unconfirmed.add(received)
        self._advance()

    def _message(self, fields: Any) -> Message:
        id, data = bytes.fromhex(fields["id"]), bytes.fromhex(fields["hex"])
        late = fields.get("late", False)
        return Message(id, fields["from"], data, fields["in_session"], late, self._port_number, fields["protection"])

    def _write_taken(self, listener: _Listener, message: Message) -> None:
        listener.connection.write(encode({"do": "taken", "from": message.sender, "id": message.id.hex()}))
        self._handed_over_by = self._link.loop.time() + _HANDOVER

    def _stop(self, listener: _Listener) -> None:
        self._drop(listener)
        listener.connection.write(encode({"do": "stop"}))
        self._stopping.add(listener.connection.ended)
        listener.connection.ended.add_done_callback(self._stopping.discard)

    def _lose(self, listener: _Listener) -> None:
        if listener not in self._listeners:
            return
        # Only a new listener can confirm what the program is handling.
        self._must_listen |= listener.in_use > 0
        self._drop(listener)
        if not (self._opening or self._link.has_ended()):
            self._opening = self._link.spawn(self._pause())

    async def _pause(self) -> None:
        """A node that is stopping ends each new listener at once."""
        await asyncio.sleep(PAUSE)
        self._opening = None
        self._advance()

    def _drop(self, listener: _Listener) -> None:
        """Its messages return to the node's inbox."""
        self._listeners.remove(listener)
        self._ready = deque(it for it in self._ready if it.listener is not listener)
        for received in listener.unconfirmed:
            received.listener = None
            if received in self._in_use:
                self._unbound[_key(received.message())] = received
