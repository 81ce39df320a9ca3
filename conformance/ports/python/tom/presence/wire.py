"""Claims and their frames (chapter "Presence and the anchor": Frames)."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..conventions import le
from ..drops import Drop, Reason
from ..identity import Identity, check_signed
from ..reader import Reader

QUESTION, PRESENCE = TYPES = range(30, 32)
DAY = 86_400
MAX_CLAIMS = 3


@dataclass(frozen=True)
class Claim:
    day: int
    version: int
    state: bytes
    signature: bytes = b""

    @property
    def anchor(self) -> tuple[int, bytes]:
        return self.version, self.state

    def encode(self) -> bytes:
        return le(self.day, 2) + le(self.version, 4) + self.state + self.signature

    def covered(self, pk: bytes) -> bytes:
        return b"tom-claim" + pk + self.encode()[:38]

    def signed(self, owner: Identity) -> Claim:
        return replace(self, signature=owner.sign(self.covered(owner.pk)))


@dataclass(frozen=True)
class Question:
    pk: bytes

    def parts(self) -> tuple[int, bytes]:
        return QUESTION, self.pk


@dataclass(frozen=True)
class Presence:
    pk: bytes
    first: int = 0
    days: int = 0
    claims: tuple[Claim, ...] = ()

    def parts(self) -> tuple[int, bytes]:
        head = self.pk + le(self.first, 2) + le(self.days, 2) + bytes([len(self.claims)])
        return PRESENCE, head + b"".join(it.encode() for it in self.claims)

    def check(self, unix: int, skew: int) -> None:
        """PRS-3."""
        for it in self.claims:
            if it.day * DAY > unix + skew:
                raise Drop(Reason.STALE_BEAT)
            check_signed(self.pk, it.covered(self.pk), it.signature)


Frame = Question | Presence


def read(ftype: int, reader: Reader) -> Frame:
    if ftype == QUESTION:
        return Question(reader.take(32))
    return Presence(reader.take(32), reader.number(2), reader.number(2), reader.several(MAX_CLAIMS, read_claim))


def read_claim(reader: Reader) -> Claim:
    return Claim(reader.number(2), reader.number(4), reader.take(32), reader.take(64))
