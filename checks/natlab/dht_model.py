"""Who is in a BitTorrent DHT of real size, and who knows whom.

An entry's index is the first 23 bits of its id. All else about it follows from that and a seed, so eight million
entries take no memory until they are named.
"""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum, auto
from ipaddress import IPv4Address
from itertools import islice

from . import bep42

INDEX_BITS = 23
BUCKET_SIZE = 8
PORT = 6881
# Holds all of the following. An invite would take no range for documentation for the internet.
NETWORK = "16.0.0.0/5"
ENTRIES_BASE = int(IPv4Address("20.0.0.0"))
DEAD_ROUTER = "16.0.0.1"
# How many nodes each of the live routers names.
LIVE_ROUTERS = {"16.1.0.1": 3, "16.2.0.1": 8}
# The crawlers that crawlers name, each in a /24 of its own.
FELLOWS = [f"17.{block}.0.1" for block in range(16)]
# An entry's address keeps its node's choice in three bits that BEP 42 leaves free, so that no two are the same.
CHOICE_IN_ADDRESS = 20
# One bit that BEP 42 covers, and a free one that no other address has.
MAKE_INVALID = 0x0000_8001


class Kind(Enum):
    DEAD = auto()
    # Answers `find_node`, and neither `get` nor `put`.
    IGNORES_ITEMS = auto()
    # Takes `get` for `find_node`, and so gives no token.
    MISREADS_GET = auto()
    # Answers `get` with error 204, and so gives no token either.
    REFUSES_GET = auto()
    CRAWLER = auto()
    STORES = auto()


@dataclass(frozen=True)
class Shares:
    """All of these are ASSUMED. None was measured in the real DHT."""

    # Of all entries. The rest store items.
    dead: float = 0.50
    ignores_items: float = 0.15
    misreads_get: float = 0.03
    refuses_get: float = 0.02
    crawlers: float = 0.01
    # Of the entries of every kind: the id is not valid for the address.
    invalid_ids: float = 0.30
    # Of the pairs of a node and an asker's address.
    unreachable: float = 0.10
    # Of the entries that would fit into a node's routing table.
    known: float = 0.85
    # Of the dead entries: a router has not noticed yet, and still names them.
    unnoticed: float = 0.30
    # Of the packets, in each direction.
    loss: float = 0.02
    # Each node has its own round trip. They are log-normal, with this median in seconds and this sigma.
    round_trip: float = 0.175
    sigma: float = 0.9


@dataclass(frozen=True)
class Contact:
    id: bytes
    address: str

    @property
    def compact(self) -> bytes:
        return self.id + IPv4Address(self.address).packed + PORT.to_bytes(2, "big")


@dataclass(frozen=True)
class Entry(Contact):
    kind: Kind


def index_of(node_id: bytes) -> int:
    return int.from_bytes(node_id[:4], "big") >> (32 - INDEX_BITS)


class Population:
    def __init__(self, seed: int, shares: Shares) -> None:
        self.seed, self.shares = seed, shares
        # By address. Nobody can know of the others.
        self.named: dict[str, Entry] = {}

    def dice(self, *subject: object) -> random.Random:
        """Falls the same way whenever the subject is the same."""
        return random.Random(repr((self.seed, subject)))

    def entry(self, index: int) -> Entry:
        dice = self.dice("entry", index)
        prefix, which = divmod(index, 1 << (INDEX_BITS - bep42.PREFIX_BITS))
        source = bep42.sources(prefix)[which]
        choice = source >> bep42.CHOICE_SHIFT
        address = ENTRIES_BASE | (source & bep42.ADDRESS_MASK) | choice << CHOICE_IN_ADDRESS
        if dice.random() < self.shares.invalid_ids:
            address ^= MAKE_INVALID
        rest = 160 - INDEX_BITS
        node_id = index << rest | (dice.getrandbits(rest) & ~bep42.CHOICE_MASK) | choice
        entry = Entry(node_id.to_bytes(20, "big"), str(IPv4Address(address)), self.draw_kind(dice))
        self.named[entry.address] = entry
        return entry

    def draw_kind(self, dice: random.Random) -> Kind:
        weights = {
            Kind.DEAD: self.shares.dead,
            Kind.IGNORES_ITEMS: self.shares.ignores_items,
            Kind.MISREADS_GET: self.shares.misreads_get,
            Kind.REFUSES_GET: self.shares.refuses_get,
            Kind.CRAWLER: self.shares.crawlers,
        }
        weights[Kind.STORES] = 1 - sum(weights.values())
        return dice.choices(list(weights), list(weights.values()))[0]

    def bucket(self, owner: int, bit: int) -> list[int]:
        """The indexes in a routing table whose highest difference from their owner's is this bit."""
        dice = self.dice("bucket", owner, bit)
        first = ((owner >> bit) ^ 1) << bit
        candidates = dice.sample(range(first, first + (1 << bit)), min(1 << bit, 2 * BUCKET_SIZE))
        return [it for it in candidates if dice.random() < self.shares.known][:BUCKET_SIZE]

    def table(self, owner: int, target: int) -> Iterator[int]:
        """A routing table's indexes, beginning with the nearest to the target."""
        for bit in sorted(range(INDEX_BITS), key=lambda it: (owner ^ target ^ (1 << it)) >> it << it):
            yield from sorted(self.bucket(owner, bit), key=lambda it: it ^ target)

    def nearest(self, node: Entry, target: bytes) -> list[Entry]:
        return [self.entry(it) for it in islice(self.table(index_of(node.id), index_of(target)), BUCKET_SIZE)]

    def from_router(self, count: int, dice: random.Random) -> list[Entry]:
        entries: list[Entry] = []
        while len(entries) < count:
            entry = self.entry(dice.getrandbits(INDEX_BITS))
            if entry.kind is not Kind.DEAD or dice.random() < self.shares.unnoticed:
                entries.append(entry)
        return entries

    def can_reach(self, asker: str, address: str) -> bool:
        return self.dice("pair", asker, address).random() >= self.shares.unreachable

    def round_trip(self, address: str) -> float:
        if address in LIVE_ROUTERS:
            return self.shares.round_trip
        return self.shares.round_trip * self.dice("trip", address).lognormvariate(0, self.shares.sigma)
