"""What a node does with each frame of a datagram (chapters "Link frames", "Envelope": Life)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import custody, envelope, link
from .conventions import LIFE
from .drops import Drop, Reason
from .envelope import FULL, NO_KEY, AckBody, DataBody, Envelope, NackBody, RespBody, SealBody
from .neighbour import FIRST, Link
from .twins import TWIN

if TYPE_CHECKING:
    from .node import Node


class Frames:
    def __init__(self, node: Node) -> None:
        self._node = node

    def datagram(self, k: Link, data: bytes) -> bool:
        """Frame by frame; a bad one undoes none before it (LNK-3). Whether any was used."""
        if self._node.company is not None:
            self._node.company.silence.end(k)
        items = link.split(data)
        used = not items
        for item in items:
            try:
                if isinstance(item, Drop):
                    raise item
                used |= self._frame(k, *item)
            except Drop as drop:
                self._node.drop(drop.reason)
            if k.number not in self._node.links:
                break  # its HELLO closed the link
        return used

    def _frame(self, k: Link, ftype: int, body: bytes) -> bool:
        if len(body) + 3 > self._node.config.max_frame:
            raise Drop(Reason.TOO_BIG)  # LNK-6
        try:
            frame = (link if self._node.company is None else self._node.company).parse(ftype, body)
        except Drop as drop:
            if ftype == link.HELLO and drop.reason is Reason.BAD_VERSION:
                self._node.close(k)  # LNK-10
            raise
        if isinstance(frame, link.EnvelopeFrame):
            return self._envelope(k, frame)
        if not isinstance(frame, link.Frame):
            assert self._node.company is not None  # all others do not know such types
            self._node.company.frame(k, frame)
            return True
        self._control(k, frame)
        return True

    def _control(self, k: Link, frame: link.Frame) -> None:
        node = self._node
        if isinstance(frame, link.Hello):
            self._hello(k, frame)
        elif isinstance(frame, link.Taken):
            self._taken(k, frame)
        elif isinstance(frame, link.Passed):
            if node.outbox.knows(frame.ref):
                node.outbox.on_passed(k, frame.ref)
            elif node.company is None or not node.company.trust.on_receipt(k, frame.ref):
                node.relay.pass_passed(k, frame.ref)
        elif isinstance(frame, link.ReachQuestion):
            node.asks.question(k, frame)
        elif isinstance(frame, link.ReachAnswer):
            node.asks.answer(k, frame)
        elif isinstance(frame, link.Candidates):
            # Only the first entry of each list is used (LNK-28).
            for seen in frame.candidates[:1]:
                node.meeting.seen(k, seen)
            if node.company is not None:
                node.company.own.changed()
        elif isinstance(frame, link.Ping) and not frame.reply:  # LNK-29
            if node.relay.sheds(k) or not k.pings.take(node.now):
                raise Drop(Reason.RATE_LIMITED)
            node.put(k, FIRST, link.Ping(frame.nonce, True))
            if node.punches is not None:
                node.punches.report(k)
        elif isinstance(frame, link.Ping):
            node.twins.answered(k, frame.nonce)

    def _hello(self, k: Link, hello: link.Hello) -> None:
        first = not k.greeted
        k.greet(hello)
        self._node.hear_time(k, hello)
        if hello.features & TWIN:
            self._node.twins.told(k)
        if self._node.company is not None:
            self._node.company.greeted(k, hello, first)
        self._node.outbox.schedule.link_up()

    def _taken(self, k: Link, frame: link.Taken) -> None:
        used = False
        last: Drop | None = None
        for ref in frame.refs:
            if self._node.company is not None:
                self._node.company.trust.on_receipt(k, ref)
            try:
                self._node.outbox.on_taken(k, ref)
                used = True
            except Drop as drop:
                if last is not None:
                    self._node.drop(last.reason)
                last = drop
        if last is not None:
            if not used:
                raise last
            self._node.drop(last.reason)

    # Envelopes

    def _envelope(self, k: Link, frame: link.EnvelopeFrame) -> bool:
        node = self._node
        if node.company is not None:
            node.company.carried(k.number)
        env = envelope.parse(frame.envelope)
        body = env.body
        if isinstance(body, AckBody):
            return self._ack(k, env, body)
        self._not_too_far(env)
        if isinstance(body, (RespBody, NackBody)):
            node.not_over(env.expiry, node.config.skew)  # before whom it is about (ENV-24)
        if isinstance(body, RespBody):
            if not node.answers.on_resp(env, body):
                node.relay.pass_resp(k, env, body)
        elif isinstance(body, NackBody):
            if not node.answers.on_nack(k, env, body) and not self._ends_custody(k, body):
                node.relay.pass_nack(k, env, body)
        else:
            self._copy(k, env, body, frame)
        return True

    def again(self, k: Link, env: Envelope) -> None:
        """A SEAL that has waited for its key (HYB-25)."""
        try:
            if self._node.links.get(k.number) is k:
                self._envelope(k, link.EnvelopeFrame(env.raw))
        except Drop as drop:
            self._node.drop(drop.reason)

    def _ends_custody(self, k: Link, body: NackBody) -> bool:
        company = self._node.company
        if body.code != NO_KEY or company is None or company.absent is None:
            return False
        return company.absent.keeping.on_no_key(k, body.ref)

    def _copy(self, k: Link, env: Envelope, body: SealBody | DataBody, frame: link.EnvelopeFrame) -> None:
        """A SEAL or DATA for this node or another; one dropped for lack of room is answered (RTE-41)."""
        node = self._node
        try:
            # ENV-24: the sender's and the recipient's clocks may differ; a relay gives no grace.
            if env.dst != node.me.handle:
                node.not_over(env.expiry, 0)
                node.relay.forward(k, env, frame)
            else:
                node.not_over(env.expiry, node.config.skew)  # RTE-8
                if isinstance(body, SealBody):
                    node.inbox.on_seal(k, env, body)
                else:
                    node.inbox.on_data(k, env, body)
        except Drop as drop:
            if drop.reason is Reason.FORWARD_FULL:
                node.relay.no_room(k, env)
            elif drop.reason in (Reason.OPENED_FULL, Reason.INBOX_FULL):
                node.nack(k, env.ref, env.expiry, FULL)
            raise

    def _not_too_far(self, env: Envelope) -> None:
        unix = self._node.unix
        if unix is not None and env.expiry > unix + LIFE + self._node.config.skew:
            raise Drop(Reason.EXPIRY_TOO_FAR)  # ENV-23

    def routed_ack(self, k: Link, frame: link.EnvelopeFrame) -> None:
        """An ENVELOPE inside ROUTE or REPLY (RNG-24)."""
        env = envelope.parse(frame.envelope)
        if isinstance(env.body, NackBody) and self._node.hybrid is not None:
            if not self._node.answers.on_nack(k, env, env.body):  # LET-5
                raise Drop(Reason.NACK_UNKNOWN)
            return
        if not isinstance(env.body, AckBody):
            raise Drop(Reason.UNKNOWN_FRAME)
        self._ack(k, env, env.body)

    def _ack(self, k: Link, env: Envelope, body: AckBody) -> bool:
        """A list, not a unit: each pair stands for itself. The header's expiry drops none (ENV-23 to ENV-25)."""
        used = False
        company = self._node.company
        absent = None if company is None else company.absent
        if custody.is_marked(body):  # CUS-23
            return absent is not None and absent.on_recall(k, *body.proofs[1])
        for ref, secret in body.proofs:
            try:
                probe = company is not None and company.trust.on_proof(ref, secret)
                kept = absent is not None and absent.keeping.on_proof(k, ref, secret)
                if self._node.outbox.knows(ref):
                    self._node.outbox.on_proof(k, ref, secret)  # ENV-25: its own entry alone decides
                elif not (kept or probe) or ref in self._node.relay.returns:
                    self._node.relay.pass_ack(k, ref, secret, env.expiry)
                used = True
            except Drop as drop:
                self._node.drop(drop.reason)
        return used
