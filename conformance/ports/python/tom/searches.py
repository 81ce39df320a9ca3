"""Looking somebody up by handle, and what waits for that (chapter "The open network": Look-up, Ways)."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from enum import Enum
from typing import TYPE_CHECKING

from . import overlay
from .beats import distance, place
from .candidates import Candidate
from .drops import Drop, Reason
from .identity import handle_of
from .neighbour import FIRST, Link

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

PATHS = 3
NEAREST, NEAREST_SELF = 4, 2  # OVL-18
MOST_HOPS = 30
MOST_SEARCHES = 16
PATIENCE = 2_500  # OVL-19
LIFE = 10_000  # OVL-18
KEEPERS = 8  # OVL-21
LOOK_WAIT = 4_000  # OVL-22
SEEK_AGAIN, SEEK_LEAST = 10_000, 300_000  # OVL-24
MOST_SOUGHT = 16


class State(Enum):
    NEW = 0
    AWAITED = 1  # its link is not up, or has not greeted
    ASKED = 2
    ANSWERED = 3
    SILENT = 4


UNDER_WAY = (State.AWAITED, State.ASKED)


@dataclass
class Hop:
    """A node of a look-up, in the search of whoever named it first."""

    pk: bytes
    handle: bytes
    candidates: tuple[Candidate, ...]
    path: int
    near: bool = False  # a neighbour when the look-up began
    state: State = State.NEW
    at: int = 0


@dataclass
class Search:
    nonce: int
    target: bytes
    end: int
    publishes: bool
    known: int  # when the beat was signed that was known before
    then: Callable[[list[Hop]], None] = lambda hops: None  # hears of all its nodes, the nearest first, when it is over
    hops: list[Hop] = field(default_factory=list)

    def deal(self, nodes: Iterable[tuple[bytes, tuple[Candidate, ...]]], near: bool) -> None:
        """To the searches in turn."""
        for pk, candidates in nodes:
            self.add(pk, candidates, len(self.hops) % PATHS, near)

    def add(self, pk: bytes, candidates: tuple[Candidate, ...], path: int, near: bool = False) -> None:
        handle = handle_of(pk)
        if any(hop.handle == handle for hop in self.hops):
            return
        if len(self.hops) >= MOST_HOPS:
            new = [hop for hop in self.hops if hop.state is State.NEW]
            farthest = max(new, key=self.away, default=None)
            if farthest is None or self.away(farthest) <= distance(handle, self.target):
                return
            self.hops.remove(farthest)
        self.hops.append(Hop(pk, handle, candidates, path, near))

    def away(self, hop: Hop) -> int:
        return distance(hop.handle, self.target)

    def next(self, path: int) -> Hop | None:
        """One at a time, the nearest, until the nearest have answered (OVL-17, OVL-18)."""
        mine = sorted((hop for hop in self.hops if hop.path == path), key=self.away)
        if any(hop.state in UNDER_WAY for hop in mine):
            return None
        if not self.publishes and all(hop.state is State.NEW for hop in mine):
            neighbour = next((hop for hop in mine if hop.near), None)
            if neighbour is not None:
                return neighbour  # it costs no dial
        count = NEAREST_SELF if self.publishes else NEAREST
        nearest = [hop for hop in mine if hop.state is not State.SILENT][:count]
        return next((hop for hop in nearest if hop.state is State.NEW), None)

    def hop(self, handle: bytes, *states: State) -> Hop | None:
        return next((hop for hop in self.hops if hop.handle == handle and hop.state in states), None)


@dataclass
class Sought:
    """A destination that was looked for."""

    at: int
    wait: int
    known: int
    asked: bool = False


class Searches:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._all: dict[int, Search] = {}
        self._sought: dict[bytes, Sought] = {}
        self._waiting: dict[bytes, list[tuple[int, Callable[[], None]]]] = {}

    # Ways

    def find_way(self, dst: bytes, resume: Callable[[], None]) -> bool:
        """Whether a way is being looked for; `resume` goes on when there is one, or none (OVL-22)."""
        if self.leads(dst):
            return False
        if not self.under_way(dst):
            if not self._may_seek(dst):
                return False
            if not self._company.dials.take_way(dst) and not self._begin(dst, lambda hops: self._found_way(dst)):
                return False
            if self.leads(dst):
                return False  # a relay of its that there is a link to
        self._waiting.setdefault(dst, []).append((self._node.now + LOOK_WAIT, resume))
        return True

    def leads(self, dst: bytes) -> bool:
        if any(k.handle == dst for k in self._node.links.values()):
            return True
        return any(handle == dst and not way.failed for (handle, _), way in self._node.routes.ways.items())

    def under_way(self, dst: bytes) -> bool:
        searched = any(it.target == dst and not it.publishes for it in self._all.values())
        return searched or self._company.dials.is_on_its_way(dst)

    def _may_seek(self, dst: bytes) -> bool:
        """Not again within 10 s, and without news three times as long each time (OVL-24)."""
        now, time, last = self._node.now, self._time_of(dst), self._sought.get(dst)
        wait = SEEK_AGAIN
        if last is not None:
            news = time > last.known
            if now - last.at < (SEEK_AGAIN if news else last.wait):
                return False
            wait = SEEK_AGAIN if news else min(3 * last.wait, SEEK_LEAST)
            del self._sought[dst]
        if len(self._sought) >= MOST_SOUGHT:
            del self._sought[next(iter(self._sought))]
        self._sought[dst] = Sought(now, wait, time)
        return True

    def may_ask(self, dst: bytes) -> bool:
        """Neighbours are asked once after each look-up (OVL-24)."""
        last = self._sought.get(dst)
        if last is None or self._node.now - last.at >= last.wait:
            return True
        asked, last.asked = last.asked, True
        return not asked

    def no_way(self, dst: bytes) -> None:
        """What waits goes by what is known."""
        if not self.under_way(dst):
            for _, resume in self._waiting.pop(dst, []):
                resume()

    # Look-ups

    def _time_of(self, handle: bytes) -> int:
        known = self._company.beats.known.get(handle)
        return known.beat.time if known else 0

    def publish(self) -> None:
        self._begin(self._node.me.handle, self._hand_out, publishes=True)

    def look_at(self, place: bytes, then: Callable[[list[Hop]], None]) -> bool:
        """Who is near a place that is nobody's handle. False where nobody can be asked."""
        return self._begin(place, then)

    def _begin(self, target: bytes, then: Callable[[list[Hop]], None], publishes: bool = False) -> bool:
        if len(self._all) >= MOST_SEARCHES:
            return False
        near = [(k.pk, ()) for k in sorted(self._company.near(), key=lambda k: distance(k.handle, target))]
        serving = self._company.beats.nearest(target, 3 * PATHS, lambda it: it.beat.serves)
        known = [(it.beat.pk, place(it.beat.addresses)) for it in serving]
        if not near and not known:
            return False
        nonce = self._node.entropy.find()
        search = Search(nonce, target, self._node.now + LIFE, publishes, self._time_of(target), then)
        search.deal(near, near=True)
        search.deal(known, near=False)
        self._all[nonce] = search
        self._go_on(search)
        return nonce in self._all

    def _go_on(self, search: Search) -> None:
        for path in range(PATHS):
            for hop in iter(lambda path=path: search.next(path), None):  # type: ignore[misc]
                hop.at = self._node.now
                hop.state = self._ask(search, hop)
                if hop.state in UNDER_WAY:
                    break
        if search.end <= self._node.now or not any(hop.state in UNDER_WAY for hop in search.hops):
            self._finish(search)

    def _ask(self, search: Search, hop: Hop) -> State:
        k = next((k for k in self._node.links.values() if k.handle == hop.handle), None)
        if k is None:
            return State.AWAITED if self._company.dials.dial(hop.pk, hop.candidates) else State.SILENT
        bond = self._company.bonds[k.number]
        if bond.part:
            self._node.put(k, FIRST, overlay.Find(search.nonce, search.target))
            return State.ASKED
        return State.SILENT if k.greeted else State.AWAITED  # OVL-1

    def arrived(self, k: Link) -> None:
        """A node that was dialled is there, or one that had not greeted has: what waits for it leaves (OVL-1)."""
        for search in self._all.values():
            hop = search.hop(k.handle, State.AWAITED)
            if hop is not None:
                hop.state, hop.at = State.ASKED, self._node.now  # the answer has a time of its own (OVL-19)
                self._node.put(k, FIRST, overlay.Find(search.nonce, search.target))

    def silent(self, handle: bytes) -> None:
        """It could not be dialled, or takes no part."""
        for search in list(self._all.values()):
            hop = search.hop(handle, *UNDER_WAY)
            if hop is not None:
                hop.state = State.SILENT
                self._go_on(search)

    def found(self, k: Link, frame: overlay.Found) -> None:
        """OVL-19."""
        search = self._all.get(frame.nonce)
        hop = search.hop(k.handle, State.ASKED) if search else None
        if search is None or hop is None:
            raise Drop(Reason.REACH_UNKNOWN)
        hop.state = State.ANSWERED
        for contact in frame.contacts:
            if contact.pk != self._node.me.pk:
                search.add(contact.pk, place(contact.candidates), hop.path)
        fault = self._company.hearsay.learn_all(k, frame.beats)
        if not search.publishes and self._time_of(search.target) > search.known:
            self._finish(search)
        else:
            self._go_on(search)
        if fault is not None:
            raise fault

    def _finish(self, search: Search) -> None:
        if self._all.pop(search.nonce, None) is None:
            return
        search.then(sorted(search.hops, key=search.away))

    def _found_way(self, dst: bytes) -> None:
        if not self._company.dials.take_way(dst):
            self.no_way(dst)

    def _hand_out(self, hops: list[Hop]) -> None:
        """The own beat goes to the nearest."""
        for hop in [hop for hop in hops if hop.state is State.ANSWERED][:KEEPERS]:
            k = next((k for k in self._node.links.values() if k.handle == hop.handle), None)
            if k is not None:
                self._node.put(k, FIRST, overlay.Keep(self._company.own.raw))

    # Time

    def deadline(self) -> int | None:
        times = [it.end for it in self._all.values()]
        times += [hop.at + PATIENCE for it in self._all.values() for hop in it.hops if hop.state in UNDER_WAY]
        return min(times + [until for waiting in self._waiting.values() for until, _ in waiting], default=None)

    def run(self) -> None:
        now = self._node.now
        for search in list(self._all.values()):
            late = [hop for hop in search.hops if hop.state in UNDER_WAY and hop.at + PATIENCE <= now]
            for hop in late:
                hop.state = State.SILENT
            if late or search.end <= now:
                self._go_on(search)
        for dst, waiting in list(self._waiting.items()):
            over = [resume for until, resume in waiting if until <= now]
            self._waiting[dst] = [it for it in waiting if it[0] > now]
            if not self._waiting[dst]:
                del self._waiting[dst]
            for resume in over:
                resume()
