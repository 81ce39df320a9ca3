"""Own calls and connections, until a provider has answered (chapter "Services and grants": Calls)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..above.streams import BUSY, OVERTAKEN, STALE, Open, Reset
from ..above.strict import require
from ..conventions import earliest
from ..memory import remember
from .post import Post
from .stream import CALL, Stream
from .table import Table
from .tokens import TOKENS, Held, HeldTokens

if TYPE_CHECKING:
    from ..node import Node

ERRANDS = 512
NEXT_PROVIDER = 500  # SRV-5
OPENING = 16  # STR-19
BUSY_PAUSE = 250


@dataclass(eq=False)
class Errand:
    service: bytes
    providers: list[bytes]
    grant: bytes
    until: int
    request: bytes | None  # None for a stream
    repeatable: bool  # SRV-4
    stream: Stream | None = None
    asked: int = 0  # how many of its providers
    ask_at: int = 0
    cautious: bool = False
    may_have_run: bytes | None = None  # at this provider
    reason: str = "no answer in time"
    reply: bytes | None = None
    is_over: bool = False

    @property
    def outcome(self) -> str:
        """SRV-3."""
        if self.reply is not None:
            return "replied"
        return "refused" if self.may_have_run is None else "unknown"


class Caller:
    def __init__(self, node: Node, post: Post, table: Table) -> None:
        self._node = node
        self._post = post
        self._table = table
        self.tokens = HeldTokens(node, post)
        self._errands: list[Errand] = []
        self._busy_until: dict[bytes, int] = {}

    def begin(self, errand: Errand) -> None:
        require(len(self._errands) < ERRANDS, "the node is busy")
        self._errands.append(errand)

    def _advance(self, errand: Errand) -> None:
        if errand.stream is not None:
            self._watch(errand, errand.stream)
        if errand.is_over:
            return
        if self._node.now >= errand.until or not errand.providers:
            self._abandon(errand)
            errand.is_over = True
        elif self._seeks(errand):
            self._seek(errand)

    def _watch(self, errand: Errand, stream: Stream) -> None:
        if errand.request is not None and stream.incoming.is_whole:
            errand.reply = stream.incoming.read(CALL)
            errand.may_have_run = stream.peer
            errand.is_over = True
            stream.finish()
        elif stream.reset is not None:
            errand.stream = None
            self._on_reset(errand, stream, stream.reset)
        elif errand.request is None and stream.answered:
            stream.handed = True
            errand.is_over = True

    def _on_reset(self, errand: Errand, stream: Stream, reset: Reset) -> None:
        now = self._node.now
        errand.reason = reset.words
        has_not_run = reset.unseen
        if reset.reason == STALE:
            self.tokens.stale(stream.peer, stream.id)
            has_not_run = 64 * reset.age > 65 * (now - stream.since)  # STR-7
        elif reset.reason == OVERTAKEN:
            errand.cautious = True  # STR-10
        elif reset.reason == BUSY:
            remember(self._busy_until, stream.peer, now + BUSY_PAUSE, TOKENS)  # SRV-21
        else:
            errand.providers.remove(stream.peer)
        if not has_not_run:
            errand.may_have_run = stream.peer
            errand.is_over = not errand.repeatable  # SRV-4

    @staticmethod
    def _abandon(errand: Errand) -> None:
        if errand.stream is not None:
            errand.may_have_run = errand.stream.peer
            errand.stream.abort()
        errand.stream = None

    @staticmethod
    def _seeks(errand: Errand) -> bool:
        return errand.stream is None or (errand.repeatable and not errand.stream.arrived and len(errand.providers) > 1)

    def _seek(self, errand: Errand) -> None:
        """SRV-5."""
        now, stream = self._node.now, errand.stream
        if now >= errand.ask_at:
            errand.asked += 1
            errand.ask_at = now + NEXT_PROVIDER
        if stream is not None and now - stream.since < NEXT_PROVIDER:
            return
        for pk in errand.providers[: errand.asked]:
            if stream is not None and stream.peer == pk:
                continue
            held = self.tokens.usable(pk, must_be_fresh=len(errand.providers) > 1)
            if held is None:
                self.tokens.ask(pk)
            elif self._may_open(pk):
                self._open(errand, pk, held)
                return

    def _may_open(self, pk: bytes) -> bool:
        """STR-19."""
        opening = sum(it.peer == pk and not it.arrived for it in self._table.all())
        return opening < OPENING and self._node.now >= self._busy_until.get(pk, 0) and self._table.has_room(pk)

    def _open(self, errand: Errand, pk: bytes, held: Held) -> None:
        now = self._node.now
        self._abandon(errand)
        opening = Open(held.next_id(), errand.service, errand.request is not None, errand.until - now, errand.grant)
        stream = Stream(self._node, self._post, pk, opening, is_caller=True)
        stream.cautious = errand.cautious
        if errand.request is not None:
            stream.outgoing.unsent += errand.request
            stream.outgoing.ended = True
        self._table.add(stream)
        errand.stream = stream
        errand.ask_at = now + NEXT_PROVIDER

    def deadline(self) -> int | None:
        if any(it.stream is not None and it.stream.reset is not None for it in self._errands):
            return self._node.now
        return earliest(min(it.until, it.ask_at) if self._seeks(it) else it.until for it in self._errands)

    def run(self) -> None:
        self.tokens.review({pk for it in self._errands for pk in it.providers})
        for errand in self._errands:
            self._advance(errand)
        self._errands = [it for it in self._errands if not it.is_over]
