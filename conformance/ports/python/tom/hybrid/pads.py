"""The PADs of the exchange (chapter "Hybrid encryption", HYB-3)."""

from __future__ import annotations

from dataclasses import dataclass

from ..drops import Refused

QUESTION, DEMAND = QUESTIONS = (b"kem?", b"kem!")
KEY = b"kem>"
CIPHERTEXT = b"kem<"
HALF_SIZES = {KEY: 592, CIPHERTEXT: 544}

ID_SIZE = 8
ID_AT = len(KEY)
FLAGS_AT = ID_AT + ID_SIZE
HALF_AT = FLAGS_AT + 1

SECOND = 0x01
KEEPS = 0x02
READS_MARK = 0x04


@dataclass(frozen=True)
class Half:
    label: bytes
    id: bytes
    second: bool
    keeps: bool
    data: bytes
    reads_mark: bool = False

    def encode(self) -> bytes:
        flags = (SECOND if self.second else 0) | (KEEPS if self.keeps else 0) | (READS_MARK if self.reads_mark else 0)
        return self.label + self.id + bytes([flags]) + self.data


@dataclass(frozen=True)
class Whole:
    """A key or a ciphertext."""

    label: bytes
    id: bytes
    keeps: bool
    data: bytes

    def halves(self) -> list[Half]:
        size = HALF_SIZES[self.label]
        first = Half(self.label, self.id, second=False, keeps=self.keeps, data=self.data[:size])
        second = Half(self.label, self.id, second=True, keeps=self.keeps, data=self.data[size:])
        return [first, second]


def parse_half(body: bytes) -> Half | None:
    """None for a question, and for an ordinary PAD."""
    label = body[:ID_AT]
    if label not in HALF_SIZES or len(body) != HALF_AT + HALF_SIZES[label]:
        return None
    flags = body[FLAGS_AT]
    return Half(label, body[ID_AT:FLAGS_AT], bool(flags & SECOND), bool(flags & KEEPS), body[HALF_AT:], bool(flags & READS_MARK))


def join(label: bytes, earlier: Half | None, later: Half | None) -> Whole:
    """Halves come in any order (HYB-6), and the later one decides about the promise (HYB-7)."""
    if earlier is None or later is None or earlier.label != label or later.label != label:
        raise Refused("not halves of this kind")
    if earlier.id != later.id or earlier.second == later.second:
        raise Refused("not the two halves of one whole")
    data = earlier.data + later.data if later.second else later.data + earlier.data
    return Whole(label, later.id, later.keeps, data)


def is_of_exchange(body: bytes) -> bool:
    return body in QUESTIONS or parse_half(body) is not None
