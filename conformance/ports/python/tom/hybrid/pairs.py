"""Pair keys and pins (chapter "Hybrid encryption": Sending, Limits)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from .. import tuning
from ..conventions import LIFE, H
from ..memory import remember
from ..neighbour import MINUTE

if TYPE_CHECKING:
    from ..node import Node

KEYS = 4  # HYB-14
KEPT = 4_096  # HYB-17
PAIRS = KEPT + KEPT // 4
BARE_PINS = 16 * KEPT  # HYB-27
STALE = 90 * LIFE


def unsigned(pk: bytes) -> bytes:
    """A key and its negation share a pair (HYB-2)."""
    return pk[:31] + bytes([pk[31] & 0x7F])


@dataclass(eq=False)
class Key:
    secret: bytes
    created: int  # wall time
    promised: bool
    reads_mark: bool
    confirmed: bool
    trial_until: int = 0  # so long it may be current without being confirmed (HYB-10)
    confirmed_at: int = 0

    @property
    def name(self) -> bytes:
        """Stands for the key in envelopes' records, which may outlive it."""
        return H(self.secret)[:8]


@dataclass
class Offer:
    """The secret of a letter (LET-2)."""

    random: bytes
    mailed: int  # wall time
    is_open: bool = True


@dataclass
class Pair:
    pk: bytes
    keys: list[Key] = field(default_factory=list)  # the newest first
    pinned: bool = False
    kept: bool = False
    written_to: bool = False
    offer: Offer | None = None
    # The rest is not stored.
    classical: bool = False
    asked_at: int | None = None
    no_key_at: int = 0
    no_key_pause: int = tuning.QUESTION_PAUSE.first

    def current(self, now: int) -> Key | None:
        """HYB-10."""
        for key in self.keys:
            if key.confirmed:
                return key
        return self.keys[0] if self.keys and now < self.keys[0].trial_until else None

    def for_mail(self, now: int) -> Key | None:
        """HYB-16."""
        key = self.current(now)
        return key if key is not None and key.confirmed and key.promised else None


class Pairs:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.table: dict[bytes, Pair] = {}
        self._bare: dict[bytes, None] = {}

    def get(self, pk: bytes) -> Pair:
        """For reading: an unknown peer takes no room."""
        name = unsigned(pk)
        return self.table.get(name) or Pair(pk, pinned=name in self._bare)

    def enter(self, pk: bytes) -> Pair:
        pair = self.get(pk)
        if unsigned(pk) not in self.table and len(self.table) >= PAIRS:
            loose = [it for it in self.table.values() if not it.kept]
            gone = min(loose, key=lambda it: bool(it.keys))  # HYB-17
            del self.table[unsigned(gone.pk)]
        self.table[unsigned(pk)] = pair
        if self._node.contacts.is_friend(pk) and not pair.written_to:
            pair.written_to = True
            self.save(pair)
        return pair

    def promises(self, pk: bytes) -> bool:
        """Whether a key with this peer will be stored. It then has its place (HYB-17)."""
        pair = self.enter(pk)
        pair.kept = pair.kept or self._make_room(pair)
        return pair.kept and self._node.config.durable

    def release(self, pk: bytes) -> None:
        """An exchange that gave nothing holds no place."""
        pair = self.get(pk)
        if pair.kept and not (pair.keys or pair.pinned):
            self.forget(pk)

    def _make_room(self, pair: Pair) -> bool:
        kept = [it for it in self.table.values() if it.kept]
        strangers = [it for it in kept if not it.written_to]
        over_share = not pair.written_to and len(strangers) >= KEPT // 2
        if len(kept) < KEPT and not over_share:
            return True
        oldest = (self._node.unix or 0) - STALE
        for rival in strangers if over_share else kept:
            if (rival.keys or rival.pinned) and all(key.created <= oldest for key in rival.keys):
                self._strip(rival)
                return True
        return False

    def _strip(self, pair: Pair) -> None:
        """HYB-27."""
        self.forget(pair.pk)
        if not pair.pinned:
            return
        if len(self._bare) >= BARE_PINS:
            self.forget(next(iter(self._bare)))
        self._bare[unsigned(pair.pk)] = None
        self._node.records.save_pair(pair.pk, {"pk": pair.pk.hex(), "bare": True})

    def add(self, pk: bytes, secret: bytes, promised: bool, reads_mark: bool) -> Key:
        """A key that is not confirmed yet."""
        node = self._node
        pair = self.enter(pk)
        if len(pair.keys) >= KEYS:
            current = pair.current(node.now)
            pair.keys.remove(next(key for key in reversed(pair.keys) if key is not current))  # HYB-14
        key = Key(secret, node.unix or 0, promised, reads_mark, confirmed=False, trial_until=node.now + MINUTE)
        pair.keys.insert(0, key)
        pair.classical = False
        self.save(pair)  # HYB-8
        return key

    def confirm(self, pk: bytes, key: Key) -> None:
        pair = self.get(pk)
        if key not in pair.keys:
            return
        key.confirmed = True
        key.confirmed_at = self._node.now
        pair.pinned |= key.promised  # HYB-12
        if pair.offer is not None:
            pair.offer.is_open = False  # LET-2
        self.save(pair)

    def forget(self, pk: bytes) -> None:
        self.table.pop(unsigned(pk), None)
        self._bare.pop(unsigned(pk), None)
        self._node.records.forget_pair(pk)

    def save(self, pair: Pair) -> None:
        if not pair.kept:
            return
        self._bare.pop(unsigned(pair.pk), None)
        offer = pair.offer
        record = {
            "pk": pair.pk.hex(),
            "keys": [[it.secret.hex(), it.created, it.promised, it.reads_mark, it.confirmed] for it in pair.keys],
            "pinned": pair.pinned,
            "written_to": pair.written_to,
            "offer": None if offer is None else [offer.random.hex(), offer.mailed, offer.is_open],
        }
        self._node.records.save_pair(pair.pk, record)

    def restore(self, record: dict[str, Any]) -> None:
        pk = bytes.fromhex(record["pk"])
        if "bare" in record:
            remember(self._bare, unsigned(pk), None, BARE_PINS)
            return
        keys = [Key(bytes.fromhex(secret), *rest) for secret, *rest in record["keys"]]
        pair = Pair(pk, keys, record["pinned"], kept=True, written_to=record["written_to"])
        if record["offer"] is not None:
            random, mailed, is_open = record["offer"]
            pair.offer = Offer(bytes.fromhex(random), mailed, is_open)
        self.table[unsigned(pk)] = pair
