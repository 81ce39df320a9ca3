"""What keeps an OPEN from running twice (chapter "Streams": Tokens)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from ..above.streams import Ask, Token
from ..conventions import MS, H, le, un_le
from ..memory import remember
from ..message import Message
from .post import Post

if TYPE_CHECKING:
    from ..node import Node

TOKENS = 1_024
IDS = 2**64
COUNTS = 2**32  # STR-5
BEHIND = 1_024  # STR-6
FRESH = 2_000  # SRV-5
STEP = 3  # seconds (STR-17)


@dataclass
class Given:
    nonce: bytes
    token: bytes
    seen: set[int] = field(default_factory=set)

    def _count(self, id_: bytes) -> int:
        return (un_le(id_) - un_le(self.token)) % IDS

    def fits(self, id_: bytes) -> bool:
        return self._count(id_) < COUNTS

    def spend(self, id_: bytes) -> bool:
        """Whether its n was new (STR-6)."""
        n = self._count(id_)
        if not self.fits(id_) or n in self.seen or n <= max(self.seen, default=0) - BEHIND:
            return False
        self.seen = {it for it in self.seen if it > n - BEHIND}
        self.seen.add(n)
        return True


class GivenTokens:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.by_caller: dict[bytes, Given] = {}
        self._changed_at = node.now

    @property
    def age(self) -> int:
        return min(self._node.now - self._changed_at, 2**32 - 1)

    def answer(self, pk: bytes, ask: Ask, with_streams: set[bytes]) -> Token:
        """STR-4."""
        given = self.by_caller.get(pk)
        if given is None or given.nonce != ask.nonce:
            if given is not None or len(self.by_caller) >= TOKENS:
                self._changed_at = self._node.now
            given = Given(ask.nonce, self._node.entropy.id()[:8])
        remember(self.by_caller, pk, given, TOKENS, with_streams)
        return Token(given.nonce, given.token)


@dataclass
class Held:
    nonce: bytes
    token: bytes | None = None
    count: int = 0
    fresh_until: int = 0
    next_ask_at: int = 0

    def next_id(self) -> bytes:
        """STR-5."""
        id_ = le((un_le(self.token or b"") + self.count) % IDS, 8)
        self.count += 1
        return id_


class HeldTokens:
    def __init__(self, node: Node, post: Post) -> None:
        self._node = node
        self._post = post
        self.by_provider: dict[bytes, Held] = {}
        self._asks: dict[bytes, Message] = {}  # under way, so the outbox bounds them
        self._offset = 0  # of wall time from the monotonic clock

    def usable(self, pk: bytes, must_be_fresh: bool) -> Held | None:
        held = self.by_provider.get(pk)
        if held is None or held.token is None or held.count >= COUNTS:
            return None
        return None if must_be_fresh and self._node.now >= held.fresh_until else held

    def ask(self, pk: bytes) -> None:
        """STR-3."""
        node = self._node
        held = self.by_provider.get(pk)
        if held is None or held.count >= COUNTS:
            held = Held(H(node.entropy.id() + le(node.unix or 0, 8))[:8])  # STR-17
            remember(self.by_provider, pk, held, TOKENS)
        if pk in self._asks or node.now < held.next_ask_at:
            return
        if message := self._post.send(pk, Ask(held.nonce), quiet=True):
            self._asks[pk] = message
            held.next_ask_at = node.now + FRESH

    def on_token(self, pk: bytes, frame: Token) -> None:
        held = self.by_provider.get(pk)
        if held is not None and held.nonce == frame.nonce:
            held.token = frame.token
            held.fresh_until = self._node.now + FRESH

    def stale(self, pk: bytes, id_: bytes) -> None:
        """STR-7, unless the OPEN was under an earlier token."""
        held = self.by_provider.get(pk)
        if held is not None and held.token is not None and Given(held.nonce, held.token).fits(id_):
            del self.by_provider[pk]

    def review(self, wanted: set[bytes]) -> None:
        node = self._node
        offset = (node.unix or 0) - node.now // MS
        if abs(offset - self._offset) > STEP:
            self.by_provider.clear()  # STR-17
        self._offset = offset
        for pk, message in list(self._asks.items()):
            if pk not in wanted or message.id not in node.outbox.messages:
                node.outbox.recall(message)
                del self._asks[pk]
