"""Publishing and subscribing."""

from __future__ import annotations

import weakref
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import api
from ._closing import Linger
from ._errors import ClosedError, coded
from ._services import acquire
from ._waiting import Pages, until

if TYPE_CHECKING:
    from ._client import Client


@dataclass(frozen=True, slots=True, kw_only=True)
class Publication:
    """Bytes that somebody has published in a topic."""

    publisher: str
    """The address that has signed it."""
    data: bytes = field(repr=False)

    @property
    def text(self) -> str:
        """The data as text. Invalid UTF-8 becomes U+FFFD."""
        return self.data.decode(errors="replace")


async def subscribe(node: Client, name: str, secret: str | None) -> Topic:
    def end(subscription: api.Subscription) -> None:
        node._tell({"do": "unsubscribe", "topic": subscription["topic"]})

    subscription = await acquire(node.call({"do": "subscribe", "name": name, "secret": secret}), end)
    return Topic(node, name, subscription["topic"])


class Topic(AsyncIterator[Publication]):
    """Yields publications, with this node's own. It ends with `async with`, at `close`, or when it is collected."""

    def __init__(self, node: Client, name: str, topic: str) -> None:
        self._node, self._name, self._topic = node, name, topic
        # The node only counts subscriptions, so a second `unsubscribe` would end somebody else's.
        self._unsubscribe = weakref.finalize(self, node._tell, {"do": "unsubscribe", "topic": topic})
        self._linger = Linger()
        self._pages = Pages(
            lambda after, wait: node.call({"do": "publications", "topic": topic, "after": after, "wait": wait})
        )

    def __repr__(self) -> str:
        return f"<Topic {self._name}>"

    async def publish(self, data: bytes | bytearray, *, grant: str | None = None) -> None:
        """Publishes up to 16,384 bytes, without proof of delivery. In another's topic it needs the owner's `grant`."""
        self._check_open()
        published = await self._node.call({"do": "publish", "topic": self._topic, "hex": data.hex(), "grant": grant})
        if published["peers"]:
            self._linger.renew()
            self._node._work.linger.renew()

    async def receive(self, *, timeout: float | None = None) -> Publication:
        """Returns the next publication, or raises `TimeoutError` or `ClosedError`. Cancelling it loses none."""
        entry = await self._pages.next(timeout)
        return Publication(publisher=entry["publisher"], data=bytes.fromhex(entry["hex"]))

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
        except ClosedError:
            raise StopAsyncIteration from None

    async def __aenter__(self) -> Topic:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()
