"""The next hop towards a point (chapter "The ring": Next hop, Messages)."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING

from ..neighbour import Link
from ..routing import Query, Verdict
from .members import SMALL
from .points import RING, distance, point

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

LEAVES = 4
FAR = 64  # in mean distances between members
ALL_HOPS = 8


def _sight(target: int, own: int | None, listed: Iterable[int | None]) -> tuple[int, int]:
    """A member's sight and its own distance. The lesser pair is the nearer member."""

    def away(position: int | None) -> int:
        return RING if position is None or position == target else distance(position, target)

    return min(map(away, (own, *listed))), away(own)


class Hops:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company

    def next(self, q: Query, wants_node: bool, any_member: bool = False, among: Collection[Link] = ()) -> Link | None:
        """RNG-19, RNG-20. None if the way ends here. Within a step, this port takes the best sight.

        `among`, unless it is empty, limits the choice but not this node's own sight (MRT-2).
        """
        company, target = self._company, point(q.handle)
        is_suspect, is_silent = company.trust.is_suspect, company.silence.is_silent
        near = [k for k in self._node.routes.candidates(q) if company.bonds[k.number].near and company.routes(k)]
        own = _sight(target, None, ())
        if company.members.position:
            usable = (company.view(k).position for k in near if not is_silent(k) and not is_suspect(k))
            own = _sight(target, company.members.position, usable)
        ranked = []
        for k in near:
            if among and k not in among:
                continue
            view = company.view(k)
            sight = _sight(target, view.position, view.positions)
            if wants_node and view.names(q.handle):
                step = 1 if view.position or q.last is None or company.members.small else 3
            elif view.position in (None, target) or (q.in_link and is_suspect(k)):
                continue
            elif sight < own or any_member:
                step = 2
            else:
                continue
            ranked.append((is_suspect(k), is_silent(k), k.number == q.last, step, k.blocked, sight, k.order, k))
        return min(ranked)[-1] if ranked else None

    def for_envelope(self, q: Query) -> Link | Verdict | None:
        """RNG-21, RNG-22. None if RTE-1 applies unchanged."""
        company = self._company
        if company.members.small:
            k = self.next(q, True) or self._waiting_link(q)
            return None if k is None or k.number == q.last else k
        if q.in_link is None:
            return self._same_again(q) or self.next(q, True, any_member=True) or self._waiting_link(q)
        holds = len(company.standing.linked(company.standing.leaves)) == LEAVES and not self._node.routes.direct(q)
        return self.next(q, True) or (Verdict.HOLD if holds else None)

    def _waiting_link(self, q: Query) -> Link | None:
        """RNG-33."""
        k = self._company.waiting.link()
        return k if q.in_link is None and k in self._node.routes.candidates(q) else None

    def is_leap(self, dst: bytes, hop: int, out: Link) -> bool:
        """RNG-36."""
        position, view = self._company.members.position, self._company.view(out)
        if position is None or view.position is None or not self.is_leap_back(dst, hop):
            return False
        onward, _ = _sight(point(dst), view.position, view.positions)
        return 2 * onward <= distance(position, point(dst))

    def is_leap_back(self, dst: bytes, hop: int) -> bool:
        """RNG-37."""
        position = self._company.members.position
        return hop < ALL_HOPS and position is not None and self._is_far(distance(position, point(dst)))

    def _is_far(self, away: int) -> bool:
        return away > FAR * RING // max(self._company.members.size, SMALL)

    def _same_again(self, q: Query) -> Link | None:
        k = next((k for k in self._company.near() if k.number == q.last and k.handle != q.handle), None)
        return k if k and q.attempt % 2 and q.taken and not self._company.view(k).names(q.handle) else None

    def probe_outside(self, q: Query) -> None:
        """RNG-22: the destination may be behind a relay that is outside the open network."""
        node, company = self._node, self._company
        if q.attempt == 1 and not company.members.small and node.asks.may_ask(q.handle) and not node.routes.direct(q):
            if any(k.forwards and company.is_outside(k) for k in node.links.values()):
                node.asks.wait(q, lambda _knows: None)
