"""The fields of a request, each checked as it is read."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from ..above.names import checked
from ..above.strict import require
from ..drops import Refused
from ..identity import pk_of_address

T = TypeVar("T")
Fields = dict[str, Any]
Later = Callable[[], Fields | None]  # gives the answer once there is one

OK: Fields = {"ok": True}


class Failed(Exception):
    """A request has failed through no fault of its own."""


def present(part: T | None) -> T:
    if part is None:
        raise Failed("that is switched off at this node")
    return part


class Request:
    def __init__(self, fields: object) -> None:
        self._fields = fields if isinstance(fields, dict) else {}

    def _get(self, name: str, kind: type[T], default: T | None) -> T:
        value = self._fields.get(name)
        if value is None:
            value = default
        if not isinstance(value, kind):
            raise Refused(f"`{name}` is missing, or of the wrong type")
        return value

    def text(self, name: str) -> str:
        return self._get(name, str, None)

    def flag(self, name: str, default: bool = False) -> bool:
        return self._get(name, bool, default)

    def number(self, name: str, default: int | None = None, most: int = 2**32 - 1) -> int:
        value = self._get(name, int, default)
        require(0 <= value <= most, f"`{name}` is out of range")
        return value

    def hex(self, name: str, most: int, default: str | None = None) -> bytes:
        try:
            value = bytes.fromhex(self._get(name, str, default))
        except ValueError:
            raise Refused(f"`{name}` is not hexadecimal") from None
        require(len(value) <= most, f"`{name}` has more than {most} bytes")
        return value

    def address(self, name: str = "address") -> bytes:
        return pk_of_address(self.text(name))

    def addresses(self, name: str) -> tuple[bytes, ...]:
        return tuple(dict.fromkeys(pk_of_address(str(it)) for it in self._get(name, list, [])))

    def service(self) -> tuple[str, bytes | None]:
        """Its name and its owner."""
        name, has_owner, owner = self.text("service").partition("@")
        checked(name)
        return name, pk_of_address(owner) if has_owner else None
