"""The links that a node keeps: homes, leaf set and long links (chapter "The ring": Links)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from .. import tuning
from ..beat import EPOCH_MS
from ..chores import Backoff, Embargo
from ..conventions import HOUR
from ..neighbour import Link
from ..overlay import ASK, NEED
from . import points
from .members import GONE, SERVER, UNREACHABLE, Member

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

HOMES = 2
MEMBERS_PER_LONG = 4
CHOICE = 4  # a long link goes to one of this many members nearest to its point


class Standing:
    def __init__(self, node: Node, company: Company, secret: bytes) -> None:
        self._node = node
        self._company = company
        self._offset = points.point(secret[:8]) / points.RING
        self._wanted = min(company.rules.wanted, HOMES)
        self.homes: list[bytes] = []  # keys, the best first
        self.leaves: list[bytes] = []
        self.long: dict[int, bytes] = {}  # by the number of its point
        self.replaced: list[bytes] = []
        self._no_long = Embargo(node)
        self._long_count = 0
        self._long_search = Backoff(node, company, 4_000, HOUR)

    def needs(self, pk: bytes) -> bool:
        if pk in self._company.subnets.joined or self._company.validator.needs(pk):
            return True
        return pk in (*self.homes, *self.leaves, *self.replaced, *self.long.values())

    def linked(self, keys: list[bytes]) -> list[Link]:
        """Those that are neighbours already."""
        near = {k.pk: k for k in self._company.near()}
        return [near[pk] for pk in keys if pk in near]

    def lacks_home(self) -> bool:
        return len(self.linked(self.homes)) < self._wanted and not self._company.waiting.dials_nobody_else()

    def refused(self, pk: bytes, what: int) -> None:
        """RNG-13."""
        self._no_long.add(pk, EPOCH_MS)
        if what == NEED:
            self._company.members.avoided.add(pk, GONE)

    def review(self) -> None:
        company, position = self._company, self._company.members.position
        eligible, before = company.members.eligible(), self.homes + self.leaves + self.replaced
        self.leaves = [eligible[it].pk for it in points.around(position, eligible)] if position else []  # RNG-8
        self._choose_homes(eligible)
        close = list(dict.fromkeys(self.homes + self.leaves))
        if any(k.pk not in before for k in self.linked(close)):
            company.changed(urgent=False)  # its list now counts (RNG-6)
        settled = sum(map(company.trust.has_passed, self.linked(close))) == len(close)
        left = [] if settled else [k.pk for k in company.near() if k.pk in before and k.pk not in close]
        self.replaced = [pk for pk in left if pk not in company.trust.failed]
        self._review_long({it.pk for it in eligible.values()})
        for pk in close:
            self._link(pk, NEED)
        for pk in self.long.values():
            self._link(pk, ASK)

    def _choose_homes(self, eligible: dict[int, Member]) -> None:
        """RNG-7. A home stays while it is around the handle, so that no measurement causes a move."""
        company, members = self._company, self._company.members
        around = [eligible[it] for it in points.around(points.point(self._node.me.handle), eligible)]
        homes = [it.pk for it in sorted(around, key=lambda it: (it.pk not in self.homes, members.cost(it)))]
        most = self._wanted
        if company.waiting.backs_off():
            homes = company.waiting.choose_homes(self._wanted)
            most = max(most, len(homes))
        willing = [k for k in self._node.links.values() if k.forwards and k.greeted and company.bonds[k.number].part]
        willing = [k for k in willing if k.pk not in company.circle.refused and k.pk not in company.trust.failed]
        willing.sort(key=lambda k: k.pk not in self.homes)
        if len(self.leaves) < 2:
            homes += [k.pk for k in willing if k.pk not in homes]
        homes = list(dict.fromkeys(homes[:most]))
        if homes != self.homes:
            self.homes = homes
            company.own.changed(urgent=False)  # a review never asks for another at once

    def _link(self, pk: bytes, what: int) -> None:
        k, members = self._node.routes.direct_link(pk), self._company.members
        if k is not None and not self._company.is_outside(k):
            self._company.circle.ask(k, what)
        elif not members.dial(members.known[pk]):
            members.avoided.add(pk, UNREACHABLE)
            self._company.changed()

    # Long links (RNG-11)

    def _review_long(self, eligible: set[bytes]) -> None:
        members = self._company.members
        most = tuning.LONG_LINK_COUNT.server if members.locator.service == SERVER else tuning.LONG_LINK_COUNT.other
        most += 2 * self._company.signs.is_slow  # ACC-19
        count = min(most, members.size // MEMBERS_PER_LONG) if members.position else 0
        kept = {n: pk for n, pk in self.long.items() if n < count and pk in eligible and pk not in self._no_long}
        if kept != self.long or count > self._long_count:
            self._long_search.start_over()
        self.long, self._long_count = kept, count
        if count and self._long_search.is_due():
            for n in range(count):
                # From half the ring down to the end of the leaf set, on alternate sides.
                away = int(points.RING / 2 * (4 / members.size) ** ((n + self._offset) / count))
                aim = (members.centre + (-away if n % 2 else away)) % points.RING
                self._company.requests.near(aim, then=partial(self._choose_long, n, aim))

    def _choose_long(self, n: int, aim: int) -> None:
        members = self._company.members
        eligible = members.eligible()
        there = [eligible[it] for it in points.nearest(aim, eligible)[:CHOICE]]
        free = [it for it in there if not self.needs(it.pk) and it.pk not in self._no_long]
        best, old = min(free, key=members.cost, default=None), members.known.get(self.long.get(n, b""))
        if best is not None and (old is None or 3 * members.cost(best) < 2 * members.cost(old)):
            self.long[n] = best.pk
