"""The content PORT (chapter "Ports": Content)."""

from __future__ import annotations

from dataclasses import dataclass

from ..content import ASKS_ACK, HAS_ORIG
from ..drops import Drop, Reason

PORT = 6
LIVE, QUIET, SESSION = 1, 2, 4


@dataclass(frozen=True)
class PortContent:
    asks_ack: bool
    orig: bytes | None
    live: bool
    quiet: bool
    session: bool
    port: bytes
    bytes: bytes


def parse(data: bytes) -> PortContent:
    """CNT-1, then PRT-2."""
    at = 9 if data and data[0] & HAS_ORIG else 1
    if len(data) < at:
        raise Drop(Reason.BAD_CONTENT)
    if data[0] & 63 != PORT:
        raise Drop(Reason.UNKNOWN_CONTENT)
    body = data[at:]
    if len(body) < 5 or body[0] & ~(LIVE | QUIET | SESSION):
        raise Drop(Reason.BAD_CONTENT)
    live, quiet, session = (bool(body[0] & flag) for flag in (LIVE, QUIET, SESSION))
    return PortContent(bool(data[0] & ASKS_ACK), data[1:at] or None, live, quiet, session, body[1:5], body[5:])
