"""How a message becomes an envelope: in the session if one may carry it, else as a one-shot (SES-5, SES-33)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from . import binding, content, envelope, handshake, transport
from .above import ports
from .content import Content, SealPayload
from .drops import Refused
from .hybrid.pairs import Key
from .identity import handle_of
from .memory import REQUIRE
from .message import Message, Sealed, Waits
from .sessions import Pending, Session

if TYPE_CHECKING:
    from .node import Node

SEAL_OVER = envelope.HEADER + 1 + 8 + 96 + 1 + 4  # all but the content, a sid counted in (DLV-24)
DATA_OVER = envelope.HEADER + 4 + 2 + 8 + 16


class Sealer:
    def __init__(self, node: Node) -> None:
        self._node = node

    def seal(self, m: Message) -> bool:
        """Puts a new envelope on the message. False: it is held as content until a session carries it (DLV-24)."""
        node = self._node
        if m.of_exchange:
            env, secret = self._classical(m.to, self._plain(m), m.expiry, envelope.MAX_HOP)
            return self._put(m, Sealed(env, env.ref, secret))
        if self._must_wait(m):
            return False
        plain = self._marked(m, None if node.hybrid is None else node.hybrid.current(m.to))
        session = self.carrier(m)
        if session is not None:
            return self._put(m, self._data(m, session, plain))
        if m.session_only or ports.flags_of(m.content) & ports.SESSION or self._would_downgrade(m):  # PRT-5
            return self._hold(m)
        if m.visible and not node.config.relayed:
            return self._hold(m)  # NAT-29
        if SEAL_OVER + len(plain) > envelope.SMALL_ENVELOPE:
            return self._hold(m)
        return self._put(m, self._one_shot(m, plain))

    def _must_wait(self, m: Message) -> bool:
        """Holds it if it lacks a key (HYB-9) or room in the window (FLW-7)."""
        hybrid, flow = self._node.hybrid, self._node.flow_of(m)
        until = None if hybrid is None else hybrid.holds_until(m)
        if until is not None:
            m.waits, m.due = Waits.KEY, until
            m.flight.admitted = False
            return True
        if flow is not None and not flow.admits(m):
            m.waits = Waits.WINDOW
            return True
        return False

    def _marked(self, m: Message, key: Key | None) -> bytes:
        """HYB-26."""
        plain = self._plain(m)
        if key is None or not key.reads_mark or not m.had_classical or not m.visible:
            return plain
        return bytes([plain[0] | content.MARK]) + plain[1:]

    def carrier(self, m: Message) -> Session | None:
        """The session that can carry the message now."""
        session = self._node.sessions.usable(m.to, self._node.now)
        if session is None or m.of_exchange or (m.policy == REQUIRE and not session.hybrid):
            return None
        if session.open_window() and self.opens(session, m):
            return session
        return None

    def _would_downgrade(self, m: Message) -> bool:
        """Whether a relay may have brought about that no session carries it, by a NACK or by keeping proofs (HRD-9)."""
        node = self._node
        if m.is_empty_pad:
            return False
        if node.renewals.under_way(m.to):
            return True
        session = node.sessions.usable(m.to, node.now)
        return session is not None and bool(session.unsettled) and not session.open_window()

    @staticmethod
    def _plain(m: Message) -> bytes:
        """Sealed again, or sealed after it was held: `orig` is the first half of its id in both cases (CNT-5)."""
        orig = m.id[:8] if m.id else None
        return content.encode(Content(m.content.type, True, orig, m.content.body))

    def opens(self, session: Session, m: Message) -> bool:
        """Whether its peer opens envelopes as long as the message needs."""
        return DATA_OVER + len(self._plain(m)) <= session.traits.max_env

    def _put(self, m: Message, sealed: Sealed) -> bool:
        m.sealed.append(sealed)
        m.had_classical |= not sealed.hybrid
        m.id = m.id or sealed.env.msg_id
        m.waits = Waits.NOTHING
        m.attempt = 0
        m.wants_session = False
        return True

    def _hold(self, m: Message) -> bool:
        m.wants_session |= self._node.renewals.under_way(m.to)
        m.waits = Waits.SESSION
        session = self._node.sessions.usable(m.to, self._node.now)
        if session is not None and not self.opens(session, m):
            m.flight.admitted = False  # FLW-8
        return False

    def _data(self, m: Message, session: Session, plain: bytes) -> Sealed:
        n, key = session.take_n()
        sealed = transport.seal_data(
            key,
            session.ack_root,
            session.send_dir,
            n,
            m.to,
            session.sid_out,
            plain,
            expiry=m.expiry,
            class_=m.class_,
        )
        return Sealed(sealed.env, sealed.env.ref, sealed.ack_secret, session, n)

    def deposit(self, m: Message) -> Sealed | None:
        """The same content as a one-shot that offers no session, for others to keep (CUS-3). None: its recipient has
        said that it opens less."""
        node = self._node
        key = None
        if node.hybrid is not None and node.hybrid.pairs.get(m.to).for_mail(node.now) is not None:
            key = node.hybrid.key_for_seal(m.to)  # HYB-16
        plain = self._marked(m, key)
        session = node.sessions.current(m.to)
        if session is not None and SEAL_OVER - 4 + len(plain) > session.traits.max_env:
            return None
        payload = SealPayload(node.me.sign_bit, None, node.config.traits, plain)
        ephemeral, prekey = node.entropy.secret(), node.prekeys.to_seal_to(m.to, m.expiry)
        sealed = handshake.seal(
            node.me,
            m.to,
            ephemeral,
            payload,
            expiry=m.expiry,
            class_=m.class_,
            hop=0,
            prekey=prekey,
            pair_key=None if key is None else key.secret,
            hedged=True,
        )
        return Sealed(sealed.env, sealed.env.ref, sealed.ack_secret, under=None if key is None else key.name, prekey=prekey)

    def letter(self, to: bytes, body: bytes, expiry: int) -> envelope.Envelope:
        env, _ = self._classical(to, content.encode(Content(content.PAD, True, None, body)), expiry, hop=0)
        return env

    def _classical(self, to: bytes, plain: bytes, expiry: int, hop: int) -> tuple[envelope.Envelope, bytes]:
        """A SEAL to the identity key that offers no session, and its secret (HYB-3, LET-1)."""
        node = self._node
        payload = SealPayload(node.me.sign_bit, None, node.config.traits, plain)
        ephemeral = node.entropy.secret()
        sealed = handshake.seal(node.me, to, ephemeral, payload, expiry=expiry, class_=envelope.CONTROL, hop=hop, hedged=True)
        return sealed.env, sealed.ack_secret

    def bare_pad(self, to: bytes, expiry: int) -> Sealed:
        """A request for a session that asks for no ACK, and so needs no place in the outbox (HRD-13)."""
        pad = Content(content.PAD, False, None, b"")
        m = Message(to, handle_of(to), pad, envelope.CONTROL, expiry, False)
        return self._one_shot(m, content.encode(pad))

    def _one_shot(self, m: Message, plain: bytes) -> Sealed:
        node = self._node
        offers = node.outbox.may_offer(m.to)  # SES-11
        key = None if node.hybrid is None else node.hybrid.key_for_seal(m.to)
        try:
            sealed = self._handshake(m, plain, key, offers)
        except binding.NoFreeSid:
            sealed = self._handshake(m, plain, key, offers=False)
        if sealed.sid is not None:
            node.sessions.offer(
                Pending(m.to, sealed.env.ref, m.expiry, sealed.sid, sealed.ephemeral, sealed.state, node.now, key is not None)
            )
        return Sealed(sealed.env, sealed.env.ref, sealed.ack_secret, under=None if key is None else key.name)

    def _handshake(self, m: Message, plain: bytes, key: Key | None, offers: bool) -> handshake.Sealed:
        node = self._node
        sid, choose_sid = None, None
        if offers:
            sid = binding.ZERO_SID  # until the handshake has come far enough to give one
            choose_sid = partial(binding.first_free_sid, direction=binding.INITIATOR, is_taken=node.sessions.taken_sid)
        payload = SealPayload(node.me.sign_bit, sid, node.config.traits, plain)
        ephemeral = node.entropy.secret()
        prekey = None if self.asks_for_renewal(m) else node.prekeys.to_seal_to(m.to, m.expiry)
        return handshake.seal(
            node.me,
            m.to,
            ephemeral,
            payload,
            expiry=m.expiry,
            class_=m.class_,
            prekey=prekey,
            hedged=True,
            pair_key=None if key is None else key.secret,
            choose_sid=choose_sid,
        )

    def asks_for_renewal(self, m: Message) -> bool:
        """Such a PAD goes to the identity key: the prekey may really be gone, and there is nothing to read (HRD-10)."""
        return m.is_empty_pad and self._node.renewals.under_way(m.to)


# What a SEAL with a sid, a commitment and `orig` adds to a payload.
PAYLOAD_OVER = 134


def check_length(size: int, max_env: int) -> None:
    if size > max_env - PAYLOAD_OVER:
        raise Refused("longer than an envelope both ends open")
