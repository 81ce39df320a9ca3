"""The lists that neighbours send each other (chapter "The ring": Lists)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from ..beat import EPOCH_MS
from ..neighbour import FIRST, Link
from .members import SERVER
from .points import point
from .wire import SLOTS, Links, Listed, Locator

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

SOON, LATER = 250, 20_000  # with the wait for a review, within RNG-17


@dataclass
class View:
    """What a linked node has said in LINKS."""

    locator: Locator = Locator(0)
    position: int | None = None  # only of a confirmed member
    version: int = 0
    slots: dict[int, Listed] = field(default_factory=dict)
    positions: list[int] = field(default_factory=list)  # of the members in its list

    def names(self, handle: bytes) -> bool:
        return any(it.head == handle[:4] for it in self.slots.values())


@dataclass
class Told:
    """What was last sent to a neighbour."""

    due: int = 0  # when the next LINKS leaves
    flags: tuple[bool, bool] | None = None  # `keep` and `member`
    locator: Locator | None = None
    version: int = 0
    slots: dict[int, Listed] = field(default_factory=dict)


class Lists:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._version = 1
        self._lost_member = 0  # the last version that did; until others know, they route into a dead end
        self._own: dict[bytes, Listed] = {}  # by key

    # Sending

    def greeted(self, k: Link) -> None:
        """RNG-17: a member introduces itself on any link."""
        members = self._company.members
        if members.position and not self._company.bonds[k.number].near:
            self._node.put(k, FIRST, Links(False, False, True, 0, 0, members.locator))

    def review(self) -> None:
        listed = {k.pk: k for k in self._to_list()[:SLOTS]}
        stay = {pk: it.slot for pk, it in self._own.items() if pk in listed}
        free = (slot for slot in range(SLOTS) if slot not in stay.values())
        own = {pk: self._entry(stay[pk] if pk in stay else next(free), k) for pk, k in listed.items()}
        if own != self._own:
            if any(any(it.sector) and pk not in own for pk, it in self._own.items()):
                self._lost_member = self._version + 1
            self._own, self._version = own, self._version + 1
        self._send_due()

    def _to_list(self) -> list[Link]:
        """RNG-16."""
        company = self._company
        if not self._node.config.forwards:
            return []
        near = [k for k in company.near() if company.members.position or not company.view(k).position]
        return near + [k for k in self._node.links.values() if company.is_outside(k)]

    def _entry(self, slot: int, k: Link) -> Listed:
        view = self._company.view(k)
        sector = 0 if view.position is None or self._company.trust.is_suspect(k) else view.position >> 32
        trip = self._company.members.estimate(view.locator) if k.round_trip is None else k.round_trip
        delay = max(1, min(trip // 4, 127))
        return Listed(slot, view.locator.service == SERVER, delay, sector.to_bytes(4, "big"), k.handle[:4])

    def _send_due(self) -> None:
        """RNG-17."""
        company, members, now = self._company, self._company.members, self._node.now
        for k in filter(company.routes, company.near()):
            bond = company.bonds[k.number]
            flags = company.standing.needs(k.pk), members.position is not None
            if bond.told.due <= now:
                self._send(k, flags)
            told = bond.told
            if (told.flags, told.locator, told.version) != (flags, members.locator, self._version) or not bond.view.version:
                close = members.small or k.pk in company.standing.leaves
                urgent = close or told.flags != flags or told.version < self._lost_member
                told.due = min(told.due, now + (SOON if urgent else LATER))
            company.chores.soon(self._send_due, told.due - now)

    def _send(self, k: Link, flags: tuple[bool, bool]) -> None:
        bond, locator = self._company.bonds[k.number], self._company.members.locator
        old, new = bond.told.slots, {it.slot: it for it in self._own.values()}
        changed = tuple(new.get(n, Listed(n)) for n in sorted(old | new) if old.get(n) != new.get(n))
        self._node.put(k, FIRST, Links(not bond.view.version, *flags, bond.told.version, self._version, locator, changed))
        bond.told = Told(self._node.now + EPOCH_MS, flags, locator, self._version, new)

    # Receiving

    def on_links(self, k: Link, frame: Links) -> None:
        """RNG-18."""
        company, bond = self._company, self._company.bonds[k.number]
        if frame.version:
            company.circle.require(k)
        view = bond.view
        if frame.version < view.version:
            return
        view.locator, view.position = frame.locator, company.members.introduced(k, frame.locator, frame.member)
        company.changed(urgent=False)
        if not frame.version:
            return
        bond.needs_us = frame.keep
        if frame.resend:
            bond.told.version, bond.told.slots = 0, {}
        before = {it.head for it in view.slots.values()}
        slots = (view.slots if frame.since else {}) | {it.slot: it for it in frame.slots}
        view.slots = {n: it for n, it in slots.items() if it.delay}
        view.positions = [point(it.sector + it.head) for it in view.slots.values() if any(it.sector)]
        view.version = frame.version if frame.since <= view.version else 0
        company.members.review()
        self._newly_named(k, {it.head for it in view.slots.values()} - before)

    def _newly_named(self, k: Link, heads: set[bytes]) -> None:
        """RNG-21, CUS-7."""
        node, absent = self._node, self._company.absent
        waiting = [m.handle for m in node.outbox.messages.values()] + [it.env.dst for it in node.relay.held]
        waiting += [] if absent is None else [it.env.dst for it in absent.keeping.kept.values()]
        for dst in dict.fromkeys(waiting):
            if dst[:4] in heads and k.forwards:
                node.routes.answered(dst, k.number, 2)
                node.new_way(dst)
        self._company.hearsay.listed(k, heads)
