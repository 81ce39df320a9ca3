"""Random bytes for a node that runs for itself (chapter "Entropy")."""

from __future__ import annotations

from tom.entropy import Fresh, Stream
from tom.memory import Entropy

SIZES = {"e": 32, "sid": 4, "id": 16, "nonce": 4, "find": 4, "prekey": 32}


class Drawn(Entropy):
    """As the runner's, but that it never ends."""

    def __init__(self, seed: bytes, fresh: Fresh | None = None) -> None:
        super().__init__({})
        self._session, self._routing = Stream(seed, "session", fresh), Stream(seed, "routing", fresh)

    def _draw(self, name: str) -> bytes:
        return (self._routing if name in ("nonce", "find") else self._session).draw(SIZES[name])
