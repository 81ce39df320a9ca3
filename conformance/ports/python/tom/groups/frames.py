"""The frames of groups (chapter "Groups": Frames)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..above.strict import exactly, require, rest
from ..reader import Reader
from . import charter, posts
from .ids import SHORT, read_id, read_ids, read_view, until_end
from .roster import ENTRY

INVITE, ACCEPT, DECLINE, LEAVE, SYNC, ENTRIES, POST, RECEIPTS, OWED, HERE, HAVE, WANT, FETCH, GONE, DROPPED = range(1, 16)
TRY, BUSY, SOON = range(16, 19)
ROLES = range(5)

Fields = dict[str, object]


@dataclass(frozen=True)
class Receipt:
    id: bytes
    member: int
    receipt: bytes


def _stay(reader: Reader) -> int:
    stay = reader.number(4)
    require(stay != 0, "stay 0")
    return stay


def _post(reader: Reader) -> Fields:
    role = reader.one_of(ROLES)
    return {"role": role, "signature": reader.take(64) if role else None, "post": posts.parse(rest(reader))}


def _receipt(reader: Reader) -> Receipt:
    return Receipt(read_id(reader), reader.number(2), reader.take(8))


def _entry(reader: Reader) -> bytes:
    return reader.take(ENTRY)


_LAYOUTS: dict[int, Callable[[Reader], Fields]] = {
    INVITE: lambda it: {"stay": _stay(it), "charter": charter.parse(rest(it))},
    ACCEPT: lambda it: {"stay": _stay(it), "class": it.one_of(charter.CLASSES)},
    DECLINE: lambda it: {"stay": _stay(it)},
    LEAVE: lambda it: {"stay": _stay(it)},
    SYNC: lambda it: {"from": it.number(2), "most": it.number(1), "ids": read_ids(it)},
    ENTRIES: lambda it: {"next": it.number(2), "entries": until_end(it, _entry)},
    POST: _post,
    RECEIPTS: lambda it: {"receipts": until_end(it, _receipt)},
    OWED: lambda it: {"id": read_id(it), "bits": rest(it)},
    HERE: lambda it: {"sums": it.take(128), "view": read_view(it)},
    HAVE: lambda it: {"prove": bool(it.one_of((0, 1))), "ids": read_ids(it)},
    WANT: lambda it: {"ids": read_ids(it)},
    FETCH: lambda it: {"id": read_id(it)},
    GONE: lambda it: {"id": read_id(it)},
    DROPPED: lambda it: {"stay": _stay(it)},
    TRY: lambda it: {"id": read_id(it)},
    BUSY: lambda it: {"id": read_id(it)},
    SOON: lambda it: {"id": read_id(it)},
}


def parse(data: bytes) -> Fields:
    """GRP-4. Entries and signatures are not looked into."""
    with exactly(data) as reader:
        ftype, group = reader.one_of(_LAYOUTS), read_id(reader)
        fields = _LAYOUTS[ftype](reader)
    invited = fields.get("charter")
    require(not isinstance(invited, charter.Charter) or invited.hash[:SHORT] == group, "the charter of another group")
    return {"type": ftype, "group": group, **fields}
