"""The frames of the directory (chapter "Services and grants": Directory)."""

from __future__ import annotations

from dataclasses import dataclass

from ..reader import Reader
from . import names
from .strict import exactly, key, left, text

OFFER, LIST, ENTRIES = TYPES = range(1, 4)
MOST_MINUTES, LONGEST_TAGS = 30, 64


@dataclass(frozen=True)
class Offer:
    nonce: bytes
    service: bytes
    minutes: int
    tags: str
    grant: bytes


@dataclass(frozen=True)
class List:
    nonce: bytes
    service: bytes
    tags: str
    owner: bytes | None


@dataclass(frozen=True)
class Entry:
    pk: bytes
    tags: str
    grant: bytes


@dataclass(frozen=True)
class Entries:
    nonce: bytes
    entries: tuple[Entry, ...]


Frame = Offer | List | Entries


def _tags(reader: Reader) -> str:
    tags = text(reader.take(reader.one_of(range(LONGEST_TAGS + 1))))
    for tag in tags.split(",") if tags else ():
        names.checked(tag)
    return tags


def _grant(reader: Reader) -> bytes:
    return reader.take(reader.number(2))


def parse(data: bytes) -> Frame:
    """SRV-11. Grants are not looked into."""
    with exactly(data) as reader:
        ftype, nonce = reader.one_of(TYPES), reader.take(8)
        if ftype == OFFER:
            return Offer(nonce, reader.take(8), reader.one_of(range(MOST_MINUTES + 1)), _tags(reader), _grant(reader))
        if ftype == LIST:
            return List(nonce, reader.take(8), _tags(reader), key(reader) if left(reader) else None)
        entries = []
        while left(reader):
            entries.append(Entry(key(reader), _tags(reader), _grant(reader)))
        return Entries(nonce, tuple(entries))
