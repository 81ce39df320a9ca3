"""Which key a message gets, when it waits for one, and when a peer is asked (chapter "Hybrid encryption": Sending)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import tuning
from ..conventions import HOUR, MS, earliest
from ..drops import Refused
from ..envelope import SMALL_ENVELOPE, Envelope
from ..identity import pk_of
from ..memory import ANY, REQUIRE, remember
from ..message import Message, Sealed, Waits
from ..neighbour import MINUTE, Link
from . import pads
from .early import Early
from .mail import Mail
from .pairs import Key, Pairs
from .talks import Talks

if TYPE_CHECKING:
    from ..node import Node

PATIENCE = 5_000  # HYB-15, LET-2
SELDOM = 10 * MINUTE
OLD_KEY = tuning.PAIR_KEY_AGE // MS  # HYB-13


def _claimed(x_sender: bytes) -> bytes | None:
    try:
        return pk_of(x_sender, False)
    except Refused:
        return None


class Hybrid:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.pairs = Pairs(node)
        self._talks = Talks(node, self)
        self._early = Early(node, self._talks)
        self.mail = Mail(node, self)
        self._prepared: dict[bytes, bool] = {}  # whether the question of HYB-24 is due

    def current(self, pk: bytes) -> Key | None:
        return self.pairs.get(pk).current(self._node.now)

    def bars_classical(self, pk: bytes) -> bool:
        """HYB-11, HYB-12."""
        return self.pairs.get(pk).pinned or self.current(pk) is not None

    def _requires(self, message: Message) -> bool:
        return message.policy == REQUIRE or self.pairs.get(message.to).pinned

    def insists(self, pk: bytes) -> bool:
        if self._node.config.hybrid == REQUIRE or self.pairs.get(pk).pinned:
            return True
        return any(it.policy == REQUIRE for it in self._node.outbox.to_peer(pk))

    def has_fast_link(self) -> bool:
        return any(not it.speed and it.longest >= SMALL_ENVELOPE for it in self._node.links.values())

    def _spares_links(self) -> bool:
        """HYB-19."""
        if self._node.links:
            return not self.has_fast_link()
        return self._node.config.open is not None and self._node.config.open.roams

    # Questions

    def ask(self, pk: bytes, pause: int = MINUTE, is_own: bool = True) -> int:
        """Asks unless the last question is younger than `pause`. Returns the time of the newest."""
        pair = self.pairs.enter(pk)
        if pair.asked_at is None or self._node.now - pair.asked_at >= pause:
            pair.asked_at = self._node.now
            self._talks.ask(pk, is_own)
        return pair.asked_at

    def _ask_politely(self, pk: bytes, pause: int) -> int:
        return self.ask(pk, HOUR if self.pairs.get(pk).classical else pause)

    def ask_for_lost_key(self, pk: bytes, is_own: bool = True) -> None:
        """With the growing pause of HYB-15, since others can bring it about."""
        now = self._node.now
        pair = self.pairs.enter(pk)
        if now - pair.no_key_at >= SELDOM:
            pair.no_key_pause = tuning.QUESTION_PAUSE.first
        before = pair.asked_at
        if self.ask(pk, tuning.SILENCE_RECHECK if self._spares_links() else pair.no_key_pause, is_own) != before:
            pair.no_key_at = now
            pair.no_key_pause = min(2 * pair.no_key_pause, tuning.QUESTION_PAUSE.longest)

    def prepare(self, pk: bytes) -> None:
        """HYB-24."""
        remember(self._prepared, pk, True, self._node.config.room("contacts"))

    def link_up(self, link: Link) -> None:
        if link.pk in self._prepared:
            self._prepared[link.pk] = True
        for message in self._node.outbox.messages.values():
            if message.waits is Waits.KEY:
                message.due = self._node.now

    # Sending

    def holds_until(self, message: Message) -> int | None:
        """When to look again at a message that has to wait for a key (HYB-9)."""
        node, pk = self._node, message.to
        if self.current(pk) is not None:
            return None
        if self._requires(message):
            return (self.ask(pk) if node.links else node.now) + MINUTE
        if message.policy == ANY or message.had_classical or self._spares_links():
            return None
        is_classical = self.pairs.get(pk).classical
        if not node.links:
            return None if is_classical else node.now + MINUTE
        until = self._ask_politely(pk, MINUTE) + tuning.KEY_WAIT
        return until if node.now < until and not is_classical else None

    def key_for_seal(self, pk: bytes) -> Key | None:
        key = self.current(pk)
        if key is not None and (self._node.unix or 0) - key.created >= OLD_KEY and not self._spares_links():
            self.ask(pk, HOUR)  # HYB-13
        return key

    def keeps_from_custody(self, message: Message) -> bool:
        """HYB-16."""
        pair = self.pairs.get(message.to)
        if pair.for_mail(self._node.now) is not None:
            return False
        key = self.current(message.to)
        if key is not None and not key.confirmed:
            return True
        self.mail.want(message.to)
        return self._requires(message) or message.waits is Waits.KEY

    def is_outdated(self, message: Message, sealed: Sealed) -> bool:
        """HYB-12."""
        if message.of_exchange:
            return False
        if not sealed.hybrid:
            return self.bars_classical(message.to)
        key = self.current(message.to)
        return sealed.session is None and (key is None or key.name != sealed.under)

    def repeats(self, message: Message) -> None:
        """Silence may mean that the peer has lost its keys, or is back (HYB-9, HYB-15)."""
        if message.of_exchange or self._node.now - message.since < PATIENCE or self._spares_links():
            return
        if message.policy != ANY or self.bars_classical(message.to):
            self._ask_politely(message.to, tuning.SILENCE_RECHECK)

    def on_no_key(self, message: Message, sealed: Sealed) -> bool:
        """Whether HYB-15 has dealt with the NACK in full."""
        if message.of_exchange:
            return True
        sealed.unreadable = True
        key = self.current(message.to)
        if key is None or sealed.under != key.name:
            return False
        if not key.confirmed:
            return True
        if message.left_at < key.confirmed_at:
            self._node.outbox.schedule.at_once(message)
            return True
        message.wants_session = True
        self.ask_for_lost_key(message.to)
        return False

    # Keys come and go

    def confirm(self, pk: bytes, key: Key) -> None:
        self.pairs.confirm(pk, key)
        self.keys_changed(pk)

    def proved_classical(self, pk: bytes) -> None:
        """HYB-4."""
        asked_at = self.pairs.get(pk).asked_at
        if not self.pairs.get(pk).pinned:
            self._wipe(pk)
        pair = self.pairs.enter(pk)
        pair.classical = True
        pair.asked_at = asked_at
        self.keys_changed(pk)

    def unpin(self, pk: bytes) -> None:
        self._talks.end(pk)
        self._wipe(pk)
        self.keys_changed(pk)

    def _wipe(self, pk: bytes) -> None:
        self.pairs.forget(pk)
        for session in self._node.sessions.of(pk):
            if session.hybrid:  # else HYB-11 would prefer it to every later one
                session.dead = True
                self._node.records.save_session(session)

    def keys_changed(self, pk: bytes) -> None:
        """HYB-12."""
        outbox = self._node.outbox
        outbox.allow_request(pk)
        for message in outbox.to_peer(pk):
            self._review_deposit(message)
            sealed = message.now
            if sealed is None:
                if message.waits is not Waits.WINDOW:
                    message.due = self._node.now
            elif self.is_outdated(message, sealed):
                if sealed.unreadable:
                    self._node.sessions.pending.pop(sealed.ref, None)  # no RESP will come, and SES-38 leaves little room
                if sealed.unreadable or message.queued is not None:
                    outbox.seal_again(message)
            elif sealed.unreadable:
                outbox.schedule.at_once(message)

    def _review_deposit(self, message: Message) -> None:
        pair = self.pairs.get(message.to)
        key = pair.for_mail(self._node.now)
        if message.deposit is None or (key is not None and message.deposit.under != key.name):
            self._node.outbox.deposit_anew(message)

    # Receiving

    def secrets_for(self, x_sender: bytes) -> list[bytes]:
        """HYB-2."""
        pk = _claimed(x_sender)
        return [] if pk is None else [key.secret for key in self.pairs.get(pk).keys]

    def withholds_no_key(self, link: Link, env: Envelope, x_sender: bytes) -> bool:
        """HYB-25, LET-4."""
        pk = _claimed(x_sender)
        return pk is not None and (self._early.keep(link, env, pk) or self.mail.awaits_reply(pk))

    def admit_pad(self, pk: bytes, body: bytes) -> None:
        self._talks.admit(pk, body)
        self.mail.admit(pk, body)

    def on_pad(self, link: Link, pk: bytes, body: bytes) -> bool:
        """Whether a PAD that came in a SEAL is acknowledged."""
        if pads.is_of_exchange(body):
            return self._talks.on_pad(link, pk, body)
        self.mail.on_pad(pk, body)
        return True

    # Time

    def deadline(self) -> int | None:
        return earliest([self._talks.deadline(), self._early.deadline(), self.mail.deadline()])

    def run(self) -> None:
        for pk, is_due in list(self._prepared.items()):
            if self.current(pk) is not None or (self._node.config.hybrid == ANY and not self.insists(pk)):
                del self._prepared[pk]
            elif is_due and self.has_fast_link():
                self._prepared[pk] = False
                self._ask_politely(pk, MINUTE)
                self.mail.want(pk, PATIENCE)
        self._talks.run()
        self._early.run()
        self.mail.run()
