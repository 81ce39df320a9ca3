"""Loops that know how they were left, so that an exception skips nothing that is stored. Spec DRV-50."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Generic

from ._backend import Backend
from ._bridge import T
from ._errors import ClosedError, GoneError
from ._native import DropWatch


class Run:
    """The life of one iterator. Any thread may end it."""

    def __init__(self) -> None:
        self.has_ended = self.has_failed = False
        self.on_failure: Callable[[], None] = lambda: None

    def end(self, by_exception: bool) -> None:
        # In this order, or another thread could take a failure for a `break`.
        self.has_failed |= by_exception
        self.has_ended = True
        if by_exception:
            self.on_failure()


class Loop(AsyncIterator[T]):
    """Each `for` gets an iterator of its own, which nothing else refers to. So it is dropped when the `for` is left."""

    def __init__(self, fetch: Callable[[Run], Awaitable[T]]) -> None:
        self.fetch = fetch
        self._run = Run()
        self._watch = DropWatch(self._run.end)

    def __aiter__(self) -> Loop[T]:
        return Loop(self.fetch)

    async def __anext__(self) -> T:
        try:
            return await self.fetch(self._run)
        except GoneError:
            raise
        except ClosedError:
            raise StopAsyncIteration from None


class InHand(dict[Run, T]):
    """The entry that each loop has had last, at a node with a store."""

    def unhandled(self) -> list[T]:
        """Those that a loop is still handling, or has failed at."""
        return [entry for run, entry in self.items() if not run.has_ended or run.has_failed]


class Resumed(Generic[T]):
    """Lets each loop go on where the last has ended. With a store, it begins with what that one has failed at."""

    def __init__(self, backend: Backend, entries: AsyncIterator[T], in_hand: InHand[T]) -> None:
        self._backend, self._entries, self._last = backend, entries, in_hand

    async def next(self, run: Run) -> T:
        self._last.pop(run, None)
        for earlier in [it for it in self._last if it.has_ended]:
            entry = self._last.pop(earlier)
            if earlier.has_failed:
                break
        else:
            entry = await anext(self._entries)
        if self._backend.has_store:
            self._last[run] = entry
        return entry
