from collections.abc import Sequence
from types import GenericAlias
from typing import ClassVar, Generic, TypeVar, final

from ._types import Endpoint, Event, Message, Output, Priority, Role, Score, State, Status, Unsettled

__all__ = ["Call", "Engine", "Events", "Held", "Node", "Progress", "Worker"]

_T = TypeVar("_T")

@final
class Engine:
    """A node without I/O, on Noise links over UDP. Use it from one thread at a time.

    `now` is in seconds on a monotonic clock. After each call that takes it, call `poll` until that returns `None`.
    """

    MAX_PAYLOAD: ClassVar[int]

    def __new__(
        cls,
        secret: bytes,
        now: float,
        *,
        durable: bool = False,
        open: bool = False,
        leaf: bool = False,
        punch: bool = False,
        small: bool = False,
    ) -> Engine:
        """`secret` is the identity: 32 random bytes.

        `durable` asks you to store records, `open` joins the open network, `leaf` relays nothing,
        `punch` tries direct links through NATs, and `small` uses small tables.
        """
    @property
    def address(self) -> str:
        """The address that others send to."""
    def role(self) -> Role:
        """The work that the open network has lately given this node."""
    def score(self) -> Score:
        """What it has given and taken."""
    def clock(self, now: float, unix_time: float) -> None:
        """Sets the wall time. Call it first, and again when that clock jumps."""
    def restore(self, now: float, key: bytes, version: int, data: bytes) -> None:
        """Loads a stored record. Call it right after `clock`, in the order of the keys."""
    def advertise(self, now: float, at: Sequence[Endpoint]) -> None:
        """Says where others may dial this node."""
    def peer(self, now: float, address: str, at: Sequence[Endpoint]) -> None:
        """Stays linked with a node."""
    def packet(self, now: float, data: bytes | bytearray, source: Endpoint) -> None:
        """Takes a datagram, as `socket.recvfrom` returns it."""
    def deadline(self) -> float | None:
        """When to call `tick`."""
    def tick(self, now: float) -> None:
        """Runs the timers that are due."""
    def send(
        self, now: float, to: str, data: bytes | bytearray, *, lifetime: float | None = None, priority: Priority = "normal"
    ) -> bytes:
        """Accepts a message and returns its id. `StateChanged` reports its progress."""
    def done(self, now: float, id: bytes) -> None:
        """Confirms a `Message`. Unless this node is durable, the sender gets its proof only then."""
    def stored(self, now: float, key: bytes, version: int, *, ok: bool = True) -> None:
        """Answers a `Store`."""
    def poll(self) -> Output | None:
        """The next thing to carry out."""

@final
class Call(Generic[_T]):
    def __class_getitem__(cls, key: object) -> GenericAlias: ...
    def cancel(self) -> None: ...

@final
class Worker:
    def __new__(cls, options: dict[str, object]) -> Worker: ...
    @property
    def started(self) -> Call[Node]: ...
    def fileno(self) -> int: ...
    def woken(self) -> list[int]: ...
    def poll(self, call: Call[_T], token: int, after_stop: bool) -> tuple[_T] | None: ...
    def stop(self) -> Call[object]: ...
    def join(self) -> None: ...

@final
class Node:
    @property
    def address(self) -> str: ...
    def submit(self, to: str, data: bytes | bytearray, lifetime: float | None, priority: Priority) -> Call[Progress]: ...
    def hold(self) -> Call[Held]: ...
    def events(self) -> Events: ...
    def mark_read(self, sender: str, handle: bytes, reference: bytes) -> Call[object]: ...
    def recall(self, id: bytes) -> Call[object]: ...
    def outbox(self) -> Call[list[Unsettled]]: ...
    def join(self, invite: str) -> Call[str]: ...
    def invite(self, at: list[str], name: str | None) -> str: ...
    def status(self) -> Call[Status]: ...

@final
class Progress:
    def now(self) -> tuple[bytes, State, int]: ...
    def settled(self) -> Call[object]: ...

@final
class Events:
    def next(self) -> Call[Event]: ...

@final
class Held:
    def message(self) -> Message: ...
    def confirm(self) -> None: ...
    def release(self) -> None: ...
