"""The datagrams that are for the link itself (chapter "The Noise link": Long frames)."""

from __future__ import annotations

from dataclasses import dataclass

from ...conventions import le, un_le

OWN = b"\0"  # no frame has this type
FRAGMENT, ASKING, MISSING, CLOSED = (OWN + bytes([n]) for n in range(1, 5))
FRAGMENT_HEAD = 7
MISSING_LENGTH = 13
MOST_FRAGMENTS = 64  # the bits of a bitmap


@dataclass(frozen=True)
class Fragment:
    id: int
    round: int
    index: int
    count: int
    data: bytes
    asks: bool

    def encode(self) -> bytes:
        return (ASKING if self.asks else FRAGMENT) + le(self.id, 2) + bytes([self.round, self.index, self.count]) + self.data


@dataclass(frozen=True)
class Missing:
    id: int
    round: int
    bitmap: int

    def encode(self) -> bytes:
        return MISSING + le(self.id, 2) + bytes([self.round]) + le(self.bitmap, 8)


@dataclass(frozen=True)
class Closed:
    def encode(self) -> bytes:
        return CLOSED


def parse(datagram: bytes) -> Fragment | Missing | Closed | None:
    """None for what is to be ignored (NLK-44)."""
    kind, id_ = datagram[:2], un_le(datagram[2:4])
    if kind in (FRAGMENT, ASKING) and len(datagram) > FRAGMENT_HEAD:
        round_, index, count = datagram[4:FRAGMENT_HEAD]
        if index < count <= MOST_FRAGMENTS:
            return Fragment(id_, round_, index, count, datagram[FRAGMENT_HEAD:], kind == ASKING)
    if kind == MISSING and len(datagram) == MISSING_LENGTH:
        return Missing(id_, datagram[4], un_le(datagram[5:]))
    return Closed() if datagram == CLOSED else None
