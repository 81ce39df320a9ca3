"""Manifests and notices (chapter "Files": Contents, Notices)."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..reader import Reader
from .strict import exactly, left, require, rest, text

FILE, EXECUTABLE, FOLDER = KINDS = range(3)
OFFER, DONE, CANCEL, STOPPED = TYPES = (1, 2, 3, 5)
LONGEST_CAUSE = 1_024
LONGEST_MANIFEST, LONGEST_PATH, LONGEST_COMPONENT, MOST_BYTES = 4_194_304, 1_024, 255, 2**44

_CONTROL = "\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069"
_FORBIDDEN = re.compile(f"[/\\\\{_CONTROL}]")


@dataclass(frozen=True)
class Entry:
    kind: int
    size: int
    path: str


@dataclass(frozen=True)
class Offer:
    transfer: bytes
    root: bytes
    size: int
    manifest: int
    files: int
    name: str


@dataclass(frozen=True)
class Done:
    transfer: bytes


@dataclass(frozen=True)
class Cancel:
    transfer: bytes
    why: int


@dataclass(frozen=True)
class Stopped:
    transfer: bytes
    cause: str


Notice = Offer | Done | Cancel | Stopped


def _check_component(name: str) -> None:
    require(1 <= len(name.encode()) <= LONGEST_COMPONENT, "the length of a component")
    require(name not in (".", "..") and not _FORBIDDEN.search(name), "a forbidden component")


def _entry(reader: Reader) -> Entry:
    kind, size, length = reader.one_of(KINDS), reader.number(8), reader.number(2)
    require(length <= LONGEST_PATH, "the length of a path")
    require(kind != FOLDER or size == 0, "a folder with a size")
    path = text(reader.take(length))
    for component in path.split("/"):
        _check_component(component)
    return Entry(kind, size, path)


def parse_manifest(data: bytes) -> tuple[Entry, ...]:
    """FIL-1."""
    require(1 <= len(data) <= LONGEST_MANIFEST, "the length of a manifest")
    entries: list[Entry] = []
    folders: set[str] = set()
    with exactly(data) as reader:
        while left(reader):
            entry = _entry(reader)
            parent = entry.path.rpartition("/")[0]
            require(parent in folders if entries else not parent, "a path outside the earlier folders")
            require(not entries or entries[-1].path.encode() < entry.path.encode(), "paths that do not ascend")
            entries.append(entry)
            if entry.kind == FOLDER:
                folders.add(entry.path)
    require(sum(entry.size for entry in entries) <= MOST_BYTES, "too many bytes")
    return tuple(entries)


def parse_notice(data: bytes) -> Notice:
    """FIL-2."""
    with exactly(data) as reader:
        ntype, transfer = reader.one_of(TYPES), reader.take(8)
        if ntype == DONE:
            return Done(transfer)
        if ntype == CANCEL:
            return Cancel(transfer, reader.number(1))
        if ntype == STOPPED:
            require(left(reader) <= LONGEST_CAUSE, "the length of a cause")
            cause = text(rest(reader))
            require(not re.search(f"[{_CONTROL}]", cause), "a control character in a cause")
            return Stopped(transfer, cause)
        offer = Offer(transfer, reader.take(32), reader.number(8), reader.number(4), reader.number(4), text(rest(reader)))
        _check_component(offer.name)
        require(1 <= offer.manifest <= LONGEST_MANIFEST and offer.manifest <= offer.size <= MOST_BYTES, "the sizes of an offer")
        return offer
