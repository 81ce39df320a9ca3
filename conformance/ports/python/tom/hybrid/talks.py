"""The exchanges that are under way, as asker and as answerer (chapter "Hybrid encryption": The exchange)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from ..content import PAD, Content
from ..drops import Drop, Reason, Refused
from ..envelope import CONTROL
from ..identity import handle_of
from ..memory import REQUIRE
from ..message import DELIVERED, Message
from ..neighbour import MINUTE, Link
from . import exchange, pads
from .pads import Half, Whole
from .pairs import Key, unsigned

if TYPE_CHECKING:
    from ..node import Node
    from .policy import Hybrid

PAD_LIFE = 60  # HYB-3
TALKS = 256  # HYB-18
IDLE = 2_000
KEY_PAUSE = 250
OLD_QUESTION = 5_000  # HYB-28


@dataclass
class Question:
    at: int
    pads: list[Message] | None = None  # None until it is written
    half: Half | None = None


@dataclass
class Offered:
    at: int
    random: bytes
    id: bytes
    pads: list[Message]
    half: Half | None = None


@dataclass
class Talk:
    """Its three parts are independent, since two nodes may ask each other at once."""

    pk: bytes
    touched: int
    is_own: bool
    question: Question | None = None
    offered: Offered | None = None
    ciphertext: list[Message] = field(default_factory=list)
    next_key_at: int = 0


def _completes(earlier: Half | None, later: Half) -> bool:
    return earlier is not None and earlier.id == later.id and earlier.second != later.second


class Talks:
    def __init__(self, node: Node, hybrid: Hybrid) -> None:
        self._node = node
        self._hybrid = hybrid
        self._talks: dict[bytes, Talk] = {}

    def _enter(self, pk: bytes, is_own: bool) -> Talk | None:
        is_own = is_own or self._node.contacts.is_friend(pk)
        if pk not in self._talks and self._make_room(is_own):
            self._talks[pk] = Talk(pk, self._node.now, is_own)
        return self._talks.get(pk)

    def _make_room(self, is_own: bool) -> bool:
        """HYB-18."""
        strangers = [it for it in self._talks.values() if not it.is_own]
        share = min(TALKS // 2, self._node.config.room("outbox") // 8)
        if len(self._talks) < TALKS and (is_own or len(strangers) < share):
            return True
        idle = next((it for it in strangers if self._node.now - it.touched >= IDLE), None)
        if idle is not None:
            self.end(idle.pk)
        return idle is not None

    def end(self, pk: bytes) -> None:
        talk = self._talks.pop(pk, None)
        if talk is not None:
            self._close_question(talk)
            self._wipe_offer(talk)
            self._recall(talk.ciphertext)
            self._hybrid.pairs.release(pk)

    def _recall(self, messages: list[Message] | None) -> None:
        for message in messages or []:
            self._node.outbox.recall(message)

    def _write(self, pk: bytes, bodies: list[bytes], on_proof: Callable[[], None] | None = None) -> list[Message]:
        """As many as find room (HYB-3)."""
        written: list[Message] = []
        if self._node.unix is None:
            return written
        for body in bodies:
            message = Message(pk, handle_of(pk), Content(PAD, body=body), CONTROL, self._node.unix + PAD_LIFE, False)
            message.of_exchange = True
            message.on_proof = on_proof
            if self._node.outbox.offer(message):
                written.append(message)
        return written

    def _write_halves(self, pk: bytes, whole: Whole, on_proof: Callable[[], None] | None = None) -> list[Message]:
        return self._write(pk, [replace(half, reads_mark=True).encode() for half in whole.halves()], on_proof)

    def admit(self, pk: bytes, body: bytes) -> None:
        """Before the PAD is remembered (HYB-18)."""
        if body in pads.QUESTIONS:
            talk = self._enter(pk, is_own=False)
            if talk is None or self._node.now < talk.next_key_at:
                raise Drop(Reason.RATE_LIMITED)

    def on_pad(self, link: Link, pk: bytes, body: bytes) -> bool:
        """Whether this PAD of the exchange is acknowledged."""
        talk = self._talks.get(pk)
        if talk is None:
            return False
        half = pads.parse_half(body)
        if half is None:
            return self._on_question(link, talk, body)
        if half.label == pads.KEY:
            return self._on_key(talk, half)
        return self._on_ciphertext(talk, half)

    # The asker

    def ask(self, pk: bytes, is_own: bool) -> None:
        """`run` writes the question, because its cause may be a message that is just being sealed."""
        talk = self._enter(pk, is_own)
        if talk is not None:
            self._close_question(talk)
            talk.question = Question(self._node.now)
            talk.touched = self._node.now

    def _close_question(self, talk: Talk) -> None:
        if talk.question is not None:
            self._recall(talk.question.pads)
        talk.question = None

    def _question_proven(self, talk: Talk) -> None:
        self._close_question(talk)
        self._hybrid.proved_classical(talk.pk)

    def _on_key(self, talk: Talk, half: Half) -> bool:
        """HYB-6."""
        node, question = self._node, talk.question
        if question is None or node.now - question.at >= MINUTE:
            return False
        talk.touched = node.now
        if not _completes(question.half, half):
            question.half = half
            return True
        whole = pads.join(pads.KEY, question.half, half)
        keeps = self._hybrid.pairs.promises(talk.pk)
        ends = exchange.Ends(asker=node.me.pk, answerer=talk.pk)
        try:
            ciphertext, secret = exchange.encapsulate(whole, node.entropy.secret(), keeps, ends)
        except Refused:
            return False
        self._close_question(talk)
        self._recall(talk.ciphertext)
        key = self._hybrid.pairs.add(talk.pk, secret, half.keeps, half.reads_mark)
        talk.ciphertext = self._write_halves(talk.pk, ciphertext, partial(self._half_proven, talk, key))
        self._hybrid.keys_changed(talk.pk)
        return True

    def _half_proven(self, talk: Talk, key: Key) -> None:
        if [it.state for it in talk.ciphertext] == [DELIVERED, DELIVERED]:
            self._hybrid.confirm(talk.pk, key)  # HYB-10

    # The answerer

    def _on_question(self, link: Link, talk: Talk, body: bytes) -> bool:
        node = self._node
        insists = body == pads.DEMAND or node.config.hybrid == REQUIRE or self._hybrid.pairs.get(talk.pk).keys
        if link.speed and not insists:
            return True  # HYB-19
        self._wipe_offer(talk)
        random = node.entropy.kem_seed()
        key = exchange.make_key(random, self._hybrid.pairs.promises(talk.pk))
        talk.offered = Offered(node.now, random, key.id, self._write_halves(talk.pk, key))  # HYB-5
        talk.touched = node.now
        talk.next_key_at = node.now + KEY_PAUSE
        return False  # HYB-4

    def _wipe_offer(self, talk: Talk) -> None:
        if talk.offered is not None:
            self._recall(talk.offered.pads)
        talk.offered = None

    def expects_ciphertext(self, pk: bytes) -> bool:
        return any(it.offered is not None and unsigned(it.pk) == unsigned(pk) for it in self._talks.values())

    def _on_ciphertext(self, talk: Talk, half: Half) -> bool:
        """HYB-6."""
        offered = talk.offered
        if offered is None or self._node.now - offered.at >= MINUTE:
            return False
        expected = offered.id[: exchange.ID_PART] if offered.half is None else offered.half.id
        if not half.id.startswith(expected):
            return False
        if not _completes(offered.half, half):
            offered.half = half
            return True
        whole = pads.join(pads.CIPHERTEXT, offered.half, half)
        ends = exchange.Ends(asker=talk.pk, answerer=self._node.me.pk)
        secret = exchange.decapsulate(whole, offered.random, ends)
        self._wipe_offer(talk)
        key = self._hybrid.pairs.add(talk.pk, secret, half.keeps, half.reads_mark)
        self._hybrid.confirm(talk.pk, key)
        return True

    # Time

    def deadline(self) -> int | None:
        if any(it.question is not None and it.question.pads is None for it in self._talks.values()):
            return self._node.now
        return min((it.touched + MINUTE for it in self._talks.values()), default=None)

    def run(self) -> None:
        now = self._node.now
        for talk in list(self._talks.values()):
            if talk.offered is not None and now - talk.offered.at >= MINUTE:
                self._wipe_offer(talk)
            if now - talk.touched >= MINUTE:
                self.end(talk.pk)
            elif talk.question is not None:
                self._tend(talk, talk.question)

    def _tend(self, talk: Talk, question: Question) -> None:
        node = self._node
        if question.pads is None:
            body = pads.DEMAND if self._hybrid.insists(talk.pk) else pads.QUESTION
            question.pads = self._write(talk.pk, [body], partial(self._question_proven, talk))
        elif node.now - question.at >= OLD_QUESTION and 4 * len(node.outbox.messages) > 3 * node.config.room("outbox"):
            self._recall(question.pads)  # HYB-28
