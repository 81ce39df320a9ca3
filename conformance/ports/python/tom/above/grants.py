"""Grants (chapter "Services and grants": Grants)."""

from __future__ import annotations

from dataclasses import dataclass

from ..conventions import H, le
from ..identity import Identity, verify
from .strict import exactly, key, left, require

LABEL = b"ToM1-grant"
MOST_LINKS = 4


@dataclass(frozen=True)
class Terms:
    """A link without its signature."""

    holder: bytes
    service: bytes
    rights: int
    expiry: int
    depth: int

    def encode(self) -> bytes:
        return self.holder + self.service + le(self.rights, 4) + le(self.expiry, 4) + le(self.depth, 1)

    def id_after(self, previous_id: bytes) -> bytes:
        return H(LABEL + previous_id + self.encode())

    def narrows(self, wider: Terms) -> bool:
        return (
            self.service == wider.service
            and not self.rights & ~wider.rights
            and self.expiry <= wider.expiry
            and self.depth < wider.depth
        )


@dataclass(frozen=True)
class Link:
    id: bytes
    terms: Terms


@dataclass(frozen=True)
class Grant:
    issuer: bytes
    links: tuple[Link, ...]


def parse(data: bytes) -> Grant:
    """SRV-6."""
    links: list[Link] = []
    with exactly(data) as reader:
        issuer = signer = link_id = key(reader)
        while left(reader) and len(links) < MOST_LINKS:
            terms = Terms(key(reader), reader.take(8), reader.number(4), reader.number(4), reader.number(1))
            link_id = terms.id_after(link_id)
            require(verify(signer, LABEL + link_id, reader.take(64)), "a wrong signature")
            require(not links or terms.narrows(links[-1].terms), "a link that does not narrow")
            links.append(Link(link_id, terms))
            signer = terms.holder
    require(bool(links), "no link")
    return Grant(issuer, tuple(links))


def extend(signer: Identity, grant: bytes, terms: Terms) -> bytes:
    """`grant` with one more link. If it is empty, the signer is the issuer."""
    previous_id = parse(grant).links[-1].id if grant else signer.pk
    longer = (grant or signer.pk) + terms.encode() + signer.sign(LABEL + terms.id_after(previous_id))
    parse(longer)
    return longer
