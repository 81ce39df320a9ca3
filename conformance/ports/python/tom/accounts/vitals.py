"""How the network is doing, and what follows (chapter "Accounts and roles": Vital signs)."""

from __future__ import annotations

from collections import deque
from statistics import median_low
from typing import TYPE_CHECKING

from ..beat import EPOCH_MS
from ..conventions import HOUR
from ..neighbour import FIRST, MINUTE, Link
from .ledger import block_of
from .wire import UNKNOWN, Vitals

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

SIGNS = "prompt", "delay", "lost"
SAMPLES, AGED, TO_SEND, TO_USE = 32, 4, 4, 16  # ACC-18, ACC-19
PROMPT, DELAY_UNIT = 5_000, 16
RING_TRIP = 400  # RNG-22
FALL_CHECK = 750  # one check sees a fall and the next tells it, which is within 0.5 s to 2 s (MRT-7)


class Signs:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._samples: dict[str, deque[int]] = {sign: deque(maxlen=SAMPLES) for sign in SIGNS}
        self._members_lost = 0  # in this epoch
        self._fallen: list[Link] = []  # at the last check
        self.round_trip, self.is_slow, self.more_holders = RING_TRIP, False, 0  # the effects of ACC-19
        company.chores.soon(self._each_epoch, EPOCH_MS)
        company.chores.soon(self._each_hour, HOUR)

    # Neighbours (ACC-17)

    def tell(self, k: Link) -> None:
        if self._company.bonds[k.number].accounts:
            ledger = self._company.ledger
            payer = ledger.payer(k)
            self._company.bonds[k.number].told_standing = payer.standing
            self._node.put(k, FIRST, Vitals(payer.probation, payer.standing, ledger.balance, *map(self._measured, SIGNS)))

    def standings_changed(self) -> None:
        self._company.chores.soon(self._check_falls, FALL_CHECK)

    def _check_falls(self) -> None:
        """MRT-7. It checks all neighbours, because those on probation share the standing of their block."""
        company = self._company
        for k in company.near():
            if k in self._fallen:
                self.tell(k)
        self._fallen = [k for k in company.near() if self._has_fallen(k)]
        if self._fallen:
            company.chores.soon(self._check_falls, FALL_CHECK)

    def _has_fallen(self, k: Link) -> bool:
        bond = self._company.bonds[k.number]
        return bond.accounts and 4 * self._company.ledger.payer(k).standing <= 3 * bond.told_standing

    def on_vitals(self, k: Link, frame: Vitals) -> None:
        bond = self._company.bonds[k.number]
        if bond.near:
            bond.vitals = frame

    def _heard(self, field: str) -> int | None:
        by_block: dict[bytes, int] = {}
        for k in self._company.near():
            said = self._company.bonds[k.number].vitals
            if said is not None and getattr(said, field) != UNKNOWN:
                by_block.setdefault(block_of(k), getattr(said, field))
        return median_low(by_block.values()) if by_block else None

    # Samples (ACC-18)

    def proven(self, after: int, in_session: bool) -> None:
        if after <= MINUTE:
            self._samples["prompt"].append(after < PROMPT)
            if not in_session:
                self._samples["delay"].append(min(after // DELAY_UNIT, UNKNOWN - 1))

    def member_lost(self) -> None:
        self._members_lost += 1

    def _measured(self, sign: str) -> int:
        samples = self._samples[sign]
        if len(samples) < TO_SEND:
            return UNKNOWN
        return median_low(samples) if sign == "delay" else 16 * sum(samples) // len(samples)

    def _each_hour(self) -> None:
        self._samples = {sign: deque(list(it)[AGED:], SAMPLES) for sign, it in self._samples.items()}
        self._company.chores.soon(self._each_hour, HOUR)

    def _each_epoch(self) -> None:
        company, gone = self._company, self._members_lost
        total = gone + sum(company.view(k).position is not None for k in company.near())
        # The losses are spread evenly, because only the latest samples stay.
        self._samples["lost"].extend((n + 1) * gone // total - n * gone // total for n in range(total))
        self._members_lost = 0
        for k in company.near():
            self.tell(k)
        self._act()
        company.chores.soon(self._each_epoch, EPOCH_MS)

    def _act(self) -> None:
        """ACC-19."""
        prompt, delay, lost = (self._measured(it) if len(self._samples[it]) >= TO_USE else self._heard(it) for it in SIGNS)
        self.round_trip = RING_TRIP if delay is None else max(100, min(delay * DELAY_UNIT, 1_000))
        self.is_slow = prompt is not None and prompt < 15
        self.more_holders = sum((lost or 0) >= it for it in (4, 6, 8))
        if self.is_slow:
            self._company.trust.probe_all()
        self._company.changed()
