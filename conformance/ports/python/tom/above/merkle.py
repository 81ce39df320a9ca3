"""The tree over the contents of a transfer (chapter "Files": Tree)."""

from __future__ import annotations

from collections.abc import Sequence

from ..conventions import H

PIECE, SMALLEST_GROUP, MOST_GROUPS = 65_536, 1_024, 1_024


def leaf_of(piece: bytes) -> bytes:
    return H(b"\0" + piece)


def root_of(hashes: Sequence[bytes]) -> bytes:
    """Of one hash or more."""
    if len(hashes) < 2:
        return hashes[0]
    k = 1 << (len(hashes) - 1).bit_length() - 1
    return H(b"\1" + root_of(hashes[:k]) + root_of(hashes[k:]))


def grouping(size: int) -> tuple[int, int]:
    """For contents of `size` bytes: the pieces in a full group, and the number of groups."""
    pieces = SMALLEST_GROUP
    while size > pieces * PIECE * MOST_GROUPS:
        pieces *= 2
    return pieces, -(-size // (pieces * PIECE))
