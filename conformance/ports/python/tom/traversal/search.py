"""The checks of a port search (chapter "NAT traversal": Port search)."""

from __future__ import annotations

from ..candidates import Candidate
from ..conventions import un_le
from .outside import is_public
from .wire import Entry, Mapping

Path = tuple[int, Candidate]  # a socket and a remote address
HIGH_PORTS = 64_512  # from 1,024 to 65,535


def plan(ours: Entry, theirs: Entry, dialler: bool) -> list[Path]:
    """This end's checks, in order (NAT-17, NAT-18)."""
    here, there = ours.outside, theirs.outside
    if here is None or there is None or here.ip == there.ip:
        return []
    if not (ours.search and theirs.search and is_public(here) and is_public(there)):
        return []
    checks: list[tuple[int, int]] = []
    if Mapping.STABLE not in (ours.mapping, theirs.mapping):
        ports = (there.port + (1 if dialler else 2) * (i + 1) for i in range(128))
        checks += [(0, port if port <= 65_535 else port - HIGH_PORTS) for port in ports]
        if ours.low and theirs.low:
            checks += [(257 + i // 424, 600 + i % 424) for i in range(848)]
    scan = [(0, 1_024 + (un_le(ours.token[:2]) + 39_869 * i) % HIGH_PORTS) for i in range(1_024)]
    spread = [(1 + i, there.port) for i in range(256)]
    if ours.mapping != theirs.mapping:
        checks += scan if ours.mapping > theirs.mapping else spread
    elif ours.mapping is Mapping.UNKNOWN or (ours.mapping is Mapping.STABLE and ours.second):
        checks += scan if dialler else spread
    return [(socket, Candidate(there.ip, port)) for socket, port in checks]
