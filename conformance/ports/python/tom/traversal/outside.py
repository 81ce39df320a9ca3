"""This node as its neighbours see it (chapter "NAT traversal": The outside address)."""

from __future__ import annotations

from ipaddress import IPv4Address, IPv4Network

from ..candidates import Candidate
from ..neighbour import Link
from .wire import Mapping

OBSERVATIONS = 8
NOT_PUBLIC = [
    IPv4Network(block)
    for block in (
        "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.168.0.0/16 224.0.0.0/3"
    ).split()
]


def is_public(address: Candidate) -> bool:
    return len(address.ip) == 4 and not any(IPv4Address(address.ip) in block for block in NOT_PUBLIC)


class Outside:
    def __init__(self) -> None:
        self.own: tuple[Candidate, ...] = ()
        self._seen: dict[bytes, tuple[int, Candidate]] = {}  # by neighbour, oldest first: link and address

    def observe(self, k: Link, address: Candidate) -> Candidate | None:
        """Records an observation, and returns the one that it replaces (NAT-1)."""
        if len(address.ip) != 4:
            return None
        _, old = self._seen.pop(k.pk, (None, None))
        if is_public(address) or address not in self.own:
            self._seen[k.pk] = (k.number, address)
        if len(self._seen) > OBSERVATIONS:
            del self._seen[next(iter(self._seen))]
        return old if old != address else None

    def link_down(self, number: int) -> None:
        self._seen = {pk: seen for pk, seen in self._seen.items() if seen[0] != number}

    def is_stale(self, address: Candidate) -> bool:
        """NAT-31."""
        return len(address.ip) == 4 and all(seen != address for _, seen in self._seen.values())

    def _observers(self, address: Candidate) -> tuple[int, int]:
        """How many neighbours report this IP address, and how many of them also report this port."""
        ports = [seen.port for _, seen in self._seen.values() if seen.ip == address.ip]
        return len(ports), ports.count(address.port)

    @property
    def address(self) -> Candidate | None:
        """NAT-2."""
        newest_first = [seen for _, seen in reversed(self._seen.values())]
        return max(newest_first, key=lambda seen: (is_public(seen), self._observers(seen)), default=None)

    @property
    def ip(self) -> bytes | None:
        return None if self.address is None else self.address.ip

    @property
    def mapping(self) -> Mapping:
        """The mapping as it is sent (NAT-3)."""
        address = self.address
        if address is None:
            return Mapping.UNKNOWN
        of_ip, of_port = self._observers(address)
        if address in self.own or of_port >= 2:
            return Mapping.STABLE
        if of_ip >= 2:
            return Mapping.VARYING
        return Mapping.STABLE if any(own.port == address.port for own in self.own) else Mapping.UNKNOWN

    def first_round(self, listed: tuple[Candidate, ...], targets: list[Candidate]) -> list[Candidate]:
        """The targets that get a head start (NAT-12)."""
        if _has_global_ipv6(listed) and _has_global_ipv6(self.own):
            return [it for it in targets if len(it.ip) == 16]
        return [it for it in targets if it.ip != self.ip or self.address in self.own]


def _has_global_ipv6(addresses: tuple[Candidate, ...]) -> bool:
    return any(len(it.ip) == 16 and it.ip[0] >> 5 == 1 for it in addresses)
