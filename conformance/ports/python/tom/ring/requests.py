"""ROUTE and REPLY (chapter "The ring": Requests)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING

from .. import custody, link, overlay
from ..audits.wire import AUDIT, Audit, Audited
from ..codec import AnyFrame
from ..drops import Drop, Reason
from ..memory import remember
from ..neighbour import FIRST, Link
from ..routing import Query
from . import points, wire
from .wire import MAX_HOP, MAX_MEMBERS, Members, Near, Reply, Route

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

LIFE, REPLIES = 5_000, 16  # RNG-25
FIND_AGAIN, FIND_REPEATS = 2_000, 4  # OVL-42
MOST = 512
ANSWERED = (wire.NEAR, overlay.FIND, custody.CHECK, custody.STORE)
OVERHEAD = 11  # of ROUTE, beyond the 5 bytes that a Query adds for ENVELOPE

Answer = Callable[[AnyFrame], None]
Listener = Callable[[Link, bytes, AnyFrame], None]  # gets the link, the handle of the node that answers, and the answer


@dataclass
class Pending:
    out_link: Link
    back: Link | Listener  # the in-link, unless the request is this node's own
    at: int
    replies: int  # how many more count


class Requests:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.pending: dict[int, Pending] = {}  # by nonce

    # Own requests

    def send(
        self,
        target: bytes,
        frame: AnyFrame,
        then: Listener = lambda *_: None,
        via: Link | None = None,
        last: int | None = None,
        hop: int = MAX_HOP,
    ) -> Link | None:
        """RNG-24. Returns the out-link, or None if the way ends here. `last` is that of the previous try."""
        company, raw = self._company, link.encode(frame)
        q = Query(target, len(raw) + OVERHEAD, 0, last=last)
        k = via or self._next(q, raw[0])
        if k is None and (company.members.position is None or isinstance(frame, Near)):
            k = next(filter(company.routes, self._node.routes.candidates(q)), None)
        if k is not None:
            nonce = company.below(1 << 32) if isinstance(frame, (Near, Audit, Audited)) else self._node.entropy.nonce()
            self._forward(k, Route(nonce, hop, target, raw), then)
        return k

    def send_around(self, avoided: Link, target: bytes, frame: Audit | Audited) -> None:
        """AUD-1, MRT-1."""
        company = self._company
        members = [k for k in company.near() if company.view(k).position and company.routes(k) and k.pk != avoided.pk]
        trusted = [k for k in members if not company.trust.is_suspect(k)]
        established = [k for k in company.trust.established() if k in trusted]
        if trusted:
            self.send(target, frame, via=company.any_of(established or trusted))

    def near(self, aim: int, via: Link | None = None, then: Callable[[], None] = lambda: None, hop: int = MAX_HOP) -> None:
        """Learns the members near a point."""

        def answered(k: Link, _source: bytes, frame: AnyFrame) -> None:
            if not isinstance(frame, Members):
                raise Drop(Reason.UNKNOWN_FRAME)
            for pk, locator in frame.members:
                self._company.members.hinted(k, pk, locator)
            then()
            self._company.changed(urgent=False)

        self.send(aim.to_bytes(8, "big"), Near(), answered, via, hop=hop)

    def find(self, handle: bytes, then: Callable[[], None]) -> None:
        """Learns a peer record (OVL-42). `then` runs after FOUND, or if the way ends here."""
        found = False

        def ask(left: int, last: int | None) -> None:
            k = None if found else self.send(handle, overlay.Find(0, handle), answered, last=last)
            if k is not None and left:
                self._company.chores.soon(partial(ask, left - 1, k.number), FIND_AGAIN)
            elif k is None and not found:
                then()

        def answered(k: Link, _source: bytes, frame: AnyFrame) -> None:
            nonlocal found
            if not isinstance(frame, overlay.Found):
                raise Drop(Reason.UNKNOWN_FRAME)
            found = True
            fault = self._company.hearsay.learn_all(k, frame.beats)
            then()
            if fault is not None:
                raise fault

        ask(FIND_REPEATS, None)

    # On the way

    def _next(self, q: Query, ftype: int) -> Link | None:
        company = self._company
        if ftype == AUDIT:
            return company.hops.next(q, False, among=company.trust.established())
        if ftype == overlay.FIND:
            owner = next((k for k in self._node.routes.direct(q) if company.bonds[k.number].near), None)
            if q.handle == self._node.me.handle or (owner and q.handle in company.beats.known):
                return None
            if owner and company.routes(owner):
                return owner
        return company.hops.next(q, ftype == overlay.FIND)

    def _forward(self, k: Link, route: Route, back: Link | Listener) -> None:
        only_first = not isinstance(back, Link) and route.frame[0] in (wire.NEAR, overlay.FIND)
        remember(self.pending, route.nonce, Pending(k, back, self._node.now, 1 if only_first else REPLIES), MOST)
        self._node.put(k, FIRST, route)
        if route.frame[0] in ANSWERED:
            self._company.silence.expect(k)

    def _remembered(self, nonce: int) -> Pending | None:
        it = self.pending.get(nonce)
        return it if it and self._node.now - it.at < LIFE else None

    def on_route(self, k: Link, route: Route) -> None:
        """RNG-24."""
        if route.hop and self._node.config.forwards and not self._remembered(route.nonce):
            out = self._next(Query(route.target, len(route.frame) + OVERHEAD, 0, in_link=k), route.frame[0])
            if out is not None:
                self._forward(out, replace(route, hop=route.hop - 1), k)
                return
        self._serve(k, route)

    def on_reply(self, k: Link, reply: Reply) -> None:
        """RNG-25."""
        it = self._remembered(reply.nonce)
        if it is None or it.out_link is not k or not it.replies:
            raise Drop(Reason.REACH_UNKNOWN)
        it.replies -= 1
        if isinstance(it.back, Link):
            self._node.put(it.back, FIRST, reply)
        else:
            it.back(k, reply.source, self._company.parse(reply.frame[0], reply.frame[3:]))

    # Where the way ends

    def _serve(self, k: Link, route: Route) -> None:
        node, company = self._node, self._company

        def answer(frame: AnyFrame) -> None:
            node.put(k, FIRST, Reply(route.nonce, route.hop, node.me.handle, link.encode(frame)))

        frame = company.parse(route.frame[0], route.frame[3:])
        if isinstance(frame, Near):
            answer(self._members(points.point(route.target)))
        elif isinstance(frame, overlay.Find):
            answer(company.hearsay.found(frame))
        elif isinstance(frame, overlay.Keep):
            company.hearsay.learn(k, frame.beat)
        elif isinstance(frame, (custody.Check, custody.Store)) and company.absent is not None:
            company.absent.keeping.on_request(k, frame, answer)
        elif isinstance(frame, link.EnvelopeFrame):
            node.frames.routed_ack(k, frame)
        elif isinstance(frame, Audit):
            company.validator.on_order(k, route.target, frame)
        elif isinstance(frame, Audited):
            company.orders.on_verdict(k, frame)
        else:
            raise Drop(Reason.UNKNOWN_FRAME)

    def _members(self, target: int) -> Members:
        company, own = self._company, self._company.members
        views = {k.pk: company.view(k) for k in company.near() if not company.trust.is_suspect(k)}
        known = {view.position: (pk, view.locator) for pk, view in views.items() if view.position}
        if own.position:
            known[own.position] = self._node.me.pk, own.locator
        return Members(tuple(known[it] for it in points.nearest(target, known)[:MAX_MEMBERS]))
