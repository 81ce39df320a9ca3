"""How nodes find each other (chapter "The open network"): its frames. What a node does with them is not here."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from . import link
from .beat import read_beat
from .conventions import le
from .drops import Drop, Reason
from .link import encode as encode
from .reader import Contact, Reader, read_contact

NEIGHBOUR, PEERS, MEET, FIND, FOUND, KEEP = range(11, 17)
ASK, NEED, YES, NO, BYE = range(1, 6)

MAX_BEATS = 8
MAX_CONTACTS = 12


@dataclass(frozen=True)
class Neighbour:
    what: int

    def parts(self) -> tuple[int, bytes]:
        return NEIGHBOUR, bytes([self.what])


@dataclass(frozen=True)
class Peers:
    answer: bool
    beats: tuple[bytes, ...]

    def parts(self) -> tuple[int, bytes]:
        return PEERS, bytes([self.answer, len(self.beats)]) + b"".join(self.beats)


@dataclass(frozen=True)
class Meet:
    by: bytes
    beat: bytes

    def parts(self) -> tuple[int, bytes]:
        return MEET, self.by + self.beat


@dataclass(frozen=True)
class Find:
    nonce: int
    handle: bytes

    def parts(self) -> tuple[int, bytes]:
        return FIND, le(self.nonce, 4) + self.handle


@dataclass(frozen=True)
class Found:
    nonce: int
    beats: tuple[bytes, ...]
    contacts: tuple[Contact, ...]

    def parts(self) -> tuple[int, bytes]:
        beats = bytes([len(self.beats)]) + b"".join(self.beats)
        contacts = bytes([len(self.contacts)]) + b"".join(it.encode() for it in self.contacts)
        return FOUND, le(self.nonce, 4) + beats + contacts


@dataclass(frozen=True)
class Keep:
    beat: bytes

    def parts(self) -> tuple[int, bytes]:
        return KEEP, self.beat


Frame = Neighbour | Peers | Meet | Find | Found | Keep


def parse(ftype: int, body: bytes) -> Frame | link.Frame:
    """A frame as somebody reads it who takes part (OVL-2); all others know the types of `link` alone."""
    one = _FRAMES.get(ftype)
    if one is None:
        return link.parse(ftype, body)
    reader = Reader(body)
    frame = one(reader)
    reader.done()
    return frame


def _neighbour(reader: Reader) -> Frame:
    what = reader.number(1)
    if not ASK <= what <= BYE:
        raise Drop(Reason.BAD_FLAGS)
    return Neighbour(what)


def _peers(reader: Reader) -> Frame:
    flags = reader.number(1)
    if flags > 1:
        raise Drop(Reason.BAD_FLAGS)
    return Peers(flags == 1, reader.several(MAX_BEATS, read_beat))


def _meet(reader: Reader) -> Frame:
    return Meet(reader.take(8), read_beat(reader))


def _find(reader: Reader) -> Frame:
    return Find(reader.number(4), reader.take(8))


def _found(reader: Reader) -> Frame:
    return Found(reader.number(4), reader.several(MAX_BEATS, read_beat), reader.several(MAX_CONTACTS, read_contact))


def _keep(reader: Reader) -> Frame:
    return Keep(read_beat(reader))


_FRAMES: dict[int, Callable[[Reader], Frame]] = {
    NEIGHBOUR: _neighbour,
    PEERS: _peers,
    MEET: _meet,
    FIND: _find,
    FOUND: _found,
    KEEP: _keep,
}
