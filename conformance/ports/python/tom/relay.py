"""Copies on their way to others, and the answers' way back (chapter "Routing": Forwarding, Return routes)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import link, tuning
from .accounts import sharing
from .accounts.ledger import Ledger
from .accounts.overload import Overload
from .conventions import LIFE, MS, same_secret
from .drops import Drop, Reason
from .envelope import FULL, NACK_NO_ROUTE, NACK_TOO_BIG, SMALL_ENVELOPE, Envelope, NackBody, RespBody, commit_of, with_path
from .neighbour import Link, Outgoing, queue_of
from .routing import Query, Verdict

if TYPE_CHECKING:
    from .node import Node

LONGEST_MS = 65_535  # of a trace entry


@dataclass
class Return:
    """One entry per envelope: it finds the way back and knows duplicates."""

    ref: bytes
    expiry: int
    dst: bytes
    commit: bytes | None
    in_first: int
    in_newest: int
    out_newest: int | None = None
    attempts: set[int] = field(default_factory=set)
    copies: int = 0
    proven: int = 0  # dropped for an ACK before they left (DLV-23)
    at: int = 0
    acks: int = 0
    resps: int = 0
    nacks: int = 0
    passed: bool = False

    def back(self) -> list[int]:
        """The in-link of the newest copy and, if it is another, that of the first (RTE-10)."""
        return list(dict.fromkeys([self.in_newest, self.in_first]))


@dataclass(eq=False)
class Held:
    """A copy that waits for an answer or in a queue, 2 s at most."""

    env: Envelope
    frame: link.EnvelopeFrame
    in_link: Link
    since: int
    queued: Link | None = None
    at_end: bool = False  # of its way along the ring (RNG-21)
    sparse: bool = False  # ACC-25

    def charged(self, ledger: Ledger) -> sharing.Waiting:
        return sharing.Waiting(ledger.payer(self.in_link), self.env.dst, len(self.env.raw), self.sparse)


class Relay:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.returns: dict[bytes, Return] = {}
        self.held: list[Held] = []
        self.overload = Overload()

    # Forwarding

    def forward(self, k: Link, env: Envelope, frame: link.EnvelopeFrame) -> None:
        node, ref = self._node, env.ref
        if not node.config.forwards:
            raise Drop(Reason.NO_ROUTE)  # a leaf forwards nothing, and no NACK comes of it (RTE-34)
        held = Held(env, frame, k, node.now)
        if node.company is not None:
            node.company.ledger.charge(k, len(env.raw))
            waiting = sum(h.queued is None or h.queued.blocked for h in self.held)
            self.overload.count_crowd(waiting, len({h.in_link.number for h in self.held}), node.now)
            held.sparse = self.overload.on_copy(k, node.company.ledger.payer(k), node.now)
        entry = self.returns.get(ref)
        if entry is not None and env.attempt in entry.attempts:
            self._receipt(k, ref)
            raise Drop(Reason.DUPLICATE)  # RTE-4
        if env.hop == 0:
            raise Drop(Reason.NO_HOPS)  # RTE-5
        room = node.config.room("forwards")
        mine = [h for h in self.held if h.in_link is k]
        share = int((room - room % 4) * tuning.IN_LINK_SHARE)
        if not (self._make_room(held, mine, max(1, share)) and self._make_room(held, self.held, room)):
            raise Drop(Reason.FORWARD_FULL)
        if entry is not None and entry.out_newest is not None and entry.acks < entry.copies:
            if env.attempt > max(entry.attempts, default=0):
                node.routes.lost(entry.dst, entry.out_newest, taken=True)  # its sender had no proof (RTE-22)
        q = self._query(k, env)
        if node.company is not None:
            node.company.shortcuts.relaying(k, q)
        chosen = node.routes.choose(q)
        self._enter(held)
        if chosen is Verdict.HOLD:
            held.at_end = True
            self.held.append(held)
            self._receipt(k, ref)
            return
        if chosen is Verdict.ASK:
            if node.asks.wait(q, lambda _knows: self._answered(held)):
                self.held.append(held)
                self._receipt(k, ref)
                return
            chosen = node.routes.choose(q, may_ask=False)
        if not isinstance(chosen, Link):
            self._no_way(held)
        else:
            self._put(held, chosen)
            self._receipt(k, ref)

    def sheds(self, k: Link) -> bool:
        """Whether the link's PINGs and requests are dropped."""
        node = self._node
        return node.company is not None and self.overload.sheds(node.company.ledger.payer(k), node.now)

    def _receipt(self, k: Link, ref: bytes) -> None:
        if not k.floods:
            self._node.receipt(k, ref)

    def no_room(self, k: Link, env: Envelope) -> None:
        """RTE-41, ACC-23."""
        self.overload.lost(self._node.now)
        if not k.floods:
            self._node.nack(k, env.ref, env.expiry, FULL)

    def _make_room(self, new: Held, rivals: list[Held], room: int) -> bool:
        """ACC-10, ACC-11. False if the new copy is the one that is lost."""
        company = self._node.company
        if len(rivals) < room or company is None:
            return len(rivals) < room
        copies = [*rivals, new]
        lost = copies[sharing.loser([it.charged(company.ledger) for it in copies])]
        if lost is not new:
            self._give_up(lost, Reason.FORWARD_FULL)
        return lost is not new

    def share(self, k: Link) -> None:
        """Puts the copies of a link that is no longer blocked in fair order. Other frames keep their places (ACC-12)."""
        company = self._node.company
        if company is None or k.blocked:
            return
        for queue in k.queues:
            items = list(queue)
            copies = {at: it.owner.charged(company.ledger) for at, it in enumerate(items) if isinstance(it.owner, Held)}
            places = list(copies)
            for at, n in zip(places, sharing.fair_order(list(copies.values())), strict=True):
                queue[at] = items[places[n]]

    def _query(self, k: Link, env: Envelope) -> Query:
        entry = self.returns.get(env.ref)
        last = entry.out_newest if entry is not None and env.attempt > 0 else None
        return Query(env.dst, self._size(env), env.attempt, None, last, k)

    @staticmethod
    def _size(env: Envelope) -> int:
        """What the next hop has to have room for (LNK-15)."""
        return len(env.raw) + (link.FULL_TRACE if env.trace else 0)

    def new_way(self, handle: bytes) -> None:
        for held in [h for h in self.held if h.at_end and h.env.dst == handle]:
            self._answered(held)

    def _answered(self, held: Held) -> None:
        if held not in self.held or held.queued is not None:
            return
        # What neighbours answered is newer than what the attempt before came to (RTE-1).
        q = Query(held.env.dst, self._size(held.env), held.env.attempt, None, None, held.in_link)
        chosen = self._node.routes.choose(q, may_ask=False)
        if chosen is Verdict.HOLD:
            return
        if not isinstance(chosen, Link):
            self._give_up(held, Reason.NO_ROUTE)
            return
        self.held.remove(held)
        try:
            self._put(held, chosen)
        except Drop as drop:
            self._node.drop(drop.reason)
            if drop.reason is Reason.FORWARD_FULL:
                self.no_room(held.in_link, held.env)  # TAKEN was said before

    def _no_way(self, held: Held) -> None:
        """No candidate: NACK at once. What not every relay carries is too big, and hears what passes everywhere."""
        node, env = self._node, held.env
        self._unremember(held)
        if len(env.raw) > SMALL_ENVELOPE:
            node.nack(held.in_link, env.ref, env.expiry, NACK_TOO_BIG, SMALL_ENVELOPE)
            raise Drop(Reason.TOO_BIG)
        node.nack(held.in_link, env.ref, env.expiry, NACK_NO_ROUTE)
        raise Drop(Reason.NO_ROUTE)

    def _put(self, held: Held, out: Link) -> None:
        """Into the out-link's queue; the return entry stands before the copy leaves (RTE-9)."""
        env, room = held.env, self._node.config.room("forwards")
        share = int(room * tuning.BLOCKED_LINK_SHARE)
        if out.blocked and not self._make_room(held, [h for h in self.held if h.queued is out], max(1, share)):
            self._unremember(held)
            raise Drop(Reason.FORWARD_FULL)  # MEM-3: a quarter for one that takes nothing
        self._remember(held, out)
        held.queued = out
        self.held.append(held)
        company = self._node.company
        leaps = company is not None and company.hops.is_leap(env.dst, env.hop, out)
        raw = with_path(env.raw, env.attempt, env.hop if leaps else env.hop - 1)
        item = Outgoing(b"", held, lambda: self._left(held, out))
        item.frame = link.encode(link.EnvelopeFrame(raw, self._trace(held)))
        out.put(queue_of(env.class_), item)

    def _trace(self, held: Held) -> tuple[tuple[bytes, int], ...] | None:
        """Appends itself only when the envelope asks for it, and never as a ninth entry (LNK-15). Other trailers
        are not passed on (LNK-14, LNK-16), nor is a trace that nobody asked for."""
        if not held.env.trace:
            return None
        trace = held.frame.trace or ()
        if len(trace) < link.MAX_TRACE:
            ms = min(self._node.now - held.since, LONGEST_MS)
            trace += ((self._node.me.handle[:4], ms),)
        return trace

    def _enter(self, held: Held) -> Return:
        """The entry stands from a copy's arrival on, also when nothing came of that copy (RTE-9)."""
        env, number = held.env, held.in_link.number
        entry = self.returns.get(env.ref)
        if entry is None:
            if len(self.returns) >= self._node.config.room("returns"):
                del self.returns[min(self.returns, key=lambda ref: self.returns[ref].at)]
            entry = self.returns[env.ref] = Return(env.ref, env.expiry, env.dst, env.commit, number, number)
            entry.at = self._node.now
        entry.in_newest = number
        entry.attempts.add(env.attempt)
        return entry

    def _remember(self, held: Held, out: Link) -> None:
        entry = self._enter(held)
        entry.out_newest, entry.at = out.number, self._node.now
        entry.copies += 1

    def _left(self, held: Held, out: Link) -> None:
        """Handed on: the payload is forgotten (DLV-22), and no other out-link will be tried (RTE-7)."""
        self.held.remove(held)
        entry = self.returns.get(held.env.ref)
        if entry is not None:
            entry.at = self._node.now
        if self._node.company is not None:
            self._node.company.trust.copy_left(out, held.env.ref, held.env.attempt)
            self._node.company.ledger.carried(len(held.env.raw))
        if held.env.commit is not None and out.handle == held.env.dst:
            self._node.put_to(held.in_link.number, link.Passed(held.env.ref))  # LNK-19

    def run(self) -> None:
        """2 s at most; the attempt is then not remembered (RTE-6)."""
        for held in [h for h in self.held if self._node.now - h.since >= tuning.RELAY_HOLD_TIME]:
            self._give_up(held, Reason.FORWARD_FULL if held.queued else Reason.NO_ROUTE)

    def expire(self) -> None:
        """What is held ends as what comes in does (ENV-24); nothing wakes for it."""
        unix = self._node.unix
        for held in [h for h in self.held if unix is not None and unix > h.env.expiry]:
            self._let_go(held)
            self._node.drop(Reason.EXPIRED)

    def _let_go(self, held: Held) -> None:
        self.held.remove(held)
        if held.queued is not None:
            held.queued.withdraw(held)

    def _give_up(self, held: Held, reason: Reason) -> None:
        self._let_go(held)
        self._unremember(held)
        self._node.drop(reason)
        if reason is Reason.FORWARD_FULL:
            self.no_room(held.in_link, held.env)
        else:
            self._node.nack(held.in_link, held.env.ref, held.env.expiry, NACK_NO_ROUTE)

    def _unremember(self, held: Held) -> None:
        """Another copy of this attempt may be forwarded (RTE-6)."""
        entry = self.returns.get(held.env.ref)
        if entry is not None:
            entry.attempts.discard(held.env.attempt)
            entry.copies -= held.queued is not None

    def deadline(self) -> int | None:
        return min((h.since + tuning.RELAY_HOLD_TIME for h in self.held), default=None)

    def link_down(self, k: Link) -> None:
        for held in [h for h in self.held if h.queued is k]:
            self._give_up(held, Reason.NO_ROUTE)

    # The way back

    def _entry(self, ref: bytes, unknown: Reason) -> Return:
        entry = self.returns.get(ref)
        if entry is None:
            raise Drop(unknown)  # RTE-12
        return entry

    def pass_ack(self, k: Link, ref: bytes, secret: bytes, expiry: int) -> None:
        """RTE-10, RTE-11; a proof that fits teaches the way it came (RTE-21). `expiry` is what it came with."""
        entry = self._entry(ref, Reason.ACK_UNKNOWN)
        self._node.not_over(entry.expiry, self._node.config.skew)  # not the ACK's own (ENV-24)
        if entry.commit is not None and not same_secret(entry.commit, commit_of(entry.expiry, entry.dst, secret)):
            raise Drop(Reason.BAD_PROOF)
        most, alone = self._most(entry), entry.copies == 1 and not self._queued(ref)
        if entry.commit is not None:
            for held in [h for h in self.held if h.env.ref == ref]:
                self._drop_payload(held)  # DLV-23
        if entry.acks >= most:
            raise Drop(Reason.ACK_REPEAT)
        self._has_way(entry)
        entry.acks += 1
        self._node.pass_proof(entry.back(), ref, secret, expiry)
        if entry.commit is not None and entry.out_newest == k.number:  # what was not passed on teaches nothing
            self._node.routes.proven(entry.dst, k.number)
            if self._node.company is not None:
                self._node.company.trust.copy_proven(k, ref, entry.in_first)
            if alone and entry.acks == 1:  # no doubt which copy it answers
                self._node.routes.measured(entry.dst, k.number, self._node.now - entry.at)

    def _most(self, entry: Return) -> int:
        """How often an answer may pass: the copies that were forwarded, dropped for an ACK or still held (RTE-10).
        What is in a queue has been counted."""
        return entry.copies + entry.proven + sum(h.env.ref == entry.ref and h.queued is None for h in self.held)

    def _queued(self, ref: bytes) -> bool:
        return any(h.env.ref == ref and h.queued is not None for h in self.held)

    def _drop_payload(self, held: Held) -> None:
        """It counts on for the answers and its attempt stays known (RTE-10, DLV-23), but it was not handed on."""
        entry = self.returns[held.env.ref]
        self.held.remove(held)
        entry.proven += 1
        if held.queued is not None:
            held.queued.withdraw(held)
            entry.copies -= 1

    def pass_resp(self, k: Link, env: Envelope, body: RespBody) -> None:
        entry = self._entry(body.ref, Reason.RESP_UNKNOWN)
        if entry.out_newest != k.number:
            raise Drop(Reason.WRONG_LINK)
        if env.hop == 0:
            raise Drop(Reason.NO_HOPS)
        if entry.resps >= self._most(entry):
            raise Drop(Reason.ACK_REPEAT)
        self._has_way(entry)
        entry.resps += 1
        is_short = self._node.company is not None and 2 * len(self.held) > self._node.config.room("forwards")  # ACC-11
        leaps = self._node.company is not None and self._node.company.hops.is_leap_back(entry.dst, env.hop)
        self._back(entry, with_path(env.raw, env.attempt, env.hop if leaps else env.hop - 1), may_wait=not is_short)

    def pass_nack(self, k: Link, env: Envelope, body: NackBody) -> None:
        entry = self._entry(body.ref, Reason.NACK_UNKNOWN)
        if entry.out_newest != k.number:
            raise Drop(Reason.BAD_NACK)  # RTE-35
        if entry.nacks >= self._most(entry):
            raise Drop(Reason.NACK_LIMITED)
        entry.nacks += 1
        if body.code == NACK_NO_ROUTE:
            self._node.routes.lost(entry.dst, k.number, taken=False)
        self._back(entry, with_path(env.raw, 0, 8))  # a new envelope with hop 8 (RTE-13)

    def pass_passed(self, k: Link, ref: bytes) -> None:
        entry = self.returns.get(ref)
        if entry is None or entry.out_newest != k.number:
            raise Drop(Reason.RECEIPT_UNKNOWN)
        if entry.passed:
            raise Drop(Reason.RECEIPT_UNKNOWN)  # once (RTE-10)
        entry.passed = True
        for number in entry.back():
            self._node.put_to(number, link.Passed(ref))  # LNK-20

    def _has_way(self, entry: Return) -> None:
        """A lost in-link is not replaced (RTE-14)."""
        if not any(number in self._node.links for number in entry.back()):
            raise Drop(Reason.NO_ROUTE)

    def _back(self, entry: Return, raw: bytes, may_wait: bool = True) -> None:
        for number in entry.back():
            k = self._node.links.get(number)
            if k is not None and k.blocked and not may_wait:
                self._node.drop(Reason.NO_ROUTE)
            elif k is not None:
                self._node.send_answer(k, raw)

    def purge(self) -> None:
        old = [ref for ref, entry in self.returns.items() if self._node.now - entry.at >= LIFE * MS]
        for ref in old:
            del self.returns[ref]
