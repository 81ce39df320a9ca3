"""What a roaming node offers, wants and carries (chapter "Encounters": Copies)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .. import tuning
from ..drops import Drop, Reason
from ..envelope import Envelope
from ..message import DELIVERED, READ
from ..neighbour import FIRST, Link
from .acquaintances import Acquaintances
from .wire import FULL_BUDGET, MOST_OFFERED, Carry, Frame, Offer, Offered, Want

if TYPE_CHECKING:
    from ..company import Company
    from ..keeping import Keeping
    from ..node import Node

AGAIN = 600_000  # ENC-4, ENC-5
NEWEST = 1_024  # ENC-5


@dataclass
class Copy:
    env: Envelope
    budget: int
    mark: int = 0  # without this node's own level, which may fall
    told: set[bytes] = field(default_factory=set)  # the keys that it was offered to or came from
    last: bytes | None = None  # who got the previous CARRY


class Roaming:
    def __init__(self, node: Node, company: Company, keeping: Keeping) -> None:
        self._node = node
        self._company = company
        self._keeping = keeping
        self.acquaintances = Acquaintances()
        self.copies: dict[bytes, Copy] = {}  # by ref, the oldest first
        self._encounters: dict[Link, int] = {}  # when each is counted again
        self._news = False  # an envelope was deposited or carried here in this step
        company.chores.soon(self._forget_offers, tuning.OFFER_MEMORY)

    # Encounters

    def begin(self, k: Link) -> None:
        if self._node.unix is not None:  # ENC-10
            self.acquaintances.encounter_begins(self._node.now)
        self._meet(k, begins=True)

    def link_down(self, k: Link) -> None:
        self._encounters.pop(k, None)

    def _meet(self, k: Link, begins: bool = False) -> None:
        self._encounters[k] = self._node.now + AGAIN
        if self._node.unix is not None:  # ENC-10
            self.acquaintances.count(k.handle, self._node.now)
        self._update()
        self._offer(k, begins)

    # Copies

    def _update(self) -> None:
        """Follows what is in custody: this node's own deposits, and what it keeps for others."""
        node, unix = self._node, self._node.unix
        own = {m.deposit.ref: m.deposit.env for m in node.outbox.messages.values() if m.deposit is not None}
        held = {ref: it.env for ref, it in self._keeping.kept.items()} | own
        held = {ref: env for ref, env in held.items() if unix is None or unix < env.expiry}
        self.copies = {ref: it for ref, it in self.copies.items() if ref in held}
        for ref, env in held.items():
            if ref not in self.copies:
                self.copies[ref] = Copy(env, FULL_BUDGET if ref in own else 1)
                self._news |= ref in own

    def _mark(self, it: Copy) -> int:
        return max(it.mark, self.acquaintances.level(it.env.dst[:4], self._node.now))

    def _bar(self, it: Copy) -> int:
        """ENC-5, ENC-11."""
        mark = self._mark(it)
        return 0 if it.budget > 1 or (mark == 0 and self.acquaintances.meets_seldom) else mark + 1

    def _offer(self, k: Link, begins: bool = False) -> None:
        """ENC-5."""
        if self._node.unix is None:
            return
        entries = []
        for ref, it in list(reversed(self.copies.items()))[:NEWEST]:
            if it.env.dst != k.handle and (k.pk not in it.told or (begins and it.budget > 1)):
                it.told.add(k.pk)
                entries.append(Offered(ref, it.env.dst[:4], self._bar(it)))
        for at in range(0, len(entries), MOST_OFFERED):
            self._node.put(k, FIRST, Offer(tuple(entries[at : at + MOST_OFFERED])))

    def forget_offers_to(self, k: Link) -> None:
        for it in self.copies.values():
            it.told.discard(k.pk)

    def _forget_offers(self) -> None:
        for it in self.copies.values():
            it.told.clear()
        self._company.chores.soon(self._forget_offers, tuning.OFFER_MEMORY)

    # Frames

    def frame(self, k: Link, frame: Frame) -> None:
        if not k.encounter:
            raise Drop(Reason.WRONG_LINK)  # ENC-3
        bond = self._company.bonds[k.number]
        limit = bond.requests if isinstance(frame, Offer) else bond.stores if isinstance(frame, Want) else bond.proofs
        if not limit.take(self._node.now):  # ENC-9
            self.forget_offers_to(k)
            raise Drop(Reason.RATE_LIMITED)
        self._update()
        if isinstance(frame, Offer):
            for entry in frame.offered:
                self._on_offered(k, entry)
        elif isinstance(frame, Want):
            self._on_want(k, frame)
        else:
            self._on_carry(k, frame)

    def _prove(self, k: Link, ref: bytes) -> bool:
        """Sends the ACK if it is known: as a holder remembers it (CUS-8), or as the sender of a proven message does."""
        proven, own = self._keeping.proven.get(ref), self._node.outbox.settled.get(ref)
        if proven is not None and proven.is_recall:
            self._node.put(k, FIRST, proven.ack(ref))  # a marked ACK shares its envelope with no other (CUS-23)
        elif proven is not None:
            self._node.acknowledge([k.number], ref, proven.secret, proven.expiry)
        elif own is not None and own.state in (DELIVERED, READ):
            self._node.acknowledge([k.number], ref, own.secrets[ref], own.expiry)
        else:
            return False
        return True

    def _is_new(self, ref: bytes) -> bool:
        return ref not in self.copies and not self._node.outbox.knows(ref)

    def _on_offered(self, k: Link, entry: Offered) -> None:
        """ENC-6."""
        if self._prove(k, entry.ref) or not self._is_new(entry.ref) or self._node.unix is None:
            return
        level = self.acquaintances.level(entry.head, self._node.now)
        if level >= entry.bar or self._company.near():
            self._node.put(k, FIRST, Want(entry.ref, level))

    def _on_want(self, k: Link, frame: Want) -> None:
        """ENC-7."""
        node, it = self._node, self.copies.get(frame.ref)
        if it is None or node.unix is None or not k.carries(len(it.env.raw), node.config.max_frame):
            return
        it.mark = max(it.mark, frame.level)
        given = 0 if it.last == k.pk else it.budget // 2
        it.budget, it.last = it.budget - given, k.pk
        node.put(k, FIRST, Carry(max(given, 1), self._mark(it), it.env.raw))

    def _on_carry(self, k: Link, frame: Carry) -> None:
        """ENC-8."""
        env = self._keeping.admit(k, frame.envelope)
        if self._prove(k, env.ref):
            return
        if self._is_new(env.ref) and self._keeping.store(k, env, spreads=False):
            self.copies[env.ref], self._news = Copy(env, 1), True
        if it := self.copies.get(env.ref):
            it.budget, it.mark = min(it.budget + frame.budget - 1, FULL_BUDGET), max(it.mark, frame.mark)
            it.told.add(k.pk)

    # Time

    def deadline(self) -> int | None:
        return min(self._encounters.values(), default=None)

    def run(self) -> None:
        self._update()
        news, self._news = self._news, False
        for k, due in list(self._encounters.items()):
            if due <= self._node.now:
                self._meet(k)
            elif news:
                self._offer(k)
