"""SEALs that may have overtaken their key's ciphertext (chapter "Hybrid encryption", HYB-25)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .. import tuning
from ..envelope import SMALL_ENVELOPE, Envelope
from ..neighbour import Link

if TYPE_CHECKING:
    from ..node import Node
    from .talks import Talks

MOST = 256
PER_PEER = 4


@dataclass
class Seal:
    claimed: bytes
    link: Link
    env: Envelope
    until: int


class Early:
    def __init__(self, node: Node, talks: Talks) -> None:
        self._node = node
        self._talks = talks
        self._seals: dict[bytes, Seal] = {}  # by ref

    def keep(self, link: Link, env: Envelope, claimed: bytes) -> bool:
        if len(env.raw) > SMALL_ENVELOPE or not self._talks.expects_ciphertext(claimed):
            return False
        of_peer = sum(it.claimed == claimed for it in self._seals.values())
        if len(self._seals) < MOST and of_peer < PER_PEER:
            self._seals.setdefault(env.ref, Seal(claimed, link, env, self._node.now + tuning.CIPHERTEXT_WAIT))
        return env.ref in self._seals

    def deadline(self) -> int | None:
        return min((it.until for it in self._seals.values()), default=None)

    def run(self) -> None:
        for ref, seal in list(self._seals.items()):
            if not self._talks.expects_ciphertext(seal.claimed):
                del self._seals[ref]
                self._node.frames.again(seal.link, seal.env)
            elif seal.until <= self._node.now:
                del self._seals[ref]
                self._node.inbox.no_key(seal.link, seal.env)
