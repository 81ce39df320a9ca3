"""One node says something and every node of the open network hears it (chapter "Broadcast"): frames and ids."""

from __future__ import annotations

from dataclasses import dataclass

from . import link, overlay
from .conventions import H, le
from .drops import Drop, Reason
from .link import encode as encode
from .reader import Reader

GOSSIP, IHAVE, GRAFT, PRUNE = range(17, 21)

MAX_PAYLOAD = 1_000
MAX_HAD = 64
NONE = bytes(8)  # the id in a GRAFT that asks for no broadcast


@dataclass(frozen=True)
class Gossip:
    round: int
    expiry: int
    payload: bytes

    @property
    def id(self) -> bytes:
        return id_of(self.expiry, self.payload)

    def parts(self) -> tuple[int, bytes]:
        return GOSSIP, bytes([self.round]) + le(self.expiry, 4) + self.payload


@dataclass(frozen=True)
class Ihave:
    had: tuple[tuple[bytes, int], ...]  # ids and rounds

    def parts(self) -> tuple[int, bytes]:
        return IHAVE, bytes([len(self.had)]) + b"".join(id_ + bytes([round_]) for id_, round_ in self.had)


@dataclass(frozen=True)
class Graft:
    id: bytes

    def parts(self) -> tuple[int, bytes]:
        return GRAFT, self.id


@dataclass(frozen=True)
class Prune:
    def parts(self) -> tuple[int, bytes]:
        return PRUNE, b""


Frame = Gossip | Ihave | Graft | Prune


def id_of(expiry: int, payload: bytes) -> bytes:
    """Over nothing that changes on the way."""
    return H(b"tom-gsp" + le(expiry, 4) + payload)[:8]


def parse(ftype: int, body: bytes) -> Frame | overlay.Frame | link.Frame:
    """A frame as somebody reads it who takes part in the open network (GSP-2)."""
    if not GOSSIP <= ftype <= PRUNE:
        return overlay.parse(ftype, body)
    reader = Reader(body)
    frame = _read(ftype, reader)
    reader.done()
    return frame


def _read(ftype: int, reader: Reader) -> Frame:
    if ftype == GOSSIP:
        frame = Gossip(reader.number(1), reader.number(4), reader.take(len(reader.data) - reader.at))
        if len(frame.payload) > MAX_PAYLOAD:
            raise Drop(Reason.TOO_BIG)
        return frame
    if ftype == IHAVE:
        count = reader.number(1)
        if not 1 <= count <= MAX_HAD:
            raise Drop(Reason.BAD_COUNT)
        return Ihave(tuple((reader.take(8), reader.number(1)) for _ in range(count)))
    return Graft(reader.take(8)) if ftype == GRAFT else Prune()
