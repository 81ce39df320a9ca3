"""The add-on `encounters-codec`: frames as JSON fields (chapter "Requests for add-ons")."""

from __future__ import annotations

from typing import Any

from tom.encounters.wire import Offer, Want
from tom.encounters.wire import Frame as Frame

Fields = dict[str, Any]
raw = bytes.fromhex


def frame_out(frame: Frame) -> Fields:
    if isinstance(frame, Offer):
        return {"offered": [{"ref": it.ref.hex(), "head": it.head.hex(), "bar": it.bar} for it in frame.offered]}
    if isinstance(frame, Want):
        return {"ref": frame.ref.hex(), "level": frame.level}
    return {"budget": frame.budget, "mark": frame.mark, "envelope": frame.envelope.hex()}
