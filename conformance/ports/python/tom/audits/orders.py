"""A member has its leaves audited (chapter "Audits": Orders)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .. import tuning
from ..beat import EPOCH_MS
from ..conventions import HOUR
from ..drops import Drop, Reason
from ..memory import remember
from ..neighbour import Link
from .wire import Audit, Audited

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

DAY = 24 * HOUR
SUSPECT = 3  # AUD-5
MOST = 16


@dataclass
class Results:
    due: int  # when the next order leaves
    seen: int  # when the sector last had a leaf
    point: bytes | None = None  # of the latest order, until its verdict
    unpassed: int = 0  # orders since the last audit that it passed
    failed: int = 0  # and the failures among them


class Orders:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._leaves: dict[int, Link] = {}
        self.results: dict[int, Results] = {}  # by sector (AUD-6)

    def is_suspect(self, k: Link) -> bool:
        return any(leaf is k and self.results[sector].failed >= SUSPECT for sector, leaf in self._leaves.items())

    def review(self) -> None:
        """AUD-2, AUD-6."""
        company, now = self._company, self._node.now
        for sector in self._leaves:
            self.results[sector].seen = now
        self.results = {sector: it for sector, it in self.results.items() if now - it.seen < DAY}
        leaves = company.standing.linked(company.standing.leaves)
        self._leaves = {position >> 32: k for k in leaves if (position := company.view(k).position)}
        for sector in self._leaves:
            it = self.results.get(sector) or Results(now + 2 * EPOCH_MS + company.jitter(4 * EPOCH_MS), now)
            remember(self.results, sector, it, MOST, spared=self._leaves)
            if not company.members.small:
                company.chores.soon(self._order_due, max(0, it.due - now))

    def _order_due(self) -> None:
        node, company = self._node, self._company
        for sector, k in self._leaves.items():
            it = self.results[sector]
            if it.due > node.now or k not in company.near() or company.members.small:
                continue
            it.unpassed += 1
            self._retry(it, DAY)
            if node.unix is not None:
                back = (company.members.centre ^ 1).to_bytes(8, "big")
                order = Audit(b"", node.me.pk, node.unix, back, k.pk, company.view(k).locator).signed(node.me)
                it.point = order.point
                company.requests.send_around(k, order.point, order)
        self.review()

    def on_verdict(self, via: Link, frame: Audited) -> None:
        """AUD-4."""
        it = next((it for it in self.results.values() if it.point == frame.point), None)
        if it is None or (frame.passed and it is self.results.get((self._company.view(via).position or 0) >> 32)):
            raise Drop(Reason.REACH_UNKNOWN)
        it.point = None
        if frame.passed:
            it.unpassed, it.failed, it.due = 0, 0, self._in_about(tuning.AUDIT_INTERVAL)
        else:
            it.failed += 1
            self._retry(it, 6 * EPOCH_MS)
        self._company.changed()

    def _retry(self, it: Results, longest: int) -> None:
        """AUD-3."""
        it.due = self._in_about(min(EPOCH_MS << max(0, it.unpassed - 2), longest))

    def _in_about(self, time: int) -> int:
        return self._node.now + 3 * time // 4 + self._company.jitter(time // 2)
