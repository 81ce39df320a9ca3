"""Testing a stranger by order (chapter "Audits": Validators)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..accounts.roles import Role
from ..drops import Drop, Reason
from ..identity import check_signed
from ..memory import Bucket
from ..neighbour import MINUTE, Link
from ..overlay import ASK, NEED
from .wire import Audit, Audited

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node


class Validator:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._budget = Bucket(4, MINUTE)
        self._order: Audit | None = None
        self._requests: list[int] = []  # that it has yet to try

    def needs(self, pk: bytes) -> bool:
        return self._order is not None and self._order.pk == pk

    def on_order(self, via: Link, target: bytes, order: Audit) -> None:
        """AUD-7, AUD-8."""
        node, company, members = self._node, self._company, self._company.members
        if node.unix is None or abs(order.time - node.unix) > node.config.skew + 60:
            raise Drop(Reason.STALE_BEAT)
        if target != order.point:
            raise Drop(Reason.WRONG_LINK)
        check_signed(order.observer, order.covered(), order.signature)
        if members.position is None or members.small or order.pk == node.me.pk or node.routes.direct_link(order.pk):
            return
        if self._order is not None or not self._budget.take(node.now):
            raise Drop(Reason.RATE_LIMITED)
        member = members.hinted(via, order.pk, order.locator)
        if member is not None and members.dial(member):
            self._order, self._requests = order, [ASK, NEED]
            company.roles.worked(Role.VALIDATOR)
            company.chores.postpone(self._end, MINUTE)

    def review(self) -> None:
        """AUD-9."""
        k = self._node.routes.direct_link(self._order.pk) if self._order else None
        if k is not None and k.greeted and self._requests:
            bond = self._company.bonds[k.number]
            if not bond.near and bond.asked is None:
                self._company.circle.refused.lift(k.pk)
                self._company.circle.ask(k, self._requests.pop(0))

    def probed(self, k: Link, passed: bool) -> None:
        """AUD-10."""
        if self._order is not None and self._order.pk == k.pk:
            self._company.requests.send_around(k, self._order.back, Audited(self._order.point, passed))
            self._end()

    def _end(self) -> None:
        self._order = None
        self._company.changed()
