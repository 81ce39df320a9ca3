"""Plain values. The native module fills their fields by position, without calling `__init__`."""

import json
from dataclasses import KW_ONLY, dataclass, field
from typing import Any, Literal, TypeAlias

from . import api
from ._errors import InvalidError, RefusedError

State: TypeAlias = Literal["pending", "sent", "relayed", "passed", "delivered", "read", "expired"]
Role: TypeAlias = Literal["client", "observer", "relay", "guardian", "validator"]
Priority: TypeAlias = Literal["interactive", "normal", "bulk"]
# An IP address and a port, as the module `socket` writes them.
Endpoint: TypeAlias = tuple[str, int] | tuple[str, int, int, int]


@dataclass(frozen=True, slots=True)
class Carrier:
    """Describes a serial line, Bluetooth, a bus or the like, for `Client.attach` and `Engine.attach`."""

    medium: Literal["bytes", "packets", "bus"]
    """A stream that may damage bytes; packets that may be lost, repeated or reordered; or a medium that nodes share."""
    _: KW_ONLY
    longest: int | None = None
    """The longest packet: 8 to 65,535 bytes, or 40 to 255 on a bus."""
    bytes_per_second: int | None = None
    """Without it the engine measures the carrier. A bus and a metered carrier need it."""
    round_trip: float = 0.0
    """In seconds. It needs `bytes_per_second`."""
    metered: bool = False
    """Keeps the carrier silent at rest."""
    gateway: bool = False
    """This node connects the bus to its other links."""
    peer: str | None = None
    """The only address to accept. Without it at both ends, `Neighbour` tells each the other's."""


@dataclass(frozen=True, slots=True)
class Message:
    """A decrypted message from an authenticated sender."""

    id: bytes
    """The same as at the sender, and in each repeat. No other sender can use it."""
    sender: str
    data: bytes = field(repr=False)
    in_session: bool
    """False for a 0-RTT message, which may be delivered again after a restart."""
    late: bool = False
    """Whether a later message from the same sender has already been delivered."""
    port: int = 0
    """The port's `number`, as the request `open_port` returned it. The default port is 0."""
    protection: Literal["classical", "hybrid"] = "classical"
    """`hybrid` if the message would stay secret against a quantum computer."""

    @property
    def text(self) -> str:
        """The data as text. Invalid UTF-8 becomes U+FFFD."""
        return self.data.decode(errors="replace")


@dataclass(frozen=True, slots=True)
class Unsettled:
    """A message in the outbox."""

    id: bytes
    to: str
    state: State
    seconds_left: float


@dataclass(frozen=True, slots=True)
class Score:
    """What a node forwarded or held for others, and they for it."""

    given: int
    taken: int
    balance: int
    """From -100, if the node only takes, to 100, if it only gives."""
    standing: int | None
    """The share, in percent, that neighbours give the node when they are short of room."""
    probation: bool
    """Whether most neighbours still charge the node together with its address block."""
    relay_standing: int | None = None
    """The standing at the neighbour that has carried most for the node."""


@dataclass(frozen=True, slots=True)
class Status:
    """A snapshot of a node's status."""

    name: str | None
    listen: str
    noise: str | None
    candidates: list[str]
    """The addresses at which the node tells others to dial it."""
    neighbours: list[str]
    inbox: int
    """The number of unconfirmed messages."""
    store: Literal["off", "works", "fails"]
    role: Role
    score: Score
    store_error: str | None = None
    """Why the store fails at present, such as a full disk."""
    store_damage: str | None = None
    """The damage that this run has found in the store, and what is lost."""


@dataclass(frozen=True, slots=True)
class Packet:
    """Send this UDP datagram."""

    data: bytes
    to: Endpoint


@dataclass(frozen=True, slots=True)
class StateChanged:
    """An outgoing message reached a state. Only `delivered` and `read` are proven."""

    id: bytes
    state: State


@dataclass(frozen=True, slots=True)
class Neighbour:
    """A link came up or was lost."""

    address: str
    linked: bool


@dataclass(frozen=True, slots=True)
class Notice:
    """Any other event, such as `Unreachable` or `StoreFails`. Its name is stable; the detail is for logs."""

    name: str
    detail: str
    _json: str = field(default="{}", repr=False, compare=False)

    @property
    def event(self) -> api.Event:
        """The event with its fields, such as the `peer` and the `reason` of `Unreachable`."""
        event: api.Event = json.loads(self._json)
        return event


@dataclass(frozen=True, slots=True)
class Broadcast:
    """Bytes for everybody in the open network. Their origin is not authenticated, and they may come twice."""

    data: bytes
    neighbour: str
    """The neighbour that forwarded the broadcast."""


@dataclass(frozen=True, slots=True)
class Reply:
    """The answer to `Engine.call`."""

    request: int
    """The number that the call returned."""
    _json: str
    _ok: bool

    def result(self) -> Any:
        """The answer, whose type `tom_protocol.api` names. Raises `ValueError` or `RefusedError` after a failure."""
        answer = json.loads(self._json)
        if self._ok:
            return answer
        if answer["input"]:
            raise InvalidError(answer["error"], answer["code"])
        raise RefusedError(answer["error"], "other", answer["code"])


@dataclass(frozen=True, slots=True)
class Store:
    """Write this record durably, then call `Engine.stored`. It holds keys, so keep it secret."""

    key: bytes
    version: int
    data: bytes = field(repr=False)
    expires: int | None
    """The Unix time at which the record should be deleted. With `None`, it stays until a `Forget`."""


@dataclass(frozen=True, slots=True)
class Forget:
    """Delete this record."""

    key: bytes


Event: TypeAlias = StateChanged | Neighbour | Notice
Output: TypeAlias = Packet | Message | Store | Forget | Reply | Broadcast | Event
