"""A message of the node's own and the envelopes it went in (chapter "Delivery")."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum

from . import tuning
from .above import ports
from .beat import Prekey
from .content import PAD, Content
from .envelope import SMALL_ENVELOPE, Envelope
from .memory import ANY, blocks_of
from .sessions import Session

PENDING, SENT, RELAYED, PASSED, DELIVERED, READ, EXPIRED = (
    "pending",
    "sent",
    "relayed",
    "passed",
    "delivered",
    "read",
    "expired",
)

# All transitions by event; a pair that is not here changes nothing. A valid ACK alone gives Delivered (DLV-1),
# and there is no state that says a message failed (DLV-2).
TRANSITIONS: dict[str, dict[str, str]] = {
    "took": {PENDING: SENT},
    "taken": {PENDING: RELAYED, SENT: RELAYED},
    "passed": {PENDING: PASSED, SENT: PASSED, RELAYED: PASSED},
    "proof": {s: DELIVERED for s in (PENDING, SENT, RELAYED, PASSED, EXPIRED)},
    "read": {DELIVERED: READ},
    "end": {s: EXPIRED for s in (PENDING, SENT, RELAYED, PASSED)},
}


class Waits(Enum):
    """What a message that is not under way waits for."""

    NOTHING = 0
    LINK = 1
    ANSWER = 2
    SESSION = 3  # held as content (DLV-24)
    DISK = 4
    CLOCK = 5  # to be sealed again (CON-11)
    KEY = 6  # held as content (HYB-9)
    WINDOW = 7  # held as content (FLW-7)
    RETRY = 8  # for the window too, but with its envelope (FLW-10)


HELD = (Waits.SESSION, Waits.KEY, Waits.WINDOW)


@dataclass
class Flight:
    """What flow control knows of a message."""

    place: int = 0  # in its queue
    admitted: bool = False
    aside: bool = False  # it no longer counts as in flight (FLW-14, PRT-10)
    overtaken: bool = False  # its last copy
    nacked: bool = False  # its last copy
    behind_gap: bool = False  # ORD-8
    long_blocks: int = 0  # in flight when it left (FLW-12)
    quick_wait: int = 0  # FLW-13
    report_at: int | None = None  # FLW-27


@dataclass
class Copy:
    attempt: int
    left_at: int
    taken: bool = False


@dataclass
class Sealed:
    """One envelope of a message. Its secret is kept: an ACK for any of them proves the message (SES-34)."""

    env: Envelope
    ref: bytes
    secret: bytes
    session: Session | None = None
    n: int = 0
    kept: bool = False  # made for others to keep, so its proof may come from anywhere (CUS-3)
    copies: dict[int, Copy] = field(default_factory=dict)  # by link
    under: bytes | None = None  # the name of a SEAL's pair key
    prekey: Prekey | None = None  # of one for custody that was sealed since the start (LET-5)
    unreadable: bool = False  # it got NO_KEY

    @property
    def hybrid(self) -> bool:
        return self.under is not None or (self.session is not None and self.session.hybrid)

    @property
    def under_way_on(self) -> int | None:
        """The link its newest copy left over (LNK-21, RTE-37)."""
        return max(self.copies, key=lambda number: self.copies[number].attempt, default=None)


@dataclass(eq=False)
class Message:
    to: bytes
    handle: bytes
    content: Content
    class_: int
    expiry: int
    visible: bool  # an application hears of its state
    session_only: bool = False  # CANDIDATES (CNT-9)
    since: int = 0  # when this node began to hold it
    id: bytes = b""
    sealed: list[Sealed] = field(default_factory=list)
    state: str = PENDING
    waits: Waits = Waits.NOTHING
    attempt: int = 0  # of the copy under way, or of the one to leave next
    sends: int = 0  # over all its envelopes
    doublings: int = 0  # of its wait, over all its envelopes (DLV-9, DLV-10)
    undoubled: int = 0  # retries in a row that did not double it (RTE-36)
    queued: int | None = None  # the link whose queue its copy is in
    look_at: int | None = None  # when to look whether it is there still (DLV-29)
    last_link: int | None = None
    tried: int | None = None  # its number, by which a choice tells it also when it is gone (RTE-1, DRV-11)
    left_at: int = 0
    due: int | None = None
    hastened: bool = False  # `due` was brought forward (DLV-13)
    early: bool = False  # the copy to leave next leaves for another reason than that it was due
    begun: bool = False  # a copy left since this node began: its waits begin anew with a restart (DLV-9)
    renewed: bool = False  # sealed again since its last copy left
    alone: bool = True  # one attempt was out at most: a round trip may be measured
    wants_session: bool = False  # since NO_KEY: it is sealed in a session as soon as one can carry it (HRD-8, HRD-9)
    read: bool = False  # READ came before the ACK
    keeps: bool = False  # others are to keep it, if it is not proven soon (CUS-3)
    keep_at: int | None = None  # when they are asked next
    keep_pause: int = tuning.SENDERS_ROUND_INTERVAL.first
    deposit: Sealed | None = None  # the envelope that they keep
    holders: set[bytes] = field(default_factory=set)
    barrier: set[tuple[int, bytes, int]] = field(default_factory=set)  # records to be durable first
    policy: str = ANY
    had_classical: bool = False  # HYB-21
    of_exchange: bool = False  # HYB-3
    on_proof: Callable[[], None] | None = None
    flight: Flight = field(default_factory=Flight)

    @property
    def now(self) -> Sealed | None:
        """The envelope under way."""
        return self.sealed[-1] if self.sealed and self.waits not in HELD else None

    @property
    def port(self) -> bytes | None:
        return ports.number_of(self.content)

    @property
    def is_live(self) -> bool:
        return bool(ports.flags_of(self.content) & ports.LIVE)

    @property
    def is_for_named_port(self) -> bool:
        return self.port is not None and not self.is_live

    @property
    def is_stored(self) -> bool:
        """PRT-3, HYB-3."""
        return not (self.is_live or self.of_exchange)

    @property
    def is_out(self) -> bool:
        """A copy has left, and its wait runs."""
        return self.begun and self.waits is Waits.NOTHING and self.due is not None

    @property
    def is_long(self) -> bool:
        return bool(self.sealed) and len(self.sealed[-1].env.raw) > SMALL_ENVELOPE

    @property
    def blocks(self) -> int:
        return blocks_of(self.content.body)

    @property
    def is_empty_pad(self) -> bool:
        return self.content.type == PAD and not self.content.body

    def move(self, event: str) -> bool:
        after = TRANSITIONS[event].get(self.state)
        if after is None:
            return False
        self.state = after
        return True


@dataclass
class Settled:
    """What is left of a message that ended: enough for a late proof and for READ (DLV-4, DLV-5)."""

    id: bytes
    to: bytes
    expiry: int
    visible: bool
    state: str
    read: bool
    secrets: dict[bytes, bytes] = field(default_factory=dict)
