"""When a gateway sends what waits in its mailbox (chapter "Sleep": Mail)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .. import envelope
from ..conventions import HOUR
from . import marks, wire
from .air import Item
from .guests import Guest, Habit
from .mailbox import Mail

if TYPE_CHECKING:
    from .mesh import Mesh

REPEATS = 2
LONGEST_PAUSE = 4 * HOUR


class Handovers:
    def __init__(self, mesh: Mesh) -> None:
        self._mesh, self._s = mesh, mesh.settings
        self._under_way: dict[bytes, tuple[Mail, int]] = {}  # by the guest's handle, each with its end

    def from_node(self, now: int, guest: Guest, given: Mail) -> None:
        """SLP-9, SLP-11."""
        mail = self._mesh.mailbox.keep(given)
        idle = now >= max(guest.awake_until, guest.paused_until) and guest.handle not in self._under_way
        if mail is None or guest.habit is not Habit.MAY_SLEEP or not idle or not self._can_send(now, mail):
            return
        self._mesh.queue(self._copy(now, guest, mail, guest.next_hop if guest.unasked < 2 else wire.ALL))
        pause = min(2 * self._s.round_trip << 2 * min(guest.unasked, 16), LONGEST_PAUSE)
        guest.paused_until = now + (LONGEST_PAUSE if self._mesh.gateway.overloaded(now) else pause)
        guest.unasked += 1

    def _can_send(self, now: int, mail: Mail) -> bool:
        size = len(mail.item.raw)
        return self._mesh.air.has_room(size, True) and self._mesh.air.wait(now, size) == 0

    def _copy(self, now: int, guest: Guest, mail: Mail, to: bytes) -> Item:
        """The next attempt, with a trail for its answer."""
        mesh, first = self._mesh, mail.item
        raw = envelope.with_path(first.raw, (first.attempt + mail.copies) % 16, first.hop)
        mail.copies += 1
        trail = mesh.trails.note(now, wire.routed(raw), mail.sender)
        trail.carried = True
        trail.link = mesh.link if mail.over_channel or guest.link is None else guest.link
        mesh.guests.sent_to(now, guest.handle)
        mesh.air.remove(lambda it: it.ref == first.ref and it.routed)
        ends = now + self._s.round_trip + len(raw) // self._s.part * self._s.packet_time
        return Item(raw, to, now, ends, first.ref, mail=True)

    def _begin(self, now: int, guest: Guest) -> None:
        """SLP-10."""
        mail = self._mesh.mailbox.next_for(guest.handle)
        if mail is not None and self._can_send(now, mail):
            item = self._copy(now, guest, mail, guest.next_hop)
            item.repeats, item.prompt = REPEATS, True
            self._mesh.queue(item)
            mail.handovers += 1
            self._under_way[guest.handle] = (mail, item.ends)

    def answered(self, now: int, item: wire.Routed, tag: int) -> None:
        """SLP-9, SLP-10. After a RESP, a proof is still to come."""
        mesh = self._mesh
        mail, guest = mesh.mailbox.all.get(item.ref), mesh.guests.all.get(item.dst or b"")
        if mail is None or guest is None:
            return
        guest.unasked = guest.paused_until = 0
        mesh.guests.wake(now, guest)
        if tag != wire.RESP or item.commit is None:
            del mesh.mailbox.all[item.ref]
            mesh.air.remove(lambda it: it.ref == item.ref and it.routed)

    def mark_answer(self, name: bytes) -> bytes:
        """The mark of an ACK or TIME that leaves now. Without one, sleepers of that name switch off (SLP-12)."""
        guests = self._mesh.guests.named(name)
        if not guests:
            return marks.STRANGER + name
        if any(it.handle in self._under_way for it in guests):
            return marks.MAIL + name
        for guest in guests:
            if guest.habit is Habit.SLEEPS:
                guest.awake_until = 0
        return b""

    def tick(self, now: int) -> None:
        mailbox, guests = self._mesh.mailbox, self._mesh.guests.all
        mailbox.sweep(self._mesh.unix(now) or 0, guests)
        for handle, (mail, end) in list(self._under_way.items()):
            if end <= now or mail.item.ref not in mailbox.all:
                del self._under_way[handle]
                if mail.spent:
                    mailbox.all.pop(mail.item.ref, None)
        for guest in guests.values():
            if now < guest.awake_until and guest.handle not in self._under_way:
                self._begin(now, guest)

    def deadline(self) -> int | None:
        return min((end for _, end in self._under_way.values()), default=None)
