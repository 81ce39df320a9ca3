"""Runs native calls in asyncio. `src/call.rs` is the other half."""

import asyncio
import itertools
import math
import weakref
from typing import TypeVar

from ._native import Call, Node, Worker

T = TypeVar("T")


def deadline_after(timeout: float | None) -> float | None:
    if timeout is None:
        return None
    if math.isnan(timeout):
        raise ValueError("the timeout is not a number")
    return asyncio.get_running_loop().time() + timeout


def as_millis(timeout: float) -> int:
    if not 0 <= timeout <= 4_000_000:
        raise ValueError("the timeout must be 0 to 4,000,000 seconds")
    return round(timeout * 1000)


class Bridge:
    """The event loop refers to it only while a call waits, so a forgotten node can be collected."""

    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._loop = asyncio.get_running_loop()
        self._tokens = itertools.count()
        self._waiters: dict[int, asyncio.Future[None]] = {}
        # This also runs at the interpreter's exit.
        weakref.finalize(self, worker.join)

    async def run(self, call: Call[T], deadline: float | None = None, *, after_stop: bool = False) -> T:
        """Nothing is awaited between the last poll and the return, so cancellation cannot lose a result."""
        token = next(self._tokens)
        try:
            self.adopt_loop()
            while (ready := self._worker.poll(call, token, after_stop)) is None:
                if deadline is not None and self._loop.time() >= deadline:
                    raise TimeoutError
                await self._sleep(token, deadline)
            return ready[0]
        finally:
            call.cancel()

    def tell(self, node: Node, json: str) -> None:
        self._worker.tell(node, json)

    async def close(self) -> None:
        self.adopt_loop()
        ended = self._worker.stop()
        for token in self._waiters:
            self._wake(token)
        await self.run(ended, after_stop=True)

    def adopt_loop(self) -> None:
        loop = asyncio.get_running_loop()
        if loop is not self._loop and (self._waiters or self._loop.is_running()):
            raise RuntimeError("another event loop uses this node; call it with asyncio.run_coroutine_threadsafe")
        self._loop = loop

    async def _sleep(self, token: int, deadline: float | None) -> None:
        timer = None if deadline is None else self._loop.call_at(deadline, self._wake, token)
        if not self._waiters:
            self._loop.add_reader(self._worker.fileno(), self._readable)
        self._waiters[token] = self._loop.create_future()
        try:
            await self._waiters[token]
        finally:
            del self._waiters[token]
            if not self._waiters:
                self._loop.remove_reader(self._worker.fileno())
            if timer:
                timer.cancel()

    def _readable(self) -> None:
        for token in self._worker.woken():
            self._wake(token)

    def _wake(self, token: int) -> None:
        waiter = self._waiters.get(token)
        if waiter is not None and not waiter.done():
            waiter.set_result(None)
