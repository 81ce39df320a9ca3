"""RESP at both ends (chapter "Session": Answer) and NACK NO_KEY, FULL, ... at the sender (chapter "Routing": NACKs)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import binding, handshake, tuning
from .content import ASKS_ACK, PAD, RespPayload, SealPayload
from .drops import Drop, Reason
from .envelope import FULL, NACK_NO_ROUTE, NO_KEY, Envelope, NackBody, RespBody, SealBody
from .handshake import Opened
from .message import Message, Sealed
from .neighbour import Link
from .outputs import SessionIs
from .sessions import LAST_N, Session

if TYPE_CHECKING:
    from .node import Node

MINUTE = 60_000


def _is_empty_pad(payload: SealPayload) -> bool:
    return payload.content in (bytes([PAD]), bytes([PAD | ASKS_ACK]))


class Answers:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._again: list[tuple[int, Session]] = []  # RESPs to be repeated, and over which links
        self._answered: dict[bytes, int] = {}  # when this peer last got a RESP
        self._renewed: dict[bytes, int] = {}  # when this peer's NO_KEY last started a renewal

    # The recipient of a SEAL

    def answer(self, k: Link, opened: Opened, payload: SealPayload) -> None:
        """A RESP over the in-link at once, one per peer and minute (SES-13)."""
        node = self._node
        if payload.sid is None or self.repeat(k, opened.env.ref):
            return
        last = self._answered.get(opened.sender)
        if last is not None and node.now - last < MINUTE and not self._worn_out(opened.sender):
            is_owed = node.config.hardened and _is_empty_pad(payload)  # HRD-11
            if not is_owed and not self._lacks_session(opened) and not self._lost_its_resp(opened.sender, payload):
                return
        if not node.sessions.room():
            return
        try:
            sid = self._own_sid(opened)
        except binding.NoFreeSid:
            return
        env, keys = handshake.answer(opened, node.entropy.ephemeral(), RespPayload(sid, node.config.traits))
        session = node.sessions.add(opened.sender, False, (sid, payload.sid), keys, payload.traits, node.now)
        if session is None:
            return
        session.resp, session.seal_ref = env.raw, opened.env.ref
        session.hybrid = opened.under is not None
        session.bound = self._binds(opened.state.ck, binding.INITIATOR, payload.sid)
        node.renewals.end(opened.sender)
        self._answered[opened.sender] = node.now
        node.records.save_session(session)
        node.send_answer(k, env.raw)
        node.outbox.session_stands(session)

    def _lacks_session(self, opened: Opened) -> bool:
        """The recent one was evicted (FLW-17), or is classical while this one is hybrid (HYB-11)."""
        session = self._node.sessions.current(opened.sender)
        if session is None:
            return self._node.config.windows
        return opened.under is not None and not session.hybrid

    def _own_sid(self, opened: Opened) -> bytes:
        node = self._node
        if node.config.hardened:
            return binding.first_free_sid(opened.state.ck, binding.RESPONDER, node.sessions.taken_sid)
        return node.outbox.sealer.draw_sid()

    def _binds(self, ck: bytes, peer_direction: int, peer_sid: bytes) -> bool:
        """HRD-2."""
        return self._node.config.hardened and peer_sid in binding.binding_ids(ck, peer_direction)

    def _lost_its_resp(self, peer: bytes, payload: SealPayload) -> bool:
        """NAT-35."""
        session = self._node.sessions.current(peer)
        is_empty_pad = _is_empty_pad(payload)
        return self._node.punches is not None and is_empty_pad and session is not None and session.resp is not None

    def _worn_out(self, peer: bytes) -> bool:
        """A fast pair may use a session up within the minute."""
        session = self._node.sessions.current(peer)
        if session is None:
            return False
        return max(session.next_n - 1, session.window.top or 0) >= LAST_N - 1_024

    def repeat(self, k: Link, ref: bytes) -> bool:
        """The same bytes whenever the SEAL comes again, until its initiator's first DATA (SES-14)."""
        for session in self._node.sessions.by_sid.values():
            if not session.initiator and session.seal_ref == ref:
                self._again.append((k.number, session))
                return True
        return False

    def flush(self) -> None:
        """A RESP leaves again unless a later frame of the same step showed that its initiator has it."""
        again, self._again = self._again, []
        for number, session in again:
            k = self._node.links.get(number)
            if k is not None and session.resp is not None:
                self._node.send_answer(k, session.resp)

    def purge(self) -> None:
        for times, lasts in ((self._answered, MINUTE), (self._renewed, tuning.RENEWAL_PAUSE)):
            for peer in [peer for peer, at in times.items() if self._node.now - at >= lasts]:
                del times[peer]

    # Its sender

    def on_resp(self, env: Envelope, body: RespBody) -> bool:
        """False where no handshake of this node is meant."""
        node = self._node
        node.outbox.give_up_handshakes()  # an ACK earlier in this datagram may have ended it (SES-39)
        pending = node.sessions.pending.get(body.ref)
        if pending is None:
            return False
        if body.sid != pending.sid or env.expiry != pending.expiry:
            raise Drop(Reason.RESP_MISMATCH)  # SES-15
        # What fails from here on is BadResp or WeakKey (SES-4).
        try:
            payload, keys = handshake.read_resp(node.me, pending.ephemeral, pending.state, body.noise)
        except Drop as drop:
            if drop.reason is Reason.BAD_CONTENT:
                del node.sessions.pending[body.ref]  # authentic, and of no use
            raise
        sids = (pending.sid, payload.sid)
        del node.sessions.pending[body.ref]
        session = node.sessions.add(pending.peer, True, sids, keys, payload.traits, node.now)
        if session is not None:
            session.seal_ref = body.ref
            session.hybrid = pending.hybrid
            session.bound = self._binds(pending.state.ck, binding.RESPONDER, payload.sid)
            node.renewals.end(pending.peer)
            node.records.save_session(session)
            node.emit(SessionIs(pending.peer))
            node.outbox.session_stands(session)
        return True

    # NACKs for envelopes of this node

    def on_nack(self, k: Link, env: Envelope, body: NackBody) -> bool:
        """Honoured only for the envelope under way, on the link its newest copy left over (RTE-37). False: not ours."""
        node = self._node
        found = node.outbox.envelope(body.ref)
        if found is None:
            if node.outbox.knows(body.ref):
                raise Drop(Reason.BAD_NACK)  # its message has ended
            return False
        m, sealed = found
        if sealed is m.deposit and body.code == NO_KEY and node.hybrid is not None and node.config.letters:
            node.hybrid.mail.unreadable(m, sealed)
            return True
        if m.now is not sealed or sealed.under_way_on != k.number:
            raise Drop(Reason.BAD_NACK)
        m.flight.nacked = True
        if body.code == NO_KEY:
            if node.hybrid is not None and node.hybrid.on_no_key(m, sealed):
                return True
            if self._was_too_old(m, sealed):
                node.outbox.seal_again(m)
            elif node.config.hardened:
                node.renewals.on_no_key(m, sealed)
            else:
                self._no_key(m, sealed)
            return True
        # NO_ROUTE, FULL, TOO_BIG: a hint (RTE-36). It changes no state and puts nothing off.
        if k.pk != m.to:
            node.routes.lost(m.handle, k.number, taken=body.code != NACK_NO_ROUTE)
        session = node.sessions.usable(m.to, node.now)
        wants_session = body.code == FULL and sealed.session is None and not m.of_exchange
        if wants_session and session is not None and session.open_window():
            node.outbox.seal_again(m)
            return True
        flow = node.flow_of(m)
        if flow is not None and wants_session:
            flow.handshakes.seal_refused(m)
        if flow is not None and body.code == FULL:
            flow.on_full(m)
        if m.last_link == k.number:
            node.outbox.schedule.nacked(m, k)
        return True

    def _was_too_old(self, m: Message, sealed: Sealed) -> bool:
        """FLW-18."""
        session = sealed.session
        if self._node.flow is None or session is None:
            return False
        return session.proven > sealed.n and self._node.outbox.sealer.carrier(m) is session

    def _no_key(self, m: Message, sealed: Sealed) -> None:
        """One renewal per peer and 10 s; within them what went in another session, or to a prekey that is no more, is
        sealed again too (SES-32, PRE-6)."""
        node, body = self._node, sealed.env.body
        kid = body.kid if isinstance(body, SealBody) else 0
        node.prekeys.refused(m.to, kid)
        last = self._renewed.get(m.to)
        renew = last is None or node.now - last >= tuning.RENEWAL_PAUSE
        if renew:
            self._renewed[m.to] = node.now
            for session in node.sessions.of(m.to):
                session.dead = True  # until a new one stands nothing is sent in any
        elif not kid and (sealed.session is None or sealed.session is node.sessions.usable(m.to, node.now)):
            raise Drop(Reason.NACK_LIMITED)
        node.outbox.seal_again(m, renew)
