"""Where random bytes come from (chapter "Entropy"): one stream per label, from one seed."""

from __future__ import annotations

from collections.abc import Callable

from cryptography.hazmat.primitives.ciphers import Cipher
from cryptography.hazmat.primitives.ciphers.algorithms import ChaCha20

from .conventions import HMAC

LONGEST_DRAW = 65_536

Fresh = Callable[[], bytes]  # gives a new seed from the platform's generator


class Stream:
    def __init__(self, seed: bytes, label: str, fresh: Fresh | None = None) -> None:
        """With `fresh`, each draw reseeds first, so that two copies of a running node draw differently (ENT-5)."""
        self.fresh = fresh
        self._key = HMAC(seed, b"tom-drbg" + label.encode("ascii"))

    def reseed(self, seed: bytes) -> None:
        """Mixes into what is there and never replaces it (ENT-2)."""
        self._key = HMAC(self._key, b"tom-reseed" + seed)

    def draw(self, n: int) -> bytes:
        if n == 0:
            return b""  # a draw of no bytes is none
        if self.fresh is not None:
            self.reseed(self.fresh())
        out = b""
        while n > LONGEST_DRAW:
            out += self._draw(LONGEST_DRAW)
            n -= LONGEST_DRAW
        return out + self._draw(n)

    def _draw(self, n: int) -> bytes:
        cipher = Cipher(ChaCha20(self._key, bytes(16)), mode=None)
        stream = cipher.encryptor().update(bytes(32 + n))
        self._key = stream[:32]  # the old key is gone (ENT-3)
        return stream[32:]


class Entropy:
    """What a node draws, by its use."""

    def __init__(self, seed: bytes, fresh: Fresh | None = None) -> None:
        self._session = Stream(seed, "session", fresh)
        self._routing = Stream(seed, "routing", fresh)

    def secret(self) -> bytes:
        """Of an ephemeral key or a prekey."""
        return self._session.draw(32)

    def kem_seed(self) -> bytes:
        """The `d ‖ z` of an encapsulation key."""
        return self.secret() + self.secret()

    def id(self) -> bytes:
        return self._session.draw(16)

    def nonce(self) -> int:
        """Of a REACH?, a ROUTE or a round of custody."""
        return int.from_bytes(self._routing.draw(4), "little")
