"""What a clean stop waits for."""

from __future__ import annotations

import asyncio
import math
import sys
import threading
import time
import weakref
from contextvars import ContextVar
from typing import TYPE_CHECKING

from ._turns import Turns

if TYPE_CHECKING:
    from ._services import Service

# The blocking client runs each call in a task of its own, so there it is the thread that does a job.
calling_thread: ContextVar[threading.Thread | None] = ContextVar("calling_thread", default=None)

# Peers that have only heard of a publication ask for it within this time.
_LINGER = 1
_LOOK_AGAIN = 0.01


def worker() -> object:
    return calling_thread.get() or asyncio.current_task()


def is_on_purpose() -> bool:
    """A `close` in `except`, or in a `finally` that an exception passes, is part of a failure."""
    return sys.exc_info()[1] is None


class Work:
    """The held messages and the calls that a node's program is handling."""

    def __init__(self) -> None:
        self.is_closing = False
        self._deadline = math.inf
        self.services: weakref.WeakSet[Service] = weakref.WeakSet()
        self.workers: list[object] = []
        """The task or thread of each job."""
        self.turns = Turns()
        self.linger = Linger()

    async def finish(self, timeout: float, on_purpose: bool) -> None:
        """Takes no new job, and waits for those under way. The caller's own cannot end meanwhile."""
        self.is_closing = True
        # A second stop waits no longer than the first.
        self._deadline = min(self._deadline, time.monotonic() + timeout)
        own = worker()
        try:
            while self._has_other_than(own) and time.monotonic() < self._deadline:
                # So that callers turn to other providers.
                while self.services:
                    self.services.pop()._unserve()
                await asyncio.sleep(_LOOK_AGAIN)
            await self.linger.wait(self._deadline - time.monotonic())
        finally:
            self._deadline = -math.inf
            self.turns.close(own, on_purpose)

    def _has_other_than(self, own: object) -> bool:
        return any(other is not own for other in self.workers) or self.turns.has_other_than(own)


class Linger:
    """Keeps a publisher around until its last publication has left."""

    def __init__(self) -> None:
        self._until = 0.0

    def renew(self) -> None:
        self._until = time.monotonic() + _LINGER

    async def wait(self, at_most: float = _LINGER) -> None:
        if (left := min(at_most, self._until - time.monotonic())) > 0:
            await asyncio.sleep(left)
