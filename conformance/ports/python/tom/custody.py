"""Who is away gets a message when it comes back (chapter "Custody"): frames, places and proofs."""

from __future__ import annotations

from dataclasses import dataclass

from . import gossip, link, overlay
from .conventions import LIFE, H, le
from .drops import Drop, Reason
from .envelope import AckBody
from .link import encode as encode
from .reader import Reader

CHECK, STORE, STORED = range(21, 24)

MAX_REFS = 16
NOT_HERE = bytes(8)


@dataclass(frozen=True)
class Check:
    nonce: int
    refs: tuple[bytes, ...]

    def parts(self) -> tuple[int, bytes]:
        return CHECK, le(self.nonce, 4) + bytes([len(self.refs)]) + b"".join(self.refs)


@dataclass(frozen=True)
class Store:
    nonce: int
    envelope: bytes

    def parts(self) -> tuple[int, bytes]:
        return STORE, le(self.nonce, 4) + self.envelope


@dataclass(frozen=True)
class Stored:
    nonce: int
    ref: bytes
    proof: bytes

    def parts(self) -> tuple[int, bytes]:
        return STORED, le(self.nonce, 4) + self.ref + self.proof


Frame = Check | Store | Stored
AnyFrame = Frame | gossip.Frame | overlay.Frame | link.Frame


def ack_of(ref: bytes, secret: bytes, is_recall: bool) -> AckBody:
    """The ACK that ends the custody of an envelope. That of a recall begins with the mark (CUS-23)."""
    mark = bytes(byte ^ 0xFF for byte in ref)
    return AckBody(((mark, secret), (ref, secret)) if is_recall else ((ref, secret),))


def is_marked(ack: AckBody) -> bool:
    return len(ack.proofs) == 2 and ack == ack_of(*ack.proofs[1], is_recall=True)


def place_of(handle: bytes, expiry: int) -> bytes:
    """Where a message for this handle is kept that ends then (CUS-1)."""
    return H(b"tom-cust" + handle + le(expiry // LIFE, 4))[:8]


def proof_of(nonce: int, envelope: bytes) -> bytes:
    """That an envelope was there when this was asked (CUS-5). It has `path` 0."""
    return H(b"tom-held" + le(nonce, 4) + envelope)[:8]


def parse(ftype: int, body: bytes) -> AnyFrame:
    """A frame as somebody reads it who takes part in custody (CUS-2). The envelope in a STORE is not looked into."""
    if not CHECK <= ftype <= STORED:
        return gossip.parse(ftype, body)
    reader = Reader(body)
    frame = _read(ftype, reader)
    reader.done()
    return frame


def _read(ftype: int, reader: Reader) -> Frame:
    if ftype == CHECK:
        nonce, count = reader.number(4), reader.number(1)
        if not 1 <= count <= MAX_REFS:
            raise Drop(Reason.BAD_COUNT)
        return Check(nonce, tuple(reader.take(8) for _ in range(count)))
    if ftype == STORE:
        return Store(reader.number(4), reader.take(len(reader.data) - reader.at))
    return Stored(reader.number(4), reader.take(8), reader.take(8))
