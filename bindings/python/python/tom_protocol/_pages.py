"""How any number of readers get a topic's publications or a group's posts, which the node returns in pages.

The node is the only buffer. A reader has its place and at most one page, so a slow one costs no memory.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Coroutine, Iterable
from dataclasses import dataclass, field, replace
from typing import Any, Generic

from ._backend import Backend
from ._bridge import T
from ._errors import ClosedError, InvalidError, coded
from ._streams import spawn


@dataclass(frozen=True, slots=True)
class Position:
    """How far a reader has come."""

    place: int = 0
    cursor: str | None = None
    """The last entry of a topic's page has one."""
    handled: int = field(default=0, compare=False)
    """The place up to which a group's node may forget the posts."""


Page = list[tuple[Position, T]]


@dataclass
class _Request(Generic[T]):
    task: asyncio.Task[Page[T]]
    readers: int = 0


class Feed(Generic[T]):
    """The requests for one topic or group. Readers at the same position share theirs, and only the newest waits."""

    def __init__(self, fetch: Callable[[Position, bool], Coroutine[Any, Any, Page[T]]]) -> None:
        """`fetch` takes the position after which to read, and whether to wait."""
        self._fetch = fetch
        self._requests: dict[tuple[Position, bool], _Request[T]] = {}
        self._newest = Position()

    async def page(self, after: Position, wait: bool) -> Page[T]:
        while True:
            newest = self._newest
            if not wait or after != newest:
                page = await self._share(after, wait=False)
                if page or not wait:
                    return page
            page = await self._share(replace(newest, handled=after.handled), wait=True)
            # What a reader has missed depends on its own position.
            if after == newest:
                return page

    async def _share(self, after: Position, wait: bool) -> Page[T]:
        key = after, wait
        request = self._requests.get(key)
        if request is None or request.task.done():
            request = self._requests[key] = _Request(spawn(self._ask(after, wait)))
        request.readers += 1
        try:
            await asyncio.wait([request.task])
            return request.task.result()
        finally:
            request.readers -= 1
            if not request.readers:
                request.task.cancel()
                if self._requests.get(key) is request:
                    del self._requests[key]

    async def _ask(self, after: Position, wait: bool) -> Page[T]:
        try:
            page = await self._fetch(after, wait)
        except InvalidError as error:
            if error.code != "not_found":
                raise
            raise coded(ClosedError(str(error)), error.code) from None
        if page and page[-1][0].place > self._newest.place:
            self._newest = page[-1][0]
        return page


class Pages(Generic[T]):
    """Hands out each entry of a feed once. Cancelling `next` loses none."""

    def __init__(
        self, backend: Backend, feed: Feed[T], unhandled: Callable[[Iterable[T]], list[int]] = lambda _: []
    ) -> None:
        """`unhandled` takes the entries that are not handed out yet, and gives the places not to confirm."""
        self._backend, self._feed, self._unhandled = backend, feed, unhandled
        self._entries: deque[T] = deque()
        self._fetching: set[asyncio.Task[None]] = set()
        self._catching_up: asyncio.Task[None] | None = None
        self._after = Position()
        self._was_cancelled = False
        self._has_ended = False

    async def next(self, deadline: float | None = None) -> T:
        try:
            return await self._next_by(deadline)
        except asyncio.CancelledError:
            self._was_cancelled = True
            raise

    async def _next_by(self, deadline: float | None) -> T:
        while not self._has_ended:
            if self._entries:
                return self._entries.popleft()
            left = None if deadline is None else deadline - asyncio.get_running_loop().time()
            if self._was_cancelled:
                await self._backend.unless_away(self._catch_up(), deadline)
            elif left is None or left > 0:
                await self._wait_for_page(left)
            else:
                # What the node has already is in time.
                await self._backend.unless_away(self._read_page(wait=False), deadline)
                if not self._entries:
                    raise TimeoutError
        raise coded(ClosedError("the subscription has ended"), "not_found")

    def end(self) -> None:
        self._has_ended = True
        for task in self._fetching:
            task.cancel()

    async def _wait_for_page(self, timeout: float | None) -> None:
        task = spawn(self._read_page(wait=True))
        self._fetching.add(task)
        try:
            await asyncio.wait([task], timeout=timeout)
            if task.done() and not task.cancelled():
                task.result()
        finally:
            self._fetching.discard(task)
            task.cancel()

    async def _catch_up(self) -> None:
        """This read outlives a cancellation. Otherwise a reader that never waits for the node's answer would starve."""
        if self._catching_up is None or self._catching_up.done():
            self._catching_up = spawn(self._read_page(wait=False))
        task = self._catching_up
        await asyncio.wait([task])
        self._was_cancelled = False
        if not task.cancelled():
            task.result()

    async def _read_page(self, wait: bool) -> None:
        handled = min(self._unhandled(self._entries), default=self._after.place + 1) - 1
        for position, entry in await self._feed.page(replace(self._after, handled=handled), wait):
            # Another task may have got the same page.
            if position.place > self._after.place:
                self._after = position
                self._entries.append(entry)
