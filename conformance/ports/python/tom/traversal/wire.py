"""The PUNCH entry and the connectivity check (chapter "NAT traversal": Offer and answer, Checks)."""

from __future__ import annotations

import struct
from dataclasses import dataclass
from enum import IntEnum

from .. import candidates
from ..candidates import Candidate

KIND = 16
LAYOUT = struct.Struct("<8sBH4sH")
ANSWER, SECOND, SEARCH, LOW = 0x01, 0x02, 0x04, 0x08
MAGIC = b"\0ToM"


class Mapping(IntEnum):
    """A NAT's mapping, from worst to best (NAT-18)."""

    VARYING = 0
    UNKNOWN = 1
    STABLE = 2


MAPPING_FLAGS = {Mapping.UNKNOWN: 0, Mapping.STABLE: 0x10, Mapping.VARYING: 0x20}


@dataclass(frozen=True)
class Entry:
    """The PUNCH entry of an offer or an answer."""

    token: bytes
    answer: bool = False
    second: bool = False
    search: bool = False
    low: bool = False
    mapping: Mapping = Mapping.UNKNOWN
    wait: int = 0
    outside: Candidate | None = None


def encode(addresses: tuple[Candidate, ...], entry: Entry) -> bytes:
    """A candidate list of the first seven addresses and the entry."""
    flags = entry.answer * ANSWER | entry.second * SECOND | entry.search * SEARCH | entry.low * LOW
    outside = entry.outside or Candidate(bytes(4), 0)
    body = LAYOUT.pack(entry.token, flags | MAPPING_FLAGS[entry.mapping], entry.wait, outside.ip, outside.port)
    listed = candidates.encode(addresses[: candidates.MAX_CANDIDATES - 1])
    return bytes([listed[0] + 1]) + listed[1:] + bytes([KIND, len(body)]) + body


def find(listed: bytes) -> Entry | None:
    """The first usable PUNCH entry of a well-formed candidate list (NAT-5)."""
    at = 1
    for _ in range(listed[0]):
        kind, size = listed[at : at + 2]
        if kind == KIND and size >= LAYOUT.size:
            token, flags, wait, ip, port = LAYOUT.unpack_from(listed, at + 2)
            mapping = next((it for it, bits in MAPPING_FLAGS.items() if bits == flags & 0x30), Mapping.UNKNOWN)
            answer, second, search, low = (bool(flags & bit) for bit in (ANSWER, SECOND, SEARCH, LOW))
            return Entry(token, answer, second, search, low, mapping, wait, Candidate(ip, port) if port else None)
        at += 2 + size
    return None


def check(dialler: bool, token: bytes) -> bytes:
    return MAGIC + bytes([dialler]) + token


def is_check(datagram: bytes) -> bool:
    return len(datagram) == 13 and datagram.startswith(MAGIC)
