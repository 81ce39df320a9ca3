"""Entries, and the roster that a set of them gives (chapter "Groups": Roster)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ..above.strict import exactly, require
from ..conventions import H
from ..identity import check_pk, verify
from .charter import CLASSES, Charter
from .ids import SHORT, Ids

LABEL = b"ToM1-entry"
ENTRY, SIGNED = 134, 70  # bytes
ADD, REMOVE, OPEN, CLOSE, SEAL = KINDS = range(1, 6)


@dataclass(frozen=True)
class Entry:
    parent: bytes
    kind: int
    subject: bytes
    number: int
    class_: int
    signature: bytes
    hash: bytes


@dataclass(frozen=True)
class Member:
    pk: bytes
    stay: int
    class_: int
    admin: bool


def parse_entry(data: bytes) -> Entry:
    """The part of GRP-1 that needs no other entry."""
    with exactly(data) as reader:
        parent, kind, subject = reader.take(32), reader.one_of(KINDS), reader.take(32)
        number, class_ = reader.number(4), reader.one_of(CLASSES if kind == ADD else (0,))
        entry = Entry(parent, kind, subject, number, class_, reader.take(64), H(LABEL + data[:SIGNED]))
    require(kind == CLOSE or (number != 0) == (kind in (ADD, REMOVE)), "a number that does not fit the kind")
    if kind not in (CLOSE, SEAL):
        check_pk(subject)
    return entry


def root_of(opening: bytes) -> bytes:
    """Of the log that the OPEN with this hash begins."""
    return H(b"ToM1-log" + opening)


class Roster:
    """A set of entries that holds all that they depend on. A log is named by its root."""

    def __init__(self, charter: Charter) -> None:
        self.charter = charter
        self._entries: dict[bytes, Entry] = {}  # by hash
        self._hashes: dict[bytes, bytes] = {}  # by short id
        self._opens: dict[bytes, Entry] = {}  # by log
        self._logs = {charter.hash: charter.hash}  # by the hash of an entry, or a root
        self._owners_logs = {charter.hash}

    def take(self, data: bytes) -> None:
        """GRP-1. An entry that is known already changes nothing."""
        entry = parse_entry(data)
        if entry.hash in self._entries:
            return
        require(entry.parent in self._logs, "an unknown parent")
        log = self._logs[entry.parent]
        require(entry.kind in (ADD, REMOVE) or log in self._owners_logs, "a kind that is an owner's")
        if entry.kind in (CLOSE, SEAL):
            require(self._logs.get(entry.subject) in self._opens, "a subject outside the admins' logs")
        signer = self.charter.owner if log == self.charter.hash else self._opens[log].subject
        require(verify(signer, LABEL + entry.hash, entry.signature), "a wrong signature")
        require(self._hashes.setdefault(entry.hash[:SHORT], entry.hash) == entry.hash, "the short id of another entry")
        self._entries[entry.hash], self._logs[entry.hash] = entry, log
        if entry.kind == OPEN:
            root = root_of(entry.hash)
            self._opens[root], self._logs[root] = entry, root
            parent = self._entries.get(entry.parent)
            is_handover = parent is not None and parent.kind == OPEN and parent.subject == entry.subject
            if is_handover:
                self._owners_logs.add(root)

    def heads(self) -> Ids:
        needed = {it for entry in self._entries.values() for it in self._depends_on(entry)}
        return tuple(sorted(it[:SHORT] for it in self._entries.keys() - needed))

    def members(self, view: Ids) -> tuple[Member, ...]:
        """GRP-3: those at `view`, in the order of their numbers."""
        entries = self._at(view)
        ends = [it for it in entries if it.kind in (CLOSE, SEAL)]
        added = {self.charter.owner: (1, self.charter.class_)}
        removed: dict[bytes, int] = {}
        for entry in self._counting(entries, ends):
            if entry.kind == ADD:
                added[entry.subject] = max(added.get(entry.subject, (0, 0)), (entry.number, entry.class_))
            else:
                removed[entry.subject] = max(removed.get(entry.subject, 0), entry.number)
        ended = {self._logs[it.subject] for it in ends}
        admins = {it.subject for it in entries if it.kind == OPEN and root_of(it.hash) not in ended} - {self.charter.owner}
        return tuple(Member(pk, stay, class_, pk in admins) for pk, (stay, class_) in sorted(added.items()) if stay > removed.get(pk, 0))

    def rank(self, members: tuple[Member, ...]) -> tuple[int, ...]:
        """Their numbers, from the first in rank to the last."""
        places = [(-it.class_, H(b"ToM1-rank" + self.charter.hash + it.pk)) for it in members]
        return tuple(sorted(range(len(members)), key=places.__getitem__))

    def _depends_on(self, entry: Entry) -> list[bytes]:
        named = [entry.parent, entry.subject] if entry.kind in (CLOSE, SEAL) else [entry.parent]
        return [self._opens[it].hash if it in self._opens else it for it in named if it != self.charter.hash]

    def _at(self, view: Ids) -> list[Entry]:
        require(all(it in self._hashes for it in view), "an unknown head")
        reached: dict[bytes, Entry] = {}
        waiting = [self._hashes[it] for it in view]
        while waiting:
            entry = self._entries[waiting.pop()]
            if entry.hash not in reached:
                reached[entry.hash] = entry
                waiting += self._depends_on(entry)
        return list(reached.values())

    def _within(self, end: Entry) -> set[bytes]:
        hashes, at = set(), end.subject
        while at in self._entries:
            hashes.add(at)
            at = self._entries[at].parent
        return hashes

    def _counting(self, entries: list[Entry], ends: list[Entry]) -> Iterable[Entry]:
        """GRP-2: the ADDs and REMOVEs that count."""
        bounds = [(self._logs[end.subject], end.kind, self._within(end)) for end in ends]
        for entry in entries:
            log = self._logs[entry.hash]
            beyond = {kind for ended, kind, within in bounds if ended == log and entry.hash not in within}
            deposes = entry.subject == self.charter.owner and log != self.charter.hash
            if (entry.kind == ADD and not beyond) or (entry.kind == REMOVE and SEAL not in beyond and not deposes):
                yield entry
