"""RESP at both ends (chapter "Session": Answer) and NACK NO_KEY, FULL, ... at the sender (chapter "Routing": NACKs)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import binding, handshake
from .content import ASKS_ACK, PAD, RespPayload, SealPayload
from .drops import Drop, Reason
from .envelope import FULL, NACK_NO_ROUTE, NO_KEY, Envelope, NackBody, RespBody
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

    # The recipient of a SEAL

    def answer(self, k: Link, opened: Opened, payload: SealPayload) -> None:
        """A RESP over the in-link at once, one per peer and minute (SES-13)."""
        node = self._node
        if payload.sid is None or not binding.is_binding_id(opened.state.ck, binding.INITIATOR, payload.sid):
            return  # HRD-2
        if self.repeat(k, opened.env.ref):
            return
        last = self._answered.get(opened.sender)
        if last is not None and node.now - last < MINUTE and not self._worn_out(opened.sender):
            if not _is_empty_pad(payload) and not self._lacks_session(opened):  # HRD-11
                return
        if not node.sessions.room():
            return
        try:
            sid = binding.first_free_sid(opened.state.ck, binding.RESPONDER, node.sessions.taken_sid)
        except binding.NoFreeSid:
            return
        env, keys = handshake.answer(opened, node.entropy.secret(), RespPayload(sid, node.config.traits))
        session = node.sessions.add(opened.sender, False, (sid, payload.sid), keys, payload.traits, node.now)
        if session is None:
            return
        session.resp, session.seal_ref = env.raw, opened.env.ref
        session.hybrid = opened.under is not None
        node.renewals.end(opened.sender)
        self._answered[opened.sender] = node.now
        node.records.save_session(session)
        node.send_answer(k, env.raw)
        node.outbox.session_stands(session)

    def _lacks_session(self, opened: Opened) -> bool:
        """The recent one was evicted (FLW-17), or is classical while this one is hybrid (HYB-11)."""
        session = self._node.sessions.current(opened.sender)
        if session is None:
            return True
        return opened.under is not None and not session.hybrid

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
        self._answered = {peer: at for peer, at in self._answered.items() if self._node.now - at < MINUTE}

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
        if not binding.is_binding_id(pending.state.ck, binding.RESPONDER, payload.sid):
            raise Drop(Reason.BAD_RESP)  # HRD-2
        sids = (pending.sid, payload.sid)
        del node.sessions.pending[body.ref]
        session = node.sessions.add(pending.peer, True, sids, keys, payload.traits, node.now)
        if session is not None:
            session.seal_ref = body.ref
            session.hybrid = pending.hybrid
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
        if sealed is m.deposit and body.code == NO_KEY and node.hybrid is not None:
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
            else:
                node.renewals.on_no_key(m, sealed)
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
        if session is None:
            return False
        return session.proven > sealed.n and self._node.outbox.sealer.carrier(m) is session
