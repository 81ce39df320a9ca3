"""Airtime, the times that follow from it, and the duty cycle (chapter "Radio": Time, Airtime)."""

from __future__ import annotations

from dataclasses import dataclass

from ..conventions import HOUR, MS
from ..drops import Refused


def rounded_up(a: int, b: int) -> int:
    return -(-a // b)


@dataclass(frozen=True)
class Lora:
    sf: int
    bandwidth: int = 125_000
    coding: int = 5
    preamble: int = 8

    def air(self, size: int) -> int:
        """Semtech's formula, with the lead byte, an explicit header and a checksum (RAD-2)."""
        low_rate = (MS << self.sf) >= 16 * self.bandwidth
        blocks = rounded_up(8 * (size + 1) - 4 * self.sf + 44, 4 * (self.sf - 2 * low_rate))
        quarters = 4 * (self.preamble + 8 + max(blocks, 0) * self.coding) + 17
        return rounded_up(quarters * MS << self.sf, 4 * self.bandwidth)

    def margin(self, snr: int) -> int:
        """In dB above the limit of the modulation, which is -7.5 dB at SF7 and 2.5 dB lower for each step."""
        return max(0, snr + 5 * (self.sf - 4) // 2)


@dataclass(frozen=True)
class Line:
    bytes_per_second: int

    def air(self, size: int) -> int:
        return rounded_up(size * MS, self.bytes_per_second)

    def margin(self, snr: int) -> int:
        return 0


@dataclass(frozen=True)
class Settings:
    medium: Lora | Line
    longest: int  # of the medium's packets, in bytes, with the lead byte
    duty: int = 1_000  # in thousandths
    relay: bool = False
    join: bool = False
    gateway: bool = False

    def __post_init__(self) -> None:
        if not 32 <= self.longest <= 255:
            raise Refused("the longest packet has 32 to 255 bytes")

    @property
    def packet(self) -> int:
        """The longest that the mesh writes."""
        return self.longest - isinstance(self.medium, Lora)

    @property
    def slot(self) -> int:
        return max(self.medium.air(0), 10)

    @property
    def packet_time(self) -> int:
        return self.medium.air(self.packet) + 100

    @property
    def reply_time(self) -> int:
        return self.medium.air(25) + self.slot + 100

    @property
    def round_trip(self) -> int:
        return 12 * self.packet_time

    @property
    def part(self) -> int:
        """The most that one FRAG holds."""
        return self.packet - 13


class Duty:
    """The packets of the last hour (RAD-10)."""

    def __init__(self, thousandths: int) -> None:
        self._allowed = HOUR * thousandths // 1_000
        self._spent: list[tuple[int, int]] = []  # when each stops counting, and its airtime

    def spend(self, now: int, airtime: int) -> None:
        self._spent = [it for it in self._spent if it[0] > now] + [(now + airtime + HOUR, airtime)]

    def over_a_quarter(self, now: int) -> bool:
        return 4 * sum(spent for until, spent in self._spent if until > now) > self._allowed

    def free_at(self, now: int, airtime: int, routed: bool) -> int:
        """When that much more fits."""
        allowed = self._allowed * 4 // 5 if routed else self._allowed
        over = sum(spent for _, spent in self._spent) + airtime - allowed
        for until, spent in self._spent:
            if over <= 0:
                break
            over, now = over - spent, max(now, until)
        return now if over <= 0 else now + HOUR * rounded_up(over, max(allowed, 1))
