"""Charters (chapter "Groups": Charter)."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..above.strict import exactly, key, require, rest, text
from ..conventions import H

CLASSES = range(4)
LONGEST_NAME = 64

_FORBIDDEN = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


@dataclass(frozen=True)
class Charter:
    owner: bytes
    nonce: bytes
    class_: int
    name: str
    hash: bytes


def parse(data: bytes) -> Charter:
    """GRP-4."""
    with exactly(data) as reader:
        charter = Charter(key(reader), reader.take(8), reader.one_of(CLASSES), text(rest(reader)), H(b"ToM1-group" + data))
    require(1 <= len(charter.name.encode()) <= LONGEST_NAME, "the length of a name")
    require(not _FORBIDDEN.search(charter.name), "a forbidden character")
    return charter
