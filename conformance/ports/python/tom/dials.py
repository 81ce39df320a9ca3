"""Whom a node of the open network dials, for what, and when such a link ends (chapter "The open network": Neighbours)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import tuning
from .candidates import Candidate
from .identity import handle_of
from .neighbour import Link
from .outputs import Dial

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

LIFE = 60_000
MET = 300_000  # OVL-12
YOUNG = 1_000  # no link goes before it could be used


@dataclass
class Dialled:
    at: int
    reach: set[bytes] = field(default_factory=set)  # whom the node there hands on to


class Dials:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._under_way: dict[bytes, Dialled] = {}
        self._met: dict[bytes, int] = {}

    def __contains__(self, pk: bytes) -> bool:
        return pk in self._under_way

    def visit(self, handle: bytes) -> bool:
        """Dials somebody whose beat is known."""
        known = self._company.beats.known.get(handle)
        if known is None or not self._company.beats.can_be_dialled(known):
            return False
        return self.dial(known.beat.pk, known.beat.addresses or ())

    def dial(self, pk: bytes, candidates: tuple[Candidate, ...], reach: bytes | None = None) -> bool:
        """False where there are no addresses or there is a link already."""
        if not candidates or pk == self._node.me.pk or any(k.pk == pk for k in self._node.links.values()):
            return False
        if pk not in self._under_way:
            self._under_way[pk] = Dialled(self._node.now)
            self.meet(handle_of(pk))
            self._node.emit(Dial(pk, candidates))
        if reach is not None:
            self._under_way[pk].reach.add(reach)
        return True

    def failed(self, pk: bytes) -> None:
        known = self._company.beats.known.get(handle_of(pk))
        if known is not None:
            known.failed = self._node.now
        self._under_way.pop(pk, None)

    def link_down(self, k: Link) -> None:
        self._under_way.pop(k.pk, None)
        self.meet(k.handle)

    def greeted(self, k: Link) -> None:
        """Whoever was dialled to reach others leads there."""
        dial = self._under_way.pop(k.pk, None)
        for dst in dial.reach if dial else ():
            self._company.shortcuts.linked(dst, k)

    # Strangers

    def meet(self, handle: bytes) -> None:
        self._met[handle] = self._node.now

    def is_stranger(self, handle: bytes) -> bool:
        """Neither dialled nor linked to of late."""
        return self._node.now - self._met.get(handle, -MET) >= MET

    # The end of links

    def _ends(self, k: Link) -> int | None:
        """When a link of a purpose that has ended is closed (OVL-15)."""
        bond = self._company.bonds[k.number]
        if not bond.visit or bond.near or bond.asked is not None or k.pk == self._company.waiting.host:
            return None
        has_room = 4 * len(self._node.links) <= 3 * self._node.config.room("links")
        if self._node.punches is not None and has_room and self._node.routes.is_standby(k):
            return None
        return bond.since + tuning.SHORT_IDLE_TIME if bond.used is None else bond.used + tuning.LONG_IDLE_TIME

    def make_way(self) -> None:
        """When there is no room for a new link the one of no use for longest goes (OVL-15)."""
        idle = [(b.since if b.used is None else b.used, n) for n, b in self._company.bonds.items() if not b.near]
        idle = [(at, number) for at, number in idle if self._node.now - at >= YOUNG]
        if idle:
            self._node.close(self._node.links[min(idle)[1]])

    def deadline(self) -> int | None:
        return min((at for k in self._node.links.values() if (at := self._ends(k)) is not None), default=None)

    def run(self) -> None:
        now = self._node.now
        self._under_way = {pk: it for pk, it in self._under_way.items() if now - it.at < LIFE}
        self._met = {handle: at for handle, at in self._met.items() if now - at < MET}
        for k in list(self._node.links.values()):
            end = self._ends(k)
            if end is not None and end <= now:
                self._node.close(k)
