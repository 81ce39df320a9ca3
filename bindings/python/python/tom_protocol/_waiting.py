"""How topics, groups and transfers wait for the node."""

from __future__ import annotations

import asyncio
import math
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from . import api
from ._bridge import T, deadline_after
from ._errors import ClosedError, InvalidError, coded
from ._streams import spawn
from ._types import Notice

if TYPE_CHECKING:
    from ._client import Client

Entry = TypeVar("Entry", api.Publication, api.Post)


class Stream(AsyncIterator[T]):
    """Unlike a generator, it survives a cancelled `anext`."""

    def __init__(self, fetch: Callable[[], Awaitable[T]]) -> None:
        self._fetch = fetch

    async def __anext__(self) -> T:
        try:
            return await self._fetch()
        except ClosedError:
            raise StopAsyncIteration from None


class Pages(Generic[Entry]):
    """Hands out once each entry of a list that the node returns in pages. Cancelling `next` loses none."""

    def __init__(self, fetch: Callable[[int, bool], Coroutine[Any, Any, list[Entry]]]) -> None:
        """`fetch` takes the place after which to read, and whether to wait."""
        self._fetch: Callable[[int, bool], Coroutine[Any, Any, list[Entry]]] = fetch
        self._entries: deque[Entry] = deque()
        self._fetching: set[asyncio.Task[None]] = set()
        self._catching_up: asyncio.Task[None] | None = None
        self._after = 0
        self._was_cancelled = False
        self._has_ended = False

    async def next(self, timeout: float | None = None) -> Entry:
        try:
            return await self._next_by(deadline_after(timeout))
        except asyncio.CancelledError:
            self._was_cancelled = True
            raise

    async def _next_by(self, deadline: float | None) -> Entry:
        while not self._has_ended:
            if self._entries:
                return self._entries.popleft()
            left = None if deadline is None else deadline - asyncio.get_running_loop().time()
            if self._was_cancelled:
                await self._catch_up()
            elif left is None or left > 0:
                await self._wait_for_page(left)
            else:
                # What the node has already is in time.
                await self._read_page(wait=False)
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
        try:
            page = await self._fetch(self._after, wait)
        except InvalidError as error:
            if error.code != "not_found":
                raise
            raise coded(ClosedError(str(error)), error.code) from None
        for entry in page:
            # Another reader may have got the same page.
            if entry["place"] > self._after:
                self._after = entry["place"]
                self._entries.append(entry)


async def until(
    node: Client, look: Callable[[], Awaitable[T]], timeout: float | None, *, notice: str = "", pause: float = 1
) -> T:
    """Returns the first true result of `look`, or else its last one after `timeout`.

    It looks again at each `Notice` of that name, and after `pause` seconds, since some changes have no event.
    """
    bridge, native = node._started()
    events, now = native.events(), asyncio.get_running_loop().time
    deadline = deadline_after(math.inf if timeout is None else timeout) or 0
    while not (found := await look()) and now() < deadline:
        again = min(deadline, now() + pause)
        with suppress(TimeoutError):
            while now() < again:
                event = await bridge.run(events.next(), again)
                if isinstance(event, Notice) and event.name == notice:
                    break
    return found


def arrivals(node: Client, look: Callable[[], Awaitable[dict[bytes, T]]], notice: str) -> AsyncIterator[T]:
    """Yields once each thing that is in what `look` returns, now or later, until the node closes."""
    seen: set[bytes] = set()

    async def unseen() -> list[T]:
        present = await look()
        seen.intersection_update(present)
        for key, thing in present.items():
            if key not in seen:
                seen.add(key)
                return [thing]
        return []

    async def fetch() -> T:
        return (await until(node, unseen, None, notice=notice))[0]

    node._started()
    return Stream(fetch)
