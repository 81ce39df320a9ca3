"""Keys, publications and frames (chapter "Topics": Names, Publications, Frames)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..above import names
from ..above.strict import exactly, key, require, rest
from ..conventions import H
from ..identity import verify
from ..reader import Reader
from .ids import SHORT, read_id, read_ids, until_end

LABEL = b"ToM1-publication"
JOIN, WELCOME, REFER, PUBLISH, HAVE, GRAFT, PRUNE = range(1, 8)
PROOF, SIGNATURE, LONGEST_BODY = 16, 64, 16_384  # bytes
MOST_REFERRED = 4

Fields = dict[str, object]


@dataclass(frozen=True)
class Publication:
    signature: bytes
    publisher: bytes
    nonce: bytes
    expiry: int
    grant: bytes
    body: bytes


def key_of(name: str, owner: bytes | None, secret: bytes | None) -> bytes:
    checked = names.checked(name)
    return H(b"ToM1-topic" + bytes([len(checked)]) + checked + (owner or bytes(32)) + (secret or b""))


def id_of(topic_key: bytes) -> bytes:
    return H(b"ToM1-topic-id" + topic_key)[:SHORT]


def proof_of(topic_key: bytes, sender: bytes, recipient: bytes) -> bytes:
    return H(b"ToM1-topic-proof" + topic_key + sender + recipient)[:PROOF]


def _publication(reader: Reader) -> Publication:
    it = Publication(reader.take(SIGNATURE), key(reader), reader.take(8), reader.number(4), reader.take(reader.number(2)), rest(reader))
    require(len(it.body) <= LONGEST_BODY, "the length of a body")
    return it


def verified_hash(topic_key: bytes, data: bytes) -> bytes:
    """The hash of a publication whose signature verifies (TOP-6)."""
    with exactly(data) as reader:
        publication = _publication(reader)
    digest = H(LABEL + topic_key + data[SIGNATURE:])
    require(verify(publication.publisher, LABEL + digest, publication.signature), "a wrong signature")
    return digest


_LAYOUTS: dict[int, Callable[[Reader], Fields]] = {
    JOIN: lambda it: {"proof": it.take(PROOF)},
    WELCOME: lambda it: {"proof": it.take(PROOF)},
    REFER: lambda it: {"proof": it.take(PROOF), "peers": until_end(it, key, MOST_REFERRED)},
    PUBLISH: lambda it: {"publication": _publication(it)},
    HAVE: lambda it: {"ids": read_ids(it)},
    GRAFT: lambda it: {"ids": read_ids(it)},
    PRUNE: lambda it: {},
}


def parse_frame(data: bytes) -> Fields:
    """TOP-1. Proofs, signatures and grants are not looked into."""
    with exactly(data) as reader:
        ftype = reader.one_of(_LAYOUTS)
        return {"type": ftype, "topic": read_id(reader), **_LAYOUTS[ftype](reader)}
