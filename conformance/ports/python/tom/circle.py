"""How two nodes become neighbours, and how they part (chapter "The open network": Neighbours)."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .chores import Embargo
from .drops import Drop, Reason
from .neighbour import FIRST, Link
from .overlay import ASK, BYE, NEED, NO, YES, Neighbour
from .ring.points import block, distance, point
from .ring.wire import SLOTS

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

AGAIN, TRIES, REFUSED = 2_000, 4, 30_000  # OVL-33


@dataclass
class Request:
    what: int
    due: int = 0
    tries: int = 0


class Circle:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.refused = Embargo(node)

    def _say(self, k: Link, what: int) -> None:
        self._node.put(k, FIRST, Neighbour(what))

    # Asking

    def ask(self, k: Link, what: int) -> None:
        bond = self._company.bonds[k.number]
        if k.greeted and bond.part and not bond.near and bond.asked is None and k.pk not in self.refused:
            bond.asked = Request(what)
            self._repeat()

    def _repeat(self) -> None:
        """OVL-33."""
        now = self._node.now
        for k in self._node.links.values():
            it = self._company.bonds[k.number].asked
            if it is None:
                continue
            if it.due <= now and it.tries == TRIES:
                self._refused_by(k, it.what)
                continue
            if it.due <= now:
                it.due, it.tries = now + AGAIN, it.tries + 1
                self._say(k, it.what)
            self._company.chores.soon(self._repeat, it.due - now)

    def review(self) -> None:
        """RNG-12."""
        for k in self._company.near():
            if not self._company.bonds[k.number].needs_us and not self._company.standing.needs(k.pk):
                self._dismiss(k)

    # Answering

    def word(self, k: Link, what: int) -> None:
        """OVL-10."""
        company, bond = self._company, self._company.bonds[k.number]
        bond.part = True
        if what in (ASK, NEED):
            self._answer(k, what)
        elif what == YES and bond.asked is not None:
            company.befriend(k)
            company.hearsay.accepted_by(k)
        elif what == YES and not bond.near:
            self._say(k, BYE)
        elif what == NO and bond.asked is not None:
            if bond.routes and k.pk in company.standing.homes:
                company.waiting.refused(k.pk)
            self._refused_by(k, bond.asked.what)
        elif what == BYE and bond.near:
            self.refused.add(k.pk, AGAIN)
            company.part(k)

    def _refused_by(self, k: Link, what: int) -> None:
        company = self._company
        self.refused.add(k.pk, REFUSED)
        company.subnets.refused(k.pk)
        company.standing.refused(k.pk, what)
        company.bonds[k.number].asked = None
        company.changed()

    def require(self, k: Link) -> None:
        """For frames that only neighbours send. From a node that was asked, they count as YES (GSP-1)."""
        self.word(k, YES)
        if not self._company.bonds[k.number].near:
            raise Drop(Reason.WRONG_LINK)

    def _answer(self, k: Link, what: int) -> None:
        company, bond = self._company, self._company.bonds[k.number]
        if not bond.near and not self._admits(k, what):
            self._say(k, NO)
            if what == NEED:
                company.hearsay.tell(k, False)
            return
        bond.needs_us, bond.sent_need = True, what == NEED
        self._say(k, YES)
        if not bond.near:
            company.befriend(k)

    def _admits(self, k: Link, what: int) -> bool:
        """OVL-31, OVL-32."""
        company, near, needed = self._company, self._company.near(), self._company.standing.needs(k.pk)
        room = min(SLOTS, 3 * self._node.config.room("links") // 4)
        if what == ASK and not needed:
            return len(near) < min(company.rules.most, room)
        if len(near) < room:
            return True
        blocks = Counter(block(it.observed) for it in near if block(it.observed))
        spare = [it for it in near if not company.standing.needs(it.pk)]
        victims = (
            [it for it in spare if not company.bonds[it.number].sent_need]
            or [it for it in spare if blocks[block(it.observed)] >= blocks[block(k.observed)] + 2]
            or (spare if needed else [])
            or [it for it in spare if self._gives_way(it, k) and blocks[block(it.observed)] >= blocks[block(k.observed)]]
        )
        if victims:
            self._dismiss(max(victims, key=lambda it: (blocks[block(it.observed)], it.round_trip or 0, it.order)))
        return bool(victims)

    def _gives_way(self, neighbour: Link, asker: Link) -> bool:
        """Whether the neighbour has a nearer home in the leaf set, and the asker has none there."""
        company, own = self._company, self._company.members.position
        leaves = [company.view(k) for k in company.standing.linked(company.standing.leaves) if not company.trust.is_suspect(k)]
        if own is None or any(it.names(asker.handle) for it in leaves):
            return False
        handle = point(neighbour.handle)
        homes = [it.position for it in leaves if it.position is not None and it.names(neighbour.handle)]
        return any(distance(it, handle) < distance(own, handle) for it in homes)

    def _dismiss(self, k: Link) -> None:
        self._say(k, BYE)
        self._company.part(k)
