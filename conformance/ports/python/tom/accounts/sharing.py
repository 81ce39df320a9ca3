"""Which copy is lost, and which leaves first (chapter "Accounts and roles": When room is short)."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from fractions import Fraction

from .ledger import Payer, units


@dataclass(frozen=True)
class Waiting:
    """A copy. The functions below take a list of them, the oldest first, and return indices into it."""

    payer: Payer
    dst: bytes
    size: int


def loser(copies: list[Waiting]) -> int:
    """ACC-11. The last copy is the one that finds no room."""
    held: Counter[Payer] = Counter()
    for it in reversed(copies):  # so the payer of the newest copy loses a tie
        held[it.payer] += units(it.size)
    payer = max(held, key=lambda it: Fraction(held[it], it.weight))
    counts = Counter(it.dst for it in copies if it.payer == payer)
    return max((counts[it.dst], n) for n, it in enumerate(copies) if it.payer == payer)[1]


def fair_order(copies: list[Waiting]) -> list[int]:
    """ACC-12."""
    flows: dict[tuple[Payer, bytes], list[int]] = {}
    for n, it in enumerate(copies):
        flows.setdefault((it.payer, it.dst), []).append(n)
    sent: Counter[Payer] = Counter()
    finish = []
    for flow in sorted(flows.values(), key=len):
        for n in flow:
            payer = copies[n].payer
            sent[payer] += copies[n].size
            finish.append((Fraction(sent[payer], payer.weight), n))
    return [n for _, n in sorted(finish)]
