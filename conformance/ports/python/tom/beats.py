"""The beats of others that a node knows (chapter "The open network": Beats)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .beat import EPOCH, Beat, check_beat, parse_beat
from .candidates import Candidate
from .drops import Drop, Reason
from .identity import handle_of
from .ring import points

if TYPE_CHECKING:
    from .node import Node

MOST = 512
PER_BLOCK = 2
TRY_AGAIN = 60_000  # after a failed dial


def distance(a: bytes, b: bytes) -> int:
    """OVL-16."""
    return int.from_bytes(a, "big") ^ int.from_bytes(b, "big")


def block_of(candidates: tuple[Candidate, ...] | None) -> bytes | None:
    """/24 of IPv4, /48 of IPv6, of the first public address."""
    for it in candidates or ():
        if points.block(it):
            return it.ip[:3] if len(it.ip) == 4 else it.ip[:6]
    return None


def place(candidates: tuple[Candidate, ...] | None) -> tuple[Candidate, ...]:
    """The first address of either kind, as a contact has them."""
    first: dict[int, Candidate] = {}
    for it in candidates or ():
        first.setdefault(len(it.ip), it)
    return tuple(first.values())


@dataclass
class Known:
    beat: Beat
    raw: bytes
    handle: bytes
    failed: int | None = None  # when a dial last came to nothing


class Beats:
    def __init__(self, node: Node) -> None:
        self._node = node
        self._purged: int | None = None
        self.known: dict[bytes, Known] = {}  # by handle, the one heard of longest ago first

    def learn(self, raw: bytes) -> bytes | None:
        """Whose it is, if it is known then (OVL-6, OVL-7)."""
        unix, skew = self._node.unix, self._node.config.skew
        if unix is None:
            return None
        beat = parse_beat(raw)
        if not self._fresh(beat, unix):
            raise Drop(Reason.STALE_BEAT)
        handle = handle_of(beat.pk)
        if handle == self._node.me.handle:
            return None
        old = self.known.get(handle)
        if old is not None and old.beat.time >= beat.time:
            return handle  # ignored before its signature is looked at
        check_beat(raw, unix, skew)
        if old is None:
            self._make_room(handle, block_of(beat.addresses))
        self.known.pop(handle, None)
        self.known[handle] = Known(beat, raw, handle)
        self._node.prekeys.hear(beat)
        return handle

    def _fresh(self, beat: Beat, unix: int) -> bool:
        skew = self._node.config.skew
        return unix - 2 * EPOCH - skew <= beat.time <= unix + skew

    def _part(self, handle: bytes) -> int:
        """The length of the prefix it shares with the own one."""
        return 64 - distance(self._node.me.handle, handle).bit_length()

    def _make_room(self, handle: bytes, block: bytes | None) -> None:
        """OVL-9."""
        part = self._part(handle)
        same = [it for it in self.known if self._part(it) == part]
        if block is not None:
            of_block = [it for it in same if block_of(self.known[it].beat.addresses) == block]
            if len(of_block) >= PER_BLOCK:
                del self.known[of_block[0]]
                return
        if len(self.known) >= MOST:
            parts = [self._part(it) for it in self.known]
            fullest = max(sorted(set(parts)), key=parts.count)
            del self.known[next(it for it in self.known if self._part(it) == fullest)]

    def purge(self) -> None:
        unix = self._node.unix
        if unix is not None and unix != self._purged:
            self._purged = unix
            self.known = {handle: it for handle, it in self.known.items() if self._fresh(it.beat, unix)}

    def can_be_dialled(self, it: Known) -> bool:
        return it.failed is None or self._node.now - it.failed >= TRY_AGAIN
