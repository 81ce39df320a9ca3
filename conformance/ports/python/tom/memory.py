"""What is bounded, and the settings of a node (chapter "Memory")."""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import dataclass, field
from typing import TypeVar

from . import content, link, tuning
from .content import Traits
from .conventions import SKEW_IP

K = TypeVar("K")
V = TypeVar("V")

LEAF, RELAY, FULL = link.LEAF, link.RELAY, link.FULL_NODE
ANY, PREFER, REQUIRE = POLICIES = ("any", "prefer", "require")  # HYB-9
BLOCK_ROOM = 49_152  # what shares divide, in the outbox and again in the inbox

# Capacities where nobody asks for smaller ones (MEM-1). Jobs and blocks are not tables here: outputs
# are drained with each input, and Python has its own memory.
CAPACITIES: dict[str, int] = {
    "links": 256,
    "contacts": 1_024,
    "sessions": 1_024,
    "pending": 256,
    "outbox": 1_024,
    "proofs": 2_048,
    "inbox": 1_024,
    "opened": 4_096,
    "delivered": 4_096,
    "forwards": 512,
    "returns": 8_192,
    "routes": 2_048,
    "asks": 64,
}


@dataclass(frozen=True)
class Open:
    """How a node takes part in the open network."""

    wanted: int
    most: int
    service: int = 1  # it can do little for others
    custody: int | None = None  # for how many envelopes of others it has room; None: it takes no part in custody
    prekeys: bool = False  # it uses those of others and, if it is durable, has its own
    roams: bool = False  # its links come and go as people meet; it counts only with custody (ENC-1)


@dataclass(frozen=True)
class Traversal:
    """The settings of NAT traversal."""

    search: bool = True
    low_ports: bool = False  # the driver can bind ports 600 to 1023
    relayed: bool = True  # False: the application's messages use direct links only (NAT-29)


@dataclass(frozen=True)
class Config:
    profile: int = LEAF
    skew: int = SKEW_IP
    durable: bool = False
    max_frame: int = link.MAX_FRAME
    most: int | None = None  # the longest envelope, where somebody asks for another one
    limits: Mapping[str, int] = field(default_factory=dict)
    open: Open | None = None
    traversal: Traversal | None = None
    copied: bool = False  # its driver knows that the records it reads back are a copy (HRD-6)
    hybrid: str | None = None  # its policy; None: it is classical

    def room(self, table: str) -> int:
        return self.limits.get(table, CAPACITIES[table])

    @property
    def relayed(self) -> bool:
        return self.traversal is None or self.traversal.relayed

    @property
    def forwards(self) -> bool:
        return self.profile != LEAF

    @property
    def handshakes_per_peer(self) -> int:
        return tuning.PENDING_LIMIT.full if self.profile == FULL else tuning.PENDING_LIMIT.other

    @property
    def parked_epochs(self) -> int:
        return 16 if self.profile == FULL else 2

    @property
    def max_env(self) -> int:
        """The longest envelope this node opens, and sends."""
        if self.most is not None:
            return self.most
        return 1_200 if self.profile != FULL else self.max_frame - 5

    @property
    def traits(self) -> Traits:
        """What this node says of itself in `pflags`."""
        window = 1_024 if self.profile == FULL else 128
        longest = self.max_env + 2 if self.max_env + 5 == link.MAX_FRAME else self.max_env  # 65,533 is said as 65,535
        return Traits(self.durable, window, max((size for size in content.MAX_ENV if size <= longest), default=1_200))


def remember(table: dict[K, V], key: K, value: V, most: int, spared: Container[K] = ()) -> None:
    """Writes an entry. A full table evicts the one that was written longest ago."""
    table.pop(key, None)
    table[key] = value
    if len(table) > most:
        del table[next(it for it in table if it not in spared)]


def blocks_of(body: bytes) -> int:
    """Of 256 bytes, with a little for what is around it."""
    return -(-(len(body) + 54) // 256)


class Bucket:
    """A token bucket that refills steadily, in integers: a token is `period` milliseconds of waiting."""

    def __init__(self, size: int, period: int) -> None:
        self._size = size
        self._period = period
        self._credit = size * period
        self._at: int | None = None

    @classmethod
    def of(cls, budget: tuning.Budget, ticks_per_ms: int = 1) -> Bucket:
        return cls(budget.burst, int(tuning.MINUTE * ticks_per_ms / budget.per_minute))

    def take(self, now: int) -> bool:
        if self._at is not None:
            self._credit = min(self._size * self._period, self._credit + now - self._at)
        self._at = now
        if self._credit < self._period:
            return False
        self._credit -= self._period
        return True
