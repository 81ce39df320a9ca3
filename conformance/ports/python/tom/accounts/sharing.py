"""Which copy is lost, and which leaves first (chapter "Accounts and roles": When room is short)."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from fractions import Fraction

from .ledger import Payer, units

ALL_BLOCKS = 1_024  # their weight (ACC-24)


@dataclass(frozen=True)
class Waiting:
    """A copy. The functions below take a list of them, the oldest first, and return indices into it."""

    payer: Payer
    dst: bytes
    size: int
    sparse: bool = False  # ACC-25


def loser(copies: list[Waiting]) -> int:
    """ACC-11. The last copy is the one that finds no room."""
    held: Counter[Payer] = Counter()
    for it in reversed(copies):  # so the payer of the newest copy loses a tie
        held[it.payer] += units(it.size)
    load = {it: Fraction(held[it], it.weight) for it in held}
    if blocks := [it for it in held if it.probation]:
        heaviest = max(blocks, key=load.__getitem__)
        load[heaviest] = max(load[heaviest], Fraction(sum(held[it] for it in blocks), ALL_BLOCKS))
    payer = max(load, key=load.__getitem__)
    counts = Counter(it.dst for it in copies if it.payer == payer)
    return max((counts[it.dst], n) for n, it in enumerate(copies) if it.payer == payer)[1]


def fair_order(copies: list[Waiting]) -> list[int]:
    """ACC-12, ACC-24, ACC-25."""
    flows: dict[tuple[Payer, bytes], list[int]] = {}
    for n, it in enumerate(copies):
        flows.setdefault((it.payer, it.dst), []).append(n)
    own_order = [(n, copies[n].payer) for flow in sorted(flows.values(), key=len) for n in flow]
    nodes, blocks = ([it for it in own_order if it[1].probation == is_block] for is_block in (False, True))
    as_one = Payer(b"", min(sum(it.weight for it in {payer for _, payer in blocks}), ALL_BLOCKS))
    among_blocks = sorted(_take_turns(copies, blocks), key=lambda n: not copies[n].sparse)
    return _take_turns(copies, nodes + [(n, as_one) for n in among_blocks])


def _take_turns(copies: list[Waiting], order: list[tuple[int, Payer]]) -> list[int]:
    """Sorts by virtual finish time, which keeps the order of each payer."""
    sent: Counter[Payer] = Counter()
    finish = []
    for n, payer in order:
        sent[payer] += copies[n].size
        finish.append((Fraction(sent[payer], payer.weight), n))
    return [n for _, n in sorted(finish)]
