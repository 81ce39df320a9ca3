"""The messages that loops are handling at a node with a store. Spec DRV-50."""

from __future__ import annotations

import asyncio
import threading
import weakref
from dataclasses import dataclass

from ._backend import Held
from ._loops import Run


@dataclass(frozen=True, eq=False)
class Source:
    """One result of `Client.messages`. Any number of tasks or threads may read it."""

    port: str | None


@dataclass(frozen=True, slots=True)
class _Turn:
    held: Held
    run: Run
    worker: object

    def has_failed(self) -> bool:
        if self.run.has_failed:
            return True
        task = self.worker
        if not (isinstance(task, asyncio.Task) and task.done()):
            return False
        # After a call of `exception`, asyncio would not log it.
        return task.cancelled() or getattr(task, "_exception", None) is not None

    def is_over(self) -> bool:
        if isinstance(self.worker, threading.Thread):
            return self.run.has_ended or not self.worker.is_alive()
        return self.run.has_ended or isinstance(self.worker, asyncio.Task) and self.worker.done()


class Turns:
    """A turn is one message in the hands of one task or thread. The node's inbox bounds them."""

    def __init__(self) -> None:
        self._turns: dict[tuple[Source, object], _Turn] = {}
        self._watched: weakref.WeakSet[asyncio.Task[object]] = weakref.WeakSet()
        self._event_loop: asyncio.AbstractEventLoop | None = None

    def begin(self, source: Source, worker: object, run: Run, held: Held) -> None:
        self._turns[source, worker] = _Turn(held, run, worker)
        self._event_loop = asyncio.get_running_loop()
        run.on_failure = self._release_failed_soon
        if run.has_failed:
            # Its thread was interrupted while it waited.
            self._release_failed()
        if isinstance(worker, asyncio.Task) and worker not in self._watched:
            self._watched.add(worker)
            worker.add_done_callback(self._release_failed)

    def ask_for_next(self, source: Source, worker: object) -> None:
        """Confirms the worker's last message. One that has none goes on from the loops that were left."""
        turn = self._turns.get((source, worker))
        if turn and not turn.run.has_failed:
            self._turns.pop((source, worker)).held.confirm()
        else:
            self.confirm_left(source.port, source)

    def confirm_left(self, port: str | None, source: Source | None = None) -> None:
        """Before a new reader's first message, it ends the turns of the port's loops that were left."""
        if not self._turns:
            return
        self._release_failed()
        for (its_source, worker), turn in list(self._turns.items()):
            # `wait_for` may ask in a task of its own, whose end does not mean that the loop was left.
            is_left = turn.is_over() if its_source is source else turn.run.has_ended
            if its_source.port == port and is_left:
                self._end((its_source, worker), is_handled=True)

    def has_other_than(self, worker: object) -> bool:
        """Whether another task or thread is in the middle of a message."""
        return any(turn.worker is not worker and not turn.is_over() for turn in self._turns.values())

    def close(self, worker: object, on_purpose: bool) -> None:
        for key, turn in list(self._turns.items()):
            self._end(key, is_handled=on_purpose and (turn.worker is worker or turn.is_over()))

    def _end(self, key: tuple[Source, object], is_handled: bool) -> None:
        turn = self._turns.pop(key)
        if is_handled and not turn.has_failed():
            turn.held.confirm()
        else:
            turn.held.release()

    def _release_failed(self, _task: object = None) -> None:
        # The newest first, since an attached node's inbox puts each at its front.
        for key in [key for key, turn in reversed(self._turns.items()) if turn.has_failed()]:
            self._end(key, is_handled=False)

    def _release_failed_soon(self) -> None:
        """For a destructor, on any thread."""
        if self._event_loop:
            try:
                self._event_loop.call_soon_threadsafe(self._release_failed)
            except RuntimeError:
                # The event loop is closed. A reader in a later one does it first.
                return
