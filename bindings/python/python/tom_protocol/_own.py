"""The backend whose node runs on a thread of this process."""

from __future__ import annotations

import json
import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, Literal

from . import _native, api
from ._backend import Backend, Held, Line, Outgoing, Progress
from ._bridge import Bridge
from ._errors import ClosedError
from ._types import Broadcast, Carrier, Event, Message, State, Status, Unsettled

log = logging.getLogger("tom_protocol")


class OwnNode(Backend):
    _node: _native.Node

    def __init__(self, options: dict[str, object]) -> None:
        self._worker = _native.Worker(options)
        self._bridge = Bridge(self._worker)

    async def start(self) -> None:
        self._node, failure = await self._bridge.run(self._worker.started)
        self.address = self._node.address
        if failure:
            log.warning("the command `tom` and `attach` cannot reach this node: %s", failure)
        status = await self.status()
        if status.store_damage:
            log.warning("the store %s", status.store_damage)
        if expired := (await self.call({"do": "status"}))["unseen_expired"]:
            log.warning("%d messages have expired without a proof; `outcomes()` lists them", expired)
        # A folder's settings may turn the store off.
        self._has_store = status.store != "off"

    @property
    def has_store(self) -> bool:
        return self._has_store

    async def close(self) -> None:
        await self._bridge.close()

    def adopt_loop(self) -> None:
        self._bridge.adopt_loop()

    async def call(self, request: api.Request) -> Any:
        answer = await self._bridge.run(self._node.call(json.dumps(request)))
        return json.loads(answer)

    def tell(self, request: api.Request) -> None:
        self._bridge.tell(self._node, json.dumps(request))

    async def submit(self, message: Outgoing, deadline: float | None) -> Progress:
        call = self._node.submit(
            message.to, message.data, message.lifetime, message.priority, message.port, message.require_hybrid
        )
        return _Progress(self._bridge, await self._bridge.run(call, deadline))

    async def hold(self, port: str | None, deadline: float | None) -> Held:
        return await self._bridge.run(self._node.hold(port), deadline)

    def events(self) -> Callable[[float | None], Awaitable[Event]]:
        events = self._node.events()
        return lambda deadline: self._bridge.run(events.next(), deadline)

    def broadcasts(self) -> Callable[[], Awaitable[Broadcast]]:
        broadcasts = self._node.broadcasts()
        return lambda: self._bridge.run(broadcasts.next())

    async def mark_read(self, message: Message) -> None:
        await self._bridge.run(self._node.mark_read(message.sender, message.id))

    async def outbox(self) -> list[Unsettled]:
        return await self._bridge.run(self._node.outbox())

    async def recall(self, id: bytes) -> None:
        await self._bridge.run(self._node.recall(id))

    async def join(self, invite: str) -> str:
        return await self._bridge.run(self._node.join(invite))

    async def attach(self, carrier: Carrier) -> Line:
        return _Line(self._bridge, await self._bridge.run(self._node.attach(carrier)))

    async def status(self) -> Status:
        return await self._bridge.run(self._node.status())


class _Progress:
    def __init__(self, bridge: Bridge, progress: _native.Progress) -> None:
        self._bridge, self._progress = bridge, progress

    def now(self) -> tuple[bytes, State, int]:
        return self._progress.now()

    def protection(self) -> Literal["classical", "hybrid"] | None:
        return self._progress.protection()

    async def settled(self, deadline: float | None) -> None:
        await self._bridge.run(self._progress.settled(), deadline)


class _Line:
    """`src/line.rs` is the other half."""

    def __init__(self, bridge: Bridge, line: _native.Line) -> None:
        self._bridge, self._line = bridge, line

    async def read(self) -> bytes:
        return await self._bridge.run(self._line.read(), after_stop=True)

    async def write(self, data: bytes) -> None:
        await self._bridge.run(self._line.write(data), after_stop=True)

    async def detach(self) -> None:
        with suppress(ClosedError):
            await self._bridge.run(self._line.detach())
