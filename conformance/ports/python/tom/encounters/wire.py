"""OFFER, WANT and CARRY (chapter "Encounters": Frames)."""

from __future__ import annotations

from dataclasses import dataclass

from ..reader import Reader

OFFER, WANT, CARRY = TYPES = range(34, 37)
MOST_OFFERED, FULL_BUDGET, TOP_LEVEL = 64, 16, 8
LEVELS, BARS = range(TOP_LEVEL + 1), range(TOP_LEVEL + 2)


@dataclass(frozen=True)
class Offered:
    ref: bytes
    head: bytes
    bar: int


@dataclass(frozen=True)
class Offer:
    offered: tuple[Offered, ...]

    def parts(self) -> tuple[int, bytes]:
        return OFFER, bytes([len(self.offered)]) + b"".join(it.ref + it.head + bytes([it.bar]) for it in self.offered)


@dataclass(frozen=True)
class Want:
    ref: bytes
    level: int

    def parts(self) -> tuple[int, bytes]:
        return WANT, self.ref + bytes([self.level])


@dataclass(frozen=True)
class Carry:
    budget: int
    mark: int
    envelope: bytes

    def parts(self) -> tuple[int, bytes]:
        return CARRY, bytes([self.budget, self.mark]) + self.envelope


Frame = Offer | Want | Carry


def read(ftype: int, reader: Reader) -> Frame:
    """ENC-3. The envelope in a CARRY is not looked into."""
    if ftype == OFFER:
        count = reader.one_of(range(1, MOST_OFFERED + 1))
        return Offer(tuple(Offered(reader.take(8), reader.take(4), reader.one_of(BARS)) for _ in range(count)))
    if ftype == WANT:
        return Want(reader.take(8), reader.one_of(LEVELS))
    budget, mark = reader.one_of(range(1, FULL_BUDGET + 1)), reader.one_of(LEVELS)
    return Carry(budget, mark, reader.take(len(reader.data) - reader.at))
