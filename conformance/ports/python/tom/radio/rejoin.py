"""A gateway's answer to a REJOIN (chapter "Sleep": The time)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..conventions import HMAC, le, same_secret, un_le
from ..drops import Drop, Reason
from ..identity import handle_of
from . import wire
from .gateway import JOIN_LIFE
from .guests import AHEAD, Habit

if TYPE_CHECKING:
    from .mesh import Mesh
    from .trails import Trail

RIGHT = 30  # seconds (SLP-17)


def mac_of(key: bytes, tag: int, unix: int, flags: int, n: bytes) -> bytes:
    """SLP-3."""
    return HMAC(key, bytes([tag]) + le(unix, 4) + bytes([flags]) + n)[:8]


def answer(mesh: Mesh, now: int, trail: Trail, sender: bytes) -> None:
    """SLP-5."""
    raw, wall = trail.item.raw, mesh.unix(now)
    unix, pk, flags, nonce, mac = un_le(raw[3:7]), raw[15:47], raw[47], raw[48:56], raw[56:]
    key = HMAC(mesh.gateway.secret(pk), b"tom-guest" + pk + mesh.me.pk)
    if not same_secret(mac_of(key, wire.REJOIN, unix, flags, nonce), mac):
        raise Drop(Reason.BAD_TAG)
    if wall is None:
        return
    habit = Habit.SLEEPS if flags & 1 else Habit.MAY_SLEEP
    if -AHEAD <= wall - unix <= JOIN_LIFE and unix >= mesh.guests.last_time(pk, wall):
        mesh.guests.take(pk, unix, sender).habit = habit
        if mesh.gateway.overloaded(now) and abs(wall - unix) <= RIGHT:
            return
    guest = mesh.guests.all.get(handle_of(pk))
    known = int(guest is not None and guest.habit is habit)
    time = bytes([wire.TIME]) + trail.item.ref[:2] + le(wall, 4) + bytes([known])
    mesh.trails.pass_back(now, trail, time + mac_of(key, wire.TIME, wall, known, mac))
