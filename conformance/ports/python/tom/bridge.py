"""Keeping old and new nodes in one network (chapter "Nodes of release 0.1")."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import custody, overlay
from .beats import Known
from .conventions import LIFE
from .lookups import Lookups, Then
from .neighbour import FIRST, Link

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

HOMES = 2  # BRG-4
HOLDERS = 3  # BRG-7


class Bridge:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.lookups = Lookups(node, company)

    def is_old(self, handle: bytes) -> bool:
        known = self._company.beats.known.get(handle)
        return known is not None and not known.beat.routes

    def among_old(self) -> bool:
        known = self._company.beats.known
        return 3 * sum(not it.beat.routes for it in known.values()) > len(known)

    # Old nodes and the ring

    def newer_record(self, k: Link, known: Known) -> None:
        """BRG-1, BRG-8."""
        company = self._company
        if known.beat.routes:
            return
        company.changed()
        if known.handle == k.handle:
            company.requests.send(known.handle, overlay.Keep(known.raw))
        elif company.absent is not None and any(it.env.dst == known.handle for it in company.absent.keeping.kept.values()):
            self.dial(known.handle)

    def on_find(self, k: Link, find: overlay.Find) -> None:
        """BRG-2."""
        company = self._company

        def answer() -> None:
            record = () if find.handle == k.handle else company.hearsay.record_of(find.handle)
            self._node.put(k, FIRST, overlay.Found(find.nonce, record, company.beats.contacts(find.handle, k.handle)))

        if find.handle in (self._node.me.handle, k.handle):
            answer()
        else:
            company.requests.find(find.handle, answer, repeats=0)

    def dial(self, dst: bytes) -> None:
        """Dials what the record names, if it is an old node's (BRG-3)."""
        if self.is_old(dst) and all(k.handle != dst for k in self._node.links.values()):
            self._company.shortcuts.dial(dst, 2)

    # Among old nodes

    def homes(self, willing: list[Link]) -> list[bytes]:
        """BRG-4."""
        old = [k.pk for k in willing if not self._company.routes(k)]
        return old[:HOMES] if old and self.among_old() else []

    def lacks_home(self) -> bool:
        return self.among_old() and all(map(self._company.routes, self._company.near()))

    def may_be_old(self, dst: bytes) -> bool:
        """BRG-10."""
        return self.is_old(dst) if dst in self._company.beats.known else self.among_old()

    def seek(self, dst: bytes, relays: int) -> None:
        """A shortcut is sought (BRG-6, BRG-10)."""
        company, before = self._company, self._company.beats.known.get(dst)

        def ended(_links: list[Link]) -> None:
            if company.beats.known.get(dst) is not before:
                company.shortcuts.dial(dst, relays)

        self.dial(dst)
        if before is None or not before.beat.routes or self.among_old():
            self.lookups.begin(dst, ended)

    def publish(self) -> None:
        """BRG-6."""
        if self.among_old():
            self.lookups.begin(self._node.me.handle)

    def find_holders(self, place: bytes, then: Then) -> None:
        """BRG-7."""
        if self.among_old():
            self.lookups.begin(place, lambda links: then(links[:HOLDERS]))

    def fetch_mail(self) -> None:
        """BRG-9."""
        unix = self._node.unix
        for expiry in () if unix is None else (unix, unix + LIFE):
            self.lookups.begin(custody.place_of(self._node.me.handle, expiry))
