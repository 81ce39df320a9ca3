from collections.abc import Callable, Sequence
from types import GenericAlias
from typing import ClassVar, Generic, Literal, TypeVar, final

from typing_extensions import Self, disjoint_base

from ._types import Broadcast, Carrier, Endpoint, Event, Message, Output, Priority, Role, Score, State, Status, Unsettled

__all__ = [
    "Broadcasts",
    "Call",
    "DropWatch",
    "Engine",
    "Events",
    "Held",
    "Line",
    "Node",
    "Progress",
    "Worker",
    "port_number",
]

_T = TypeVar("_T")

def port_number(port: str | None) -> int: ...

@disjoint_base
class Engine:
    MAX_PAYLOAD: ClassVar[int]
    """The longest payload that fits in one packet, and so needs no recipient or relay that carries long messages."""
    MAX_LONG_PAYLOAD: ClassVar[int]
    """The longest payload."""

    def __new__(
        cls,
        secret: bytes,
        now: float,
        *,
        member: bool = True,
        name: str | None = None,
        durable: bool = False,
        open: bool | None = None,
        leaf: bool = False,
        punch: bool | None = None,
        small: bool = False,
        hybrid_only: bool = False,
    ) -> Self:
        """`secret` is the identity: 32 random bytes.

        Every engine is a full member, like a `Client`, so `member` cannot be false. `name` is claimed in the open
        network and in invites. `durable` asks you to store records, `leaf` relays nothing, and `small` uses small tables.
        `open=False` stays out of the open network, and `punch=False` tries no direct links through NATs.
        `hybrid_only` sends and takes only messages with post-quantum encryption, which the node otherwise prefers.
        """
    @property
    def address(self) -> str:
        """The address that others send to."""
    def role(self) -> Role:
        """The role that the open network has recently given this node."""
    def score(self) -> Score:
        """What this node has done for others, and they for it."""
    def clock(self, now: float, unix_time: float) -> None:
        """Sets the wall time. Call it first, and again when that clock jumps."""
    def restore(self, now: float, key: bytes, version: int, data: bytes) -> None:
        """Loads a stored record. Call it right after `clock`, in the order of the keys."""
    def advertise(self, now: float, at: Sequence[Endpoint]) -> None:
        """Sets where others may dial this node."""
    def peer(self, now: float, address: str, at: Sequence[Endpoint]) -> None:
        """Stays linked with a node."""
    def packet(self, now: float, data: bytes | bytearray, source: Endpoint) -> None:
        """Takes a datagram, as `socket.recvfrom` returns it."""
    def attach(self, now: float, carrier: Carrier) -> int:
        """Starts to run a carrier, and returns its id. An impossible description raises a `ValueError` that says why."""
    def carrier_input(self, now: float, id: int, data: bytes | bytearray) -> None:
        """Takes what a carrier has received: one packet, or the bytes of a stream or a bus in any split."""
    def carrier_output(self, now: float, id: int, limit: int | None = None) -> bytes | None:
        """What a carrier must send next, in at most `limit` bytes. That must be no less than its `longest`.

        Call it after `poll`, while the medium is free, until it returns `None`. Then poll again.
        """
    def detach(self, now: float, id: int) -> None:
        """Ends a carrier and its links. Messages wait for another way."""
    def deadline(self) -> float | None:
        """When to call `tick`."""
    def tick(self, now: float) -> None:
        """Runs the timers that are due."""
    def announce_stop(self, now: float) -> None:
        """Tells the linked nodes that this one stops. Poll before and after it, and then use the engine no more."""
    def send(
        self, now: float, to: str, data: bytes | bytearray, *, lifetime: float | None = None, priority: Priority = "normal"
    ) -> bytes:
        """Accepts a message and returns its id. `StateChanged` reports its progress."""
    def _call(self, now: float, json: str) -> int: ...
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
class DropWatch:
    def __new__(cls, on_drop: Callable[[bool], object]) -> DropWatch: ...

@final
class Worker:
    def __new__(cls, options: dict[str, object]) -> Worker: ...
    @property
    def started(self) -> Call[tuple[Node, str | None]]:
        """The node, and why it has no local API if that has failed."""
    def fileno(self) -> int: ...
    def woken(self) -> list[int]: ...
    def poll(self, call: Call[_T], token: int, after_stop: bool) -> tuple[_T] | None: ...
    def tell(self, node: Node, json: str) -> None: ...
    def stop(self) -> Call[object]: ...
    def join(self) -> None: ...

@final
class Node:
    @property
    def address(self) -> str: ...
    def submit(
        self,
        to: str,
        data: bytes | bytearray,
        lifetime: float | None,
        priority: Priority,
        port: str | None,
        require_hybrid: bool,
    ) -> Call[Progress]: ...
    def hold(self, port: str | None) -> Call[Held]: ...
    def events(self) -> Events: ...
    def broadcasts(self) -> Broadcasts: ...
    def call(self, json: str) -> Call[str]: ...
    def mark_read(self, sender: str, id: bytes) -> Call[object]: ...
    def recall(self, id: bytes) -> Call[object]: ...
    def outbox(self) -> Call[list[Unsettled]]: ...
    def join(self, invite: str) -> Call[str]: ...
    def attach(self, carrier: Carrier) -> Call[Line]: ...
    def status(self) -> Call[Status]: ...

@final
class Line:
    BUFFER: ClassVar[int]
    def read(self) -> Call[bytes]: ...
    def write(self, data: bytes | bytearray) -> Call[object]: ...
    def detach(self) -> Call[object]: ...

@final
class Progress:
    def now(self) -> tuple[bytes, State, int]: ...
    def protection(self) -> Literal["classical", "hybrid"] | None: ...
    def settled(self) -> Call[object]: ...

@final
class Events:
    def next(self) -> Call[Event]: ...

@final
class Broadcasts:
    def next(self) -> Call[Broadcast]: ...

@final
class Held:
    def message(self) -> Message: ...
    def confirm(self) -> None: ...
    def release(self) -> None: ...
