"""The PADs by which a recipient steers its sender (FLW-5, ORD-8, PAC-5)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..conventions import un_le

if TYPE_CHECKING:
    from .sender import Flow

RETURN = b"back"
GAP = b"gap:"
PAUSE = b"slow"


def hear(flow: Flow, sender: bytes, body: bytes) -> None:
    label, rest = body[:4], body[4:]
    if body == RETURN:
        flow.on_return(sender)
    elif label == GAP and len(rest) == 9:
        flow.on_gap(sender, rest[:8], rest[8])
    elif label == PAUSE and len(rest) == 4:
        flow.pauses.begin(sender, un_le(rest))
