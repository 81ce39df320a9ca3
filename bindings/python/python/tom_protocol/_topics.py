"""Publishing and subscribing."""

from __future__ import annotations

import time
import weakref
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import api
from ._backend import NUMBERS_PER_RUN
from ._bridge import deadline_after
from ._closing import Linger
from ._errors import ClosedError, GoneError, coded
from ._pages import Pages
from ._subscriptions import Subscription
from ._waiting import until

if TYPE_CHECKING:
    from ._client import Client


@dataclass(frozen=True, slots=True, kw_only=True)
class Publication:
    """Bytes that somebody has published in a topic."""

    publisher: str
    """The address that has signed it."""
    data: bytes = field(repr=False)
    age: float | None = field(default=None, compare=False)
    """The seconds from its publishing until this reader got it. Its time on the way is by its publisher's clock, in
    whole seconds. `None` only in one that a program has made itself."""
    late: bool = field(default=False, compare=False)
    """Whether a later publication of its publisher has come before it, or may have before the node's restart."""
    missed: int = field(default=0, compare=False)
    """How many publications are known to be lost just before it: on their way, or because this reader was too slow."""

    @property
    def text(self) -> str:
        """The data as text. Invalid UTF-8 becomes U+FFFD."""
        return self.data.decode(errors="replace")


def _is_same_run(place: int, other: int) -> bool:
    return place // NUMBERS_PER_RUN == other // NUMBERS_PER_RUN


class Topic(AsyncIterator[Publication]):
    """Yields publications, with this node's own. It ends with `async with`, at `close`, or when it is collected.

    Each object gets every publication, and a new loop over it goes on where the last has ended.
    """

    def __init__(self, node: Client, name: str, topic: Subscription) -> None:
        self._node, self._name, self._subscription, self._topic = node, name, topic, topic.topic
        self._unsubscribe = weakref.finalize(self, topic.leave)
        self._linger = Linger()
        self._pages = Pages(node._started(), topic.feed)
        self._start = topic.start
        self._has_read = False

    def __repr__(self) -> str:
        return f"<Topic {self._name}>"

    async def publish(self, data: bytes | bytearray, *, grant: str | None = None, timeout: float | None = 10) -> None:
        """Publishes up to 16,384 bytes, without proof of delivery. In another's topic it needs the owner's `grant`.

        If the node has no room for `timeout` seconds, it raises `RefusedError` with the code `busy`.
        """
        self._check_open()
        request: api.PublishRequest = {"do": "publish", "topic": self._topic, "hex": data.hex(), "grant": grant}
        deadline = deadline_after(timeout)
        published = await self._node._started().unless_away(self._subscription.publish(request, deadline), deadline)
        if published["peers"]:
            self._linger.renew()
            self._node._work.linger.renew()

    async def receive(self, *, timeout: float | None = None) -> Publication:
        """Returns the next publication, or raises `TimeoutError` or `ClosedError`. Cancelling it loses none."""
        deadline = deadline_after(timeout)
        while (heard := await self._pages.next(deadline)).is_repeat:
            pass
        missed, start = heard.missed, self._start.place
        is_first, self._has_read = not self._has_read, True
        if is_first and start is not None and _is_same_run(start, heard.place):
            missed = heard.place - start - 1
        age = time.monotonic() - heard.published
        return Publication(publisher=heard.publisher, data=heard.data, age=age, late=heard.late, missed=missed)

    async def peers(self) -> int:
        """How many subscribers this node exchanges publications with. While it is 0, no other node gets them."""
        self._check_open()
        subscriptions = await self._node.call({"do": "subscriptions"})
        return sum(it["peers"] for it in subscriptions if it["topic"] == self._topic)

    async def wait_for_peer(self, *, timeout: float | None = None) -> None:
        """Waits until this node has found another subscriber, or raises `TimeoutError`."""
        if not await until(self._node, self.peers, timeout, pause=0.05):
            raise TimeoutError(f"no other subscriber of {self._name} was found")

    async def close(self) -> None:
        """Ends the subscription, and every wait for its publications. What was just published has a second to leave."""
        self._pages.end()
        try:
            await self._linger.wait()
        finally:
            self._unsubscribe()

    def _check_open(self) -> None:
        if not self._unsubscribe.alive:
            raise coded(ClosedError("the subscription has ended"), "not_found")

    async def __anext__(self) -> Publication:
        try:
            return await self.receive()
        except GoneError:
            raise
        except ClosedError:
            raise StopAsyncIteration from None

    async def __aenter__(self) -> Topic:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()
