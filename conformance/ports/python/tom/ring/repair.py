"""Finding the members that a node lacks, and joining rings that formed apart (chapter "The ring": Links)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..beat import EPOCH_MS
from ..chores import Backoff
from ..neighbour import Link
from . import points

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

QUICK = 30_000  # losses within this time are in quick succession
MOST_DIALS, ROUNDS = 8, 16


class Repair:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._gaps = Backoff(node, company, *tuning.SEARCH_INTERVAL)  # RNG-9
        self._place = Backoff(node, company, *tuning.POSITION_CHECK_INTERVAL, waits=True)  # RNG-10
        self._routine = Backoff(node, company, EPOCH_MS, EPOCH_MS, waits=True)  # RNG-15, like the next two
        self._lacking = Backoff(node, company, 500, EPOCH_MS, waits=True)
        self._alone = Backoff(node, company, 500, 30_000, waits=True)
        self._losses = self._lost_at = 0
        self._rounds = 0  # of dials that are left after a loss
        self._severe = False

    def greeted(self, k: Link) -> None:
        """RNG-10: the peer may belong to another ring."""
        if k.dialed and k.forwards and not self._company.standing.needs(k.pk):
            self._company.requests.near(self._company.members.centre, k)

    def neighbour_lost(self) -> None:
        now = self._node.now
        self._losses, self._lost_at = 1 + self._losses * (now - self._lost_at < QUICK), now
        left = len(self._company.near())
        if self._losses > left and self._company.members.position:
            self._rounds, self._severe = ROUNDS, self._losses > 3 * left

    def review(self) -> None:
        company, position, near = self._company, self._company.members.position, self._company.near()
        gap = self._gap() if any(map(company.routes, self._node.links.values())) else ()
        if self._gaps.is_due(bool(gap)):
            company.requests.near(gap[(self._gaps.tries - 1) % len(gap)])
        members = [k for k in near if company.view(k).position and company.routes(k)]
        if self._place.is_due(bool(position and members)):
            company.requests.near(company.members.centre, company.any_of(members))
        alone = (not near and not company.waiting.dials_nobody_else()) or (self._rounds > 0 and self._severe)
        lacking = not alone and (self._rounds > 0 or company.standing.lacks_home())
        if self._routine.is_due(position is not None) | self._lacking.is_due(lacking):
            self._dial(1)
        if self._alone.is_due(alone):
            self._dial(min(1 << self._alone.tries, MOST_DIALS))

    def _gap(self) -> tuple[int, ...]:
        """The points to aim NEAR at in turn, if a member is missing (RNG-9)."""
        members, handle = self._company.members, points.point(self._node.me.handle)
        eligible = members.eligible()
        unknown = members.in_sight - {it.position for it in members.known.values()}
        backs_off = self._company.waiting.backs_off()  # RNG-34 then searches around the handle
        for centre in (handle, members.centre):
            if backs_off and centre == handle:
                continue
            for it in points.around(centre, unknown | eligible.keys()):
                if it in unknown:
                    return centre, it ^ 1  # a position that equals the target would be ignored
        return () if eligible or backs_off else (handle,)

    def _dial(self, count: int) -> None:
        """Dials random remembered nodes: those that serve before the others (RNG-15)."""
        company = self._company
        self._rounds = max(0, self._rounds - 1)
        records = [it.beat for it in company.beats.known.values() if company.beats.can_be_dialled(it)]
        known = {it.pk: (it.serves, it.addresses or ()) for it in records}
        known |= {pk: (True, it.locator.candidates) for pk, it in company.members.known.items()}
        for pk in sorted(known, key=lambda pk: (not known[pk][0], company.draw(2))):
            if count and pk not in company.dials and pk not in company.members.avoided:
                count -= company.dials.dial(pk, known[pk][1])
