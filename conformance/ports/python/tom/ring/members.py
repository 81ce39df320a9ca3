"""Whether this node is a member, which others it knows, and their cost (chapter "The ring": Members, Links)."""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from ..candidates import Candidate
from ..chores import Embargo
from ..drops import Refused
from ..identity import check_pk, handle_of
from ..memory import remember
from ..neighbour import Link
from . import points
from .wire import Locator

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

PHONE, SERVER = 2, 4
MOST = 192
FEW_LINKS, CROWD = 16, 24  # RNG-4
SMALL = 6  # RNG-6
FRESH = 20_000
UNREACHABLE, GONE = 60_000, 30_000  # RNG-13
NO_SERVER = 40  # added to the cost


@dataclass(frozen=True)
class Member:
    pk: bytes
    locator: Locator
    position: int
    named: int  # when LINKS or MEMBERS last did


class Members:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.known: dict[bytes, Member] = {}  # by key
        self.avoided = Embargo(node)  # RNG-13
        self.locator = Locator(company.rules.service)
        self.position: int | None = None  # None unless this node is a member
        self.in_sight: set[int] = set()  # the positions of its neighbours, and those that its homes and leaves list
        self.size = 0  # estimated
        self.small = True

    # This node

    @property
    def centre(self) -> int:
        return self.position or points.point(self._node.me.handle)

    def review(self) -> None:
        """RNG-4, RNG-6."""
        node, own = self._node, self._company.own
        standing, view = self._company.standing, self._company.view
        seen = {it for k in self._company.near() if (it := view(k).position)}
        seen.update(*(view(k).positions for k in standing.linked(standing.homes + standing.leaves + standing.replaced)))
        self.in_sight = {it for it in seen if it % (1 << 32) != points.point(node.me.handle[:4])}
        sectors = points.nearest(self.centre, self.in_sight | ({self.position} if self.position else set()))
        self.small, self.size = len(sectors) < SMALL, len(sectors)
        if not self.small:
            reach = points.distance(self.centre, sectors[SMALL - 1])
            self.size = max(self.size, (SMALL - 1 - bool(self.position)) * points.RING // (2 * reach))  # OVL-20
        weak = self.locator.service == PHONE or node.config.room("links") < FEW_LINKS
        fits = not weak or (self.size < CROWD if self.position else self.small)
        is_member = own.serves() and node.config.forwards and fits
        addresses = own.addresses() if is_member else ()
        self.locator = replace(self.locator, candidates=points.public(addresses) or addresses)
        self.position = points.position(node.me.handle, addresses) if is_member else None

    # Others

    def introduced(self, k: Link, locator: Locator, is_member: bool) -> int | None:
        """Takes in a linked node's own LINKS. Returns its position if it is a member (RNG-5)."""
        self.known.pop(k.pk, None)
        if not is_member or not k.forwards:
            return None
        member = self._add(k.pk, locator)
        if not self.confirms(k, points.anchor(locator.candidates)):
            self.avoided.add(k.pk, UNREACHABLE)
            return None
        if self._company.bonds[k.number].near:
            self.avoided.lift(k.pk)
        return member.position

    def confirms(self, k: Link, claimed: Candidate | None) -> bool:
        if k.observed is None:
            return k.dialed or not points.public(self._company.own.addresses())
        seen = points.block(k.observed)
        other_family = claimed is not None and len(claimed.ip) != len(k.observed.ip)
        return seen is None or seen == points.block(claimed) or (other_family and k.dialed)

    def hinted(self, via: Link, pk: bytes, locator: Locator) -> Member | None:
        """An entry of MEMBERS never replaces what a neighbour says of itself."""
        if pk == self._node.me.pk or any(k.pk == pk for k in self._company.near()):
            return None
        if points.block(via.observed) and not points.public(locator.candidates):
            return None  # RNG-5
        try:
            if pk not in self.known:
                check_pk(pk)
        except Refused:
            return None
        return self._add(pk, locator)

    def _add(self, pk: bytes, locator: Locator) -> Member:
        member = Member(pk, locator, points.position(handle_of(pk), locator.candidates), self._node.now)
        remember(self.known, pk, member, MOST, spared={k.pk for k in self._company.near()})
        return member

    def eligible(self) -> dict[int, Member]:
        """By position."""
        alive = (it for it in self.known.values() if it.position in self.in_sight or self._node.now - it.named < FRESH)
        return {it.position: it for it in alive if it.pk not in self.avoided and it.pk not in self._company.trust.failed}

    def dial(self, member: Member) -> bool:
        """At the address that can confirm its position (RNG-5)."""
        addresses = member.locator.candidates
        theirs, ours = points.anchor(addresses), points.anchor(self._company.own.addresses())
        if theirs and ours and len(theirs.ip) == len(ours.ip):
            addresses = (theirs,)
        return self._company.dials.dial(member.pk, addresses)

    # Cost

    def cost(self, member: Member) -> int:
        """RNG-14."""
        k = self._node.routes.direct_link(member.pk)
        trip = self.estimate(member.locator) if k is None or k.round_trip is None else k.round_trip
        return trip + NO_SERVER * (member.locator.service != SERVER)

    def estimate(self, other: Locator) -> int:
        own = self.locator
        return round(math.hypot(own.x - other.x, own.y - other.y)) + own.height + max(0, other.height)

    def measured(self, other: Locator, trip: int) -> None:
        """One step of Vivaldi, in the plane only: it corrects a quarter of the error."""
        own, step = self.locator, (trip - self.estimate(other)) / 4
        away = own.y - other.y, own.x - other.x
        angle = math.atan2(*away) if any(away) else math.radians(self._company.below(360))
        moved = own.x + step * math.cos(angle), own.y + step * math.sin(angle)
        x, y = (max(-0x8000, min(round(it), 0x7FFF)) for it in moved)
        self.locator = replace(own, x=x, y=y)
