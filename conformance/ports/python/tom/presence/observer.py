"""The entries of the handles next to a member (chapter "Presence and the anchor": Observers)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .. import tuning
from ..accounts.ledger import block_of
from ..beat import EPOCH_MS
from ..conventions import HMAC, HOUR
from ..identity import handle_of
from ..neighbour import FIRST, Link
from ..ring.points import RING, one_per_sector, point
from .entry import LIFE, Entry, merged
from .wire import DAY, Presence, Question

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

MOST = 512
SIDE = 4  # PRS-7
BATCH, PAUSE = 4, 2_000  # PRS-11
UNOBSERVED = 6 * HOUR  # PRS-12


@dataclass
class Leaf:
    all_at: int  # when it gets all entries
    next_at: int = 0  # when it may get more
    owed: set[bytes] = field(default_factory=set)


class Observer:
    def __init__(self, node: Node, company: Company, secret: bytes) -> None:
        self._node = node
        self._company = company
        self._secret = secret
        self._leaves: dict[Link, Leaf] = {}
        self.entries: dict[bytes, Entry] = {}  # by key
        company.chores.soon(self._purge, EPOCH_MS)

    def observes(self, pk: bytes) -> bool:
        """PRS-7."""
        own = self._company.members.position
        if own is None:
            return False
        upwards = sorted((it for it in self._company.members.in_sight if it >> 32 != own >> 32), key=lambda it: (it - own) % RING)
        up = [(it - own) % RING for it in one_per_sector(upwards)]
        down = [(own - it) % RING for it in one_per_sector(reversed(upwards))]
        away = (point(handle_of(pk)) - own) % RING
        return len(up) < 2 * SIDE or away <= max(up[SIDE - 1], 2 * up[1]) or RING - away <= max(down[SIDE - 1], 2 * down[1])

    def answer(self, pk: bytes) -> Presence:
        return self.entries[pk].frame() if pk in self.entries else Presence(pk)

    # Receiving

    def on_frame(self, k: Link, frame: Question | Presence) -> None:
        """PRS-2, PRS-3."""
        node, company = self._node, self._company
        if isinstance(frame, Question):
            if company.bonds[k.number].accounts:
                node.put(k, FIRST, self.answer(frame.pk))
        elif node.unix is not None:
            frame.check(node.unix, node.config.skew)
            self.learn(k, frame, node.unix // DAY)
            company.owner.shown(frame)
            company.owner.witnessed(frame)
            company.readings.on_answer(k, frame)

    def learn(self, k: Link | None, frame: Presence, today: int) -> None:
        """Without a link, it is this node's own claim."""
        before = self.answer(frame.pk)
        entry = self.entries.get(frame.pk) or self._make(k, frame, today)
        if entry is None:
            return
        entry.merge(frame.claims, today)
        if k and k in self._leaves and frame.days and (position := self._company.view(k).position):
            entry.vote(position >> 32, frame, self._node.now, today)
        if entry.frame() != before:
            self._node.records.save_presence(entry)
            if self.observes(entry.pk):
                for leaf in self._leaves.values():
                    leaf.owed.add(entry.pk)
                self._company.chores.soon(self._send, 0)
        if k and k in self._leaves and entry.frame() == frame:
            self._leaves[k].owed.discard(entry.pk)

    def _make(self, k: Link | None, frame: Presence, today: int) -> Entry | None:
        """PRS-8."""
        claims = merged(frame.claims, today)
        if not claims or not (k is None or k.pk == frame.pk or k in self._leaves) or not self.observes(frame.pk):
            return None
        entry = Entry(frame.pk, claims[0], today, self._node.now, source=HMAC(self._secret, block_of(k))[:4] if k else b"")
        return self.entries.setdefault(frame.pk, entry) if self._make_room(entry, k in self._leaves) else None

    def _make_room(self, new: Entry, from_leaf: bool) -> bool:
        """PRS-12."""
        young = [it for it in self.entries.values() if it.days <= 1]
        counted = young if from_leaf else self.entries.values()
        if len(self.entries) >= MOST // 2 and sum(it.source == new.source for it in counted) >= MOST // 16:
            return False
        if len(self.entries) >= MOST:
            spare = [it for it in self.entries.values() if not self.observes(it.pk)]
            spare += [it for it in young if it.claim.day < new.claim.day]
            if spare:
                self._forget(spare[0].pk)
        return len(self.entries) < MOST

    # Leaves (PRS-11)

    def review(self) -> None:
        company = self._company
        leaves = [k for k in company.standing.linked(company.standing.leaves) if company.bonds[k.number].accounts]
        self._leaves = {k: self._leaves.get(k) or Leaf(self._node.now + EPOCH_MS // 2) for k in leaves}
        self._send()

    def _send(self) -> None:
        now = self._node.now
        for k, leaf in self._leaves.items():
            if leaf.all_at <= now:
                leaf.all_at, leaf.owed = now + tuning.ENTRY_REFRESH, set(filter(self.observes, self.entries))
            if leaf.owed and leaf.next_at <= now:
                leaf.next_at = now + PAUSE
                for pk in sorted(leaf.owed)[:BATCH]:
                    leaf.owed.remove(pk)
                    self._node.put(k, FIRST, self.answer(pk))
            self._company.chores.soon(self._send, (leaf.next_at if leaf.owed else leaf.all_at) - now)

    # Forgetting (PRS-12)

    def _purge(self) -> None:
        now, oldest = self._node.now, (self._node.unix or 0) // DAY - LIFE
        for it in list(self.entries.values()):
            if self._company.members.position is None or self.observes(it.pk):
                it.unobserved = None
            elif it.unobserved is None:
                it.unobserved = now
            if it.claim.day < oldest or (it.unobserved is not None and now - it.unobserved >= UNOBSERVED):
                self._forget(it.pk)
            elif any(claim.day < oldest for claim in it.evidence):
                it.evidence = ()
                self._node.records.save_presence(it)
        self._company.chores.soon(self._purge, EPOCH_MS)

    def _forget(self, pk: bytes) -> None:
        del self.entries[pk]
        for leaf in self._leaves.values():
            leaf.owed.discard(pk)
        self._node.records.forget_presence(pk)
