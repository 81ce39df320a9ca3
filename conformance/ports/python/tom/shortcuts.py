"""Links to a destination or its homes, for which no message waits (chapter "The open network": Shortcuts)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .memory import remember
from .neighbour import Link
from .reader import Contact
from .routing import Query

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

FIRST_WAIT, LONGEST_WAIT = 10_000, 300_000  # OVL-24
CONVERSATION = 2  # the session counter from which a detour is worth a dial (OVL-22)
MOST = 64


@dataclass
class Sought:
    at: int
    wait: int
    signed: int  # the time in the peer record that was known then
    probed: bool = False


class Shortcuts:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._sought: dict[bytes, Sought] = {}

    def unproven(self, dst: bytes, attempt: int) -> None:
        """OVL-22, first case."""
        if attempt >= 2 and not self._node.routes.leads(dst):
            self.seek(dst, 2)

    def relaying(self, in_link: Link, q: Query) -> None:
        """OVL-22."""
        if self._company.is_outside(in_link):
            self.unproven(q.handle, q.attempt)

    def proven(self, dst: bytes, k: Link, counter: int) -> None:
        """OVL-22, second case."""
        if counter >= CONVERSATION and not self._company.members.small and not self.is_next_to(k, dst):
            if all(it.handle != dst for it in self._node.links.values()):
                self.seek(dst, 1)

    def is_next_to(self, k: Link, dst: bytes) -> bool:
        way = self._node.routes.ways.get((dst, k.number))
        return self._company.view(k).names(dst) or (way is not None and way.distance in (1, 2))

    def seek(self, dst: bytes, relays: int) -> None:
        """OVL-24."""
        if self._node.is_quiet(dst):
            return
        now, known, last = self._node.now, self._company.beats.known.get(dst), self._sought.get(dst)
        signed, wait = known.beat.time if known else 0, FIRST_WAIT
        if last is not None:
            if now - last.at < (FIRST_WAIT if signed > last.signed else last.wait):
                return
            if signed <= last.signed:
                wait = min(3 * last.wait, LONGEST_WAIT)
        remember(self._sought, dst, Sought(now, wait, signed), MOST)
        self._company.requests.find(dst, lambda: self.dial(dst, relays))

    def may_probe(self, dst: bytes) -> bool:
        """REACH? leaves once in each interval (OVL-24)."""
        last = self._sought.get(dst)
        if last is None or self._node.now - last.at >= last.wait:
            return True
        probed, last.probed = last.probed, True
        return not probed

    def dial(self, dst: bytes, relays: int) -> None:
        """OVL-23."""
        known, dials = self._company.beats.known.get(dst), self._company.dials
        if known is None:
            return
        if known.beat.serves or not known.beat.relays:
            dials.visit(dst)
            return
        for relay in known.beat.relays[:relays]:
            self.take(dst, relay)

    def take(self, dst: bytes, relay: Contact) -> None:
        k = self._node.routes.direct_link(relay.pk)
        if k is None:
            self._company.dials.dial(relay.pk, relay.candidates, dst)
        else:
            self.linked(dst, k)

    def linked(self, dst: bytes, relay: Link) -> None:
        routes = self._node.routes
        routes.answered(dst, relay.number, 2)
        for k in self._node.links.values():
            if not self.is_next_to(k, dst):
                routes.ways.pop((dst, k.number), None)
        self._node.new_way(dst)
