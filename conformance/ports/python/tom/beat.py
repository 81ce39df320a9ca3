"""What a node says of itself and signs (chapter "The open network": Beats): its bytes, and whether they are good."""

from __future__ import annotations

import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from . import candidates
from .candidates import Candidate
from .conventions import MS, le
from .drops import Drop, Reason
from .identity import Identity, check_signed
from .reader import Contact, Reader, read_candidates, read_contact

EPOCH = 600  # seconds (OVL-4)
EPOCH_MS = EPOCH * MS
LABEL = b"tom-beat"
MAX_SERVICE = 4
MAX_FIELDS = 320
MAX_ADDRESSES = 4
MAX_NAME = 32
MAX_RELAYS = 3
ADDRESSES, NAME, PREKEY, RELAYS, ROUTES = range(1, 6)
SERVES = 8


@dataclass(frozen=True)
class Prekey:
    """A key for one-shots to whoever tells it (chapter "Prekeys")."""

    kid: int
    created: int
    spk: bytes

    def encode(self) -> bytes:
        return bytes([self.kid]) + le(self.created, 4) + self.spk


@dataclass(frozen=True)
class Beat:
    """What a node says of itself."""

    pk: bytes
    time: int
    service: int
    serves: bool
    addresses: tuple[Candidate, ...] | None = None
    name: str | None = None
    prekey: Prekey | None = None
    relays: tuple[Contact, ...] | None = None
    signature: bytes = b""
    routes: bool = False


def read_beat(reader: Reader) -> bytes:
    """The bytes of a beat in a frame, whose form is looked at (OVL-2)."""
    start = reader.at
    _read(reader)
    return reader.data[start : reader.at]


@lru_cache(256)  # the same records come again and again
def parse_beat(data: bytes) -> Beat:
    """The form of a beat; neither its time nor its signature."""
    reader = Reader(data)
    beat = _read(reader)
    reader.done()
    return beat


def _read(reader: Reader) -> Beat:
    """From left to right (OVL-2, OVL-3)."""
    pk, time, service = reader.take(32), reader.number(4), reader.number(1)
    if service >> 4 or service & 7 > MAX_SERVICE:
        raise Drop(Reason.BAD_FLAGS)
    size = reader.number(2)
    if size > MAX_FIELDS:
        raise Drop(Reason.TOO_BIG)
    fields = _fields(Reader(reader.announced(size)))
    return Beat(pk, time, service & 7, bool(service & SERVES), **fields, signature=reader.take(64))


def _fields(reader: Reader) -> dict[str, Any]:
    """What the fields say that are known here, by name; the tags ascend strictly."""
    said: dict[str, Any] = {}
    last = -1
    while reader.at < len(reader.data):
        tag, size = reader.number(1), reader.number(1)
        if tag <= last:
            raise Drop(Reason.NOT_CANONICAL)
        last, value = tag, Reader(reader.announced(size))
        if tag not in _VALUES:
            continue
        name, one = _VALUES[tag]
        said[name] = one(value)
        value.done()
    return said


def _name(reader: Reader) -> str:
    if not 1 <= len(reader.data) <= MAX_NAME:
        raise Drop(Reason.BAD_LENGTH)
    try:
        name = reader.take(len(reader.data)).decode()
    except UnicodeDecodeError:
        raise Drop(Reason.NOT_CANONICAL) from None
    if any(unicodedata.category(c) == "Cc" for c in name):
        raise Drop(Reason.NOT_CANONICAL)
    return name


def _present(reader: Reader) -> bool:
    """The value is ignored."""
    reader.take(len(reader.data))
    return True


_VALUES: dict[int, tuple[str, Callable[[Reader], object]]] = {
    ADDRESSES: ("addresses", lambda value: read_candidates(value, MAX_ADDRESSES)),
    NAME: ("name", _name),
    PREKEY: ("prekey", lambda value: Prekey(value.number(1), value.number(4), value.take(32))),
    RELAYS: ("relays", lambda value: value.several(MAX_RELAYS, read_contact)),
    ROUTES: ("routes", _present),
}


def check_beat(data: bytes, unix: int, skew: int) -> Beat:
    """A beat that may be used at this time: its layout, its time (OVL-7), then what costs most, its signature (OVL-6)."""
    beat = parse_beat(data)
    if not unix - 2 * EPOCH - skew <= beat.time <= unix + skew:
        raise Drop(Reason.STALE_BEAT)
    check_signed(beat.pk, LABEL + data[:-64], beat.signature)
    return beat


def sign_beat(me: Identity, beat: Beat) -> bytes:
    """The bytes of a beat of one's own; `pk` and `signature` are those of the identity."""
    fields = b""
    if beat.addresses is not None:
        fields += _field(ADDRESSES, candidates.encode(beat.addresses))
    if beat.name is not None:
        fields += _field(NAME, beat.name.encode())
    if beat.prekey is not None:
        fields += _field(PREKEY, beat.prekey.encode())
    if beat.relays is not None:
        fields += _field(RELAYS, bytes([len(beat.relays)]) + b"".join(it.encode() for it in beat.relays))
    if beat.routes:
        fields += _field(ROUTES, b"")
    service = beat.service | SERVES * beat.serves
    data = me.pk + le(beat.time, 4) + bytes([service]) + le(len(fields), 2) + fields
    return data + me.sign(LABEL + data)


def _field(tag: int, value: bytes) -> bytes:
    return bytes([tag, len(value)]) + value
