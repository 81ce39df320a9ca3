"""Two ends that talked over relays try to meet (chapter "Routing": Introduction)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from . import candidates, content, tuning
from .candidates import Candidate
from .drops import Drop, Reason, Refused
from .identity import handle_of
from .neighbour import Link
from .outputs import Dial

if TYPE_CHECKING:
    from .node import Node

MINUTE = 60_000
REMEMBERED = 4
LIFE_S = 60


@dataclass
class Peer:
    sent_at: int | None = None
    acted_at: int | None = None
    known: tuple[Candidate, ...] = ()
    dialled: bool = False  # and its driver has not said yet what came of it (DRV-24)
    next_dial: int = 0
    pause: int = tuning.INTRODUCTION_BACK_OFF.first


class Meeting:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._peers: dict[bytes, Peer] = {}
        self.named: tuple[Candidate, ...] = ()  # the addresses the driver says this node can be dialled at
        self._seen: dict[Candidate, set[bytes]] = {}  # where neighbours see this node, and which

    def own_candidates(self) -> tuple[Candidate, ...]:
        """What the driver named, then where two different neighbours agree that they see this node (LNK-28, LNK-32)."""
        agreed = [c for c, who in self._seen.items() if len(who) >= 2 and c not in self.named]
        return (*self.named, *agreed)[: candidates.MAX_CANDIDATES]

    def name(self, named: tuple[Candidate, ...]) -> None:
        self.named = named
        if self._node.punches is not None:
            self._node.punches.own_addresses(named)

    def retract(self, is_stale: Callable[[Candidate], bool]) -> None:
        """Removes observed addresses (NAT-1, NAT-31)."""
        self._seen = {address: who for address, who in self._seen.items() if not is_stale(address)}

    def moved(self, number: int, observed: Candidate | None) -> None:
        """The input Moved (NAT-4)."""
        k = self._node.links.get(number)
        if k is None:
            raise Refused("no such link")
        if self._node.punches is not None:
            k.observed = observed
            self._node.punches.report(k)

    def check(self, socket: int, remote: Candidate, data: bytes) -> None:
        """The input Check."""
        if self._node.punches is None:
            raise Drop(Reason.REACH_UNKNOWN)
        self._node.punches.on_check((socket, remote), data)

    def seen(self, k: Link, at: Candidate) -> None:
        """What a neighbour says; the newest four addresses are remembered, in the order they were first seen."""
        if self._node.punches is not None:
            self._node.punches.observed(k, at)
        self._seen.setdefault(at, set()).add(k.pk)
        while len(self._seen) > REMEMBERED:
            del self._seen[next(iter(self._seen))]

    def _peer(self, pk: bytes) -> Peer:
        if pk not in self._peers and len(self._peers) >= self._node.config.room("contacts"):
            del self._peers[next(iter(self._peers))]
        return self._peers.setdefault(pk, Peer())

    def _met(self, pk: bytes) -> bool:
        return any(k.pk == pk for k in self._node.links.values())

    def proven_over_relay(self, pk: bytes) -> None:
        """RTE-26, and RTE-27: so it dials when it holds a list already."""
        if not self._met(pk) and not self._node.is_quiet(handle_of(pk)):
            self._send(pk)
            self._dial(pk, self._peer(pk))

    def _send(self, pk: bytes) -> None:
        node, peer = self._node, self._peer(pk)
        if node.punches is not None and node.punches.offer(pk):
            return
        own = self.own_candidates()
        if own and (peer.sent_at is None or node.now - peer.sent_at >= MINUTE) and self.send_list(pk, candidates.encode(own)):
            peer.sent_at = node.now

    def has_session(self, pk: bytes) -> bool:
        session = self._node.sessions.usable(pk, self._node.now)
        return session is not None and session.open_window()

    def send_list(self, pk: bytes, listed: bytes) -> bool:
        """Returns False if there is no usable session or no room."""
        node = self._node
        if node.unix is None or not self.has_session(pk) or node.is_quiet(handle_of(pk)):
            return False
        try:
            node.outbox.control(pk, content.CANDIDATES, listed, node.unix + LIFE_S, session_only=True)  # stale soon
        except Refused:
            return False
        return True

    def on_content(self, k: Link, pk: bytes, c: content.Content) -> None:
        if self._node.is_quiet(handle_of(pk)):
            return
        punches = self._node.punches
        if punches is None or not punches.on_list(k, pk, c.body, c.candidates):
            self.on_list(pk, c.candidates)

    def on_list(self, pk: bytes, items: tuple[Candidate, ...], reply: bool = True) -> None:
        """At most one list per peer and minute, from inside a session (RTE-31)."""
        peer = self._peer(pk)
        if self._met(pk):
            peer.known = items  # held for the time when that link is gone (RTE-27)
            return
        if peer.acted_at is not None and self._node.now - peer.acted_at < MINUTE:
            return
        peer.acted_at, peer.known = self._node.now, items  # for that peer only (RTE-30)
        if reply:
            self._send(pk)
        self._dial(pk, peer)

    def _dial(self, pk: bytes, peer: Peer) -> None:
        """Again with a proof over a relay, once 10 s, doubling to 10 min, have passed since it failed (RTE-28)."""
        if peer.known and not peer.dialled and self._node.now >= peer.next_dial:
            peer.dialled = True
            self._node.emit(Dial(pk, peer.known))

    def dial_failed(self, pk: bytes) -> None:
        peer = self._peers.get(pk)
        if peer is not None:
            peer.dialled = False
            peer.next_dial = self._node.now + peer.pause
            peer.pause = min(2 * peer.pause, tuning.INTRODUCTION_BACK_OFF.longest)

    def introduced(self, pk: bytes) -> bool:
        """Whether the two have been told of each other a moment ago."""
        if self._node.punches is not None and pk in self._node.punches.by_peer:
            return True  # NAT-21
        peer = self._peers.get(pk)
        if peer is None:
            return False
        return peer.dialled or (peer.sent_at is not None and self._node.now - peer.sent_at < MINUTE)

    def link_down(self, number: int) -> None:
        if self._node.punches is not None:
            self._node.punches.outside.link_down(number)

    def link_up(self, k: Link) -> None:
        if self._node.punches is not None:
            self._node.punches.link_up(k)
        peer = self._peers.get(k.pk)
        if peer is not None:
            peer.dialled, peer.pause, peer.next_dial = False, tuning.INTRODUCTION_BACK_OFF.first, 0
