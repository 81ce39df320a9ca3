"""The messages of this node's own: accepted, proven, sealed again, ended (chapter "Delivery")."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import content, link, tuning
from .content import Content
from .conventions import LIFE_MS, same_secret
from .drops import Drop, Reason, Refused
from .envelope import CONTROL, MAX_ENVELOPE, NORMAL, SMALL_ENVELOPE
from .flow.numbers import following_none
from .identity import handle_of
from .message import DELIVERED, READ, Message, Sealed, Settled, Waits
from .neighbour import Link, queue_of
from .outputs import StateIs
from .routing import Query
from .schedule import LAST_ATTEMPT, Schedule
from .sealing import Sealer, check_length
from .sessions import Session

if TYPE_CHECKING:
    from .node import Node

GIVEN_UP_AFTER = 60_000  # SES-11
BARE_PAD_LIFE = 60  # HRD-13
AROUND_PAYLOAD = 139  # DLV-45
ENVELOPES = 256  # of one message, whose proofs still count
LATE = 24 * 3_600  # a proof may come so long past expiry (DLV-4)


class Outbox:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.schedule = Schedule(node)
        self.sealer = Sealer(node)
        self.messages: dict[bytes, Message] = {}
        self._refs: dict[bytes, tuple[Message, Sealed]] = {}
        self.settled: dict[bytes, Settled] = {}  # by ref
        self._padded: dict[bytes, int] = {}  # when a PAD for this peer was sealed, or a retry instead asked for

    def to_handle(self, handle: bytes) -> list[Message]:
        return [m for m in self.messages.values() if m.handle == handle]

    def to_peer(self, pk: bytes) -> list[Message]:
        return [m for m in self.messages.values() if m.to == pk]

    # Accepting

    def send(self, m: Message) -> Message:
        """A message of the application."""
        node = self._node
        session = node.sessions.current(m.to)
        theirs = session.traits.max_env if session is not None else MAX_ENVELOPE
        check_length(len(m.content.body), min(node.config.max_env, theirs))
        self._check_links(len(m.content.body))
        if m.port is not None:
            node.doors.check_outbox(m)
        node.flow.shares.check_outbox(m)
        m.id = node.order.numbers.id_for(m)
        self.accept(m)
        node.order.numbers.written(m)
        self._to_be_kept(m)
        return m

    def _check_links(self, size: int) -> None:
        """DLV-45."""
        links, own = self._node.links.values(), self._node.config.max_frame
        if links and all(k.speed or k.longest < SMALL_ENVELOPE + 5 for k in links):
            longest = max(k.limit(own) for k in links) - AROUND_PAYLOAD
            if size > longest or longest < 1:
                raise Refused(f"its links carry at most {max(longest, 0)} bytes")

    def _to_be_kept(self, m: Message) -> None:
        company = self._node.company
        is_mail = m.visible or m.content.type == content.READ
        if is_mail and self._node.config.relayed and company is not None and company.absent is not None:
            m.keeps, m.keep_at = True, self._node.now + tuning.CUSTODY_WAIT

    def deposit(self, m: Message) -> bool:
        """The envelope that others keep; its proof settles the message like any other's (CUS-3)."""
        if self._node.unix is None or self._node.unix >= m.expiry:
            return False
        m.deposit = self.sealer.deposit(m)
        if m.deposit is None:
            m.keeps, m.keep_at = False, None
            return False
        m.deposit.kept = True
        self._refs[m.deposit.ref] = (m, m.deposit)
        needs_mark = not m.deposit.hybrid and not m.had_classical
        m.had_classical |= needs_mark
        if needs_mark and m.now is not None and m.now.hybrid:
            self.seal_again(m)  # HYB-26
        if self._node.config.durable:
            self._node.records.save_message(m)  # nothing waits for it: without it a proof is lost at most
        return True

    def deposit_anew(self, m: Message) -> None:
        """Its envelope for custody is outdated, or what kept it from having one has changed."""
        company = self._node.company
        if not m.keeps or company is None or company.absent is None:
            return
        if m.deposit is not None:
            company.absent.ended(m)
            m.sealed.insert(0, m.deposit)  # its proof still counts
            self._trim(m)
        m.deposit = None
        m.holders = set()
        m.keep_at = max(self._node.now, m.since + tuning.CUSTODY_WAIT)

    def _trim(self, m: Message) -> None:
        """A peer can cause new keys, and so new envelopes, without end."""
        while len(m.sealed) > ENVELOPES:
            self._refs.pop(m.sealed.pop(0).ref, None)

    def discard_deposits(self, m: Message) -> bool:
        """Whether it had envelopes for custody; their secrets prove nothing from now on (HRD-6)."""
        # Those from before a step of the time are among its other envelopes, and only they were made without hops.
        deposits = [sealed for sealed in m.sealed if sealed.env.hop == 0]
        if m.deposit is not None:
            deposits.append(m.deposit)
        for sealed in deposits:
            self._refs.pop(sealed.ref, None)
        m.sealed = [sealed for sealed in m.sealed if sealed.env.hop != 0]
        m.deposit = None
        return bool(deposits)

    def control(self, to: bytes, type_: int, body: bytes, expiry: int, session_only: bool = False) -> Message:
        """READ, CANDIDATES and PAD: they ask for an ACK, so that they are retried; no application sees a state."""
        class_ = NORMAL if type_ == content.READ else CONTROL
        m = Message(to, handle_of(to), Content(type_, body=body), class_, expiry, False, session_only)
        self.accept(m)
        self._to_be_kept(m)
        return m

    def notice(self, to: bytes, body: bytes, life: int) -> None:
        """A PAD that only saves time, and so is left out where there is no room."""
        unix = self._node.unix
        if unix is not None and not self._node.blocks(to):
            self.offer(Message(to, handle_of(to), Content(content.PAD, body=body), CONTROL, unix + life, False))

    def offer(self, m: Message) -> bool:
        """Whether it was accepted."""
        try:
            self.accept(m)
        except Refused:
            return False
        return True

    def recall(self, m: Message) -> None:
        """One of the protocol's own is no longer repeated."""
        if self.messages.get(m.id) is m:
            self._end(m)

    def accept(self, m: Message) -> Message:
        """Accepted when there is room for it; a refusal changes nothing."""
        room = self._node.config.room("outbox") - len(self.messages)
        if room < 1:
            raise Refused("the outbox is full")
        m.since = self._node.now
        if not self.sealer.seal(m):
            if m.session_only or room < 2:  # DLV-25: the PAD needs room too
                raise Refused("no room for what asks for a session")
            m.id = m.id or following_none(self._node.entropy.id())
        self.messages[m.id] = m
        if flow := self._node.flow_of(m):
            flow.add(m)
        self._sealed(m)
        if m.waits is Waits.SESSION:
            self.ask_for_session(m)
        return m

    def _sealed(self, m: Message) -> None:
        self._trim(m)
        if m.now is not None:
            self._refs[m.now.ref] = (m, m.now)
        if self._node.config.durable and m.is_stored:
            m.barrier.add(self._node.records.save_message(m))
        self.schedule.dispatch(m)

    def ask_for_session(self, m: Message) -> None:
        m.due = self.request_session(m)

    def request_session(self, m: Message) -> int:
        """One PAD per peer and minute, or a retry of the SEAL that offers a session already (DLV-24). Returns when to look
        again."""
        node, now = self._node, self._node.now
        again = now + tuning.SESSION_REQUEST_INTERVAL
        if node.unix is None or node.unix >= m.expiry:
            return again  # nothing is sealed that has no life left (ENV-22)
        session = node.sessions.usable(m.to, now)
        if session is not None and not self.sealer.opens(session, m):
            return again  # another would open no more
        if node.hybrid is not None and node.hybrid.holds_until(m) is not None:
            return again  # the request would be classical (HYB-12)
        offers = [self._refs[p.ref] for p in node.sessions.pending.values() if p.peer == m.to and p.ref in self._refs]
        under_way = [owner for owner, sealed in offers if owner.now is sealed]
        has_room = len(self.messages) < node.config.room("outbox")
        eager = node.flow.handshakes if has_room and not under_way else None  # FLW-34
        pause = tuning.SESSION_REQUEST_INTERVAL if eager is None else eager.pause(m.to)
        last = self._padded.get(m.to)
        if last is not None and now - last < pause:
            return last + pause
        if eager is not None:
            eager.make_room(m.to)
        if under_way:
            self.schedule.hasten(under_way[0])
        elif not self.may_offer(m.to):
            return again
        elif has_room:
            self.control(m.to, content.PAD, b"", m.expiry)
        else:
            self._send_bare_pad(m, node.unix + BARE_PAD_LIFE)
        self._padded[m.to] = now
        return again

    def take_request(self, peer: bytes) -> bool:
        """Starts the minute of DLV-35, unless it runs."""
        if peer in self._padded:
            return False
        self._padded[peer] = self._node.now
        return True

    def allow_request(self, peer: bytes) -> None:
        """The next request for a session does not wait for the minute to end (HRD-10)."""
        self._padded.pop(peer, None)

    def _send_bare_pad(self, m: Message, expiry: int) -> None:
        """Else an outbox full of messages that wait for a session would never get one (HRD-13)."""
        raw = self.sealer.bare_pad(m.to, expiry).env.raw
        chosen = self._node.routes.choose(Query(m.handle, len(raw), 0, m.to), may_ask=False)
        if isinstance(chosen, Link):
            self._node.put(chosen, queue_of(CONTROL), link.EnvelopeFrame(raw))

    def replace_lost_resp(self, peer: bytes) -> None:
        """Requests a session if there is none and no SEAL in flight offers one (NAT-34)."""
        node, last = self._node, self._padded.get(peer)
        has_asked = last is not None and node.now - last < tuning.SESSION_REQUEST_INTERVAL
        if node.unix is None or node.sessions.of(peer) or has_asked:
            return
        offers = {p.ref for p in node.sessions.pending.values() if p.peer == peer}
        in_flight = any(m.now is not None and m.now.ref in offers for m in self.messages.values())
        if not in_flight and self.may_offer(peer) and len(self.messages) < node.config.room("outbox"):
            self._padded[peer] = node.now
            self.notice(peer, b"", 60)

    # Sealing again

    def seal_again(self, m: Message) -> None:
        """A new envelope under the same id and expiry, its attempts from 0 (SES-33)."""
        node = self._node
        if m.id not in self.messages:
            return  # recalled since its caller listed it
        old = m.now
        if old is not None:
            if old.session is not None:
                old.session.settle(old.n, proven=False)
            for k in node.links.values():
                k.withdraw(m)
        m.early, m.renewed = False, True  # the wait goes on doubling, whatever made it sealed again (DLV-10)
        m.queued = m.look_at = m.due = None
        if node.unix is None:
            m.waits = Waits.CLOCK  # read back from its record: nothing is sealed without wall time (CON-11)
        elif self.sealer.seal(m):
            self._sealed(m)
        elif m.session_only:
            self._end(m)  # never as a one-shot (CNT-9), and a new list will be fresher
        elif m.waits is Waits.SESSION:
            self.ask_for_session(m)

    def prekey_known(self, pk: bytes) -> None:
        """Seals again each SEAL for this recipient that has not left yet (PRE-13)."""
        for m in list(self.messages.values()):
            if m.of_exchange or self.sealer.asks_for_renewal(m):
                continue
            if m.to == pk and m.now is not None and m.now.session is None and not m.now.copies:
                self._node.sessions.pending.pop(m.now.ref, None)
                self.seal_again(m)

    def session_stands(self, session: Session) -> None:
        """What waited for a session is sealed in it, in the order it came."""
        self._node.flow.handshakes.session_stands(session.peer)
        for m in list(self.messages.values()):
            if m.to != session.peer or m.waits is Waits.WINDOW:
                continue
            if m.waits is Waits.SESSION or (m.wants_session and self.sealer.carrier(m) is not None):
                self.seal_again(m)

    # Proof

    def knows(self, ref: bytes) -> bool:
        return ref in self._refs or ref in self.settled

    def on_proof(self, k: Link, ref: bytes, secret: bytes) -> None:
        """A pair of an ACK that names an envelope of this node (ENV-21, ENV-25)."""
        found = self._refs.get(ref)
        if found is None:
            self._late(self.settled[ref], ref, secret)
            return
        m, sealed = found
        if not same_secret(secret, sealed.secret):
            raise Drop(Reason.BAD_PROOF)
        if sealed.session is not None:
            sealed.session.settle(sealed.n, proven=True)
        if sealed.kept:  # it says nothing of ways
            self._end(m, "proof")
            return
        over_relay = k.pk != m.to
        if over_relay:
            self._node.routes.proven(m.handle, k.number)
            if m.alone and m.sends == 1 and m.last_link == k.number:
                self._node.routes.measured(m.handle, k.number, self._node.now - m.left_at)
        if flow := self._node.flow_of(m):
            flow.proven(m)
        self._end(m, "proof")
        if sealed.session is not None:
            if sealed.copies:
                self._node.renewals.shown(sealed.session, max(copy.left_at for copy in sealed.copies.values()))
            self.session_stands(sealed.session)  # its window is open again
        else:
            self._node.flow.handshakes.seal_proven(m)
        company = self._node.company
        if over_relay and company is not None:
            company.trust.copy_proven(k, ref)
            if k.number in sealed.copies:
                company.ledger.credit(k, len(sealed.env.raw))
            if m.visible:
                company.signs.proven(self._node.now - m.since, sealed.session is not None)
            if (m.visible or m.is_live) and sealed.session is not None:
                company.shortcuts.proven(m.handle, k, sealed.n)
                company.subnets.proven(m.handle, k, sealed.n)
        if m.of_exchange:
            return  # HYB-3
        if over_relay and (company is None or company.waiting.is_among_few() or sealed.session is not None):  # RNG-23
            self._node.meeting.proven_over_relay(m.to)

    def _late(self, s: Settled, ref: bytes, secret: bytes) -> None:
        if not same_secret(secret, s.secrets[ref]):
            raise Drop(Reason.BAD_PROOF)
        if s.state in (DELIVERED, READ):
            raise Drop(Reason.ACK_REPEAT)
        s.state = DELIVERED
        self._tell(s.visible, s.id, s.state)
        self._apply_read(s)

    def on_read(self, sender: bytes, ids: tuple[bytes, ...]) -> None:
        """Counts only for messages that went to its sender (CNT-8); kept where the ACK has not come yet."""
        for m in self.messages.values():
            if m.to == sender and m.id[:8] in ids:
                m.read = True
        for s in {id(s): s for s in self.settled.values() if s.to == sender and s.id[:8] in ids}.values():
            s.read = True
            self._apply_read(s)

    def _apply_read(self, s: Settled) -> None:
        if s.read and s.state == DELIVERED:
            s.state = READ
            self._tell(s.visible, s.id, READ)

    # Receipts and the end

    def move(self, m: Message, event: str) -> None:
        if m.move(event):
            self._tell(m.visible, m.id, m.state)

    def on_taken(self, k: Link, ref: bytes) -> None:
        found = self._refs.get(ref)
        if found is None:
            return  # every neighbour sends it for copies forwarded to it (LNK-21)
        m, sealed = found
        copy = sealed.copies.get(k.number)
        if copy is None or sealed.under_way_on != k.number:
            raise Drop(Reason.RECEIPT_UNKNOWN)
        self.schedule.taken(m, k, copy)
        if k.pk != m.to:
            self.move(m, "taken")

    def on_passed(self, k: Link, ref: bytes) -> None:
        found = self._refs.get(ref)
        if found is None and ref in self.settled:
            return
        if found is None or found[1].under_way_on != k.number:
            raise Drop(Reason.RECEIPT_UNKNOWN)
        self.move(found[0], "passed")

    def envelope(self, ref: bytes) -> tuple[Message, Sealed] | None:
        return self._refs.get(ref)

    def _end(self, m: Message, event: str | None = None) -> None:
        """Its payload goes; ref, secret and id stay for a late proof and for READ (DLV-4, DLV-5)."""
        if event is not None:
            self.move(m, event)
        m.waits, m.due = Waits.NOTHING, None
        for k in self._node.links.values():
            k.withdraw(m)
        self.messages.pop(m.id, None)
        if flow := self._node.flow_of(m):
            flow.remove(m)
        company = self._node.company
        if company is not None and company.absent is not None:
            company.absent.ended(m)
        envelopes = m.sealed if m.deposit is None else [*m.sealed, m.deposit]
        s = Settled(m.id, m.to, m.expiry, m.visible, m.state, m.read, {e.ref: e.secret for e in envelopes})
        for sealed in envelopes:
            self._refs.pop(sealed.ref, None)
            if sealed.session is not None:
                sealed.session.settle(sealed.n, proven=False)
            if not m.is_live:  # a stream would flush the table
                self.settled[sealed.ref] = s
        while len(self.settled) > self._node.config.room("proofs"):
            del self.settled[next(iter(self.settled))]
        if self._node.config.durable:
            self._node.records.forget_message(m)
        self._apply_read(s)
        if m.state == DELIVERED and m.on_proof is not None:
            m.on_proof()

    def _tell(self, visible: bool, id_: bytes, state: str) -> None:
        if visible:
            self._node.emit(StateIs(id_, state))

    # Time

    def new_way(self, handle: bytes) -> None:
        company = self._node.company
        if company is not None and company.absent is not None:
            company.absent.keeping.way_to(handle)
        self.schedule.new_way(handle)

    def restored(self, m: Message) -> None:
        m.since = self._node.now
        self.messages[m.id] = m
        if flow := self._node.flow_of(m):
            flow.add(m)
        self._node.contacts.know(m.to, own=True)
        if m.visible:
            self._node.contacts.sends_to(m.to)
        for sealed in m.sealed if m.deposit is None else [*m.sealed, m.deposit]:
            self._refs[sealed.ref] = (m, sealed)
        self._to_be_kept(m)

    def resume(self, m: Message) -> None:
        """After a restart it is sealed again in the first step, since relays may remember any of its attempts (SES-33), or
        waits for a session again."""
        if m.waits in (Waits.KEY, Waits.WINDOW):
            m.due = self._node.now
        elif m.waits is Waits.SESSION:
            self.ask_for_session(m)
        else:
            m.waits, m.attempt, m.due = Waits.NOTHING, LAST_ATTEMPT, self._node.now

    def clock(self) -> None:
        """There is wall time."""
        for m in list(self.messages.values()):
            if m.waits is Waits.CLOCK:
                self.seal_again(m)

    def time_stepped(self, by: int) -> None:
        """Ends move with this node's time, and what goes on is sealed again, for there to be life in it (CON-16)."""
        node, latest = self._node, self._node.longest_expiry()
        for s in {id(s): s for s in self.settled.values()}.values():
            s.expiry += by
        for m in list(self.messages.values()):
            m.expiry += by
            if latest is None or node.unix is None:
                continue
            m.expiry = min(m.expiry, latest)
            if m.deposit is not None:  # whoever keeps it goes by its old end
                m.sealed.insert(0, m.deposit)
                m.deposit, m.holders = None, set()
                m.keep_at, m.keep_pause = node.now + tuning.CUSTODY_WAIT, tuning.SENDERS_ROUND_INTERVAL.first
            if m.now is not None and node.unix < m.expiry:
                self.seal_again(m)
            elif node.config.durable:
                node.records.save_message(m)

    def end_over(self) -> None:
        """DLV-3: Expired at expiry + SKEW by this node's clock, and not before."""
        unix = self._node.unix
        self._padded = {pk: at for pk, at in self._padded.items() if self._node.now - at < tuning.SESSION_REQUEST_INTERVAL}
        if unix is None:
            for m in [m for m in self.messages.values() if self._node.now - m.since >= LIFE_MS]:
                self._end(m, "end")  # CON-13: no message lives longer
            return
        for m in [m for m in self.messages.values() if unix > m.expiry + self._node.config.skew]:
            self._end(m, "end")
        for ref in [ref for ref, s in self.settled.items() if unix > s.expiry + LATE]:
            del self.settled[ref]

    def may_offer(self, peer: bytes) -> bool:
        self.give_up_handshakes()  # one may have ended in this very step
        return self._node.sessions.may_offer(peer)

    def give_up_handshakes(self) -> None:
        """SES-11: past the SEAL's expiry + SKEW, and after 60 s those whose SEAL is no longer under way."""
        node = self._node
        after = max([GIVEN_UP_AFTER, *(12 * k.told_trip for k in node.links.values())])  # SES-39
        for ref, p in list(node.sessions.pending.items()):
            m, sealed = self._refs.get(ref, (None, None))
            gone = m is None or m.now is not sealed
            over = node.unix is not None and node.unix > p.expiry + node.config.skew
            if over or (gone and node.now - p.made >= after):
                del node.sessions.pending[ref]

    def deadline(self) -> int | None:
        """Without wall time the end comes by the monotonic clock (CON-13)."""
        if self._node.unix is not None:
            return None
        return min((m.since + LIFE_MS for m in self.messages.values()), default=None)

    def next_end(self) -> int | None:
        """The wall second at which the next message ends."""
        return min((m.expiry + self._node.config.skew + 1 for m in self.messages.values()), default=None)
