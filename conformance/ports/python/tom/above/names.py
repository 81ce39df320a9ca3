"""Names, and what is derived from them (chapters "Ports": Names; "Services and grants")."""

from __future__ import annotations

import re

from ..conventions import H
from .strict import require

_NAME = re.compile(r"[a-z0-9._-]{1,64}")


def checked(name: str) -> bytes:
    require(_NAME.fullmatch(name) is not None, "no name")
    return name.encode()


def port_of(name: str) -> bytes:
    """PRT-1."""
    port = H(b"ToM1-port" + checked(name))[:4]
    return port if any(port) else b"\1\0\0\0"


def service_of(name: str) -> bytes:
    return H(b"ToM1-service" + checked(name))[:8]


def points_of(service: bytes, owner: bytes | None) -> tuple[bytes, bytes]:
    digest = H(b"ToM1-point" + service + (owner or b""))
    return digest[:8], digest[8:16]
