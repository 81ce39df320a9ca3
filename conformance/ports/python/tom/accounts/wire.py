"""The frame VITALS (chapter "Accounts and roles": Vital signs)."""

from __future__ import annotations

import struct
from dataclasses import dataclass

from ..drops import Drop, Reason
from ..reader import Reader

VITALS = 29
TYPES = (VITALS,)
UNKNOWN = 255
SIXTEENTHS = (*range(17), UNKNOWN)


@dataclass(frozen=True)
class Vitals:
    probation: bool
    standing: int
    balance: int
    prompt: int = UNKNOWN
    delay: int = UNKNOWN
    lost: int = UNKNOWN

    def parts(self) -> tuple[int, bytes]:
        return VITALS, struct.pack("BbBBB", self.probation << 7 | self.standing, self.balance, self.prompt, self.delay, self.lost)


def read(_ftype: int, reader: Reader) -> Vitals:
    probation, standing = divmod(reader.number(1), 0x80)
    if standing > 100:
        raise Drop(Reason.BAD_COUNT)
    [balance] = struct.unpack("b", reader.take(1))
    if abs(balance) > 100:
        raise Drop(Reason.BAD_COUNT)
    return Vitals(bool(probation), standing, balance, reader.one_of(SIXTEENTHS), reader.number(1), reader.one_of(SIXTEENTHS))
