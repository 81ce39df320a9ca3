"""The one subscription that all of a program's objects for a topic share."""

from __future__ import annotations

import asyncio
import math
import threading
import time
import weakref
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from . import api
from ._backend import Backend
from ._errors import ClosedError, RefusedError
from ._pages import Feed, Page, Position
from ._streams import spawn

# How long a publication waits for room before its next try, in seconds.
_FIRST_PAUSE = 0.005
_LONGEST_PAUSE = 0.2


@dataclass(slots=True)
class Heard:
    """A publication, as the readers at one position share it."""

    place: int
    publisher: str
    data: bytes
    published: float
    """On the monotonic clock."""
    late: bool
    missed: int
    is_repeat: bool


@dataclass
class Start:
    """The place after which the readers that have subscribed at one time count their losses.

    The node remembers it only for the latest `subscribe`, and until then this has none.
    """

    place: int | None = None


class Subscription:
    """It ends when its last user leaves, or when it is collected before it had any."""

    def __init__(self, backend: Backend, topic: str) -> None:
        self.topic = topic
        self.feed = Feed(partial(_fetch, backend, topic))
        self.start = Start()
        self._backend = backend
        # The node only counts subscriptions, so a second `unsubscribe` would end somebody else's.
        self._unsubscribe = weakref.finalize(self, backend.tell, {"do": "unsubscribe", "topic": topic})
        self._users = 0
        # A user that is collected leaves on any thread.
        self._lock = threading.RLock()
        self._last_turn: asyncio.Future[None] | None = None
        self._lack_of_room: RefusedError | None = None

    def is_open(self) -> bool:
        return self._unsubscribe.alive

    async def save_start(self) -> None:
        with suppress(ClosedError):
            if page := await self.feed.page(Position(), wait=False):
                _, heard = page[0]
                self.start.place, self.start = heard.place - heard.missed - 1, Start()

    def enter(self) -> bool:
        """False if it has ended."""
        with self._lock:
            self._users += 1
            return self._unsubscribe.alive

    def leave(self) -> None:
        with self._lock:
            self._users -= 1
            if not self._users:
                self._unsubscribe()

    async def publish(self, request: api.PublishRequest, deadline: float | None) -> api.Subscription:
        """Publications take turns, so that none passes one that waits for room."""
        self._backend.adopt_loop()
        loop = asyncio.get_running_loop()
        before, turn = self._last_turn, loop.create_future()
        self._last_turn = turn
        try:
            while before and not before.done():
                await asyncio.wait([before], timeout=deadline and max(_LONGEST_PAUSE, deadline - loop.time()))
                if self._lack_of_room and not before.done():
                    raise RefusedError(*self._lack_of_room.args)
            return await self._publish_by(request, math.inf if deadline is None else deadline)
        finally:
            if before and not before.done():
                before.add_done_callback(lambda _: turn.set_result(None))
            else:
                turn.set_result(None)

    async def _publish_by(self, request: api.PublishRequest, deadline: float) -> api.Subscription:
        pause = _FIRST_PAUSE
        try:
            while True:
                try:
                    published: api.Subscription = await self._backend.call(request)
                    return published
                except RefusedError as refusal:
                    left = deadline - asyncio.get_running_loop().time()
                    if refusal.code != "busy" or left <= 0:
                        raise
                    self._lack_of_room = refusal
                await asyncio.sleep(min(pause, left))
                pause = min(2 * pause, _LONGEST_PAUSE)
        finally:
            self._lack_of_room = None


async def _fetch(backend: Backend, topic: str, after: Position, wait: bool) -> Page[Heard]:
    entries = await backend.call(
        {"do": "publications", "topic": topic, "after": after.place, "cursor": after.cursor, "wait": wait}
    )
    now, page = time.monotonic(), []
    for entry in entries:
        heard = Heard(
            place=entry["place"],
            publisher=entry["publisher"],
            data=bytes.fromhex(entry["hex"]),
            published=now - entry["age_ms"] / 1000,
            late=entry["late"],
            missed=entry["missed"],
            is_repeat=entry["repeat"],
        )
        page.append((Position(heard.place, entry.get("cursor")), heard))
    return page


class Subscriptions:
    """A program's subscriptions, by name and secret. The node's limit of topics bounds them."""

    def __init__(self) -> None:
        self._open: weakref.WeakValueDictionary[tuple[str, str | None], Subscription] = weakref.WeakValueDictionary()
        self._opening: dict[tuple[str, str | None], asyncio.Task[Subscription]] = {}

    async def enter(self, backend: Backend, name: str, secret: str | None) -> Subscription:
        backend.adopt_loop()
        key = name, secret
        while True:
            if key not in self._opening:
                self._opening[key] = spawn(self._subscribe(backend, name, secret))
            # The node may have answered a request that is cancelled, so it runs to its end.
            subscription = await asyncio.shield(self._opening[key])
            if subscription.enter():
                return subscription

    async def _subscribe(self, backend: Backend, name: str, secret: str | None) -> Subscription:
        """The node is asked each time, so that it counts no earlier loss for the new reader."""
        try:
            if (subscription := self._open.get((name, secret))) and subscription.is_open():
                await subscription.save_start()
            topic = (await backend.call({"do": "subscribe", "name": name, "secret": secret}))["topic"]
        finally:
            del self._opening[name, secret]
        if subscription and subscription.is_open():
            backend.tell({"do": "unsubscribe", "topic": topic})
        else:
            subscription = self._open[name, secret] = Subscription(backend, topic)
        return subscription
