"""Fixed layouts, read from their first byte to their last, and contacts, which several of them have."""

from __future__ import annotations

from collections.abc import Callable, Container
from dataclasses import dataclass
from typing import TypeVar

from . import candidates
from .candidates import Candidate
from .conventions import un_le
from .drops import Drop, Reason

T = TypeVar("T")


class Reader:
    """A fixed layout from its first byte to its last."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.at = 0

    def take(self, size: int) -> bytes:
        taken = self.data[self.at : self.at + size]
        if len(taken) != size:
            raise Drop(Reason.TRUNCATED)
        self.at += size
        return taken

    def announced(self, size: int) -> bytes:
        """As many bytes as a length before them says."""
        if len(self.data) - self.at < size:
            raise Drop(Reason.BAD_LENGTH)
        return self.take(size)

    def number(self, size: int) -> int:
        return un_le(self.take(size))

    def one_of(self, allowed: Container[int], fault: Reason = Reason.BAD_COUNT) -> int:
        value = self.number(1)
        if value not in allowed:
            raise Drop(fault)
        return value

    def several(self, most: int, one: Callable[[Reader], T]) -> tuple[T, ...]:
        count = self.number(1)
        if count > most:
            raise Drop(Reason.BAD_COUNT)
        return tuple(one(self) for _ in range(count))

    def done(self) -> None:
        if self.at != len(self.data):
            raise Drop(Reason.BAD_LENGTH)


@dataclass(frozen=True)
class Contact:
    """A hint: nothing in it is signed (OVL-5)."""

    pk: bytes
    candidates: tuple[Candidate, ...]

    def encode(self) -> bytes:
        return self.pk + candidates.encode(self.candidates)


def read_candidates(reader: Reader, most: int = candidates.MAX_CANDIDATES) -> tuple[Candidate, ...]:
    """A list that ends where its last entry does (LNK-26), which says what is known of each entry (LNK-27)."""
    known = reader.several(most, _candidate)
    return tuple(it for one in known for it in one)


def _candidate(reader: Reader) -> tuple[Candidate, ...]:
    start = reader.at
    reader.take(1)
    reader.announced(reader.number(1))
    return candidates.parse(b"\1" + reader.data[start : reader.at])


def read_contact(reader: Reader) -> Contact:
    return Contact(reader.take(32), read_candidates(reader))
