"""What a `Client` needs of its node, which runs in this process or in another."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, Literal, Protocol

from . import api
from ._bridge import T
from ._types import Broadcast, Carrier, Event, Message, Priority, State, Status, Unsettled

# A node that restarts numbers its streams and publications anew. So each connection to it adds a multiple of this.
NUMBERS_PER_RUN = 1 << 64


class Away(TimeoutError):
    """The time is up while the node is not running."""


@dataclass(frozen=True, slots=True)
class Outgoing:
    to: str
    data: bytes | bytearray
    lifetime: float | None
    priority: Priority
    port: str | None
    require_hybrid: bool


class Progress(Protocol):
    def now(self) -> tuple[bytes, State, int]:
        """The message's id, its state and the number of its holders."""

    def protection(self) -> Literal["classical", "hybrid"] | None: ...

    async def settled(self, deadline: float | None) -> None:
        """Waits until no more changes will come."""


class Held(Protocol):
    def message(self) -> Message: ...

    def confirm(self) -> None: ...

    def release(self) -> None: ...


class Line(Protocol):
    """The node's end of a carrier."""

    async def read(self) -> bytes:
        """Empty once the node has dropped the carrier."""

    async def write(self, data: bytes) -> None: ...

    async def detach(self) -> None: ...


class Backend(ABC):
    """A deadline is a time of the event loop, after which a method raises `TimeoutError`."""

    address: str

    @property
    @abstractmethod
    def has_store(self) -> bool:
        """Whether the node keeps a message on disk until it is confirmed."""

    @abstractmethod
    async def start(self) -> None: ...

    @abstractmethod
    async def close(self) -> None: ...

    @abstractmethod
    def adopt_loop(self) -> None:
        """Raises `RuntimeError` if the node cannot be used from the running event loop."""

    @abstractmethod
    async def call(self, request: api.Request) -> Any: ...

    @abstractmethod
    def tell(self, request: api.Request) -> None:
        """Ends a stream, a service or a subscription, before any later request. A finalizer may call it."""

    async def unless_away(self, work: Awaitable[T], deadline: float | None) -> T:
        """For requests, which take no time unless they wait for the node's return. The deadline ends only that wait."""
        return await work

    @abstractmethod
    async def submit(self, message: Outgoing, deadline: float | None) -> Progress: ...

    @abstractmethod
    async def hold(self, port: str | None, deadline: float | None) -> Held: ...

    @abstractmethod
    def events(self) -> Callable[[float | None], Awaitable[Event]]:
        """Returns a function that takes a deadline, and gives the next of the events from now on."""

    @abstractmethod
    def broadcasts(self) -> Callable[[], Awaitable[Broadcast]]: ...

    @abstractmethod
    async def mark_read(self, message: Message) -> None: ...

    @abstractmethod
    async def outbox(self) -> list[Unsettled]: ...

    @abstractmethod
    async def recall(self, id: bytes) -> None: ...

    @abstractmethod
    async def join(self, invite: str) -> str: ...

    @abstractmethod
    async def attach(self, carrier: Carrier) -> Line: ...

    @abstractmethod
    async def status(self) -> Status: ...
