"""When letters are written, and what they change (chapter "Letters")."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from .. import tuning
from ..conventions import earliest
from ..drops import Drop, Reason, Refused
from ..envelope import SealBody
from ..memory import Bucket, remember
from ..message import Message, Sealed
from ..outputs import KeptBy
from . import letters
from .letters import Letter
from .pairs import KEPT, Offer, Pair

if TYPE_CHECKING:
    from ..keeping import Keeping
    from ..node import Node
    from .policy import Hybrid

MAIL_AGAIN = 23 * 3_600  # LET-2
SECRET_LIFE = 48 * 3_600


def _letter(body: bytes) -> Letter | None:
    for label in (letters.OFFER, letters.REPLY):
        with suppress(Refused):
            return letters.parse(label, body)
    return None


class Mail:
    def __init__(self, node: Node, hybrid: Hybrid) -> None:
        self._node = node
        self._hybrid = hybrid
        self._pairs = hybrid.pairs
        self._wanted: dict[bytes, tuple[int, bool]] = {}  # when an offer is due, and whether despite a key for mail
        self._for_friends = Bucket.of(tuning.LETTER_BUDGET)
        self._for_strangers = Bucket.of(tuning.LETTER_BUDGET)

    @property
    def _keeping(self) -> Keeping | None:
        """None at a node without custody."""
        company = self._node.company
        if company is None or company.absent is None:
            return None
        return company.absent.keeping

    def _can_post(self) -> bool:
        return self._keeping is not None and self._keeping.has_room_for_own() and self._node.longest_expiry() is not None

    def _post(self, pk: bytes, letter: Letter) -> None:
        """LET-1."""
        expiry = self._node.longest_expiry()
        if self._keeping is not None and expiry is not None:
            self._keeping.hold_own(self._node.outbox.sealer.letter(pk, letter.encode(), expiry))

    def _own_prekey(self) -> int:
        prekey = self._node.prekeys.told()
        return 0 if prekey is None else prekey.created

    # Offering

    def want(self, pk: bytes, after: int = 0, despite_key: bool = False) -> None:
        if self._keeping is not None and self._pairs.get(pk).pinned and (despite_key or pk not in self._wanted):
            remember(self._wanted, pk, (self._node.now + after, despite_key), KEPT)

    def _offer(self, pk: bytes, unix: int) -> None:
        """LET-2."""
        pair = self._pairs.enter(pk)
        if not pair.pinned or not self._pairs.promises(pk):
            return
        if pair.offer is None or not pair.offer.is_open:
            pair.offer = Offer(self._node.entropy.kem_seed(), unix)
        elif unix - pair.offer.mailed < MAIL_AGAIN:
            return
        pair.offer.mailed = unix
        self._pairs.save(pair)
        self._post(pk, letters.make_offer(pair.offer.random, not pair.keys, self._own_prekey()))

    def awaits_reply(self, pk: bytes) -> bool:
        """If so, an unreadable SEAL causes a question in place of NO_KEY (LET-4)."""
        pair = self._pairs.get(pk)
        if pair.offer is None or not pair.offer.is_open or self._node.blocks(pair.pk):
            return False
        self._hybrid.prepare(pair.pk)
        return True

    def unreadable(self, message: Message, deposit: Sealed) -> None:
        """A holder says that the recipient could not read it (LET-5)."""
        node, body = self._node, deposit.env.body
        if deposit.unreadable:
            return
        deposit.unreadable = True
        message.holders.clear()
        node.emit(KeptBy(message.id, 0))
        self.want(message.to, despite_key=True)
        if isinstance(body, SealBody) and body.kid:
            chosen = node.prekeys.to_seal_to(message.to, message.expiry)
            if deposit.prekey is None or deposit.prekey != chosen:
                node.outbox.deposit_anew(message)

    # Receiving

    def admit(self, pk: bytes, body: bytes) -> None:
        """Before an offer is remembered (LET-3)."""
        letter = _letter(body)
        if self._keeping is None or letter is None or letter.label != letters.OFFER:
            return
        budget = self._for_friends if self._pairs.get(pk).written_to else self._for_strangers
        if not self._can_post() or not budget.take(self._node.now):
            raise Drop(Reason.RATE_LIMITED)

    def on_pad(self, pk: bytes, body: bytes) -> None:
        letter = _letter(body)
        if self._keeping is None or letter is None:
            return
        self._node.prekeys.give_up_before(pk, letter.prekey)  # LET-1
        try:
            if letter.label == letters.OFFER:
                self._on_offer(pk, letter)
            else:
                self._on_reply(pk, letter)
        except Refused:  # such a letter is ignored
            self._pairs.release(pk)

    def _on_offer(self, pk: bytes, offer: Letter) -> None:
        """LET-3."""
        node = self._node
        if not self._pairs.promises(pk):
            raise Refused("no promise")
        ends = letters.ends_of(offerer=pk, replier=node.me.pk)
        reply, secret = letters.make_reply(offer, node.entropy.secret(), self._own_prekey(), ends)
        is_needed = offer.no_key or self._pairs.get(pk).for_mail(node.now) is None
        key = self._pairs.add(pk, secret, offer.keeps, offer.reads_mark)
        self._post(pk, reply)
        if is_needed:
            self._hybrid.confirm(pk, key)

    def _on_reply(self, pk: bytes, reply: Letter) -> None:
        """LET-4."""
        offer = self._pairs.get(pk).offer
        if offer is None:
            return
        secret = letters.accept_reply(reply, offer.random, letters.ends_of(offerer=self._node.me.pk, replier=pk))
        key = self._pairs.add(pk, secret, reply.keeps, reply.reads_mark)
        self._hybrid.confirm(pk, key)

    # Time

    def _offers(self) -> list[tuple[Pair, Offer]]:
        return [(pair, pair.offer) for pair in self._pairs.table.values() if pair.offer is not None]

    def deadline(self) -> int | None:
        times = [self._node.moment(offer.mailed + SECRET_LIFE) for _, offer in self._offers()]
        if self._wanted and self._hybrid.has_fast_link() and self._can_post():
            times += [at for at, _ in self._wanted.values()]
        return earliest(times)

    def run(self) -> None:
        now, unix = self._node.now, self._node.unix
        if unix is None:
            return
        for pair, offer in self._offers():
            if unix >= offer.mailed + SECRET_LIFE:
                pair.offer = None
                self._pairs.save(pair)
        for pk, (at, despite_key) in list(self._wanted.items()):
            if at <= now and self._hybrid.has_fast_link() and self._can_post():
                del self._wanted[pk]
                if despite_key or self._pairs.get(pk).for_mail(now) is None:
                    self._offer(pk, unix)
