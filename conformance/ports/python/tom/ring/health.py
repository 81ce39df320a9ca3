"""How the latest relay probes ended (chapter "Merit": Health)."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from statistics import median_low
from typing import TYPE_CHECKING

from ..conventions import HOUR

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

MOST, LIFE = 32, 3 * HOUR


@dataclass(frozen=True)
class Figures:
    probes: int
    delivered: int | None  # percent
    delay: int | None  # ms
    passed: int
    failed: int


class Health:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._probes: deque[tuple[int, int | None]] = deque(maxlen=MOST)  # when each ended, and its delay

    def probe_ended(self, delay: int | None) -> None:
        """A lost probe has no delay."""
        self._probes.append((self._node.now, delay))

    def figures(self) -> Figures:
        """MRT-10."""
        recent = [delay for ended, delay in self._probes if self._node.now - ended <= LIFE]
        proven = [delay for delay in recent if delay is not None]
        delivered = 100 * len(proven) // len(recent) if recent else None
        median = median_low(proven) if proven else None
        orders = self._company.orders
        return Figures(len(recent), delivered, median, orders.passed, orders.failed)
