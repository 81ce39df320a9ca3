"""The ring's frames (chapter "The ring": Frames)."""

from __future__ import annotations

import struct
from dataclasses import dataclass

from .. import candidates
from ..beat import MAX_ADDRESSES, MAX_SERVICE
from ..candidates import Candidate
from ..conventions import le
from ..drops import Reason
from ..reader import Reader, read_candidates

LINKS, ROUTE, REPLY, NEAR, MEMBERS = TYPES = range(24, 29)

SLOTS = 112
MAX_HOP = 16
MAX_MEMBERS = 8


@dataclass(frozen=True)
class Locator:
    service: int
    x: int = 0
    y: int = 0
    height: int = 0
    candidates: tuple[Candidate, ...] = ()

    def encode(self) -> bytes:
        return struct.pack("<Bhhh", self.service, self.x, self.y, self.height) + candidates.encode(self.candidates)


@dataclass(frozen=True)
class Listed:
    slot: int
    server: bool = False
    delay: int = 0  # 0: the slot is empty
    sector: bytes = bytes(4)
    head: bytes = bytes(4)

    def encode(self) -> bytes:
        return bytes([self.slot, self.server << 7 | self.delay]) + self.sector + self.head


@dataclass(frozen=True)
class Links:
    resend: bool
    keep: bool
    member: bool
    since: int
    version: int
    locator: Locator
    slots: tuple[Listed, ...] = ()

    def parts(self) -> tuple[int, bytes]:
        flags = self.resend << 2 | self.keep << 1 | self.member
        head = struct.pack("<BII", flags, self.since, self.version) + self.locator.encode()
        return LINKS, head + bytes([len(self.slots)]) + b"".join(it.encode() for it in self.slots)


@dataclass(frozen=True)
class Route:
    nonce: int
    hop: int
    target: bytes
    frame: bytes

    def parts(self) -> tuple[int, bytes]:
        return ROUTE, le(self.nonce, 4) + bytes([self.hop]) + self.target + self.frame


@dataclass(frozen=True)
class Reply:
    nonce: int
    hop: int
    source: bytes
    frame: bytes

    def parts(self) -> tuple[int, bytes]:
        return REPLY, le(self.nonce, 4) + bytes([self.hop]) + self.source + self.frame


@dataclass(frozen=True)
class Near:
    def parts(self) -> tuple[int, bytes]:
        return NEAR, b""


@dataclass(frozen=True)
class Members:
    members: tuple[tuple[bytes, Locator], ...]  # each with its key

    def parts(self) -> tuple[int, bytes]:
        return MEMBERS, bytes([len(self.members)]) + b"".join(pk + it.encode() for pk, it in self.members)


Frame = Links | Route | Reply | Near | Members


def read(ftype: int, reader: Reader) -> Frame:
    if ftype == LINKS:
        flags = reader.one_of(range(8), Reason.BAD_FLAGS)
        since, version, locator = reader.number(4), reader.number(4), read_locator(reader)
        slots = reader.several(SLOTS, _listed)
        return Links(bool(flags & 4), bool(flags & 2), bool(flags & 1), since, version, locator, slots)
    if ftype == MEMBERS:
        return Members(reader.several(MAX_MEMBERS, lambda it: (it.take(32), read_locator(it))))
    if ftype == NEAR:
        return Near()
    fields = reader.number(4), reader.one_of(range(MAX_HOP + 1)), reader.take(8), _inner(reader)
    return Route(*fields) if ftype == ROUTE else Reply(*fields)


def read_locator(reader: Reader) -> Locator:
    service = reader.one_of(range(MAX_SERVICE + 1), Reason.BAD_FLAGS)
    x, y, height = struct.unpack("<hhh", reader.take(6))
    return Locator(service, x, y, height, read_candidates(reader, MAX_ADDRESSES))


def _listed(reader: Reader) -> Listed:
    slot, bits = reader.one_of(range(SLOTS)), reader.number(1)
    return Listed(slot, bool(bits & 0x80), bits & 0x7F, reader.take(4), reader.take(4))


def _inner(reader: Reader) -> bytes:
    """Only its length is checked."""
    header = reader.take(3)
    return header + reader.announced(int.from_bytes(header[1:], "little"))
