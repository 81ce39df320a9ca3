"""The name for the work that a node was given (chapter "Accounts and roles": Roles)."""

from __future__ import annotations

from enum import IntEnum
from typing import TYPE_CHECKING

from ..beat import EPOCH_MS
from ..neighbour import MINUTE, Link
from ..outputs import RoleIs

if TYPE_CHECKING:
    from ..company import Company
    from ..node import Node


class Role(IntEnum):
    CLIENT = 0
    OBSERVER = 1
    RELAY = 2
    GUARDIAN = 3
    VALIDATOR = 4


class Roles:
    def __init__(self, node: Node, company: Company) -> None:
        self._node = node
        self._company = company
        self._until: dict[Role, int] = {}
        self._was_member = False
        self._reported: Role | None = None  # none before the first neighbour
        self.role = Role.CLIENT

    def worked(self, role: Role) -> None:
        self._until[role] = self._node.now + EPOCH_MS
        self.review()

    def on_meet(self, k: Link) -> None:
        bond = self._company.bonds[k.number]
        if bond.sent_need and self._node.now - bond.since < MINUTE:
            self.worked(Role.GUARDIAN)

    def review(self) -> None:
        """ACC-15."""
        now, is_member = self._node.now, self._company.members.position is not None
        if is_member or self._was_member:
            self._until[Role.OBSERVER] = now + EPOCH_MS
        self._was_member = is_member
        role = self.role = max((it for it, until in self._until.items() if until > now), default=Role.CLIENT)
        if role is not Role.CLIENT:
            self._company.chores.soon(self.review, self._until[role] - now)
        if role != self._reported and (self._reported is not None or self._company.near()):
            self._reported = role
            self._node.emit(RoleIs(role.name.lower()))
