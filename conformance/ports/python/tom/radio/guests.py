"""A gateway's guests, their habits, and its node's links to them (chapter "Sleep": Mail)."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING

from .. import link
from ..conventions import LIFE_MS
from ..identity import handle_of
from . import wire

if TYPE_CHECKING:
    from .mesh import Mesh

GUESTS, LINKS = 1_024, 31
AHEAD = 300  # seconds (SLP-5)


class Habit(Enum):
    """SLP-7."""

    LISTENS = auto()
    MAY_SLEEP = auto()
    SLEEPS = auto()


@dataclass
class Guest:
    pk: bytes
    handle: bytes
    unix: int  # of its last JOIN or REJOIN
    next_hop: bytes  # used unless it listens
    habit: Habit = Habit.LISTENS
    link: int | None = None
    unproven_since: int | None = None
    awake_until: int = 0
    unasked: int = 0  # copies since its last answer (SLP-11)
    paused_until: int = 0


class Guests:
    def __init__(self, mesh: Mesh) -> None:
        self._mesh = mesh
        self.all: dict[bytes, Guest] = {}  # by handle, the one heard longest ago first

    def named(self, name: bytes) -> list[Guest]:
        return [it for it in self.all.values() if wire.short_name(it.handle) == name]

    def with_mailbox(self, handle: bytes) -> Guest | None:
        guest = self.all.get(handle)
        return None if guest is None or guest.habit is Habit.LISTENS else guest

    def last_time(self, pk: bytes, wall: int) -> int:
        """That of the last JOIN or REJOIN, or -1 if none counts (SLP-5)."""
        guest = self.all.get(handle_of(pk))
        return -1 if guest is None or guest.unix > wall + AHEAD else guest.unix

    def take(self, pk: bytes, unix: int, sender: bytes) -> Guest:
        handle = handle_of(pk)
        if handle not in self.all and len(self.all) >= GUESTS:
            self._give_up(next(iter(self.all)))
        guest = self.all.setdefault(handle, Guest(pk, handle, unix, sender))
        guest.unix, guest.next_hop = unix, sender
        self._keep(guest)
        return guest

    def hear(self, now: int, mark: bytes, sender: bytes) -> None:
        """SLP-8."""
        for guest in self.named(mark[1:] or sender):
            if mark and guest.habit is Habit.LISTENS:
                guest.habit = Habit.MAY_SLEEP
            guest.next_hop = sender
            self._keep(guest)
            self.wake(now, guest)

    def wake(self, now: int, guest: Guest) -> None:
        guest.awake_until = now + self._mesh.settings.round_trip // 2

    def _keep(self, guest: Guest) -> None:
        self.all[guest.handle] = self.all.pop(guest.handle)
        guest.unproven_since = None
        if guest.link is not None:
            return
        linked = [it for it in self.all.values() if it.link is not None]
        if len(linked) >= LINKS:
            self._unlink(min(linked, key=lambda it: it.habit is Habit.LISTENS))
        first, used = self._mesh.link + 1, {it.link for it in linked}
        guest.link = next(number for number in range(first, first + LINKS) if number not in used)
        self._mesh.open(guest.link, guest.pk, link.LEAF)

    def _unlink(self, guest: Guest) -> None:
        if guest.link is not None:
            self._mesh.shut(guest.link)
            guest.link = None

    def _give_up(self, handle: bytes) -> None:
        self._unlink(self.all.pop(handle))

    # RAD-43

    def sent_to(self, now: int, handle: bytes) -> None:
        guest = self.all.get(handle)
        if guest is not None and guest.unproven_since is None:
            guest.unproven_since = now

    def proven(self, handle: bytes) -> None:
        if handle in self.all:
            self.all[handle].unproven_since = None

    def _ends(self) -> dict[bytes, int]:
        return {h: it.unproven_since + LIFE_MS for h, it in self.all.items() if it.unproven_since is not None}

    def tick(self, now: int) -> None:
        for handle, end in self._ends().items():
            if end <= now:
                self._give_up(handle)

    def deadline(self) -> int | None:
        return min(self._ends().values(), default=None)
