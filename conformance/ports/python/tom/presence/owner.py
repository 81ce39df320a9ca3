"""A node's own claim and anchor (chapter "Presence and the anchor": Owners)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from .. import tuning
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
SETTLE, CLAIM_AGAIN = 15_000, 20_000  # MRT-3. The first claim waits, since homes change while a node joins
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
        self._has_home = False
        self._witnessed_day = -1  # of the latest own claim that another node has shown
        self._claimed_day = -1
        self._claim_pause = CLAIM_AGAIN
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
                self._company.chores.postpone(self._announce, tuning.CLAIM_INTERVAL)

    def _announce(self, *observers: Link) -> None:
        """PRS-4."""
        node, company = self._node, self._company
        company.chores.postpone(self._announce, self._pause or tuning.CLAIM_INTERVAL)
        if self._pause is not None:
            self._pause = min(2 * self._pause, HOUR)
        if node.unix is None:
            return
        today = node.unix // DAY
        frame = Presence(node.me.pk, claims=(Claim(today, self.version, self.state).signed(node.me),))
        for k in dict.fromkeys((*self._homes(), *observers)):
            node.put(k, FIRST, frame)
            node.put(k, FIRST, Question(node.me.pk))
        company.observer.learn(None, frame, today)
        if self._lacks_witness():
            self._repeat_later(today)

    def _homes(self) -> list[Link]:
        company = self._company
        return [k for k in company.standing.linked(company.standing.homes) if company.bonds[k.number].accounts]

    # Short visits (MRT-3)

    def review(self) -> None:
        had_home = self._has_home
        # Without wall time there is no claim, so a home counts as found only once the time is known.
        self._has_home = self._node.unix is not None and bool(self._homes())
        if self._has_home and not had_home and self._lacks_witness():
            self._claim_pause = CLAIM_AGAIN
            self._company.chores.soon(self._seek_witness, SETTLE)

    def witnessed(self, frame: Presence) -> None:
        """Unlike `shown`, this never gets a member's own entry, which does not prove that anybody has seen it."""
        if frame.pk == self._node.me.pk:
            for claim in frame.claims:
                self._witnessed_day = max(self._witnessed_day, claim.day)

    def _lacks_witness(self) -> bool:
        node = self._node
        return node.unix is not None and self._witnessed_day < node.unix // DAY

    def _seek_witness(self) -> None:
        if self._lacks_witness():
            self._announce()

    def _repeat_later(self, today: int) -> None:
        if today != self._claimed_day:
            self._claimed_day = today
            self._claim_pause = CLAIM_AGAIN
        self._company.chores.postpone(self._seek_witness, self._claim_pause)
        self._claim_pause = min(2 * self._claim_pause, HOUR)
