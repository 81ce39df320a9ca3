"""Asking holders for envelopes, and giving them those that they lack (chapter "Custody": Having it kept)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING

from . import custody, envelope, link, tuning
from .codec import AnyFrame
from .conventions import same_secret
from .custody import MAX_REFS, NOT_HERE, Check, Store, Stored
from .drops import Drop, Reason
from .envelope import AckBody, Envelope
from .memory import remember
from .neighbour import FIRST, Link
from .ring.points import distance, point
from .routing import Query

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

LIFE = 30_000
REPEATS, MOST_ASKED = 3, 8  # CUS-4
MOST = 256


@dataclass
class Round:
    """Envelopes for one recipient, by ref."""

    nonce: int
    dst: bytes
    envelopes: dict[bytes, bytes]
    found: Callable[[bytes, bytes], None]  # gets the ref and the holder's handle
    at: int
    direct: list[Link]
    unshown: set[bytes]  # by the member at the end of the way
    given: set[tuple[bytes, Link | None]] = field(default_factory=set)  # None: along the ring
    credited: set[tuple[bytes, Link]] = field(default_factory=set)  # a repeated proof earns nothing (ACC-4)


class Rounds:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._open: dict[int, Round] = {}  # by nonce

    def is_nearest(self, dst: bytes) -> bool:
        return self._company.members.position is not None and self._company.hops.next(Query(dst, 0, 0), False) is None

    def asks_leaves(self, dst: bytes) -> bool:
        """CUS-4."""
        company = self._company
        own = company.members.position
        if own is None:
            return False
        leaves = (company.view(k).position for k in company.standing.linked(company.standing.leaves) if k.handle != dst)
        has_nearer_leaf = any(at is not None and distance(at, point(dst)) < distance(own, point(dst)) for at in leaves)
        return not has_nearer_leaf or self.is_nearest(dst)

    def _direct(self, dst: bytes, is_sender: bool) -> list[Link]:
        """The holders that are not asked along the ring (CUS-4)."""
        standing = self._company.standing
        leaves = standing.leaves if self.asks_leaves(dst) else []
        homes = standing.homes if is_sender or self._company.members.small else []
        keys = leaves + homes + (self._company.ledger.debtors if is_sender else [])
        asked = [k for k in standing.linked(list(dict.fromkeys(keys))) if k.handle != dst]
        return (asked + (self._more(dst, asked) if leaves and self.is_nearest(dst) else []))[:MOST_ASKED]

    def _more(self, dst: bytes, asked: list[Link]) -> list[Link]:
        """ACC-19."""
        company = self._company
        others = {k: at for k in company.near() if (at := company.view(k).position) and k not in asked and k.handle != dst}
        return sorted(others, key=lambda k: distance(others[k], point(dst)))[: company.signs.more_holders]

    def begin(self, envelopes: list[Envelope], found: Callable[[bytes, bytes], None], is_sender: bool) -> None:
        """All envelopes have the same place."""
        dst, by_ref = envelopes[0].dst, {env.ref: env.raw for env in envelopes}
        it = Round(self._node.entropy.nonce(), dst, by_ref, found, self._node.now, [], set(by_ref))
        remember(self._open, it.nonce, it, MOST)
        self._ask_ring(it, REPEATS)
        it.direct = self._direct(dst, is_sender)
        for k in it.direct:
            self._check(it, k, tuple(it.envelopes))

    def _ask_ring(self, it: Round, repeats: int) -> None:
        refs = tuple(ref for ref in it.envelopes if ref in it.unshown)
        it.given -= {(ref, None) for ref in refs}
        self._check(it, None, refs)
        if refs and repeats and not self.is_nearest(it.dst):
            self._company.chores.soon(partial(self._ask_ring, it, repeats - 1), tuning.CHECK_INTERVAL)

    def _check(self, it: Round, via: Link | None, refs: tuple[bytes, ...]) -> None:
        for at in range(0, len(refs), MAX_REFS):
            self._send(it, via, Check(it.nonce, refs[at : at + MAX_REFS]))

    def _send(self, it: Round, via: Link | None, frame: Check | Store) -> None:
        if via is None:
            self._company.requests.send(it.dst, frame, partial(self._on_reply, it))
        else:
            self._node.put(via, FIRST, frame)

    def _on_reply(self, it: Round, k: Link, source: bytes, frame: AnyFrame) -> None:
        if isinstance(frame, link.EnvelopeFrame):
            self._node.frames.routed_ack(k, frame)
        elif not isinstance(frame, Stored):
            raise Drop(Reason.UNKNOWN_FRAME)
        elif source == it.dst:  # CUS-7
            it.unshown.clear()
            self._node.routes.answered(it.dst, k.number, 3)
            self._node.new_way(it.dst)
        elif any(other.handle == source for other in it.direct):
            it.unshown.clear()
        elif source != self._node.me.handle:  # stale lists can lead a request back to its origin
            self.on_stored(None, source, frame)

    def on_stored(self, via: Link | None, holder: bytes, frame: Stored) -> None:
        """CUS-5."""
        it = self._open.get(frame.nonce)
        if it is None or self._node.now - it.at >= LIFE or via not in (None, *it.direct) or frame.ref not in it.envelopes:
            raise Drop(Reason.RECEIPT_UNKNOWN)
        raw = it.envelopes[frame.ref]
        if same_secret(frame.proof, custody.proof_of(frame.nonce, raw)):
            if via is None:
                it.unshown.discard(frame.ref)
            elif self._node.outbox.knows(frame.ref) and (frame.ref, via) not in it.credited:
                it.credited.add((frame.ref, via))
                self._company.ledger.credit(via, len(raw))
            it.found(frame.ref, holder)
        elif frame.proof != NOT_HERE:
            raise Drop(Reason.BAD_PROOF)
        elif (frame.ref, via) not in it.given:
            it.given.add((frame.ref, via))
            self._send(it, via, Store(frame.nonce, raw))

    def forget(self, ref: bytes) -> None:
        """The envelope is proven or has expired."""
        for it in self._open.values():
            it.envelopes.pop(ref, None)

    def tell(self, env: Envelope, body: AckBody, holders: set[bytes], is_sender: bool) -> None:
        """Gives the ACK to those that a round asks, and to the holders that earlier rounds found (CUS-9)."""
        dst, ack = env.dst, link.EnvelopeFrame(envelope.encode(Envelope(body, env.expiry)))

        def send() -> None:
            self._company.requests.send(dst, ack)
            direct = self._direct(dst, is_sender)
            for k in [k for k in self._node.links.values() if k in direct or k.handle in holders]:
                self._node.put(k, FIRST, ack)

        self._company.chores.soon(send, 0 if custody.is_marked(body) else tuning.ROUND_DELAY.after_proof)
