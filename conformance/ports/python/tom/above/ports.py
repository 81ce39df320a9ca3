"""The content PORT (chapter "Ports": Content)."""

from __future__ import annotations

from dataclasses import dataclass

from ..content import ASKS_ACK, BYTES, HAS_ORIG, Content
from ..drops import Drop, Reason
from .names import port_of

PORT = 6
LIVE, QUIET, SESSION = 1, 2, 4
STREAMS = port_of("tom.streams")
REVOCATIONS = port_of("tom.revocations")
OF_THE_NODE = (STREAMS, REVOCATIONS)  # no application gets their messages


@dataclass(frozen=True)
class PortContent:
    asks_ack: bool
    orig: bytes | None
    live: bool
    quiet: bool
    session: bool
    port: bytes
    bytes: bytes

    @property
    def flags(self) -> int:
        return LIVE * self.live | QUIET * self.quiet | SESSION * self.session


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


def content_of(flags: int, port: bytes, data: bytes) -> Content:
    return Content(PORT, body=bytes([flags]) + port + data)


def flags_of(it: Content) -> int:
    return it.body[0] if it.type == PORT else 0


def number_of(it: Content) -> bytes | None:
    """None for port 0, in either form (PRT-2)."""
    return it.body[1:5] if it.type == PORT and any(it.body[1:5]) else None


def bytes_of(it: Content) -> bytes:
    return it.body if it.type == BYTES else it.body[5:]
