"""Posts and receipts (chapter "Groups": Posts)."""

from __future__ import annotations

from dataclasses import dataclass

from ..above.strict import exactly, require, rest
from ..conventions import MS, H
from ..identity import Identity, x_pk_of
from .ids import Ids, read_view

LABEL = b"ToM1-post"
BYTES, ENTRIES, FILE = KINDS = range(3)
LONGEST_BODY = 16_384


@dataclass(frozen=True)
class Post:
    author: int
    number: int
    clock: int
    expiry: int
    kind: int
    view: Ids
    body: bytes


def parse(data: bytes) -> Post:
    """GRP-4. The body is not looked into."""
    with exactly(data) as reader:
        post = Post(reader.number(2), reader.number(4), reader.number(8), reader.number(4), reader.one_of(KINDS), read_view(reader), rest(reader))
    require(post.clock <= MS * post.expiry, "a clock beyond the expiry")
    require(len(post.body) <= LONGEST_BODY, "the length of a body")
    return post


def hash_of(group: bytes, post: bytes) -> bytes:
    return H(LABEL + group + post)


def sign(author: Identity, post_hash: bytes) -> bytes:
    return author.sign(LABEL + post_hash)


def receipt(own: Identity, other: bytes, post_hash: bytes, member: bytes) -> bytes:
    """`own` and `other` are the author and the member, in either order."""
    return H(b"ToM1-receipt" + own.agree(x_pk_of(other)) + post_hash + member)[:8]
