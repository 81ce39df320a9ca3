"""Lookups among old nodes (chapter "Nodes of release 0.1", BRG-5)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import overlay
from .beats import distance, place
from .drops import Drop, Reason
from .identity import handle_of
from .neighbour import FIRST, Link
from .reader import Contact

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

NEAREST, PATIENCE, LIFE, MOST = 6, 2_000, 15_000, 16

Then = Callable[[list[Link]], None]  # gets the nodes that answered, the nearest first


@dataclass
class Lookup:
    find: overlay.Find
    then: list[Then]
    end: int
    due: int = 0
    nearest: list[Contact] = field(default_factory=list)
    asked: set[bytes] = field(default_factory=set)  # keys
    answered: set[bytes] = field(default_factory=set)


class Lookups:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.running: dict[int, Lookup] = {}  # by nonce

    def begin(self, target: bytes, then: Then = lambda _links: None) -> None:
        node, records = self._node, [it.beat for it in self._company.beats.known.values()]
        for it in self.running.values():
            if it.find.handle == target:
                it.then.append(then)
                return
        if all(it.routes for it in records) or len(self.running) >= MOST:
            return
        lookup = Lookup(overlay.Find(node.entropy.find(), target), [then], node.now + LIFE)
        self.running[lookup.find.nonce] = lookup
        usable = (it for it in records if it.serves or (not it.routes and node.routes.direct_link(it.pk)))
        self._add(lookup, tuple(Contact(it.pk, place(it.addresses)) for it in usable))
        self._ask_next(lookup)

    def _add(self, lookup: Lookup, contacts: tuple[Contact, ...]) -> None:
        known = {it.pk: it for it in (*contacts, *lookup.nearest) if it.pk != self._node.me.pk}
        lookup.nearest = sorted(known.values(), key=lambda it: distance(handle_of(it.pk), lookup.find.handle))[:NEAREST]

    def _ask_next(self, lookup: Lookup) -> None:
        node = self._node
        contact = next((it for it in lookup.nearest if it.pk not in lookup.asked), None)
        if contact is None or node.now >= lookup.end or any(k.handle == lookup.find.handle for k in node.links.values()):
            self._finish(lookup)
            return
        lookup.asked.add(contact.pk)
        lookup.due = node.now + PATIENCE
        self._company.chores.soon(self._run, PATIENCE)
        k = node.routes.direct_link(contact.pk)
        if k is None:
            self._company.dials.dial(contact.pk, contact.candidates)
        elif self._company.bonds[k.number].part:
            node.put(k, FIRST, lookup.find)

    def greeted(self, k: Link) -> None:
        for lookup in self.running.values():
            if k.pk in lookup.asked - lookup.answered:
                self._node.put(k, FIRST, lookup.find)

    def on_found(self, k: Link, frame: overlay.Found) -> None:
        company, lookup = self._company, self.running.get(frame.nonce)
        if lookup is None or k.pk not in lookup.asked - lookup.answered or all(it.pk != k.pk for it in lookup.nearest):
            raise Drop(Reason.REACH_UNKNOWN)
        lookup.answered.add(k.pk)
        target = lookup.find.handle
        if target == self._node.me.handle:
            self._node.put(k, FIRST, overlay.Keep(company.own.raw))  # BRG-6
        before = company.beats.known.get(target)
        fault = company.hearsay.learn_all(k, frame.beats)
        self._add(lookup, frame.contacts)
        if company.beats.known.get(target) is before:
            self._ask_next(lookup)
        else:
            self._finish(lookup)
        if fault is not None:
            raise fault

    def _finish(self, lookup: Lookup) -> None:
        del self.running[lookup.find.nonce]
        links = [self._node.routes.direct_link(it.pk) for it in lookup.nearest if it.pk in lookup.answered]
        for then in lookup.then:
            then([k for k in links if k is not None])

    def _run(self) -> None:
        for lookup in list(self.running.values()):
            if lookup.due <= self._node.now:
                self._ask_next(lookup)
            else:
                self._company.chores.soon(self._run, lookup.due - self._node.now)
