"""Puts the parts together as a backend."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any

from .. import api
from .._backend import Away, Backend, Held, Line, Outgoing, Progress
from .._bridge import T
from .._errors import ClosedError
from .._types import Broadcast, Carrier, Event, Message, Score, Status, Unsettled
from . import line
from .inbox import Inbox
from .link import PAUSE, Link
from .news import News, Reader
from .outbox import Outbox
from .outcomes import Outcomes
from .requests import Requests

# How long `close` waits for a node that does not answer, in seconds.
_FAREWELL = 2


class RunningNode(Backend):
    """No part refers to it, so a forgotten client can be collected, and then hangs up."""

    def __init__(self, path: str, patience: float | None) -> None:
        self._link = link = Link(path, patience)
        self._requests = Requests(link)
        outcomes = Outcomes(link, self._requests)
        self._outbox = Outbox(link, outcomes)
        self._inboxes: dict[str | None, Inbox] = {}
        self._events = events = News(link)
        self._broadcasts = News(link)

        def hear(event: Any) -> None:
            outcomes.hear(event)
            events.put(event)

        link.on_event, link.on_broadcast = hear, self._broadcasts.put
        link.on_return.append(lambda: events.put({"event": "reconnected"}))
        weakref.finalize(self, link.abandon)

    async def start(self) -> None:
        await self._link.start()
        self.address = self._link.address

    @property
    def has_store(self) -> bool:
        return self._link.has_store

    async def close(self) -> None:
        try:
            self._requests.flush()
            farewells = [stopped for inbox in self._inboxes.values() for stopped in inbox.stop()]
            if session := self._link.session:
                # Answers come in order, so whatever was asked before has then been carried out.
                farewells.append(session.main.begin({"do": "version"}).answered)
            if farewells:
                await asyncio.wait(farewells, timeout=_FAREWELL)
        finally:
            self._link.end(ClosedError("this client has been closed"))

    def adopt_loop(self) -> None:
        self._link.check_loop()

    async def call(self, request: api.Request) -> Any:
        return await self._requests.call(dict(request))

    def tell(self, request: api.Request) -> None:
        self._requests.tell(dict(request))

    async def unless_away(self, work: Awaitable[T], deadline: float | None) -> T:
        if deadline is None:
            return await work
        task, now = asyncio.ensure_future(work), self._link.loop.time
        try:
            while not task.done():
                await asyncio.wait([task], timeout=max(PAUSE, deadline - now()))
                if not (task.done() or self._link.session or self._link.has_ended()) and now() >= deadline:
                    raise Away("the node is not running")
            return task.result()
        finally:
            task.cancel()

    async def submit(self, message: Outgoing, deadline: float | None) -> Progress:
        return await self._outbox.submit(message, deadline)

    async def hold(self, port: str | None, deadline: float | None) -> Held:
        # Only now, so that the messages of other ports stay for other programs.
        if port not in self._inboxes:
            self._inboxes[port] = Inbox(self._link, port)
        return await self._inboxes[port].hold(deadline)

    def events(self) -> Callable[[float | None], Awaitable[Event]]:
        return partial(self._next_event, self._events.reader())

    def broadcasts(self) -> Callable[[], Awaitable[Broadcast]]:
        return partial(self._next_broadcast, self._broadcasts.reader())

    # Through these two, a reader keeps its client from being collected.
    async def _next_event(self, reader: Reader, deadline: float | None) -> Event:
        return await reader.next_event(deadline)

    async def _next_broadcast(self, reader: Reader) -> Broadcast:
        return await reader.next_broadcast()

    async def mark_read(self, message: Message) -> None:
        await self._requests.call({"do": "read", "from": message.sender, "id": message.id.hex()})

    async def outbox(self) -> list[Unsettled]:
        entries = await self._requests.call({"do": "outbox"})
        return [Unsettled(bytes.fromhex(it["id"]), it["to"], it["state"], float(it["left_s"])) for it in entries]

    async def recall(self, id: bytes) -> None:
        await self._requests.call({"do": "recall", "id": id.hex()})

    async def join(self, invite: str) -> str:
        return str((await self._requests.call({"do": "join", "invite": invite}))["address"])

    async def attach(self, carrier: Carrier) -> Line:
        return await line.attach(self._link, carrier)

    async def status(self) -> Status:
        status = await self._requests.call({"do": "status"})
        score = status["score"]
        return Status(
            name=status["name"],
            listen=status["listen"],
            noise=None,
            candidates=status["candidates"],
            neighbours=[link["peer"] for link in status["links"]],
            inbox=status["waiting"],
            store=status["store"],
            store_error=status.get("store_error"),
            store_damage=status.get("store_damage"),
            role=status["role"],
            score=Score(
                given=score["given_bytes"],
                taken=score["taken_bytes"],
                balance=score["balance"],
                standing=score["standing_percent"],
                probation=score["probation"],
                relay_standing=score["relay_standing_percent"],
            ),
        )
