"""What NACK NO_KEY does at the sender (chapter "Hardening": No downgrade)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import tuning
from .drops import Drop, Reason
from .envelope import SealBody
from .message import Message, Sealed
from .sessions import Session

if TYPE_CHECKING:
    from .node import Node


class Renewals:
    """The tables have an entry for a contact at most, and lose it with the contact."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._peers: set[bytes] = set()  # with whom a renewal is under way
        self._counted_at: dict[bytes, int] = {}  # the last NO_KEY that SES-44 counted
        self._request_at: dict[bytes, int] = {}  # when to ask again for messages that kept their envelope

    def under_way(self, peer: bytes) -> bool:
        return peer in self._peers

    def on_no_key(self, message: Message, sealed: Sealed) -> None:
        """The steps of HRD-8."""
        node, peer, body = self._node, message.to, sealed.env.body
        is_seal = isinstance(body, SealBody)
        if isinstance(body, SealBody) and body.kid == 0:
            raise Drop(Reason.BAD_NACK)  # nobody lacks their identity key
        is_urgent = False
        if not self._has_other_session(peer, sealed):
            if is_seal:
                self._start(peer)
            else:
                is_urgent = self._start_within_limit(peer, sealed)
        if node.outbox.sealer.carrier(message) is not None:
            node.outbox.seal_again(message)
            return
        self._keep_envelope(message)
        if is_seal:
            ended = node.sessions.pending.pop(sealed.ref, None)
            is_urgent = ended is not None
        if is_urgent:
            node.outbox.allow_request(peer)  # HRD-10
        self._request_at[peer] = node.outbox.request_session(message)

    def _has_other_session(self, peer: bytes, sealed: Sealed) -> bool:
        session = self._node.sessions.usable(peer, self._node.now)
        return session is not None and session is not sealed.session and session.open_window()

    def _start_within_limit(self, peer: bytes, sealed: Sealed) -> bool:
        """Whether SES-44 counts this NO_KEY for a DATA."""
        node = self._node
        last = self._counted_at.get(peer)
        if last is None or node.now - last >= tuning.RENEWAL_PAUSE:
            self._counted_at[peer] = node.now
            self._start(peer)
            return True
        if sealed.session is node.sessions.current(peer) and not self.under_way(peer):
            raise Drop(Reason.NACK_LIMITED)
        return False

    def _start(self, peer: bytes) -> None:
        self._peers.add(peer)
        in_use = self._node.sessions.usable(peer, self._node.now)
        if in_use is not None:
            in_use.refused_at = self._node.now
        for session in self._node.sessions.of(peer):
            session.dead = True

    def _keep_envelope(self, message: Message) -> None:
        """The NACK may be forged, so the envelope goes on. Its record says so, or a restart would make a SEAL of it."""
        if message.wants_session:
            return
        message.wants_session = True
        if self._node.config.durable:
            self._node.records.save_message(message)

    def resume(self) -> None:
        """After a restart, a renewal is under way with each peer that had a session or whose message waits for one (HRD-14)."""
        node = self._node
        self._peers = {message.to for message in node.outbox.messages.values() if message.wants_session}
        self._peers |= {session.peer for session in node.sessions.by_sid.values()}

    def shown(self, session: Session, since: int) -> None:
        """The peer had this session at that time or later, so an earlier NACK was wrong (FLW-33)."""
        node = self._node
        if session.refused_at is None or since <= session.refused_at or not self.under_way(session.peer):
            return
        session.refused_at = None
        session.dead = False
        self.end(session.peer)
        node.outbox.session_stands(session)

    def end(self, peer: bytes) -> None:
        """A new session is established."""
        self._peers.discard(peer)

    def forget(self, peer: bytes) -> None:
        self._peers.discard(peer)
        self._counted_at.pop(peer, None)
        self._request_at.pop(peer, None)

    def deadline(self) -> int | None:
        return min(self._request_at.values(), default=None)

    def run(self) -> None:
        """A request may have been lost, and the next NO_KEY may be an hour away."""
        outbox = self._node.outbox
        due = [peer for peer, at in self._request_at.items() if at <= self._node.now]
        for peer in due:
            del self._request_at[peer]
            waiting = [it for it in outbox.messages.values() if it.to == peer and it.wants_session]
            if waiting and self.under_way(peer):
                longest_lived = max(waiting, key=lambda it: it.expiry)
                self._request_at[peer] = outbox.request_session(longest_lived)
