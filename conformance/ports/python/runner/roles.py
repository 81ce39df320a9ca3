"""The add-on `roles`: frames as JSON fields, its requests and its outputs (chapter "Conformance")."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from tom.accounts.wire import VITALS, Vitals
from tom.audits import wire
from tom.audits.wire import AUDIT, AUDITED, Audit, Audited
from tom.company import Company
from tom.drops import Drop
from tom.identity import Identity, check_signed
from tom.outputs import AnchorRead, AnchorSet, RoleIs
from tom.presence.wire import PRESENCE, QUESTION, Claim, Presence, Question
from tom.reader import Reader

from .ring import locator_in, locator_out

Fields = dict[str, Any]
Frame = Vitals | Question | Presence | Audit | Audited
Event = RoleIs | AnchorSet | AnchorRead

TYPES = range(VITALS, AUDITED + 1)
raw = bytes.fromhex


def _plain(it: object, *without: str) -> Fields:
    return {name: value.hex() if isinstance(value, bytes) else value for name, value in vars(it).items() if name not in without}


def frame_out(frame: Frame) -> Fields:
    if isinstance(frame, Presence):
        return _plain(frame) | {"claims": [_plain(it) for it in frame.claims]}
    if isinstance(frame, Audit):
        return _plain(frame, "locator", "received") | locator_out(frame.locator)
    return _plain(frame)


def frame_in(f: Fields) -> Frame:
    ftype = f["ftype"]
    if ftype == VITALS:
        return Vitals(f["probation"], f["standing"], f["balance"], f["prompt"], f["delay"], f["lost"])
    if ftype == QUESTION:
        return Question(raw(f["pk"]))
    if ftype == PRESENCE:
        return Presence(raw(f["pk"]), f["first"], f["days"], tuple(map(_claim_in, f["claims"])))
    return _order_in(f) if ftype == AUDIT else Audited(raw(f["point"]), f["passed"])


def _claim_in(f: Fields) -> Claim:
    return Claim(f["day"], f["version"], raw(f["state"]), raw(f.get("signature", "")))


def _order_in(f: Fields) -> Audit:
    return Audit(raw(f.get("signature", "")), raw(f.get("observer", "")), f["time"], raw(f["back"]), raw(f["pk"]), locator_in(f))


def _is_valid(pk: bytes, message: bytes, signature: bytes) -> bool:
    try:
        check_signed(pk, message, signature)
    except Drop:
        return False
    return True


def sign_claim(request: Fields) -> Fields:
    return {"signature": _claim_in(request).signed(Identity(raw(request["seed"]))).signature.hex()}


def claim(request: Fields) -> Fields:
    pk, it = raw(request["pk"]), _claim_in(request)
    return {"valid": _is_valid(pk, it.covered(pk), it.signature)}


def sign_order(request: Fields) -> Fields:
    me = Identity(raw(request["seed"]))
    return {"bytes": replace(_order_in(request["fields"]), observer=me.pk).signed(me).parts()[1].hex()}


def order(request: Fields) -> Fields:
    it = wire.read(AUDIT, Reader(raw(request["bytes"])))
    assert isinstance(it, Audit)
    return {"point": it.point.hex(), "valid": _is_valid(it.observer, it.covered(), it.signature)}


def score(company: Company, merit: bool) -> Fields:
    fields: Fields = {"is": "score", "role": company.roles.role.name.lower()} | _plain(company.signs.score())
    if merit:
        fields["relayStanding"] = company.signs.relay_standing()
        fields |= _plain(company.health.figures(), "probes", "delay")
    return fields


def event_out(event: Event, merit: bool) -> Fields:
    if isinstance(event, AnchorRead):
        fields = _plain(event) if merit else _plain(event, "confirmed")
        return {"is": "anchorRead"} | fields | {"evidence": bool(event.evidence)}
    return {"is": "role" if isinstance(event, RoleIs) else "anchorSet"} | _plain(event)
