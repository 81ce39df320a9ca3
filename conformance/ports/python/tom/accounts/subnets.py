"""Links to the homes of those that a node talks to (chapter "Accounts and roles": Subnets)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..beat import EPOCH_MS
from ..chores import Embargo
from ..conventions import HOUR
from ..neighbour import Link
from ..overlay import ASK
from ..ring.members import PHONE

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

CONVERSATION = 8  # ACC-20
LIFE = 24 * HOUR  # ACC-22


class Subnets:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._most = 1 if company.rules.service == PHONE else 2
        self._refused = Embargo(node)
        self.joined: dict[bytes, int] = {}  # by the relay's key: when it last returned a proof

    def proven(self, dst: bytes, k: Link, counter: int) -> None:
        """ACC-20."""
        company = self._company
        if counter < CONVERSATION or company.members.small or company.own.serves() or not company.shortcuts.is_next_to(k, dst):
            return
        if k.pk in self._refused:
            self._split(dst, k)
        elif k.pk in self.joined or (not company.standing.needs(k.pk) and self._make_room()):
            self.joined[k.pk] = self._node.now
            company.circle.ask(k, ASK)
            company.changed(urgent=False)

    def _make_room(self) -> bool:
        if len(self.joined) >= self._most:
            idlest = min(self.joined, key=self.joined.__getitem__)
            if self._node.now - self.joined[idlest] >= HOUR:
                self.leave(idlest)
        return len(self.joined) < self._most

    def _split(self, dst: bytes, k: Link) -> None:
        """ACC-21."""
        known = self._company.beats.known.get(dst)
        relays = (known.beat.relays or ()) if known else ()
        if other := next((it for it in relays if it.pk not in self._refused), None):
            self._node.routes.ways.pop((dst, k.number), None)
            self._company.shortcuts.take(dst, other)

    def refused(self, pk: bytes) -> None:
        if pk in self.joined:
            self.leave(pk)
            self._refused.add(pk, EPOCH_MS)

    def leave(self, pk: bytes) -> None:
        self.joined.pop(pk, None)

    def review(self) -> None:
        now = self._node.now
        self.joined = {pk: at for pk, at in self.joined.items() if now - at < LIFE}
        for at in self.joined.values():
            self._company.chores.soon(self._company.review, at + LIFE - now)
