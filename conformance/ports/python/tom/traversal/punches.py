"""A punch from its offer to its end (chapter "NAT traversal")."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import TYPE_CHECKING

from .. import link, tuning
from ..candidates import Candidate
from ..drops import Drop, Reason
from ..identity import handle_of
from ..memory import Bucket, Traversal
from ..neighbour import FIRST, Link
from ..outputs import Check, Connect
from . import search, wire
from .outside import Outside
from .search import Path
from .wire import Entry

if TYPE_CHECKING:
    from ..node import Node

CAPACITY = 64  # NAT-9
TIMEOUT = 5_000  # for a session or a link
RESP_WAIT = 100  # NAT-34
LONGEST_WAIT = 250
OFFER_INTERVAL = 1_000
ROUND_INTERVAL, REPLY_INTERVAL, PING_INTERVAL = 20, 100, 15_000
SEARCH_ROUND, SEARCH_BATCH = 15, 32
TICKS_PER_MS = 1_024


class Phase(Enum):
    UNSENT = auto()  # the offer or answer waits for a session
    OFFERED = auto()
    ROUNDS = auto()
    REACHED = auto()  # a check has arrived
    BACKOFF = auto()


@dataclass
class Punch:
    ours: Entry
    until: int  # the end of the phase, except for ROUNDS
    backoff: int = tuning.PUNCH_BACK_OFF.first
    accepted_at: int | None = None  # of the peer's latest offer
    phase: Phase = Phase.UNSENT
    theirs: Entry | None = None
    listed: tuple[Candidate, ...] = ()
    due: int | None = None  # of the session request, next round or repeated reply
    round: int = 0
    search: list[Path] = field(default_factory=list)
    path: Path | None = None  # of the Connect, or of the latest reply

    @property
    def dialler(self) -> bool:
        return self.ours.answer == self.ours.second

    @property
    def unanswered(self) -> bool:
        return self.theirs is None and self.phase in (Phase.OFFERED, Phase.REACHED)

    @property
    def timeout(self) -> int | None:
        return None if self.phase in (Phase.ROUNDS, Phase.BACKOFF) else self.until


class Punches:
    def __init__(self, node: Node, settings: Traversal) -> None:
        self._node = node
        self._settings = settings
        self.outside = Outside()
        self.by_peer: dict[bytes, Punch] = {}
        self._pinged_at: int | None = None
        # NAT-20. These buckets count time in 1/1,024 ms, so that a token costs a whole number of units.
        self._search_budget = Bucket.of(tuning.SEARCH_BUDGET, TICKS_PER_MS)
        self._budget = Bucket.of(tuning.CHECK_BUDGET, TICKS_PER_MS)

    # Addresses

    def own_addresses(self, own: tuple[Candidate, ...]) -> None:
        self.outside.own = own
        self._forget_backoffs()

    def observed(self, k: Link, address: Candidate) -> None:
        if k.socket != 0:
            return  # NAT-32
        before = self.outside.ip
        replaced = self.outside.observe(k, address)
        self._node.meeting.retract(lambda it: it == replaced)
        if self.outside.ip != before:
            self._node.meeting.retract(self.outside.is_stale)
            self._forget_backoffs()

    def report(self, k: Link) -> None:
        """Tells a neighbour its observed address again (NAT-4)."""
        if k.observed is not None:
            self._node.put(k, FIRST, link.Candidates((k.observed,)))

    def _forget_backoffs(self) -> None:
        """NAT-24."""
        self.by_peer = {pk: punch for pk, punch in self.by_peer.items() if punch.phase is not Phase.BACKOFF}

    # Offer and answer

    def offer(self, pk: bytes) -> bool:
        """Offers a punch unless one is under way or in back-off (NAT-6). Returns False if the table is full."""
        if not self._make_room(pk):
            return False
        old = self.by_peer.get(pk)
        if old is None or (old.phase is Phase.BACKOFF and old.until <= self._node.now):
            self._offer(pk, second=False)
        return True

    def _offer(self, pk: bytes, second: bool) -> None:
        punch = self._begin(pk, Entry(b"", second=second))  # the token is drawn when it is sent
        punch.due = self._node.now + RESP_WAIT
        self._send(pk, punch)

    def _make_room(self, pk: bytes) -> bool:
        """NAT-9."""
        if pk in self.by_peer or len(self.by_peer) < CAPACITY:
            return True
        idle = next((peer for peer, punch in self.by_peer.items() if punch.phase is Phase.BACKOFF), None)
        if idle is not None:
            del self.by_peer[idle]
        return idle is not None

    def _begin(self, pk: bytes, entry: Entry) -> Punch:
        old = self.by_peer.pop(pk, None)
        punch = self.by_peer[pk] = Punch(entry, self._node.now + TIMEOUT)
        if old is not None:
            punch.backoff, punch.accepted_at = old.backoff, old.accepted_at
        return punch

    def _send(self, pk: bytes, punch: Punch) -> None:
        settings, outside, meeting = self._settings, self.outside, self._node.meeting
        if not meeting.has_session(pk):
            return
        if not punch.ours.token:
            route = self._node.routes.last_proven(handle_of(pk))
            round_trip = 0 if route is None else route[1].round_trip or 0
            punch.ours = replace(punch.ours, token=self._node.entropy.id()[:8], wait=min(round_trip // 2, LONGEST_WAIT))
        punch.ours = replace(
            punch.ours, search=settings.search, low=settings.low_ports, mapping=outside.mapping, outside=outside.address
        )
        if not meeting.send_list(pk, wire.encode(meeting.own_candidates(), punch.ours)):
            return
        if punch.theirs is None:
            punch.phase, punch.until, punch.due = Phase.OFFERED, self._node.now + tuning.OFFER_TIMEOUT, None
        else:
            self._start_rounds(punch, punch.theirs, min(punch.theirs.wait, LONGEST_WAIT))

    def on_list(self, k: Link, pk: bytes, raw: bytes, listed: tuple[Candidate, ...]) -> bool:
        """Handles an offer or an answer. Returns False if the list is to be treated as a plain one."""
        entry = wire.find(raw)
        if entry is None:
            return False
        punch = self.by_peer.get(pk)
        if entry.answer:
            if punch is not None and punch.unanswered and punch.ours.token == entry.token:  # NAT-8
                punch.theirs, punch.listed = entry, listed
                if punch.phase is Phase.OFFERED:
                    self._start_rounds(punch, entry, 0)
            return True
        if k.pk == pk or (punch is not None and self._ignores_offer(pk, punch)):
            return True
        if not self._make_room(pk):
            return False
        self._node.routes.answered(handle_of(pk), k.number, 2)
        punch = self._begin(pk, Entry(entry.token, answer=True, second=entry.second))
        punch.theirs, punch.listed, punch.accepted_at = entry, listed, self._node.now
        self._send(pk, punch)
        return True

    def _ignores_offer(self, pk: bytes, punch: Punch) -> bool:
        """NAT-7."""
        too_soon = punch.accepted_at is not None and self._node.now - punch.accepted_at < OFFER_INTERVAL
        return too_soon or (punch.phase is Phase.OFFERED and self._node.me.pk < pk)

    # Checks

    def _start_rounds(self, punch: Punch, theirs: Entry, wait: int) -> None:
        """NAT-10."""
        punch.phase, punch.due = Phase.ROUNDS, self._node.now + wait
        punch.search = search.plan(punch.ours, theirs, punch.dialler)

    def _round(self, pk: bytes, punch: Punch, theirs: Entry) -> None:
        number = punch.round
        if number == (150 if punch.search else 75):
            self._fail(pk, punch)
            return
        if number in (5, 10) or number % 25 == 0:  # NAT-11
            targets = list(punch.listed)
            if theirs.outside is not None and theirs.outside not in targets:
                targets.append(theirs.outside)
            for target in targets if number else self.outside.first_round(punch.listed, targets):
                self._check(punch, (0, target), self._budget)
        if number == SEARCH_ROUND:
            self._ping()
        if number >= SEARCH_ROUND:  # NAT-19
            start = (number - SEARCH_ROUND) * SEARCH_BATCH
            for path in punch.search[start : start + SEARCH_BATCH]:
                self._check(punch, path, self._search_budget)
        punch.round, punch.due = number + 1, self._node.now + ROUND_INTERVAL

    def _check(self, punch: Punch, path: Path, budget: Bucket) -> None:
        if budget.take(self._node.now * TICKS_PER_MS):
            self._node.emit(Check(*path, wire.check(punch.dialler, punch.ours.token)))

    def _ping(self) -> None:
        """NAT-16."""
        node = self._node
        if self._pinged_at is None or node.now - self._pinged_at >= PING_INTERVAL:
            self._pinged_at = node.now
            for k in [k for k in node.links.values() if k.forwards][:3]:
                node.put(k, FIRST, link.Ping(0, False))

    def on_check(self, path: Path, data: bytes) -> None:
        """NAT-13 to NAT-15."""
        pk, punch = self._expecting(data)
        if punch.phase is not Phase.REACHED:
            punch.phase, punch.until = Phase.REACHED, self._node.now + TIMEOUT
            punch.due = None if punch.dialler else self._node.now + REPLY_INTERVAL
            if punch.dialler:
                punch.path = path
                self._node.emit(Connect(pk, *path))
        if not punch.dialler:
            punch.path = path
            self._check(punch, path, self._budget)

    def _expecting(self, data: bytes) -> tuple[bytes, Punch]:
        for pk, punch in self.by_peer.items():
            if punch.phase not in (Phase.UNSENT, Phase.BACKOFF) and data == wire.check(not punch.dialler, punch.ours.token):
                return pk, punch
        raise Drop(Reason.REACH_UNKNOWN)

    # The end of a punch

    def link_up(self, k: Link) -> None:
        """NAT-21."""
        punch = self.by_peer.pop(k.pk, None)
        if punch is not None and punch.path is not None:
            k.socket = punch.path[0]

    def _fail(self, pk: bytes, punch: Punch) -> None:
        """NAT-22 to NAT-24."""
        if punch.listed:
            self._node.meeting.on_list(pk, punch.listed, reply=False)
        if punch.theirs is not None and not punch.ours.answer and not punch.ours.second:
            self._offer(pk, second=True)
            return
        punch.phase, punch.until, punch.due = Phase.BACKOFF, self._node.now + punch.backoff, None
        punch.backoff, punch.search = min(2 * punch.backoff, tuning.PUNCH_BACK_OFF.longest), []

    # Time

    def deadline(self) -> int | None:
        return min((at for it in self.by_peer.values() for at in (it.due, it.timeout) if at is not None), default=None)

    def run(self) -> None:
        now = self._node.now
        for pk, punch in list(self.by_peer.items()):
            if punch.phase is Phase.UNSENT:
                if punch.until <= now:
                    del self.by_peer[pk]
                    continue
                self._send(pk, punch)
            if punch.timeout is not None and punch.timeout <= now:
                self._fail(pk, punch)
            elif punch.due is not None and punch.due <= now:
                if punch.phase is Phase.UNSENT:
                    punch.due = None
                    self._node.outbox.replace_lost_resp(pk)
                elif punch.path is not None:
                    punch.due = now + REPLY_INTERVAL
                    self._check(punch, punch.path, self._budget)
                elif punch.theirs is not None:
                    self._round(pk, punch, punch.theirs)
