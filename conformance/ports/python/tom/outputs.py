"""What a node asks of its driver (chapter "The node and its driver": Outputs)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .candidates import Candidate
from .presence.wire import Claim


@dataclass(frozen=True)
class Transmit:
    link: int
    data: bytes
    ticket: int


@dataclass(frozen=True)
class Dial:
    pk: bytes
    candidates: tuple[Candidate, ...]


@dataclass(frozen=True)
class Check:
    """A connectivity check, to be sent as a bare UDP datagram."""

    socket: int
    remote: Candidate
    data: bytes


@dataclass(frozen=True)
class Connect:
    """A dial over the path of a check that arrived."""

    pk: bytes
    socket: int
    remote: Candidate


@dataclass(frozen=True)
class Close:
    link: int


@dataclass(frozen=True)
class Deliver:
    sender: bytes
    message: bytes
    payload: bytes
    session: bool
    direct: bool
    hybrid: bool = False  # HYB-21
    late: bool = False  # ORD-6
    port: str | None = None

    @property
    def protection(self) -> str:
        return "hybrid" if self.hybrid else "classical"


@dataclass(frozen=True)
class Reply:
    """The one answer to a request of the application."""

    number: int
    fields: dict[str, Any]


@dataclass(frozen=True)
class NotKept:
    """A message has neither a proof nor a holder (FLW-27)."""

    message: bytes


@dataclass(frozen=True)
class Heard:
    """A broadcast, and the neighbour that handed it on."""

    neighbour: bytes
    payload: bytes


@dataclass(frozen=True)
class StateIs:
    message: bytes
    state: str


@dataclass(frozen=True)
class KeptBy:
    """How many others keep a message for its recipient."""

    message: bytes
    holders: int


@dataclass(frozen=True)
class NoPrekey:
    """Something went to the identity key of somebody who had told a prekey."""

    pk: bytes


@dataclass(frozen=True)
class TwinOf:
    """Another node has this one's key, says a neighbour."""

    neighbour: bytes


@dataclass(frozen=True)
class SessionIs:
    pk: bytes


@dataclass(frozen=True)
class RoleIs:
    role: str


@dataclass(frozen=True)
class AnchorSet:
    version: int


@dataclass(frozen=True)
class AnchorRead:
    """PRS-14."""

    pk: bytes
    version: int
    state: bytes
    evidence: tuple[Claim, ...]
    answered: int
    agree: int
    first: int
    days: int
    confirmed: bool  # MRT-5


@dataclass(frozen=True)
class Persist:
    kind: int
    key: bytes
    version: int


@dataclass(frozen=True)
class Forget:
    kind: int
    key: bytes


Event = Deliver | Reply | NotKept | Heard | StateIs | KeptBy | NoPrekey | TwinOf | SessionIs | RoleIs | AnchorSet | AnchorRead
Output = Transmit | Dial | Check | Connect | Close | Event | Persist | Forget
