"""Neighbours that somebody named: a link to each is kept up."""

from __future__ import annotations

from dataclasses import dataclass

from tom.noiselink.events import Address

FIRST, LAST = 1_000, 60_000
LASTING = 5_000  # a link that ends sooner was refused: a full neighbour closes it at once (NLK-48)


@dataclass
class Kept:
    places: tuple[Address, ...]
    pause: int = FIRST
    dial_at: int | None = 0  # None: it is up, or being dialled
    up_at: int | None = None


class Keeper:
    def __init__(self) -> None:
        self._peers: dict[bytes, Kept] = {}

    def add(self, pk: bytes, places: tuple[Address, ...]) -> None:
        self._peers[pk] = Kept(places)

    def up(self, now: int, pk: bytes) -> None:
        if pk in self._peers:
            self._peers[pk].dial_at, self._peers[pk].up_at = None, now

    def lost(self, now: int, pk: bytes) -> None:
        """Again after a while, and longer each time it does not come up and last."""
        peer = self._peers.get(pk)
        if peer is not None and peer.dial_at is None:
            if peer.up_at is not None and now - peer.up_at >= LASTING:
                peer.pause = FIRST
            peer.up_at = None
            peer.dial_at, peer.pause = now + peer.pause, min(2 * peer.pause, LAST)

    def due(self, now: int) -> list[tuple[bytes, tuple[Address, ...]]]:
        """Who is to be dialled now; each is told once."""
        due = [(pk, peer) for pk, peer in self._peers.items() if peer.dial_at is not None and peer.dial_at <= now]
        for _, peer in due:
            peer.dial_at = None
        return [(pk, peer.places) for pk, peer in due]

    def deadline(self) -> int | None:
        return min((peer.dial_at for peer in self._peers.values() if peer.dial_at is not None), default=None)
