"""Short ids, and the lists and views that are made of them (chapter "Groups": Charter, Roster, Frames)."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from typing import TypeVar

from ..above.strict import left, require
from ..reader import Reader

SHORT, MOST_ITEMS, MOST_HEADS = 8, 128, 64

T = TypeVar("T")
Ids = tuple[bytes, ...]


def until_end(reader: Reader, one: Callable[[Reader], T], most: int = MOST_ITEMS) -> tuple[T, ...]:
    items: list[T] = []
    while left(reader):
        require(len(items) < most, "too many items")
        items.append(one(reader))
    return tuple(items)


def read_id(reader: Reader) -> bytes:
    return reader.take(SHORT)


def read_ids(reader: Reader) -> Ids:
    return until_end(reader, read_id)


def read_view(reader: Reader) -> Ids:
    heads = reader.several(MOST_HEADS, read_id)
    require(all(a < b for a, b in pairwise(heads)), "heads that do not ascend")
    return heads
