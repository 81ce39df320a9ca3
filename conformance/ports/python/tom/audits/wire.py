"""Orders and verdicts (chapter "Audits": Frames)."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..conventions import H, le
from ..identity import Identity
from ..reader import Reader
from ..ring.wire import Locator, read_locator

AUDIT, AUDITED = TYPES = range(32, 34)


@dataclass(frozen=True)
class Audit:
    signature: bytes
    observer: bytes
    time: int
    back: bytes
    pk: bytes
    locator: Locator
    received: bytes = b""  # the bytes after the signature, which may hold candidates of unknown kinds

    @property
    def point(self) -> bytes:
        return H(self.signature)[:8]

    def _rest(self) -> bytes:
        return self.received or self.observer + le(self.time, 4) + self.back + self.pk + self.locator.encode()

    def covered(self) -> bytes:
        return b"tom-audit" + self._rest()

    def signed(self, observer: Identity) -> Audit:
        return replace(self, signature=observer.sign(self.covered()))

    def parts(self) -> tuple[int, bytes]:
        return AUDIT, self.signature + self._rest()


@dataclass(frozen=True)
class Audited:
    point: bytes
    passed: bool

    def parts(self) -> tuple[int, bytes]:
        return AUDITED, self.point + bytes([self.passed])


Frame = Audit | Audited


def read(ftype: int, reader: Reader) -> Frame:
    if ftype == AUDITED:
        return Audited(reader.take(8), bool(reader.one_of((0, 1))))
    signature, observer, time, back = reader.take(64), reader.take(32), reader.number(4), reader.take(8)
    return Audit(signature, observer, time, back, reader.take(32), read_locator(reader), reader.data[64:])
