"""How topics, groups and transfers wait for the node."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import suppress
from typing import TYPE_CHECKING

from ._backend import Away
from ._bridge import T, deadline_after
from ._errors import ClosedError, GoneError
from ._types import Notice

if TYPE_CHECKING:
    from ._client import Client


class Stream(AsyncIterator[T]):
    """Unlike a generator, it survives a cancelled `anext`."""

    def __init__(self, fetch: Callable[[], Awaitable[T]]) -> None:
        self._fetch = fetch

    async def __anext__(self) -> T:
        try:
            return await self._fetch()
        except GoneError:
            raise
        except ClosedError:
            raise StopAsyncIteration from None


async def until(
    node: Client, look: Callable[[], Awaitable[T]], timeout: float | None, *, notice: str = "", pause: float = 1
) -> T | None:
    """Returns the first true result of `look`, or else None after `timeout`.

    It looks again at each `Notice` of that name, and after `pause` seconds, since some changes have no event.
    """
    backend = node._started()
    next_event, now = backend.events(), asyncio.get_running_loop().time
    deadline = deadline_after(timeout)
    last = math.inf if deadline is None else deadline
    with suppress(Away):
        while not (found := await backend.unless_away(look(), deadline)) and now() < last:
            again = min(last, now() + pause)
            with suppress(TimeoutError):
                while now() < again:
                    event = await next_event(again)
                    if isinstance(event, Notice) and event.name == notice:
                        break
        return found or None
    return None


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
        found = await until(node, unseen, None, notice=notice)
        assert found
        return found[0]

    node._started()
    return Stream(fetch)
