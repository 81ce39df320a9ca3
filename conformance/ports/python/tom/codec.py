"""The frames of all chapters, as a node of the open network reads them."""

from __future__ import annotations

from collections.abc import Callable

from . import custody
from .accounts import wire as accounts
from .audits import wire as audits
from .encounters import wire as encounters
from .presence import wire as presence
from .reader import Reader
from .ring import wire as ring

AnyFrame = custody.AnyFrame | ring.Frame | accounts.Vitals | presence.Frame | audits.Frame | encounters.Frame

_READERS: dict[int, Callable[[int, Reader], AnyFrame]] = {
    ftype: chapter.read for chapter in (ring, accounts, presence, audits, encounters) for ftype in chapter.TYPES
}


def parse(ftype: int, body: bytes) -> AnyFrame:
    """RNG-2, ACC-2, ENC-3."""
    if ftype not in _READERS:
        return custody.parse(ftype, body)
    reader = Reader(body)
    frame = _READERS[ftype](ftype, reader)
    reader.done()
    return frame
