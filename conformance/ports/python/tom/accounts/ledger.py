"""Who took and who gave (chapter "Accounts and roles": Accounts, Score)."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ..beat import EPOCH_MS
from ..conventions import HOUR, MS
from ..memory import remember
from ..neighbour import Link
from ..ring import points
from ..ring.members import PHONE
from .roles import Role

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node

UNIT, FULL = 64, 2**32 - 1
NODE_WEIGHT, BLOCK_WEIGHT, IN_DEBT = 4_096, 256, 3_840
NODE_GRACE, BLOCK_GRACE = 65_536, 4_096  # the units that halve a weight
PROBATION, NEW_LIFE, LIFE = 24, 48, 60 * 24  # hours (ACC-6, ACC-8)
NODES, BLOCKS, STORED = 256, 1_024, 64
UNSTORED = 4_096  # units that a crash may lose, beyond a 16th (MRT-9)


def units(size: int) -> int:
    return -(-size // UNIT)


def plus(amount: int, size: int) -> int:
    return min(amount + units(size), FULL)


def decayed(amount: int, hours: int) -> int:
    """ACC-5."""
    while amount and hours:
        amount, hours = amount - (amount + 15) // 16, hours - 1
    return amount


def block_of(k: Link) -> bytes:
    return points.block(k.observed) or k.handle


@dataclass
class Account:
    took: int = 0
    gave: int = 0
    hours: int = 0  # of its probation that are done
    away: int = 0  # hours since it was a neighbour

    @property
    def weight(self) -> int:
        return max(1, min(NODE_WEIGHT * (self.gave + NODE_GRACE) // (self.took + NODE_GRACE), NODE_WEIGHT))


@dataclass(frozen=True)
class Payer:
    name: bytes  # a key or a block
    weight: int
    probation: bool = True

    @property
    def standing(self) -> int:
        """ACC-17."""
        return -(-100 * self.weight // (BLOCK_WEIGHT if self.probation else NODE_WEIGHT))


class Ledger:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self.own = Account()  # `taken` and `given` of ACC-14
        self.accounts: dict[bytes, Account] = {}  # by key
        self.blocks: dict[bytes, int] = {}  # what each took
        self.debtors: list[bytes] = []  # the key of ACC-13, if there is one
        self._stepped = node.now
        self._stored_sum = 0  # of its own totals
        company.chores.soon(self._step, HOUR)
        company.chores.soon(self._choose_debtor, EPOCH_MS)

    @property
    def balance(self) -> int:
        return int(100 * (self.own.gave - self.own.took) / (self.own.gave + self.own.took + NODE_GRACE))

    def open(self, k: Link) -> None:
        """Gives a new neighbour an account (ACC-8)."""
        if k.pk not in self.accounts and len(self.accounts) >= NODES:
            linked = {it.pk for it in self._node.links.values()}
            spare = [pk for pk in self.accounts if pk not in linked]
            if not spare:
                return
            del self.accounts[min(spare, key=lambda pk: self.accounts[pk].hours)]
        self.accounts.setdefault(k.pk, Account()).away = 0

    def payer(self, k: Link) -> Payer:
        """ACC-7."""
        if self._node.links.get(k.number) is not k:
            return Payer(b"", 1, probation=False)
        account, block = self.accounts.get(k.pk), block_of(k)
        if account and account.hours >= PROBATION:
            return Payer(k.pk, account.weight, probation=False)
        return Payer(block, max(1, BLOCK_WEIGHT * BLOCK_GRACE // (self.blocks.get(block, 0) + BLOCK_GRACE)))

    def charge(self, k: Link, size: int) -> None:
        """ACC-3."""
        remember(self.blocks, block_of(k), plus(self.blocks.get(block_of(k), 0), size), BLOCKS)
        if account := self.accounts.get(k.pk):
            account.took = plus(account.took, size)
        self._company.signs.standings_changed()

    def credit(self, k: Link, size: int) -> None:
        """The node on this link carried something for this one (ACC-4)."""
        self.own.took = plus(self.own.took, size)
        if account := self.accounts.get(k.pk):
            account.gave = plus(account.gave, size)
        self._store_if_grown()

    def carried(self, size: int) -> None:
        """This node carried something for another."""
        self.own.gave = plus(self.own.gave, size)
        self._company.roles.worked(Role.RELAY)
        self._store_if_grown()

    # Time

    def _choose_debtor(self) -> None:
        company = self._company
        payers = [self.payer(k) for k in company.near() if company.view(k).locator.service not in (0, PHONE)]
        in_debt = sorted((it.weight, it.name) for it in payers if not it.probation and it.weight < IN_DEBT)
        self.debtors = [pk for _, pk in in_debt[:1]]
        company.chores.soon(self._choose_debtor, EPOCH_MS)

    def _step(self) -> None:
        hours, late = divmod(self._node.now - self._stepped, HOUR)
        self._stepped += hours * HOUR
        self._company.chores.soon(self._step, HOUR - late)
        self._age(hours)
        waiting: dict[bytes, list[Account]] = {}
        for k in self._company.near():
            if (account := self.accounts.get(k.pk)) and account.hours < PROBATION:
                waiting.setdefault(block_of(k), []).append(account)
        for accounts in waiting.values():
            max(accounts, key=lambda it: it.hours).hours += 1  # ACC-6
        self._company.signs.standings_changed()  # the end of probation changes the payer
        self._store()

    def _age(self, hours: int) -> None:
        for it in (self.own, *self.accounts.values()):
            it.took, it.gave = decayed(it.took, hours), decayed(it.gave, hours)
        self.blocks = {block: left for block, took in self.blocks.items() if (left := decayed(took, hours))}
        near = {k.pk for k in self._company.near()}
        for pk, it in list(self.accounts.items()):
            it.away = 0 if pk in near else it.away + hours
            if it.away >= (NEW_LIFE if it.hours < PROBATION else LIFE):
                del self.accounts[pk]

    # Restart (ACC-9)

    def _store(self) -> None:
        self._stored_sum = self.own.took + self.own.gave
        self._node.records.save_accounts(self._record())

    def _store_if_grown(self) -> None:
        """MRT-9."""
        growth = self.own.took + self.own.gave - self._stored_sum
        if growth >= self._stored_sum // 16 + UNSTORED:
            self._store()

    def _record(self) -> dict[str, Any]:
        def rough(amount: int) -> int:
            return 1 << amount.bit_length() >> 1

        furthest = sorted(self.accounts.items(), key=lambda it: -it[1].hours)[:STORED]
        accounts = [[pk.hex(), rough(it.took), rough(it.gave), it.hours, it.away] for pk, it in furthest]
        return {"unix": self._node.unix, "own": [self.own.took, self.own.gave], "accounts": accounts}

    def restore(self, record: dict[str, Any]) -> None:
        self.own = Account(*map(int, record["own"]))
        self.accounts = {bytes.fromhex(pk): Account(*map(int, rest)) for pk, *rest in record["accounts"]}
        if self._node.unix is not None and record["unix"] is not None:
            self._age(max(0, self._node.unix - record["unix"]) * MS // HOUR)
        self._stored_sum = self.own.took + self.own.gave  # after the decay, which the next restart would apply too
