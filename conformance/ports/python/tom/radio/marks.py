"""Marks, and the way back that a relay learns from them (chapter "Sleep": Records, Listening)."""

from __future__ import annotations

from . import wire

AWAKE, MAIL, STRANGER = b"\x0c", b"\x0d", b"\x0e"
WAYS = 128


def paired(records: list[bytes]) -> list[tuple[bytes, bytes]]:
    """Each record with its mark, which may be empty. A stray mark stays a record, whose tag is unknown."""
    pairs: list[tuple[bytes, bytes]] = []
    markable = False
    for record in records:
        if markable and len(record) == 3 and record[:1] in (AWAKE, MAIL, STRANGER):
            pairs[-1] = (pairs[-1][0], record)
        else:
            pairs.append((record, b""))
        markable = record[0] in (wire.FRAG, *wire.ROUTED, *wire.COMPACT, *wire.ANSWERS)
    return pairs


def only(mark: bytes, *tags: bytes) -> bytes:
    return mark if mark[:1] in tags else b""


class WaysBack:
    """SLP-2."""

    def __init__(self, round_trip: int) -> None:
        self._life = 2 * round_trip
        self._all: dict[bytes, tuple[bytes, int]] = {}  # by short name, the oldest first: the neighbour, and until when

    def learn(self, now: int, name: bytes, neighbour: bytes) -> None:
        self._all.pop(name, None)
        if len(self._all) >= WAYS:
            del self._all[next(iter(self._all))]
        self._all[name] = (neighbour, now + self._life)

    def to(self, now: int, handle: bytes) -> bytes | None:
        neighbour, until = self._all.get(wire.short_name(handle), (b"", now))
        return neighbour if now < until else None
