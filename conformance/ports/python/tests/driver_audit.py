"""What a driver owes a node, clause by clause (chapter "The node and its driver": Contract, What a driver owes)."""
# Covers: DRV-32

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import helpers  # noqa: F401  puts the packages on the path

from net.clock import Moment
from tom.message import PENDING
from tom.node import Node
from tom.outputs import Deliver, Dial, Forget, Output, Persist, StateIs, Transmit
from tom.records import OUTBOX

MINUTE = 60_000
ON_ITS_WAY = 1_000  # milliseconds that a datagram may take
OVERDUE = 100  # times that a driver may ask for a deadline that is over: one that feeds no Tick would ask for ever

Where = tuple[int, str]  # a record's kind and key


@dataclass(frozen=True)
class Breach:
    clause: int  # of DRV
    what: str
    node: str
    phase: str

    def __str__(self) -> str:
        return f"DRV-{self.clause}, {self.phase}, {self.node}: {self.what}"


class Stuck(Exception):
    """There is no going on with this driver."""


@dataclass
class Case:
    """What is known of all nodes of a check together."""

    at: Callable[[], Moment]
    patience: int  # milliseconds by which all may be late: a real machine does other things, too
    phase: str = ""
    breaches: list[Breach] = field(default_factory=list)
    audits: dict[bytes, Audit] = field(default_factory=dict)  # of the lives that go on, by node
    disks: dict[bytes, dict[Where, Any]] = field(default_factory=dict)
    datagrams: set[tuple[bytes, bytes]] = field(default_factory=set)  # all that were put out, and by whom
    drawn: set[bytes] = field(default_factory=set)  # random values, each of which comes once

    def blame(self, clause: int, what: str, node: str) -> None:
        breach = Breach(clause, what, node, self.phase)
        if breach not in self.breaches:
            self.breaches.append(breach)


class Ledger:
    """The records a node asked for, in that order, and how far its disk has come."""

    def __init__(self) -> None:
        self.disk: dict[Where, Any] = {}
        self.ahead: list[tuple[Where, Any]] = []  # what the disk is to have next; None: it is to be removed
        self.unanswered: dict[tuple[int, bytes, int], int] = {}  # Persists, and after how many orders each is durable
        self._done = 0  # orders

    def order(self, output: Persist | Forget, newest: list[Any]) -> None:
        where = output.kind, output.key.hex()
        self.ahead.append((where, next((value for kind, key, value in newest if (kind, key) == where), None)))
        if isinstance(output, Persist):
            self.unanswered[output.kind, output.key, output.version] = self._done + len(self.ahead)

    def wrote(self, records: list[Any]) -> bool:
        """Whether that is what the disk is to have after some of the orders, and none before its turn."""
        written, disk = {(kind, key): value for kind, key, value in records}, dict(self.disk)
        reached = 0 if written == disk else None
        for n, (where, value) in enumerate(self.ahead, 1):
            disk[where] = value
            if value is None:
                del disk[where]
            if written == disk:
                reached = n
        self.disk = written
        if reached is None:
            return False
        self.ahead, self._done = self.ahead[reached:], self._done + reached
        return True

    def answer(self, persist: tuple[int, bytes, int], ok: bool) -> bool:
        """Whether this was to be answered, and so."""
        durable_after = self.unanswered.pop(persist, None)
        return durable_after is not None and ok == (durable_after <= self._done)


@dataclass
class Wait:
    """From the end of one step to the next."""

    since: int
    asked: int | None = None  # when its driver first asked for the deadline
    told: int | None = None  # and what it was told
    due: int | None = None  # when a Tick has to come, then
    overdue: int = 0  # how often it asked after that


class Audit:
    """One life of a node, from a start to the next: what its driver did with it, and what it still owes."""

    def __init__(self, case: Case, node: Node, pk: bytes) -> None:
        self._case, self._node, self._pk = case, node, pk
        self.name: str = case.audits[pk].name if pk in case.audits else f"node {len(case.audits) + 1}"
        case.audits[pk] = self
        self.ledger = Ledger()
        self._restored = not case.disks.get(pk)
        self._last = 0  # the latest time it was told
        self._ahead: int | None = None  # the wall time it was told, of the monotonic clock
        self._wait = Wait(case.at().now)
        self._numbers: set[int] = set()  # of all links there ever were
        self._up: set[int] = set()
        self.closed: set[int] = set()  # by the node itself
        self._dials: dict[bytes, int] = {}
        self._tickets: dict[int, int] = {}
        self._under_way: dict[int, tuple[int, int, bytes, bytes]] = {}  # by ticket: since when, link, to whom, what
        self._delivered: dict[Deliver, int] = {}  # not handed over
        self._handed: set[tuple[bytes, bytes]] = set()  # not taken
        self._news: dict[StateIs, int] = {}  # not told

    def _expect(self, kept: bool, clause: int, otherwise: str) -> None:
        if not kept:
            self._case.blame(clause, otherwise, self.name)

    def _in_time(self, since: int, wait: int = 0) -> bool:
        return self._case.at().now <= since + wait + self._case.patience

    # Time

    def begin(self, now: int) -> None:
        self._expect(now >= self._last, 11, "its time went backwards")
        self._expect(abs(now - self._case.at().now) <= self._case.patience, 11, "its time is not the monotonic clock's")
        self._last = max(self._last, now)
        self.look()

    def look(self) -> None:
        """What has to have come until now."""
        wait = self._wait
        asked = self._in_time(wait.since) or (wait.asked is not None and wait.asked <= wait.since + self._case.patience)
        self._expect(asked, 21, "its driver waited without asking for the deadline anew")
        self._expect(wait.due is None or self._in_time(wait.due), 21, "no Tick came at the deadline")
        answered = all(self._in_time(since, MINUTE) for since in self._dials.values())
        self._expect(answered, 24, "a Dial had no answer within a minute")

    def finish(self, was_input: bool) -> None:
        """The end of a step. Neither Clock nor the records are an input here."""
        if was_input:
            self._expect(self._restored, 16, "an input came before the records")
            at = self._case.at()  # the node may go by another time, that of its neighbours
            knows = self._ahead is not None and abs(self._ahead - at.ahead) <= 1_999 + self._case.patience
            self._expect(knows, 26, "it was not told the wall time, or not after a step of it")
        self._wait = Wait(self._case.at().now)

    def deadline(self, told: int | None) -> None:
        """The same answer again gives no more time."""
        now, wait = self._case.at().now, self._wait
        if wait.asked is None:
            wait.asked = now
        if told != wait.told:
            wait.told, wait.due = told, None if told is None else max(told, now)
        if wait.due is not None and wait.due <= now:
            wait.overdue += 1
        if wait.overdue > OVERDUE:
            self._expect(False, 21, "no Tick came at the deadline")
            raise Stuck

    def rested(self) -> None:
        """It stood still, by no fault of its driver: what was due meanwhile is due now, and what was sent to it may be lost."""
        now, wait = self._case.at().now, self._wait
        wait.since, wait.asked = now, None if wait.asked is None else now
        wait.due = None if wait.due is None else max(wait.due, now)
        self._under_way.clear()

    def clock(self, unix: int) -> None:
        self._ahead = unix * 1_000 - self._case.at().now

    # A restart

    def fresh(self, drawn: bytes) -> None:
        self._expect(drawn not in self._case.drawn, 16, "its seed was used before")
        self._case.drawn.add(drawn)

    def restored(self, rows: list[Any], read_back: list[Any]) -> None:
        given, disk = {(kind, key): value for kind, key, value in rows}, self._case.disks.get(self._pk, {})
        self._expect(given == disk, 16, "it was not given all records there are")
        self._restored = True
        self.ledger.disk = {(kind, key): value for kind, key, value in read_back}

    # Links

    def up(self, number: int) -> None:
        self._expect(number not in self._numbers, 11, "a link has the number of an earlier one")
        self._numbers.add(number)

    def is_up(self, number: int, pk: bytes) -> None:
        self._expect(pk in self._case.audits, 13, "the other end of a link cannot have proven its key")
        self._up.add(number)
        self._dials.pop(pk, None)

    def change(self, number: int) -> None:
        """Of a link that the node closed itself it does no harm."""
        self._expect(number in self._up | self.closed, 23, "something came of a link that is not up")

    def down(self, number: int) -> None:
        self.change(number)
        self._up.discard(number)
        self._under_way = {ticket: it for ticket, it in self._under_way.items() if it[1] != number}

    def dial_failed(self, pk: bytes) -> None:
        self._dials.pop(pk, None)

    def datagram(self, source: bytes, data: bytes) -> None:
        sender = self._case.audits[source]
        sender._expect((source, data) in self._case.datagrams, 25, "bytes came that no Transmit had put out so")
        copies = [ticket for ticket, (_, _, to, sent) in sender._under_way.items() if (to, sent) == (self._pk, data)]
        if copies:
            del sender._under_way[copies[0]]

    def sent(self, number: int, ticket: int, ok: bool) -> None:
        self._expect(self._tickets.pop(ticket, None) == number, 25, "Sent names a ticket that was not put out")
        if not ok:
            self._under_way.pop(ticket, None)

    # Outputs, and what became of them

    def put_out(self, output: Output) -> None:
        now = self._case.at().now
        if isinstance(output, Transmit):
            to = self._node.links[output.link].pk
            self._tickets[output.ticket] = output.link
            self._under_way[output.ticket] = now, output.link, to, output.data
            self._case.datagrams.add((self._pk, output.data))
        elif isinstance(output, Dial):
            self._dials.setdefault(output.pk, now)
        elif isinstance(output, Deliver):
            self._delivered[output] = now
        elif isinstance(output, StateIs):
            self._news[output] = now
        elif isinstance(output, (Persist, Forget)):
            self.ledger.order(output, self._node.records.newest())

    def handed(self, deliver: Deliver) -> None:
        since = self._delivered.pop(deliver, None)
        self._expect(since is not None, 27, "the application was handed what was not delivered, or twice")
        self._expect(since is None or self._in_time(since), 20, "its driver waited before it did what it was asked")
        self._handed.add((deliver.sender, deliver.message))

    def taken(self, sender: bytes, message: bytes) -> None:
        self._expect((sender, message) in self._handed, 12, "Taken came for what the application does not have, or twice")
        self._handed.discard((sender, message))

    def told(self, id_: bytes, state: str) -> None:
        if state == PENDING:
            durable = not self._node.config.durable or (OUTBOX, id_.hex()) in self.ledger.disk
            self._expect(durable, 30, "a message was said to be accepted whose record is not durable")
            return
        since = self._news.pop(StateIs(id_, state), None)
        self._expect(since is None or self._in_time(since), 20, "its driver waited before it did what it was asked")

    def wrote(self, records: list[Any]) -> None:
        self._expect(self.ledger.wrote(records), 18, "the disk has records in another order than they were put out")
        self._case.disks[self._pk] = self.ledger.disk

    def persisted(self, persist: tuple[int, bytes, int], ok: bool) -> None:
        self._expect(self.ledger.answer(persist, ok), 28, "Persisted says what is not so, or what nobody asked")

    def close(self) -> None:
        """The end of a phase, when all is done that was asked."""
        self.look()
        self._expect(not self._delivered, 27, "the application was not handed all that was delivered")
        self._expect(not self._handed, 27, "Taken did not come for what the application has")
        self._expect(not self._news, 20, "its driver did not do all it was asked")
        self._expect(not self.ledger.unanswered, 28, "a Persist had no answer")
        self._expect(not self.ledger.ahead, 18, "not all was written or removed that was to be")
        came = all(self._in_time(since, ON_ITS_WAY) for since, _, _, _ in self._under_way.values())
        self._expect(came, 25, "a datagram neither arrived nor was told as not sent")
