"""A node whose nearest members are full (chapter "The ring": No room)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..chores import Backoff, Embargo
from ..conventions import HOUR
from ..neighbour import Link
from . import points
from .members import Member

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

MINUTE, TEN_MINUTES = 60_000, 600_000
CROWDED_LIST = 32  # RNG-23


class Waiting:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._full = Embargo(node)
        self._refusals = 0
        self._around: list[Member] = []  # nearest first, full ones included
        self._trial: bytes | None = None  # until it answers, or the dial fails
        self._redials = Backoff(node, company, *tuning.TRIAL_INTERVAL)
        self._trials = Backoff(node, company, tuning.TRIAL_INTERVAL.longest, tuning.TRIAL_INTERVAL.longest, waits=True)
        self._searches = Backoff(node, company, MINUTE, MINUTE)
        self.host: bytes | None = None  # the member at which it waits

    # Who is full (RNG-32)

    def refused(self, pk: bytes) -> None:
        self._full.add(pk, HOUR)
        self._refusals += 1
        self._end_trial(pk)

    def accepted(self, pk: bytes) -> None:
        self._full.lift(pk)
        self._end_trial(pk)

    def dial_failed(self, pk: bytes) -> None:
        self._full.lift(pk)
        self._end_trial(pk)
        if not self._node.links:
            self._full = Embargo(self._node)

    def _end_trial(self, pk: bytes) -> None:
        if self._trial == pk:
            self._trial = None

    # What follows from that

    def link(self) -> Link | None:
        """RNG-33."""
        return None if self.host is None else self._node.routes.direct_link(self.host)

    def backs_off(self) -> bool:
        return self._refusals >= tuning.REFUSAL_LIMIT

    def dials_nobody_else(self) -> bool:
        """RNG-34, in place of RNG-15."""
        return self.backs_off() or (self._refusals > 0 and bool(self._node.links))

    def finds_no_room(self) -> bool:
        """RNG-35."""
        return bool(self._around) and not self._homes() and all(it.pk in self._full for it in self._around)

    def is_among_few(self) -> bool:
        """Whether the ring is small and not crowded (RNG-23)."""
        company = self._company
        has_long_list = any(len(company.view(k).slots) > CROWDED_LIST for k in company.near())
        return company.members.small and not has_long_list and not any(it.pk in self._full for it in self._around)

    def _homes(self) -> list[bytes]:
        standing = self._company.standing
        return [k.pk for k in standing.linked(standing.homes) if k.pk not in self._company.trust.failed]

    def _has_home_around(self) -> bool:
        homes = self._homes()
        return any(it.pk in homes for it in self._around)

    def review(self) -> None:
        members, handle = self._company.members, points.point(self._node.me.handle)
        known = members.eligible() | {it.position: it for it in members.known.values() if it.pk in self._full}
        around = sorted(points.around(handle, known), key=lambda it: points.distance(it, handle))
        self._around = [known[it] for it in around]
        self.host = None
        if not any(it.pk in self._full for it in self._around):
            self._refusals = 0
            self._trial = None
            for pace in (self._redials, self._trials, self._searches):
                pace.start_over()
        elif self._around[0].pk in self._full and not self._has_home_around():
            self.host = self._around[0].pk

    # Backing off (RNG-34)

    def choose_homes(self, wanted: int) -> list[bytes]:
        """Those that it has, and those that it may ask now."""
        self._search()
        around = [it.pk for it in self._around]
        homes = sorted(self._homes(), key=lambda pk: pk not in around)[:wanted]
        missing = wanted - sum(pk in around for pk in homes)
        if missing:
            self._plan_trial()
        members = self._company.members
        free = [pk for pk in around if pk not in self._full or self._node.routes.direct_link(pk)]
        asked = dict.fromkeys(free if self._trial is None else [self._trial, *free])
        return homes + [pk for pk in asked if pk in members.known and pk not in homes and pk not in members.avoided][:missing]

    def _search(self) -> None:
        members, handle = self._company.members, points.point(self._node.me.handle)
        unknown = members.in_sight - {it.position for it in members.known.values()}
        around = points.around(handle, unknown | {it.position for it in self._around})
        if (not unknown.isdisjoint(around) or not self._has_home_around()) and self._searches.is_due():
            self._company.requests.near(handle, self.link())

    def _plan_trial(self) -> None:
        company, k = self._company, self.link()
        if self._trial is not None and self._trial in company.members.avoided:
            self._trial = None  # its link went down before it answered
        has_lasted = k is not None and self._node.now - company.bonds[k.number].since >= TEN_MINUTES
        if has_lasted or self._has_home_around():
            self._redials.start_over()
        if self.host is not None and k is None:
            if self.host not in company.members.avoided and self._redials.is_due():
                self._trial = self.host
        elif self._trials.is_due():
            others = [] if self._homes() else list(company.members.eligible().values())
            unlinked = [it.pk for it in self._around + others if self._node.routes.direct_link(it.pk) is None]
            self._trial = unlinked[company.below(len(unlinked))] if unlinked else None
