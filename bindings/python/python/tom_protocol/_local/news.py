"""Hands a running node's events or broadcasts to each of their readers."""

from __future__ import annotations

import asyncio
import json
import weakref
from collections import deque
from typing import Any

from .._types import Broadcast, Event, Neighbour, Notice, StateChanged
from .link import Link, resolve

# More than one read of the socket brings, so a prompt reader misses none.
_MAX_UNREAD = 4_096


class Reader:
    def __init__(self, link: Link) -> None:
        self._link = link
        self._unread: deque[Any] = deque()
        self._missed = 0
        self._arrived: asyncio.Future[None] = link.loop.create_future()

    def put(self, line: Any) -> None:
        if len(self._unread) == _MAX_UNREAD:
            self._unread.popleft()
            self._missed += 1
        self._unread.append(line)
        resolve(self._arrived)

    async def next_event(self, deadline: float | None) -> Event:
        await self._wait(deadline)
        if missed := self._missed:
            self._missed = 0
            return _event({"event": "missed", "count": missed})
        return _event(self._unread.popleft())

    async def next_broadcast(self) -> Broadcast:
        await self._wait(None)
        heard = self._unread.popleft()["broadcast"]
        return Broadcast(bytes.fromhex(heard["hex"]), heard["neighbour"])

    async def _wait(self, deadline: float | None) -> None:
        self._link.check()
        while not self._unread:
            if self._arrived.done():
                self._arrived = self._link.loop.create_future()
            await self._link.wait(self._arrived, deadline)


class News:
    def __init__(self, link: Link) -> None:
        self._link = link
        self._readers: list[weakref.ref[Reader]] = []

    def reader(self) -> Reader:
        """The blocking client calls this from any thread."""
        reader = Reader(self._link)
        self._readers.append(weakref.ref(reader, self._readers.remove))
        return reader

    def put(self, line: Any) -> None:
        for reference in self._readers.copy():
            if reader := reference():
                reader.put(line)


def _event(fields: Any) -> Event:
    name = fields["event"]
    if name == "message":
        return StateChanged(bytes.fromhex(fields["id"]), fields["state"])
    if name in ("neighbour_up", "neighbour_down"):
        return Neighbour(fields["peer"], name == "neighbour_up")
    text = json.dumps(fields)
    return Notice(name.title().replace("_", ""), text, text)
