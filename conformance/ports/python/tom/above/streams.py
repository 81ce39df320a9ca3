"""The frames of streams (chapter "Streams": Frames). Integers of 8 bytes are kept as their bytes."""

from __future__ import annotations

from dataclasses import dataclass

from ..conventions import le, un_le
from ..reader import Reader
from .strict import exactly, require, rest

ASK, TOKEN, OPEN, SEGMENT, CREDIT, RESET = TYPES = range(1, 7)
OFFSETS = 2**62
ABORTED, GONE, STALE, OVERTAKEN, NOT_ALLOWED, BUSY, EXPIRED, REVOKED, VIOLATION = range(9)
REASONS = ("aborted", "gone", "stale", "overtaken", "not allowed", "busy", "expired", "revoked", "violation")


@dataclass(frozen=True)
class Ask:
    nonce: bytes


@dataclass(frozen=True)
class Token:
    nonce: bytes
    token: bytes


@dataclass(frozen=True)
class Open:
    stream: bytes
    service: bytes
    call: bool
    patience: int
    grant: bytes


@dataclass(frozen=True)
class Segment:
    stream: bytes
    end: bool
    offset: bytes
    bytes: bytes


@dataclass(frozen=True)
class Credit:
    stream: bytes
    done: bool
    limit: bytes


@dataclass(frozen=True)
class Reset:
    stream: bytes
    unseen: bool
    reason: int
    age: int

    @property
    def words(self) -> str:
        return REASONS[self.reason if self.reason < len(REASONS) else ABORTED]


Frame = Ask | Token | Open | Segment | Credit | Reset


def _flag(reader: Reader) -> bool:
    return bool(reader.one_of((0, 1)))


def parse(data: bytes) -> Frame:
    """STR-1."""
    with exactly(data) as reader:
        ftype, first = reader.one_of(TYPES), reader.take(8)
        if ftype == ASK:
            return Ask(first)
        if ftype == TOKEN:
            return Token(first, reader.take(8))
        if ftype == OPEN:
            return Open(first, reader.take(8), _flag(reader), reader.number(4), rest(reader))
        if ftype == CREDIT:
            return Credit(first, _flag(reader), reader.take(8))
        if ftype == RESET:
            return Reset(first, _flag(reader), reader.number(1), reader.number(4))
        segment = Segment(first, _flag(reader), reader.take(8), rest(reader))
        require(un_le(segment.offset) + len(segment.bytes) < OFFSETS, "beyond the last offset")
        return segment


def encode(frame: Frame) -> bytes:
    if isinstance(frame, Ask):
        return bytes([ASK]) + frame.nonce
    if isinstance(frame, Token):
        return bytes([TOKEN]) + frame.nonce + frame.token
    if isinstance(frame, Open):
        return bytes([OPEN]) + frame.stream + frame.service + bytes([frame.call]) + le(frame.patience, 4) + frame.grant
    if isinstance(frame, Segment):
        return bytes([SEGMENT]) + frame.stream + bytes([frame.end]) + frame.offset + frame.bytes
    if isinstance(frame, Credit):
        return bytes([CREDIT]) + frame.stream + bytes([frame.done]) + frame.limit
    return bytes([RESET]) + frame.stream + bytes([frame.unseen, frame.reason]) + le(frame.age, 4)
