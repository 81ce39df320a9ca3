"""Points, positions and distances (chapter "The ring": Members)."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from ipaddress import ip_address, ip_network

from ..candidates import Candidate
from ..conventions import H

RING = 1 << 64
PRIVATE = [
    ip_network(it)
    for it in (
        "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.168.0.0/16 224.0.0.0/3"
    ).split()
]


def point(data: bytes) -> int:
    return int.from_bytes(data, "big")


def distance(a: int, b: int) -> int:
    return min((a - b) % RING, (b - a) % RING)


@lru_cache(maxsize=1_024)
def block(address: Candidate | None) -> bytes | None:
    """None unless the address is public."""
    if address is None:
        return None
    ip = address.ip
    if len(ip) == 4:
        return None if any(ip_address(ip) in it for it in PRIVATE) else b"\4" + ip[:3] + bytes(2)
    return b"\6" + ip[:4] + bytes([ip[4] & 0xF0]) if ip[0] >> 5 == 1 else None


def public(addresses: tuple[Candidate, ...]) -> tuple[Candidate, ...]:
    """The first public address of each family, IPv4 first."""
    first = {len(it.ip): it for it in reversed(addresses) if block(it)}
    return tuple(first[size] for size in sorted(first))


def anchor(addresses: tuple[Candidate, ...]) -> Candidate | None:
    """The address that gives a node its position."""
    return next(iter(public(addresses)), None)


def position(handle: bytes, addresses: tuple[Candidate, ...]) -> int:
    """RNG-3."""
    own = block(anchor(addresses))
    sector = point((H(b"tom-posn" + own) if own else handle)[:4])
    return max(sector, 1) << 32 | point(handle[:4])


def one_per_sector(positions: Iterable[int]) -> list[int]:
    """The first of each sector, in order."""
    first: dict[int, int] = {}
    for it in positions:
        first.setdefault(it >> 32, it)
    return list(first.values())


def nearest(centre: int, positions: Iterable[int]) -> list[int]:
    return one_per_sector(sorted(positions, key=lambda it: distance(it, centre)))


def around(centre: int, positions: Iterable[int], count: int = 2) -> list[int]:
    """The `count` nearest on each side, the nearest first."""
    upwards = sorted(positions, key=lambda it: (it - centre) % RING)
    both = one_per_sector(upwards)[:count] + one_per_sector(reversed(upwards))[:count]
    return sorted(dict.fromkeys(both), key=lambda it: distance(it, centre))
