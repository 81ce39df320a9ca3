"""What these chapters ignore or refuse has no drop reason."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from ..drops import Drop, Refused
from ..identity import check_pk
from ..reader import Reader


def require(holds: bool, what: str) -> None:
    if not holds:
        raise Refused(what)


@contextmanager
def exactly(data: bytes) -> Iterator[Reader]:
    """Refuses `data` unless the block reads all of it, and no more."""
    reader = Reader(data)
    try:
        yield reader
        reader.done()
    except Drop as drop:
        raise Refused(str(drop)) from None


def left(reader: Reader) -> int:
    return len(reader.data) - reader.at


def rest(reader: Reader) -> bytes:
    return reader.take(left(reader))


def key(reader: Reader) -> bytes:
    pk = reader.take(32)
    check_pk(pk)
    return pk


def text(data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeDecodeError:
        raise Refused("not UTF-8") from None
