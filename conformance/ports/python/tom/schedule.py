"""When a message's next copy leaves, and over which link (chapter "Delivery": Retry schedule)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import link, tuning
from .envelope import MAX_HOP, with_path
from .message import HELD, Copy, Message, Sealed, Waits
from .neighbour import Link, Outgoing, queue_of, smoothed
from .routing import Query, Verdict

if TYPE_CHECKING:
    from .node import Node

LOOK_AGAIN = 300  # DLV-29
LAST_ATTEMPT = 15
PUNCH_AGAIN = 10_000


class Schedule:
    def __init__(self, node: Node) -> None:
        self._node = node

    # Leaving

    def dispatch(self, m: Message, may_ask: bool = True) -> None:
        """Chooses the next hop anew (RTE-1) and puts the copy in its link's queue."""
        now = m.now
        if now is None:
            return
        m.due = None
        if m.barrier:
            m.waits = Waits.DISK
            return
        if self._node.hybrid is not None and self._node.hybrid.is_outdated(m, now):
            self._node.outbox.seal_again(m)  # HYB-12
            return
        if m.visible and not self._node.config.relayed:
            self._direct_only(m, now)
            return
        company = self._node.company
        last = m.tried if m.attempt else None
        taken = last in now.copies and now.copies[last].taken
        attempt = 2 if self._standby_takes_over(m, now) else m.attempt
        q = Query(m.handle, len(now.env.raw), attempt, m.to, last, taken=taken)
        if company is not None and may_ask:
            m.waits = Waits.NOTHING
            company.shortcuts.unproven(m.handle, m.attempt)
            company.hops.probe_outside(q)
        chosen = self._node.routes.choose(q, may_ask)
        if chosen is Verdict.ASK and company is not None and not company.shortcuts.may_probe(m.handle):
            chosen = self._node.routes.choose(q, may_ask=False)
        if chosen is Verdict.ASK:
            m.waits = Waits.ANSWER
            if self._node.asks.wait(q, lambda knows: self._answered(m, knows)):
                return
            chosen = self._node.routes.choose(q, may_ask=False)
        if isinstance(chosen, Link):
            self._queue(m, now, chosen)
        else:
            m.waits = Waits.LINK

    def _standby_takes_over(self, m: Message, now: Sealed) -> bool:
        """NAT-33."""
        routes = self._node.routes
        if self._node.punches is None or m.attempt != 1:
            return False
        direct = routes.direct_link(m.to)
        copy = None if direct is None else now.copies.get(direct.number)
        has_route = any(dst == m.handle and not way.failed for (dst, _), way in routes.ways.items())
        return copy is not None and not copy.taken and has_route

    def _direct_only(self, m: Message, now: Sealed) -> None:
        """NAT-29."""
        node = self._node
        direct = node.routes.direct(Query(m.handle, len(now.env.raw), m.attempt, m.to))
        if direct:
            self._queue(m, now, direct[0])
            return
        m.waits = Waits.LINK
        if node.sessions.usable(m.to, node.now) is None:
            node.outbox.ask_for_session(m)
        elif node.punches is not None:
            node.punches.offer(m.to)
        m.due = node.now + PUNCH_AGAIN

    def _answered(self, m: Message, knows: bool) -> None:
        """Hearing of a way is what brings a copy on; hearing nothing changes nothing of why it leaves (DLV-9)."""
        if m.waits is Waits.ANSWER:
            m.early = m.early or knows
            self.dispatch(m, may_ask=False)

    def _queue(self, m: Message, now: Sealed, k: Link) -> None:
        m.waits, m.queued = Waits.NOTHING, k.number
        # The wait for TAKEN begins when the link is given the copy, and goes on in its queue (DLV-8, DLV-29).
        m.look_at = self._node.now + self._wait(self._doublings(m), self._first_wait(now, k))
        # A retry differs in `path` only (DLV-7).
        frame = link.EnvelopeFrame(with_path(now.env.raw, m.attempt, MAX_HOP))
        k.put(queue_of(m.class_), Outgoing(link.encode(frame), m, lambda: self._left(m, now, k)))

    @staticmethod
    def _first_wait(now: Sealed, k: Link) -> int:
        return max(tuning.TAKEN_WAIT, k.patience(len(now.env.raw)) or int(tuning.RETRY_FACTOR * (k.round_trip or 0)))

    def _left(self, m: Message, now: Sealed, k: Link) -> None:
        m.due, m.look_at = m.look_at, None
        m.queued, m.left_at = None, self._node.now
        m.last_link = m.tried = k.number
        m.doublings, m.undoubled = self._doublings(m), m.undoubled + 1 if self._undoubled(m) else 0
        m.begun = True
        m.alone = m.sends == 0
        m.sends += 1
        now.copies[k.number] = Copy(m.attempt, self._node.now)
        m.hastened = m.early = m.renewed = False
        if flow := self._node.flow_of(m):
            flow.left(m)
        if self._node.company is not None:
            self._node.company.trust.copy_left(k, now.ref, m.attempt)

    @staticmethod
    def _undoubled(m: Message) -> bool:
        """What was due doubles the wait, and so does sealing again; what something else brought on does not (DLV-9)."""
        return m.begun and m.early and not m.renewed

    def _doublings(self, m: Message) -> int:
        """Of the waits after the copy that is to leave next."""
        return m.doublings + (m.begun and not self._undoubled(m))

    @staticmethod
    def _wait(doublings: int, base: int) -> int:
        """DLV-9, DLV-31."""
        return min(base << min(doublings, 40), tuning.LONGEST_RETRY_WAIT)

    def _still_queued(self, m: Message, now: Sealed) -> None:
        """Its link takes nothing, and perhaps another one does (DLV-29). The copy has not left: it keeps its attempt."""
        m.look_at = self._node.now + LOOK_AGAIN
        k = self._node.links.get(m.queued) if m.queued is not None else None
        if k is None or not k.blocked:
            return  # it leaves now
        if m.visible and not self._node.config.relayed:
            return  # NAT-29
        q = Query(m.handle, len(now.env.raw), m.attempt + 2, m.to, k.number)
        other = self._node.routes.choose(q, may_ask=False)
        if isinstance(other, Link) and other is not k and not other.blocked:
            k.withdraw(m)
            self._queue(m, now, other)

    # What hastens and what puts off

    def taken(self, m: Message, k: Link, copy: Copy) -> None:
        """TAKEN ends the short wait; from here on it is the proof that is waited for (DLV-8)."""
        if copy.taken:
            return
        copy.taken = True
        k.round_trip = smoothed(k.round_trip, self._node.now - copy.left_at)
        if m.last_link == k.number and m.due is not None and not m.hastened:
            way = self._node.routes.ways.get((m.handle, k.number))
            company = self._node.company
            assumed = company.signs.round_trip if company is not None and company.routes(k) and k.pk != m.to else 0
            round_trip = assumed if way is None or way.round_trip is None else way.round_trip
            base = max(tuning.PROOF_WAIT, int(tuning.RETRY_FACTOR * round_trip))
            if k.speed and m.now is not None:
                base = max(tuning.PROOF_WAIT, k.patience(len(m.now.env.raw)) or 0)
            m.due = self._node.now + self._wait(m.doublings, base)

    def speed(self, number: int, bytes_per_second: int, round_trip: int) -> None:
        """The link is slow (LNK-35), and the copies on it wait anew (DLV-44)."""
        k = self._node.links.get(number)
        if k is None:
            return
        k.speed, k.told_trip = min(max(bytes_per_second, 1), 65_535), 100 * min(-(-round_trip // 100), 65_535)
        for m in self._node.outbox.messages.values():
            if m.now is not None and m.last_link == number and m.waits is Waits.NOTHING and m.due is not None:
                m.due, m.hastened = self._node.now + (k.patience(len(m.now.env.raw)) or 0), False

    def hasten(self, m: Message, knows: bool = False) -> None:
        """Not sooner than the early retry gap after the last copy left (DLV-13), and never later than it was due. What waits
        for an answer waits no longer (DLV-28)."""
        if m.waits is Waits.ANSWER:
            self._answered(m, knows)
        elif m.due is not None:
            at = max(self._node.now, m.left_at + tuning.EARLY_RETRY_GAP)
            if at < m.due:
                m.due, m.hastened = at, True

    def at_once(self, m: Message) -> None:
        """Without the pause of DLV-13."""
        if m.is_out:
            m.due, m.hastened = self._node.now, True

    def nacked(self, m: Message, k: Link) -> None:
        """A NACK is a hint of a neighbour that may lie: it hurries no more often than there are others to try (RTE-36)."""
        others = sum(o.forwards for o in self._node.links.values() if o is not k)
        if m.undoubled < others:
            self.hasten(m)

    def new_way(self, handle: bytes) -> None:
        """DLV-12: a link to the destination, or a positive REACH!."""
        for m in self._node.outbox.to_handle(handle):
            if m.waits is Waits.LINK:
                self._look_again(m)
            else:
                self.hasten(m, knows=True)

    def link_up(self) -> None:
        """A link came up or said HELLO: something waits for one, perhaps for this one (DLV-28)."""
        for m in list(self._node.outbox.messages.values()):
            if m.waits is Waits.LINK:
                self._look_again(m)
            elif m.waits is Waits.NOTHING and m.due is not None and self._stranded(m):
                self.hasten(m)

    def _stranded(self, m: Message) -> bool:
        """Whether the link of its last copy is gone, or is of no use to it any more."""
        k = self._node.links.get(m.last_link) if m.last_link is not None else None
        return k is None or not (k.forwards or k.pk == m.to)

    def _look_again(self, m: Message) -> None:
        """It leaves now, but not sooner than the early retry gap after its last copy (DLV-13)."""
        m.early = True
        m.due = max(self._node.now, m.left_at + tuning.EARLY_RETRY_GAP) if m.sends else self._node.now
        if m.due <= self._node.now:
            self.dispatch(m)

    def link_down(self, number: int) -> None:
        """DLV-11; the loss of a first copy with its link is made good at once (DLV-13)."""
        for m in list(self._node.outbox.messages.values()):
            if m.queued == number:
                m.queued = m.look_at = None  # it goes another way at once, for the reason it had before
                self.dispatch(m)
            elif m.last_link == number and m.waits is Waits.ANSWER:
                self.hasten(m)
            elif m.last_link == number and m.waits is Waits.NOTHING and m.due is not None:
                if m.sends == 1:
                    m.early = True
                    self.advance(m)
                else:
                    self.hasten(m)
            if m.last_link == number:
                m.last_link = None  # what comes up under its number had no copy of this one

    def refused(self, m: Message, sealed: Sealed, number: int, attempt: int) -> None:
        """The link did not take a copy: lost, unless TAKEN came (DLV-11)."""
        copy = sealed.copies.get(number)
        if copy is not None and copy.attempt == attempt and not copy.taken:
            if m.now is sealed and m.last_link == number and m.attempt == attempt:
                self.hasten(m)

    # Time

    def moments(self) -> list[int]:
        return [t for m in self._node.outbox.messages.values() for t in (m.due, m.look_at) if t is not None]

    def deadline(self) -> int | None:
        return min(self.moments(), default=None)

    def run(self, by: int) -> None:
        """What fell due by then."""
        self._run_due(by)
        self._run_due(by)  # a held message that fell due hastens what asks for its session (DLV-24): due at this very moment

    def _run_due(self, by: int) -> None:
        for m in list(self._node.outbox.messages.values()):
            if m.look_at is not None and m.look_at <= by and m.now is not None:
                self._still_queued(m, m.now)
        due = [m for m in self._node.outbox.messages.values() if m.due is not None and m.due <= by]
        for m in sorted(due, key=lambda m: m.due or 0):  # in the order it became due
            if m.id not in self._node.outbox.messages:
                continue  # an earlier one has caused its recall
            if m.waits in HELD:
                self._node.outbox.seal_again(m)  # there may be a session by now; else it is asked for
            elif m.waits is Waits.LINK:
                self.dispatch(m)
            elif m.due is not None and m.due <= by:
                flow = self._node.flow_of(m)
                if flow is None or not flow.defers(m):
                    self.retry(m)

    def retry(self, m: Message) -> None:
        """The wait is over without a proof: that neighbour ranks lower (RTE-22), and the next attempt leaves."""
        k = self._node.links.get(m.last_link) if m.last_link is not None else None
        if k is not None and k.pk != m.to:
            copy = m.now.copies.get(k.number) if m.now is not None else None
            self._node.routes.lost(m.handle, k.number, taken=copy is not None and copy.taken)
        m.early = m.hastened
        if self._node.hybrid is not None:
            self._node.hybrid.repeats(m)
        self.advance(m)

    def advance(self, m: Message) -> None:
        if m.attempt < LAST_ATTEMPT:
            m.attempt += 1
            self.dispatch(m)
        else:
            self._node.outbox.seal_again(m)
