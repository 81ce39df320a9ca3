"""A node's own claim and anchor (chapter "Presence and the anchor": Owners)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from ..beat import EPOCH_MS
from ..conventions import HOUR
from ..drops import Refused
from ..neighbour import FIRST, MINUTE, Link
from ..outputs import AnchorSet
from .wire import DAY, Claim, Presence, Question

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

REPEAT = 2_000  # PRS-4
LAST_VERSION = 2**32 - 1


class Owner:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.version, self.state = 0, bytes(32)  # what it may sign
        self._wanted: bytes | None = None  # the state that is not signed yet
        self._read_from: list[Link] | None = None  # the observers, while that state is being stored
        self._writes = 0
        self._pause: int | None = None  # until an answer holds the version
        company.chores.soon(self._announce, EPOCH_MS + company.jitter(EPOCH_MS))

    def set_anchor(self, state: bytes) -> None:
        """PRS-6. It replaces a state that still waits."""
        if len(state) != 32:
            raise Refused("a state has 32 bytes")
        if self.version == LAST_VERSION:
            raise Refused("no version is left")
        self._wanted = state
        if self._read_from is None:
            self._read()
        else:
            self._store(self.version + 1, state)

    def _read(self) -> None:
        if self._wanted is not None and self._read_from is None:
            self._company.readings.begin(self._node.me.pk)

    def has_read(self, is_enough: bool, observers: list[Link]) -> None:
        """A reading of its own anchor has ended."""
        if not is_enough:
            self._company.chores.soon(self._read, MINUTE)
        elif self._wanted is not None and self._read_from is None and self.version < LAST_VERSION:
            self._read_from = observers
            self._store(self.version + 1, self._wanted)

    def _store(self, version: int, state: bytes) -> None:
        self._writes += 1
        self._node.records.save_anchor(version, state, partial(self._stored, self._writes, version, state))

    def _stored(self, write: int, version: int, state: bytes) -> None:
        if write == self._writes and self._read_from is not None:
            self.version, self.state, self._pause = version, state, REPEAT
            self._node.emit(AnchorSet(version))
            self._announce(*self._read_from)
            self._wanted = self._read_from = None

    def restore(self, version: int, state: bytes) -> None:
        self.version, self.state, self._pause = version, state, REPEAT
        self._company.chores.soon(self._announce, REPEAT)

    def shown(self, frame: Presence) -> None:
        """PRS-5."""
        for claim in frame.claims if frame.pk == self._node.me.pk else ():
            if claim.version > self.version:
                self.version, self.state = claim.anchor
                if self._read_from is not None:  # the version that is being stored is taken
                    self._read_from = None
                    self._read()
                self._store(*claim.anchor)
            if claim.version == self.version and self._pause is not None:
                self._pause = None
                self._company.chores.postpone(self._announce, HOUR)

    def _announce(self, *observers: Link) -> None:
        """PRS-4."""
        node, company = self._node, self._company
        company.chores.postpone(self._announce, self._pause or HOUR)
        if self._pause is not None:
            self._pause = min(2 * self._pause, HOUR)
        if node.unix is None:
            return
        today = node.unix // DAY
        frame = Presence(node.me.pk, claims=(Claim(today, self.version, self.state).signed(node.me),))
        homes = [k for k in company.standing.linked(company.standing.homes) if company.bonds[k.number].accounts]
        for k in dict.fromkeys((*homes, *observers)):
            node.put(k, FIRST, frame)
            node.put(k, FIRST, Question(node.me.pk))
        company.observer.learn(None, frame, today)
