"""What comes to this node: one-shots, data, and their proof (chapters "Session": Opening, "Delivery": Receiving)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import binding, content, handshake, transport, tuning
from .above import ports
from .admission import Admission, Arrival
from .content import Content
from .conventions import LIFE, MS, H, same_secret
from .delivered import Delivered, Key, Was
from .drops import Drop, Reason
from .envelope import NO_KEY, DataBody, Envelope, SealBody, commit_of
from .flow import notices, numbers
from .identity import handle_of
from .memory import Bucket, remember
from .neighbour import Link
from .outputs import Deliver, SessionIs
from .sessions import Session
from .window import Replayed

if TYPE_CHECKING:
    from .node import Node


@dataclass
class Due:
    """An acknowledgement that is owed once the message is safe."""

    ref: bytes
    secret: bytes
    expiry: int
    in_link: int
    sid: bytes | None = None  # of the session it came in
    n: int = 0  # and its counter there


@dataclass
class Waiting:
    sender: bytes
    id: bytes
    body: bytes
    in_session: bool
    direct: bool
    acks: list[Due]
    acknowledged: bool = False  # it is safe (DLV-15)
    silent: bool = False  # the envelope whose `ref` is its id asks for no ACK
    spent: list[tuple[bytes, int]] = field(default_factory=list)  # (sid, n) it came under
    hybrid: bool = False
    port: str | None = None
    follows: bool = False  # ORD-3
    expiry: int = 0


@dataclass
class OneShot:
    """An opened one-shot, with what acknowledges it again (SES-7)."""

    sender: bytes
    secret: bytes
    expiry: int
    opened_at: int
    acknowledged: bool = False
    useful: bool = True  # its content is used and asks for an ACK
    id: bytes = b""  # of the message it brought
    stepped: bool = False  # this node's time did since, so its expiry says nothing (SES-7)


@dataclass
class Inbox:
    node: Node
    waiting: dict[Key, Waiting] = field(default_factory=dict)
    opened: dict[bytes, OneShot] = field(default_factory=dict)  # by ref
    budget: Bucket = field(default_factory=lambda: Bucket(512, 31))  # SES-9; a link has half of it

    def __post_init__(self) -> None:
        self.delivered = Delivered(self.node.config.room("delivered"))
        self._live: dict[Key, None] = {}  # acknowledged refs, kept apart so that a stream evicts no message's id
        self._admission = Admission(self.node)
        self._checksums: dict[tuple[bytes, bytes], bytes] = {}  # by sender and `orig`

    # One-shots, in the order of SES-6

    def on_seal(self, k: Link, env: Envelope, body: SealBody) -> None:
        node, ref = self.node, env.ref
        before = self.opened.get(ref)
        if before is not None:  # acknowledged again if it was, handed out never (DLV-17)
            self._admission.check_sender(k, ref, before.sender)
            node.receipt(k, ref)
            node.answers.repeat(k, ref)
            if before.acknowledged:
                node.acknowledge([k.number], ref, before.secret, before.expiry)
            else:
                self._came_again(k, ref)
            raise Drop(Reason.ALREADY_OPENED)
        if not (k.seals.take(node.now) and self.budget.take(node.now)):
            raise Drop(Reason.SEAL_BUDGET)
        opened = self._open(k, env, body)
        self._admission.check_sender(k, ref, opened.sender)
        if not node.contacts.know(opened.sender):
            raise Drop(Reason.CONTACTS_FULL)
        payload: content.SealPayload | None = None
        try:
            payload = opened.payload()
        except Drop:
            pass  # authentic all the same: it is opened, and of no use (CNT-3)
        if payload is not None:
            node.answers.answer(k, opened, payload)
        plain = b"" if payload is None else payload.content
        arrival = Arrival(k, ref, opened.sender, plain, hybrid=opened.under is not None, in_session=False)
        due = Due(ref, opened.ack_secret, env.expiry, k.number)
        self._admission.check(arrival)
        if not self._can_remember(opened.sender):
            if not self._admission.is_of_exchange(arrival):
                raise Drop(Reason.OPENED_FULL)
            self._use(arrival, self._admission.parse(arrival), due)  # HYB-28
            return
        entry = self.opened[ref] = OneShot(opened.sender, opened.ack_secret, env.expiry, node.now)
        try:
            self._use(arrival, self._admission.parse(arrival), due)
        except Drop as drop:
            entry.useful &= drop.reason is Reason.ALREADY_DELIVERED
            raise
        finally:
            node.records.save_opened(ref, entry)  # follows the inbox record (DRV-18)

    def _open(self, k: Link, env: Envelope, body: SealBody) -> handshake.Opened:
        """One that fails leaves nothing behind (SES-10)."""
        node, hybrid = self.node, self.node.hybrid
        prekey = node.prekeys.secret(body.kid) if body.kid else None
        if body.kid and prekey is None:
            self.no_key(k, env)
            raise Drop(Reason.UNKNOWN_KID)  # PRE-6
        try:
            return handshake.open_seal(node.me, env, prekey, () if hybrid is None else hybrid.secrets_for)
        except Drop as drop:
            if hybrid is not None and isinstance(drop, handshake.Unreadable) and hybrid.withholds_no_key(k, env, drop.x_sender):
                raise
            if drop.reason is Reason.BAD_SEAL and (body.kid or hybrid is not None):
                self.no_key(k, env)  # PRE-8, HYB-2
            raise

    def _can_remember(self, sender: bytes) -> bool:
        """SES-8, FLW-6."""
        room = self.node.config.room("opened")
        reserved = 0 if self.node.contacts.is_friend(sender) else int(room * tuning.RESERVE_FOR_FRIENDS)
        mine = sum(o.sender == sender for o in self.opened.values())
        return mine < int(room * tuning.SEAL_QUOTA) and len(self.opened) < room - reserved

    # Data, in the order of SES-26

    def on_data(self, k: Link, env: Envelope, body: DataBody) -> None:
        node = self.node
        session = node.sessions.by_sid.get(body.sid)
        if session is None:
            if not node.flow.handshakes.overtook_resp(body.sid):
                self.no_key(k, env)
            raise Drop(Reason.UNKNOWN_SESSION)  # SES-31
        self._admission.check_sender(k, env.ref, session.peer)
        try:
            n = session.window.locate(body.n16)
        except Replayed as replay:
            if self._foreign(env, body, session, replay.n):
                self.no_key(k, env)
                raise Drop(Reason.UNKNOWN_SESSION) from None  # SES-31
            self._replayed(k, env, body, session, replay.n)
            raise
        except Drop:  # TooOld, TooFarAhead
            self.no_key(k, env)  # one of the two goes on from old records (SES-36)
            raise
        try:
            plain = transport.open_data(env, body, session.window.key(n), n, node.me.pk)
        except Drop:
            self.no_key(k, env)  # HRD-4
            raise
        secret = self._secret(session, n, body)
        transport.check_commit(env, body, secret)
        fills_gap = n < (session.window.top or 0)
        arrival = Arrival(k, env.ref, session.peer, plain, session.hybrid, in_session=True, fills_gap=fills_gap)
        self._admission.check(arrival)
        session.window.accept(n, node.now)
        if not session.heard:
            session.heard, session.resp = True, None  # SES-14
            if not session.initiator:
                self.node.emit(SessionIs(session.peer))
                node.renewals.shown(session, node.now)
        due = Due(env.ref, secret, env.expiry, k.number, session.sid_in, n)
        self._use(arrival, self._admission.parse(arrival), due)

    def no_key(self, k: Link, env: Envelope) -> None:
        """At most at the no-key rate on each in-link (SES-31)."""
        if k.no_keys.take(self.node.now):
            self.node.nack(k, env.ref, env.expiry, NO_KEY)

    def _foreign(self, env: Envelope, body: DataBody, session: Session, n: int) -> bool:
        """Its sender means another session of that name: the commitment is not this one's (SES-31)."""
        if body.commit is None:
            return False
        return not same_secret(body.commit, commit_of(env.expiry, env.dst, self._secret(session, n, body)))

    @staticmethod
    def _secret(session: Session, n: int, body: DataBody) -> bytes:
        return binding.data_secret(session.ack_root, 1 - session.send_dir, n, body.sealed)

    def _replayed(self, k: Link, env: Envelope, body: DataBody, session: Session, n: int) -> None:
        """Of an envelope that is known by its `ref` TAKEN again, and the ACK where its message is safe (DLV-18). Of another
        one under the same counter NO_KEY: its sender goes on from old records, and seals it again (DLV-30)."""
        acknowledged = self._acknowledged((handle_of(session.peer), env.ref))
        if acknowledged is not None:
            self.node.receipt(k, env.ref)
            self._came_again(k, env.ref)
        if body.commit is None:
            return
        if acknowledged is None:
            self.no_key(k, env)
        elif acknowledged:
            self.node.acknowledge([k.number], env.ref, self._secret(session, n, body), env.expiry)

    def _acknowledged(self, key: Key) -> bool | None:
        """Whether the envelope of that sender and `ref` was acknowledged, or is to be by now. None: it is not known."""
        waits = self.waiting.get(key)
        if waits is not None:
            return waits.acknowledged and not waits.silent
        if any(d.ref == key[1] for w in self.waiting.values() if not w.acknowledged for d in w.acks):
            return False
        return key in self._live or self.delivered.acknowledged(key)

    def _came_again(self, k: Link, ref: bytes) -> None:
        """The first ACK leaves over the in-link of the newest copy (DLV-21)."""
        for due in [due for w in self.waiting.values() if not w.acknowledged for due in w.acks if due.ref == ref]:
            due.in_link = k.number

    # Contents

    def _use(self, arrival: Arrival, c: Content, due: Due) -> None:
        k, sender = arrival.link, arrival.sender
        if c.type in (content.BYTES, ports.PORT):
            self._admission.check_protection(arrival, c)
            if ports.number_of(c) in ports.OF_THE_NODE:
                self._for_services(arrival, c, due)
            else:
                self._bytes(arrival, c, due)
            return
        self.node.receipt(k, due.ref)
        if c.type == content.READ:
            self.node.outbox.on_read(sender, c.refs)
        elif c.type == content.CANDIDATES and arrival.in_session:
            self.node.meeting.on_content(k, sender, c)  # in a one-shot it is acknowledged and no more
        is_welcome = c.type != content.PAD or self._pad(arrival, c.body)
        self._settle(due, sender, c.asks_ack and is_welcome)

    def _pad(self, arrival: Arrival, body: bytes) -> bool:
        """Whether it may be acknowledged."""
        node = self.node
        notices.hear(node.flow, arrival.sender, body)
        return node.hybrid is None or arrival.in_session or node.hybrid.on_pad(arrival.link, arrival.sender, body)

    def _for_services(self, arrival: Arrival, c: Content, due: Due) -> None:
        """Neither a frame nor a revocation does anything when it comes again, so their ids are not remembered."""
        services, sender, data = self.node.services, arrival.sender, ports.bytes_of(c)
        self.node.receipt(arrival.link, due.ref)
        self._credit(arrival, data)
        if ports.number_of(c) == ports.REVOCATIONS:
            services.rights.revoke(sender, data, lambda: self._settle(due, sender, c.asks_ack))
            return
        if c.asks_ack:
            remember(self._live, (handle_of(sender), due.ref), None, self.node.config.room("delivered"))
        self._settle(due, sender, c.asks_ack)  # PRT-3
        services.on_frame(sender, data, bool(ports.flags_of(c) & ports.SESSION))

    def _credit(self, arrival: Arrival, payload: bytes) -> None:
        """ACC-4, MRT-6."""
        node = self.node
        if node.company is not None and arrival.link.pk != arrival.sender and node.contacts.is_chosen(arrival.sender):
            node.company.ledger.credit(arrival.link, len(payload))

    def id_of(self, arrival: Arrival, c: Content) -> bytes:
        """CNT-6. Another content gets another id (HRD-7)."""
        if c.orig is None:
            return arrival.ref
        key = (arrival.sender, c.orig)
        checksum = H(c.body)[:8]
        known = self._checksums.get(key, checksum)
        remember(self._checksums, key, known, self.node.config.room("delivered"))
        return c.orig if known == checksum else numbers.following_none(H(c.orig + checksum)[:8])

    def _bytes(self, arrival: Arrival, c: Content, due: Due) -> None:
        k, sender = arrival.link, arrival.sender
        key = (handle_of(sender), self.id_of(arrival, c))
        if not arrival.in_session:
            self.opened[due.ref].id = key[1]
        waits = self.waiting.get(key)
        if waits is not None and not waits.acknowledged and len(waits.acks) >= 2:
            self._refuse(due, sender)
            raise Drop(Reason.RATE_LIMITED)  # DLV-26
        self.node.receipt(k, due.ref)
        if waits is not None and due.sid is not None:
            waits.spent.append((due.sid, due.n))
        if waits is not None and not waits.acknowledged:
            if c.asks_ack:
                waits.acks.append(due)
            else:
                self._refuse(due, sender)
            raise Drop(Reason.ALREADY_DELIVERED)
        if waits is not None or self.delivered.message(key):
            self._settle(due, sender, c.asks_ack)
            raise Drop(Reason.ALREADY_DELIVERED)
        entry = Waiting(sender, key[1], ports.bytes_of(c), arrival.in_session, k.pk == sender, [due] if c.asks_ack else [])
        door = self.node.door(ports.number_of(c))
        entry.port = None if door is None else door.name
        entry.hybrid = arrival.hybrid and not arrival.is_marked  # HYB-21
        entry.follows = numbers.follows(entry.id, due.ref)
        entry.expiry = due.expiry
        if due.sid is not None:
            entry.spent.append((due.sid, due.n))
        self.waiting[key] = entry
        self._credit(arrival, entry.body)
        if not c.asks_ack:
            self._refuse(due, sender)
        if self.node.config.durable:
            self.node.records.save_waiting(entry)
        self.node.order.arrive(entry)  # waits for no record

    def hand_over(self, w: Waiting, late: bool = False) -> None:
        self.node.emit(Deliver(w.sender, w.id, w.body, w.in_session, w.direct, w.hybrid, late, w.port))

    def _refuse(self, due: Due, sender: bytes) -> None:
        """No copy of it is acknowledged either (CNT-4, DLV-26)."""
        key = (handle_of(sender), due.ref)
        if due.sid is None and due.ref in self.opened:
            self.opened[due.ref].useful = False
        elif key in self.waiting:
            self.waiting[key].silent = True
        elif self.delivered.message(key):
            self.delivered.add(key, Was.SILENT)

    def _settle(self, due: Due, sender: bytes, asks: bool) -> None:
        """The message is safe: acknowledge over the in-link, and over the direct link too (DLV-21)."""
        if not asks:
            self._refuse(due, sender)
            return
        key = (handle_of(sender), due.ref)
        if due.sid is not None and key not in self.waiting and key not in self._live:
            self.delivered.add(key, Was.ENVELOPE)
        if due.ref in self.opened and due.sid is None:
            self.opened[due.ref].acknowledged = True
        direct = self.node.routes.direct_link(sender)
        links = [due.in_link] if direct is None else [due.in_link, direct.number]
        self.node.acknowledge(links, due.ref, due.secret, due.expiry)

    def taken(self, sender: bytes, id_: bytes) -> bool:
        w = self.waiting.get((handle_of(sender), id_))
        if w is None or w.sender != sender:
            return False
        self.safe(w)
        self._end(w)
        return True

    def safe(self, w: Waiting) -> None:
        """Taken by the application or, at a durable node, its record is durable, whichever is first (DLV-15)."""
        if not w.acknowledged:
            w.acknowledged = True
            for due in w.acks:
                self._settle(due, w.sender, True)

    def _end(self, w: Waiting) -> None:
        key = (handle_of(w.sender), w.id)
        del self.waiting[key]
        self.delivered.add(key, Was.SILENT if w.silent else Was.MESSAGE)
        self.node.records.forget_waiting(w)
        self.node.flow.shares.taken(w.sender)

    def time_stepped(self) -> None:
        for ref, one in self.opened.items():
            one.stepped = True
            self.node.records.save_opened(ref, one)

    def purge(self) -> None:
        """Opened one-shots live until expiry + SKEW; without wall time, or when that stepped, LIFE + SKEW from their
        opening (SES-7)."""
        node, skew = self.node, self.node.config.skew
        for ref, one in list(self.opened.items()):
            if node.unix is not None and not one.stepped:
                over = node.unix > one.expiry + skew
            else:
                over = node.now - one.opened_at >= (LIFE + skew) * MS
            if over:
                del self.opened[ref]
                node.records.forget_opened(ref)
