"""Accounts, presence and audits: their frames as JSON fields, and their requests (chapter "Requests for a member")."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from tom.accounts.wire import Vitals
from tom.audits import wire
from tom.audits.wire import AUDIT, Audit, Audited
from tom.drops import Drop
from tom.identity import Identity, check_signed
from tom.presence.wire import Claim, Presence, Question
from tom.reader import Reader

from .ring import locator_in, locator_out

Fields = dict[str, Any]
Frame = Vitals | Question | Presence | Audit | Audited

raw = bytes.fromhex


def _plain(it: object, *without: str) -> Fields:
    return {name: value.hex() if isinstance(value, bytes) else value for name, value in vars(it).items() if name not in without}


def frame_out(frame: Frame) -> Fields:
    if isinstance(frame, Presence):
        return _plain(frame) | {"claims": [_plain(it) for it in frame.claims]}
    if isinstance(frame, Audit):
        return _plain(frame, "locator", "received") | locator_out(frame.locator)
    return _plain(frame)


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
