"""What a node does for those who are away, itself among them (chapter "Custody")."""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import custody, tuning
from .conventions import same_secret
from .custody import Stored
from .keeping import Keeping
from .message import DELIVERED, READ, Message, Waits
from .neighbour import Link
from .outputs import KeptBy
from .rounds import Rounds

if TYPE_CHECKING:
    from .company import Company
    from .node import Node

FIRST_AGAIN = 60_000  # CUS-12
BACK = 1_000  # CUS-12


class Absent:
    def __init__(self, node: Node, company: Company, room: int) -> None:
        self._node = node
        self._company = company
        self._rounds = Rounds(node, company)
        self.keeping = Keeping(node, company, self._rounds, room)

    def frame(self, k: Link, frame: custody.Frame) -> None:
        if isinstance(frame, Stored):
            self._rounds.on_stored(k, k.handle, frame)
        else:
            self.keeping.on_request(k, frame)

    def on_recall(self, k: Link, ref: bytes, secret: bytes) -> bool:
        """Whether a marked ACK is of use. One for an own envelope shows that this node was put back (CUS-23)."""
        found = self._node.outbox.envelope(ref)
        if found is None:
            return self.keeping.on_proof(k, ref, secret, is_recall=True)
        m, sealed = found
        if sealed is not m.deposit or not same_secret(secret, sealed.secret):
            return False
        self._node.outbox.deposit_anew(m)
        return True

    # Own messages

    def _keep(self) -> None:
        """Those that are not proven yet go to others too, a round for each place."""
        node = self._node
        places: dict[bytes, list[Message]] = {}
        for m in list(node.outbox.messages.values()):
            if m.keep_at is None or m.keep_at > node.now:
                continue
            k = None if m.last_link is None else node.links.get(m.last_link)
            patience = None if k is None or m.now is None else k.patience(len(m.now.env.raw))
            if m.deposit is None and patience is not None and m.since + patience > node.now:
                m.keep_at = m.since + patience  # CUS-3
                continue
            if m.deposit is None and (start := self._custody_from(m)) > node.now:
                m.keep_at = start
                continue
            if m.deposit is None and not node.outbox.deposit(m):
                m.keep_at = None
                continue
            places.setdefault(custody.place_of(m.handle, m.expiry), []).append(m)
        for messages in places.values():
            self._have_kept(messages)

    def _custody_from(self, m: Message) -> int:
        """When to look again at a message that a missing key or flow control keeps from the holders."""
        node = self._node
        if node.hybrid is not None and node.hybrid.keeps_from_custody(m):
            return max(m.due or 0, node.now + 1) if m.waits is Waits.KEY else node.now + FIRST_AGAIN
        return node.flow.custody_from(m)

    def _have_kept(self, messages: list[Message]) -> None:
        envelopes = [m.deposit.env for m in messages if m.deposit is not None]
        self._rounds.begin(envelopes, self._found, is_sender=True)
        for m in messages:
            m.keep_at = self._node.now + m.keep_pause
            m.keep_pause = min(2 * m.keep_pause, tuning.SENDERS_ROUND_INTERVAL.longest)

    def _found(self, ref: bytes, holder: bytes) -> None:
        """One more holder: no proof of delivery, and no state."""
        found = self._node.outbox.envelope(ref)
        if found is not None and not found[1].unreadable and holder not in found[0].holders:
            found[0].holders.add(holder)
            if found[0].visible:
                self._node.emit(KeptBy(found[0].id, len(found[0].holders)))

    def ended(self, m: Message) -> None:
        """Its holders hear of the proof."""
        if m.deposit is not None:
            self._rounds.forget(m.deposit.ref)
            if m.state in (DELIVERED, READ):
                ack = custody.ack_of(m.deposit.ref, m.deposit.secret, is_recall=False)
                self._rounds.tell(m.deposit.env, ack, m.holders, is_sender=True)

    def first_neighbour(self) -> None:
        """CUS-12."""
        self._company.chores.soon(self._come_back, BACK)
        for m in self._node.outbox.messages.values():
            if m.keeps:
                m.keep_at = max(self._node.now + BACK, m.since + tuning.CUSTODY_WAIT)
                m.keep_pause = tuning.SENDERS_ROUND_INTERVAL.first

    def _come_back(self) -> None:
        if self._node.hybrid is not None:
            self.keeping.spread_own()  # LET-1
            self._company.chores.soon(self.keeping.spread_own, FIRST_AGAIN)

    # Time

    def deadline(self) -> int | None:
        times = [self.keeping.deadline(), *(m.keep_at for m in self._node.outbox.messages.values())]
        return min((t for t in times if t is not None), default=None)

    def run(self) -> None:
        self._keep()
        self.keeping.run()
