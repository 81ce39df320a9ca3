"""How beats go round: what others are told of whom, and what is learned from them (chapter "The open network")."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import overlay
from .beat import EPOCH_MS
from .beats import distance
from .drops import Drop, Reason
from .identity import handle_of
from .neighbour import FIRST, Link

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

FEW = 16  # peer records, or members
NEAREST = 4  # OVL-19
ROOM = 1_200  # of a datagram of beats
AROUND = 25  # the other bytes of a FOUND in a REPLY


class Hearsay:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company

    # Telling

    def tell(self, k: Link, answer: bool) -> None:
        """The own beat first, then others at random, as many as one datagram takes."""
        own = self._company.own.raw
        beats = [own] if own else []
        others = [it.raw for it in self._company.beats.known.values() if it.handle != k.handle]
        while others and len(beats) < overlay.MAX_BEATS:
            one = others.pop(self._company.below(len(others)))
            if sum(map(len, beats)) + len(one) + 5 <= ROOM:
                beats.append(one)
        self._node.put(k, FIRST, overlay.Peers(answer, tuple(beats)))

    def accepted_by(self, k: Link) -> None:
        """Of two new neighbours, the one that got YES begins the exchange."""
        if len(self._company.beats.known) < FEW:
            self.tell(k, True)

    def listed(self, k: Link, heads: set[bytes]) -> None:
        """A neighbour's list newly names these nodes."""
        known = self._company.beats.known
        if max(len(known), self._company.members.size) < FEW and heads - {it[:4] for it in (*known, self._node.me.handle)}:
            self.tell(k, True)

    def exchange(self) -> None:
        near = self._company.near()
        if near:
            self._company.chores.soon(self.exchange, EPOCH_MS)
            self.tell(self._company.any_of(near), True)

    def record_of(self, handle: bytes) -> tuple[bytes, ...]:
        known, own = self._company.beats.known, self._company.own.raw
        if handle == self._node.me.handle and own:
            return (own,)
        return (known[handle].raw,) if handle in known else ()

    def found(self, find: overlay.Find) -> overlay.Found:
        """The answer to a FIND in a ROUTE (OVL-19)."""
        known = sorted(self._company.beats.known.values(), key=lambda it: distance(it.handle, find.handle))
        nearest = [it.raw for it in known[:NEAREST]]
        while sum(map(len, nearest)) + AROUND > ROOM:
            nearest.pop()
        return overlay.Found(find.nonce, self.record_of(find.handle) or tuple(nearest), ())

    # Learning

    def learn(self, k: Link, raw: bytes) -> bytes | None:
        """Whose it is, if it is known then."""
        if not self._company.bonds[k.number].beats.take(self._node.now):
            raise Drop(Reason.RATE_LIMITED)
        company = self._company
        before = company.beats.known.get(handle_of(raw[:32]))
        who = company.beats.learn(raw)
        if who is not None and company.beats.known[who] is not before:
            if raw[:32] in company.standing.homes:
                company.own.changed()  # OVL-41
        return who

    def learn_all(self, k: Link, beats: tuple[bytes, ...]) -> Drop | None:
        """Each of them is looked at; the first fault is told."""
        first: Drop | None = None
        for raw in beats:
            try:
                self.learn(k, raw)
            except Drop as drop:
                first = first or drop
        return first

    def on_peers(self, k: Link, frame: overlay.Peers) -> None:
        fault = self.learn_all(k, frame.beats)
        if frame.answer:
            self.tell(k, False)
        if fault is not None:
            raise fault

    def on_meet(self, k: Link, frame: overlay.Meet) -> None:
        """Whoever asks to be dialled is, by somebody whom a neighbour of its picks (OVL-35)."""
        who = self.learn(k, frame.beat)
        if who is None:
            return
        if frame.by == self._node.me.handle:
            self._company.dials.visit(who)
        elif any(frame.by) or who != k.handle:
            raise Drop(Reason.WRONG_LINK)
        else:
            self._company.roles.on_meet(k)
            views = {it: self._company.view(it) for it in self._company.near() if it is not k}
            small = self._company.members.small
            others = [it for it, view in views.items() if not view.names(who) and (small or view.position)]
            if others:
                to = self._company.any_of(others)
                self._node.put(to, FIRST, overlay.Meet(to.handle, frame.beat))
