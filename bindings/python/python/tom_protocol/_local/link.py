"""Keeps a program connected with its node, across the node's restarts."""

from __future__ import annotations

import asyncio
import logging
import math
import os
import socket
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from typing import Any

from .._bridge import T
from .._errors import ClosedError, CodedError, GoneError, InvalidError, coded
from .._streams import spawn
from .connection import Connection
from .dial import dial
from .lines import Lost

log = logging.getLogger("tom_protocol")

# That of release 0.7.
_LEAST_API = 6
# In seconds.
PAUSE = 0.05
_HANDSHAKE = 10
_LAST_ANSWERS = 0.5


@dataclass(frozen=True)
class Session:
    """The connections that a program always has. They end together."""

    run: int
    """The number of sessions before this one."""
    main: Connection
    """Services and subscriptions last as long as it does."""
    multiplexed: Connection


class Link:
    def __init__(self, path: str, patience: float | None) -> None:
        self.address = ""
        self.has_store = False
        self.session: Session | None = None
        self.run = 0
        self.on_event: Callable[[Any], None] = lambda _: None
        self.on_broadcast: Callable[[Any], None] = lambda _: None
        self.restore: list[Callable[[Session], Awaitable[None]]] = []
        """These prepare a new session, before anybody else may use it."""
        self.on_return: list[Callable[[], None]] = []
        self.loop = asyncio.get_running_loop()
        self._path = path
        self._patience = math.inf if patience is None else patience
        self._process = os.getpid()
        self._connections: set[Connection] = set()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._waiters: set[asyncio.Future[None]] = set()
        self._returned: asyncio.Future[None] = self.loop.create_future()
        self._end: ClosedError | None = None

    async def start(self) -> None:
        try:
            await self._connect()
        except (OSError, Lost) as error:
            raise GoneError(f"no node answers at {self._path}: {error}; start it with `tom node`") from None

    def has_ended(self) -> bool:
        return self._end is not None

    def is_forked(self) -> bool:
        return self._process != os.getpid()

    def check_loop(self) -> None:
        if self.is_forked():
            raise ClosedError("the parent process has attached to this node; attach again")
        if asyncio.get_running_loop() is not self.loop:
            raise RuntimeError("another event loop uses this node; call it with asyncio.run_coroutine_threadsafe")

    def check(self) -> None:
        if self._end:
            raise coded(type(self._end)(str(self._end)), self._end.code)
        self.check_loop()

    async def wait(self, future: asyncio.Future[Any], deadline: float | None = None) -> None:
        """Waits until the future is done. Raises `TimeoutError`, or `ClosedError` once the link has ended."""
        if future.done():
            return
        self.check()
        waiter = self.loop.create_future()

        def wake(_: object = None) -> None:
            resolve(waiter)

        timer = None if deadline is None or deadline == math.inf else self.loop.call_at(deadline, wake)
        future.add_done_callback(wake)
        self._waiters.add(waiter)
        try:
            await waiter
        finally:
            self._waiters.remove(waiter)
            future.remove_done_callback(wake)
            if timer:
                timer.cancel()
        if not future.done():
            self.check()
            raise TimeoutError

    async def connected(self, deadline: float | None = None) -> Session:
        self.check()
        while self.session is None:
            await self.wait(self._returned, deadline)
        return self.session

    async def open_socket(self) -> socket.socket:
        """Waits while the node is away."""
        last_session, since = None, 0.0
        while True:
            if (session := await self.connected()) is not last_session:
                last_session, since = session, self.loop.time()
            try:
                return await dial(self._path)
            except (OSError, Lost) as error:
                # A node that is stopping ends the session sooner than this.
                if self.loop.time() > since + _HANDSHAKE:
                    raise GoneError(f"the node at {self._path} takes no further connection: {error}") from None
            await asyncio.sleep(PAUSE)

    async def open(self) -> Connection:
        """Opens a further connection. Waits while the node is away."""
        return self._adopt(await self.open_socket())

    def spawn(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """A task that ends with the link."""
        task = spawn(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def end(self, why: ClosedError) -> None:
        self._end = self._end or why
        self.session = None
        for connection in list(self._connections):
            connection.close()
        for task in self._tasks:
            task.cancel()
        for waiter in self._waiters:
            resolve(waiter)

    def abandon(self) -> None:
        """For a finalizer, on any thread."""
        if self.is_forked() or self._end:
            return
        try:
            self.loop.call_soon_threadsafe(self.end, ClosedError("this client has been collected"))
        except RuntimeError:
            for connection in self._connections:
                connection.close_socket()

    def _adopt(self, connected: socket.socket) -> Connection:
        if self._end:
            connected.close()
            self.check()
        connection = Connection(connected)
        self._connections.add(connection)
        connection.ended.add_done_callback(lambda _: self._connections.discard(connection))
        return connection

    async def _connect(self) -> None:
        opened: list[Connection] = []
        try:
            try:
                session = await asyncio.wait_for(self._greet(opened), _HANDSHAKE)
            except asyncio.TimeoutError:
                raise TimeoutError(f"it has been silent for {_HANDSHAKE} s") from None
            for restore in self.restore:
                await restore(session)
        except BaseException:
            for connection in opened:
                connection.close()
            raise
        self.session = session
        resolve(self._returned)
        for connection in opened:
            connection.ended.add_done_callback(lambda _: self._lose(session, opened))

    async def _greet(self, opened: list[Connection]) -> Session:
        async def open_one(on_line: Callable[[Any], None] = lambda _: None) -> Connection:
            opened.append(connection := self._adopt(await dial(self._path)))
            connection.on_line = on_line
            return connection

        main = await open_one()
        if await _api_version(main) < _LEAST_API:
            text = f"the node at {self._path} is older than release 0.7; end it with `tom stop`, and start a newer one"
            raise coded(GoneError(text), "unsupported")
        status = await main.ask({"do": "status"})
        address = status["address"]
        if self.address not in ("", address):
            raise coded(GoneError(f"the node at {self._path} has another identity now"), "other_identity")
        self.address, self.has_store = address, status["store"] != "off"
        await (await open_one(self.on_event)).ask({"do": "events"})
        await (await open_one(self.on_broadcast)).ask({"do": "broadcasts"})
        multiplexed = await open_one()
        await multiplexed.ask({"do": "multiplex"})
        return Session(self.run, main, multiplexed)

    def _lose(self, session: Session, connections: list[Connection]) -> None:
        if self.session is session:
            self.session = None
            self.run += 1
            self._returned = self.loop.create_future()
            log.warning("the node at %s has stopped, or has hung up; waiting for its return", self._path)
            self.spawn(self._reconnect(connections))

    async def _reconnect(self, old: list[Connection]) -> None:
        deadline = self.loop.time() + self._patience
        await asyncio.wait([it.ended for it in old], timeout=_LAST_ANSWERS)
        for connection in old:
            connection.close()
        while self.session is None:
            try:
                await self._connect()
            except GoneError as error:
                return self._give_up(error)
            except (OSError, Lost, CodedError) as error:
                if self.loop.time() >= deadline:
                    text = f"the node at {self._path} has not come back within {self._patience:g} s: {error}"
                    return self._give_up(GoneError(text))
                await asyncio.sleep(PAUSE)
        log.info("the node at %s is back", self._path)
        for tell in self.on_return:
            tell()

    def _give_up(self, why: GoneError) -> None:
        log.error("%s", why)
        self.end(why)


async def _api_version(connection: Connection) -> int:
    try:
        return int((await connection.ask({"do": "version"}))["api"])
    except InvalidError:
        # It does not know the request.
        return 0


def resolve(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)
