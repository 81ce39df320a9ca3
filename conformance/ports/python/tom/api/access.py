"""The requests about keys, ports, blocks and grants."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..above import grants, ports
from ..above.names import port_of, service_of
from ..above.strict import require
from ..conventions import LIFE, un_le
from ..doors import Door
from ..envelope import NORMAL
from ..identity import address_of, handle_of
from ..memory import ANY
from ..message import Message
from ..services.rights import ALL_RIGHTS, LONGEST, signers
from .request import OK, Failed, Fields, Request, present

if TYPE_CHECKING:
    from ..node import Node

LONGEST_GRANT = 32 + 113 * grants.MOST_LINKS


def encryption(node: Node, request: Request) -> Fields:
    pk = request.address()
    if node.hybrid is None:
        return {"protection": "classical", "pinned": False, "peer_is_classical": False}
    pair = node.hybrid.pairs.get(pk)
    protection = "classical" if pair.current(node.now) is None else "hybrid"
    return {"protection": protection, "pinned": pair.pinned, "peer_is_classical": pair.classical}


def prepare(node: Node, request: Request) -> Fields:
    hybrid, pk = present(node.hybrid), request.address()
    require(pk != node.me.pk and node.contacts.know(pk, own=True), "that cannot be a contact")
    node.contacts.sends_to(pk)
    hybrid.prepare(pk)
    return OK


def unpin(node: Node, request: Request) -> Fields:
    present(node.hybrid).unpin(request.address())
    return OK


def open_port(node: Node, request: Request) -> Fields:
    name = request.text("port")
    before = node.door(port_of(name))
    require_hybrid = request.flag("require_hybrid", before is not None and before.require_hybrid)
    door = Door(name, request.addresses("allow"), request.flag("public"), require_hybrid)
    node.doors.open(door)
    allow = [address_of(pk) for pk in door.allow]
    return {"port": name, "number": un_le(port_of(name)), "allow": allow, "public": door.public, "require_hybrid": require_hybrid}


def close_port(node: Node, request: Request) -> Fields:
    node.doors.close(request.text("port"))
    return OK


def block(node: Node, request: Request) -> Fields:
    node.doors.block(request.address())
    return OK


def unblock(node: Node, request: Request) -> Fields:
    node.doors.unblock(request.address())
    return OK


def grant(node: Node, request: Request) -> Fields:
    if node.unix is None:
        raise Failed("no wall time")
    name, _ = request.service()
    parent = request.hex("parent", LONGEST_GRANT, "")
    rights = request.number("rights", ALL_RIGHTS)
    expiry = min(node.unix + request.number("life_s", LIFE, LONGEST), 2**32 - 1)
    if parent:  # a link only narrows (SRV-6)
        wider = grants.parse(parent).links[-1].terms
        rights &= wider.rights
        expiry = min(expiry, wider.expiry)
    depth = request.number("depth", 0, grants.MOST_LINKS - 1)
    terms = grants.Terms(request.address("holder"), service_of(name), rights, expiry, depth)
    raw = grants.extend(node.me, parent, terms)
    return {
        "grant": raw.hex(),
        "id": grants.parse(raw).links[-1].id[:8].hex(),
        "holder": address_of(terms.holder),
        "service": name,
        "rights": rights,
        "expires": expiry,
        "shut": False,
        "revoking_at": [],
    }


def revoke(node: Node, request: Request) -> Fields:
    raw = request.hex("grant", LONGEST_GRANT)
    revoked = grants.parse(raw)
    require(signers(revoked)[-1] == node.me.pk, "this node has not signed that grant")
    providers = {revoked.issuer, *request.addresses("providers")} - {node.me.pk}
    expiry = node.longest_expiry()
    if expiry is None:
        raise Failed("no wall time")
    node.services.rights.revoke(node.me.pk, raw, lambda: None)
    notice = ports.content_of(0, ports.REVOCATIONS, raw)
    for pk in sorted(providers):
        message = Message(pk, handle_of(pk), notice, NORMAL, expiry, False, policy=node.config.hybrid or ANY)
        if not node.contacts.know(pk, own=True) or not node.outbox.offer(message):
            raise Failed("no room to tell all providers")
    return OK
