"""Being a gateway, and joining one (chapter "Radio": Gateways)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..conventions import HOUR, MS, le, same_secret, un_le
from ..drops import Drop, Reason, Refused
from ..envelope import MAX_HOP
from ..identity import check_pk, handle_of, x_pk_of
from . import wire
from .guests import Habit

if TYPE_CHECKING:
    from .mesh import Mesh

JOIN_LIFE = 2 * HOUR // MS


class Gateway:
    def __init__(self, mesh: Mesh, now: int) -> None:
        self._mesh, self._s = mesh, mesh.settings
        self._run = mesh.stream.draw(4)
        self._beacon_at: int | None = now if self._s.gateway else None
        self._next_beacon = now  # RAD-40
        self._call_at: int | None = now if self._s.join else None
        self._calls = 0
        self._joined: bytes | None = None  # the `run`

    def secret(self, pk: bytes) -> bytes:
        try:
            check_pk(pk)
        except Refused:
            raise Drop(Reason.WEAK_KEY) from None
        return self._mesh.me.agree(x_pk_of(pk))

    def heard(self, now: int, item: bytes) -> None:
        """A new CALL or BEACON."""
        mesh = self._mesh
        if item[0] == wire.CALL and self._s.gateway:
            self._beacon_at = max(now, self._next_beacon)
        elif item[0] == wire.BEACON and self._s.join and item[7:11] != self._joined:  # RAD-41
            unix, pk = item[3:7], item[11:]
            mac = wire.join_mac(self.secret(pk), mesh.me.pk, pk, unix)
            self._call_at, self._joined = None, item[7:11]
            if mesh.unix(now) is None:
                mesh.adopt(now, un_le(unix))
            join = bytes([wire.JOIN, 0, MAX_HOP]) + unix + handle_of(pk) + mesh.me.pk + mac
            mesh.start(now, wire.routed(join), mesh.air.random(0, self._s.round_trip))

    def admit(self, now: int, join: bytes, sender: bytes) -> None:
        """RAD-42."""
        mesh, unix, pk = self._mesh, un_le(join[3:7]), join[15:47]
        if not same_secret(wire.join_mac(self.secret(pk), pk, mesh.me.pk, join[3:7]), join[47:]):
            raise Drop(Reason.BAD_TAG)
        wall = mesh.unix(now)
        if wall is None or not 0 <= wall - unix <= JOIN_LIFE or unix <= mesh.guests.last_time(pk, wall):
            raise Drop(Reason.REPLAY)
        guest = mesh.guests.take(pk, unix, sender)
        if guest.habit is Habit.SLEEPS:  # SLP-7
            guest.habit = Habit.MAY_SLEEP

    def overloaded(self, now: int) -> bool:
        """SLP-17."""
        return self._s.gateway and self._mesh.air.duty.over_a_quarter(now)

    def tick(self, now: int) -> None:
        mesh, unix = self._mesh, self._mesh.unix(now)
        if unix is not None and self._beacon_at is not None and self._beacon_at <= now:
            self._beacon_at, self._next_beacon = None, now + 3 * self._s.round_trip
            mesh.start(now, wire.routed(bytes([wire.BEACON, 0, MAX_HOP]) + le(unix, 4) + self._run + mesh.me.pk))
        if self._call_at is not None and self._call_at <= now:  # RAD-39
            mesh.start(now, wire.routed(bytes([wire.CALL, 0, MAX_HOP]) + mesh.stream.draw(4)))
            pause = min(6 * self._s.round_trip << min(self._calls, 20), HOUR)
            self._calls += 1
            self._call_at = None if unix is not None and self._calls >= 3 else now + pause

    def deadline(self, now: int) -> int | None:
        times = [self._call_at, None if self._mesh.unix(now) is None else self._beacon_at]
        return min((it for it in times if it is not None), default=None)
