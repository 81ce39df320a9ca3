"""A relay under a flood (chapter "Accounts and roles": When room is short)."""

from __future__ import annotations

from .. import tuning
from ..memory import Bucket, remember
from ..neighbour import Link
from .ledger import BLOCKS, Payer

OVERLOAD, DENSE = 2_000, 2_000  # ACC-23
SPARSE = 10_000  # ACC-25
CROWD = 32  # ACC-27


class Overload:
    def __init__(self) -> None:
        self._losses = Bucket.of(tuning.OVERLOAD_RATE)
        self._until = 0
        self.last_copy: dict[bytes, int] = {}  # by block
        self._dense_until: dict[bytes, int] = {}  # by block
        self._crowded_until = 0
        self._blind_until = 0  # so long it cannot tell which blocks flood

    def count_crowd(self, waiting: int, links: int, now: int) -> None:
        """ACC-27."""
        if waiting < CROWD or links < CROWD:
            return
        if now >= self._crowded_until:
            self._blind_until = now + OVERLOAD
        self._crowded_until = now + OVERLOAD
        self._until = now + OVERLOAD

    def sheds(self, payer: Payer, now: int) -> bool:
        """ACC-26, ACC-27."""
        floods = now < self._until and now < self._dense_until.get(payer.name, 0)
        return payer.probation and (floods or now < self._blind_until)

    def lost(self, now: int) -> None:
        if not self._losses.take(now):
            self._until = now + OVERLOAD

    def on_copy(self, k: Link, payer: Payer, now: int) -> bool:
        """Decides whether the link floods (ACC-23). Returns whether the copy goes first among the blocks (ACC-25)."""
        pause = now - self.last_copy.get(payer.name, -SPARSE)
        if payer.probation:
            remember(self.last_copy, payer.name, now, BLOCKS)
        if payer.probation and pause < DENSE:
            remember(self._dense_until, payer.name, now + DENSE, BLOCKS)
        applies = payer.probation and now < self._until
        k.floods = applies and pause < DENSE
        return applies and pause >= SPARSE
