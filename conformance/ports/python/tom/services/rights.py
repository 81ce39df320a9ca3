"""Which grants a provider honours (chapter "Services and grants": Grants, Revoking)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ..above import grants
from ..above.grants import Grant, Link
from ..above.streams import EXPIRED, NOT_ALLOWED, REVOKED
from ..conventions import LIFE
from ..drops import Refused

if TYPE_CHECKING:
    from ..node import Node

LONGEST = 30 * LIFE  # SRV-7
ALL_RIGHTS = 2**31 - 1
FOR_TOPIC = 255  # SRV-16
REVOCATIONS = 4_096  # of its own grants, and again of all owners' (SRV-10)
BELOW_ONE = 16
RECORD = b"revocations"


def signers(grant: Grant) -> list[bytes]:
    return [grant.issuer, *(link.terms.holder for link in grant.links[:-1])]


def _root(grant: Grant) -> Link:
    return next((link for link in grant.links if link.terms.holder != grant.issuer), grant.links[-1])


@dataclass(frozen=True)
class Revoked:
    issuer: bytes
    root: bytes
    expiry: int


class Rights:
    def __init__(self, node: Node, owners: Callable[[], set[bytes]]) -> None:
        self._node = node
        self._owners = owners
        self._revoked: dict[bytes, Revoked] = {}  # by the link's id
        self._floors: dict[bytes, int] = {}  # by issuer: whatever expires no later is revoked

    def read(self, raw: bytes, issuers: set[bytes]) -> Grant | None:
        """What SRV-7 and SRV-9 both ask."""
        node = self._node
        if node.unix is None or raw[:32] not in (node.me.pk, *issuers):
            return None
        try:
            grant = grants.parse(raw)
        except Refused:
            return None
        return grant if grant.links[0].terms.expiry <= node.unix + LONGEST + node.config.skew else None

    def objection(self, grant: Grant, service: bytes, caller: bytes) -> int | None:
        """The reason of a RESET (SRV-7, SRV-16, SRV-17)."""
        last = grant.links[-1].terms
        if last.service != service or last.holder != caller or grant.links[0].terms.depth == FOR_TOPIC:
            return NOT_ALLOWED
        if any(map(self._node.blocks, signers(grant))):
            return NOT_ALLOWED
        if (self._node.unix or 0) >= last.expiry:
            return EXPIRED
        return REVOKED if self._is_revoked(grant) else None

    def _is_revoked(self, grant: Grant) -> bool:
        under_floor = grant.links[-1].terms.expiry <= self._floors.get(grant.issuer, 0)
        return under_floor or any(link.id in self._revoked for link in grant.links)

    def revocation(self, sender: bytes, raw: bytes) -> Grant | None:
        """SRV-9."""
        grant = self.read(raw, self._owners())
        return grant if grant is not None and signers(grant)[-1] == sender else None

    def revoke(self, sender: bytes, raw: bytes, then: Callable[[], None]) -> None:
        """`then` runs once it is durable."""
        unix = self._node.unix or 0
        self._revoked = {id_: it for id_, it in self._revoked.items() if unix < it.expiry}
        self._floors = {issuer: expiry for issuer, expiry in self._floors.items() if unix < expiry}
        grant = self.revocation(sender, raw)
        if grant is not None and not self._is_revoked(grant):
            self._remember(grant)
        links = [[id_.hex(), it.issuer.hex(), it.root.hex(), it.expiry] for id_, it in self._revoked.items()]
        floors = {issuer.hex(): expiry for issuer, expiry in self._floors.items()}
        self._node.records.save_decision(RECORD, {"links": links, "floors": floors}, then)

    def _remember(self, grant: Grant) -> None:
        """Without room it revokes more (SRV-10)."""
        me, root = self._node.me.pk, _root(grant)
        own = [it for it in self._revoked.values() if it.issuer == grant.issuer]
        link = root if sum(it.root == root.id for it in own) >= BELOW_ONE else grant.links[-1]
        taken = 0 if grant.issuer == me else sum(it.issuer != me for it in self._revoked.values())
        if len(own) < REVOCATIONS - taken:
            self._revoked[link.id] = Revoked(grant.issuer, root.id, link.terms.expiry)
        else:
            self._floors[grant.issuer] = link.terms.expiry

    def restore(self, record: dict[str, Any]) -> None:
        for id_, issuer, root, expiry in record["links"]:
            self._revoked[bytes.fromhex(id_)] = Revoked(bytes.fromhex(issuer), bytes.fromhex(root), expiry)
        self._floors = {bytes.fromhex(issuer): expiry for issuer, expiry in record["floors"].items()}
