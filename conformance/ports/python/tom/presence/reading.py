"""Asking the observers of an identity (chapter "Presence and the anchor": Reading)."""

from __future__ import annotations

from dataclasses import dataclass, field
from statistics import median_low
from typing import TYPE_CHECKING

from .. import tuning
from ..drops import Refused
from ..identity import check_pk, handle_of
from ..neighbour import FIRST, Link
from ..outputs import AnchorRead
from ..ring import points
from ..ring.members import Member
from ..ring.wire import MAX_HOP
from .entry import merged
from .observer import SIDE
from .wire import DAY, Presence, Question

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

LIFE, MOST_ASKED, GUIDES = 30_000, 32, 2  # PRS-13
SEARCH = 2_000  # how long it waits for the answers to NEAR
POLL = 250
MOST = 4  # and one of its own anchor


@dataclass
class Asked:
    member: Member
    until: int
    link: Link | None = None  # over which the question left
    answer: Presence | None = None


@dataclass
class Reading:
    pk: bytes
    centre: int
    began: int
    guides: list[Member]  # the random members that have not got their NEAR yet
    searches: int = 0  # NEARs without an answer
    asked: dict[bytes, Asked] = field(default_factory=dict)  # by key


class Readings:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._open: dict[bytes, Reading] = {}  # by key

    def begin(self, pk: bytes) -> None:
        check_pk(pk)
        if pk not in self._open:
            if len(self._open) >= MOST and pk != self._node.me.pk:
                raise Refused("no room for another reading")
            self._open[pk] = self._start(pk)
        self._company.chores.soon(self.review, 0)

    def _start(self, pk: bytes) -> Reading:
        company, members = self._company, self._company.members
        guides = sorted(members.known.values(), key=lambda _: company.draw(2))[:GUIDES]
        it = Reading(pk, points.point(handle_of(pk)), self._node.now, guides)
        for guide in guides:
            members.dial(guide)
        for gaps in (0,) if members.small else (0, -2, 2):
            self._search(it, offset=gaps * points.RING // max(1, members.size))
        return it

    def _search(self, it: Reading, via: Link | None = None, offset: int = 0, hop: int = MAX_HOP) -> None:
        def answered() -> None:
            it.searches -= 1

        it.searches += 1
        self._company.requests.near((it.centre + offset) % points.RING, via, answered, hop)

    def on_answer(self, k: Link, frame: Presence) -> None:
        asked = self._open[frame.pk].asked.get(k.pk) if frame.pk in self._open else None
        if asked and asked.link is k and self._company.members.confirms(k, points.anchor(asked.member.locator.candidates)):
            asked.answer = frame
            order = self._open[frame.pk].asked
            order[k.pk] = order.pop(k.pk)  # answers are merged in the order of their arrival
            self._company.chores.soon(self.review, 0)

    def review(self) -> None:
        for it in list(self._open.values()):
            if self._node.now - it.began < LIFE and self._goes_on(it):
                self._company.chores.soon(self.review, POLL)
            else:
                self._end(self._open.pop(it.pk))

    def _goes_on(self, it: Reading) -> bool:
        """Asks whoever can be asked by now. False if there is nothing left to wait for."""
        now = self._node.now
        for guide in list(it.guides):
            if (k := self._node.routes.direct_link(guide.pk)) and self._company.routes(k):
                it.guides.remove(guide)
                self._search(it, k)
        nearest = self._nearest(it)
        for member in nearest:
            if member.pk not in it.asked and len(it.asked) < MOST_ASKED:
                it.asked[member.pk] = Asked(member, now + tuning.OBSERVER_WAIT)
                self._company.members.dial(member)
        waiting = [asked for asked in it.asked.values() if asked.answer is None and asked.member in nearest]
        for asked in waiting:
            self._ask(it, asked)
        return bool(waiting) or (bool(it.searches or it.guides) and now - it.began < SEARCH)

    def _nearest(self, it: Reading) -> list[Member]:
        able = [member for member in self._company.members.eligible().values() if member.pk not in it.asked]
        able += [asked.member for asked in it.asked.values() if asked.answer or asked.until > self._node.now]
        by_position = {member.position: member for member in able}
        return [by_position[position] for position in points.around(it.centre, by_position, SIDE)]

    def _ask(self, it: Reading, asked: Asked) -> None:
        k = self._node.routes.direct_link(asked.member.pk)
        if k is None or not k.greeted or k is asked.link:
            return
        if not self._company.bonds[k.number].accounts:
            asked.until = self._node.now
            return
        asked.link = k
        self._search(it, k, hop=0)
        self._node.put(k, FIRST, Question(it.pk))

    def _end(self, it: Reading) -> None:
        """PRS-14."""
        node, company = self._node, self._company
        heard = {asked.link: asked.answer for asked in it.asked.values() if asked.link and asked.answer}
        answers = list(heard.values())
        witnesses = [answer for k, answer in heard.items() if k.pk != it.pk]  # MRT-5
        if company.observer.observes(it.pk) and (answers or not company.members.known):
            own = company.observer.answer(it.pk)
            answers.append(own)
            if it.pk != node.me.pk:
                witnesses.append(own)
        result = Presence(it.pk, claims=merged((claim for one in answers for claim in one.claims), (node.unix or 0) // DAY))
        for k, answer in heard.items():
            if result.claims[1:] and not answer.claims[1:]:
                node.put(k, FIRST, result)
        node.emit(_report(result, answers, witnesses))
        if it.pk == node.me.pk:
            company.owner.shown(result)
            is_enough = bool(result.claims) or 2 * len(answers) >= max(1, len(it.asked))  # PRS-6
            company.owner.has_read(is_enough, list(heard))


def _report(result: Presence, answers: list[Presence], witnesses: list[Presence]) -> AnchorRead:
    anchor = result.claims[0].anchor if result.claims else (0, bytes(32))
    entries = [it for it in answers if it.claims]
    agree = sum(it.claims[0].anchor == anchor for it in entries)
    first, days = median_low([it.first for it in entries] or [0]), median_low([it.days for it in entries] or [0])
    holders = sum(it.claims[0].anchor == anchor for it in witnesses if it.claims)
    confirmed = anchor[0] > 0 and 2 * holders > len(witnesses)
    return AnchorRead(result.pk, *anchor, result.claims[1:], len(answers), agree, first, days, confirmed)
