"""The add-on `encounters`: frames as JSON fields (chapter "Conformance")."""

from __future__ import annotations

from typing import Any

from tom.encounters.wire import OFFER, WANT, Carry, Offer, Offered, Want
from tom.encounters.wire import TYPES as TYPES
from tom.encounters.wire import Frame as Frame

Fields = dict[str, Any]
raw = bytes.fromhex


def frame_out(frame: Frame) -> Fields:
    if isinstance(frame, Offer):
        return {"offered": [{"ref": it.ref.hex(), "head": it.head.hex(), "bar": it.bar} for it in frame.offered]}
    if isinstance(frame, Want):
        return {"ref": frame.ref.hex(), "level": frame.level}
    return {"budget": frame.budget, "mark": frame.mark, "envelope": frame.envelope.hex()}


def frame_in(f: Fields) -> Frame:
    if f["ftype"] == OFFER:
        return Offer(tuple(Offered(raw(it["ref"]), raw(it["head"]), it["bar"]) for it in f["offered"]))
    if f["ftype"] == WANT:
        return Want(raw(f["ref"]), f["level"])
    return Carry(f["budget"], f["mark"], raw(f["envelope"]))
