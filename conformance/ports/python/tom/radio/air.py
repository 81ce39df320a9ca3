"""What waits for the air, and when it leaves (chapter "Radio": Airtime, One hop)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from .. import tuning
from ..conventions import un_le
from ..entropy import Stream
from . import wire
from .medium import Duty, Settings, rounded_up
from .wire import ALL

ITEMS, BYTES, GOTS = 128, 32_768, 128  # of a large mesh
REPEATS, FLOOD_REPEATS = 4, 2


@dataclass(eq=False)
class Item:
    raw: bytes
    to: bytes
    due: int  # of its next packet, or of what follows its last one
    ends: int
    ref: bytes = b""  # of its trail
    repeats: int = 0  # that are left
    count: int = 0  # of its parts, or 0 if it fits one packet
    parts: list[int] = field(default_factory=list)  # that are to leave
    left: bool = False  # it has been on the air
    kept: bool = False  # only for a MISSING (RAD-18)
    heard: int = 0  # repeats by others (RAD-22)
    mark: bytes = b""  # that is passed on with it
    relayed: bool = False  # an answer that came over the air, which gets no mark of this node (SLP-12)
    mail: bool = False  # a copy from the mailbox, which gets no further repeats and never turns into a flood
    prompt: bool = False  # without the wait of RAD-14 (SLP-10)

    def __post_init__(self) -> None:
        self.id = wire.id_of(self.raw)
        self.routed = self.raw[0] in wire.ROUTED


class Air:
    def __init__(self, name: bytes, settings: Settings, stream: Stream) -> None:
        self._name, self._s, self._stream = name, settings, stream
        self.duty = Duty(settings.duty)
        self.items: list[Item] = []
        self.gots: dict[bytes, int] = {}  # since when each id is owed
        self.asks: list[tuple[bytes, bytes]] = []  # each MISSING, after its addressee
        self.quiet_until = 0  # RAD-13
        self._free_at = 0  # when its own packet has ended
        self._window, self._slots = 4, 1  # RAD-14
        self.on_left: Callable[[Item, int], None] = lambda item, now: None
        self.on_lost: Callable[[Item], None] = lambda item: None
        self.mark_of: Callable[[Item], bytes] = lambda item: item.mark

    def random(self, least: int, most: int) -> int:
        return least + un_le(self._stream.draw(4)) % (most - least + 1)

    def _set_window(self, slots: int) -> None:
        self._window = min(max(slots, 4), 64)
        self._slots = self.random(1, self._window)

    # Queueing

    def has_room(self, size: int, routed: bool) -> bool:
        """RAD-36."""
        waiting = [it for it in self.items if it.routed and not it.kept]
        share, used = tuning.MESH_QUEUE_SHARE, sum(len(it.raw) for it in waiting)
        if routed and (len(waiting) >= ITEMS * share.entries or used + size > BYTES * share.size):
            return False
        fits = size <= wire.MOST_PARTS * self._s.part
        return fits and len(self.items) < ITEMS and sum(len(it.raw) for it in self.items) + size <= BYTES

    def add(self, item: Item) -> None:
        if self.has_room(len(item.raw), item.routed):
            self._aim(item, item.to, item.repeats)
            self.items.append(item)

    def _aim(self, item: Item, to: bytes, repeats: int) -> None:
        fits = wire.HEAD + 1 + len(wire.shortened(item.raw, to)) <= self._s.packet
        item.to, item.repeats = to, repeats
        item.count = 0 if fits else rounded_up(len(item.raw), self._s.part)
        item.parts = list(range(max(item.count, 1)))

    def remove(self, which: Callable[[Item], bool]) -> list[Item]:
        gone = [it for it in self.items if which(it)]
        self.items = [it for it in self.items if it not in gone]
        return gone

    def owe(self, now: int, id_: bytes) -> None:
        if id_ in self.gots or len(self.gots) < GOTS:
            self.gots[id_] = now

    def confirmed(self, by: bytes, id_: bytes) -> list[Item]:
        """RAD-19."""
        gone = self.remove(lambda it: it.id == id_ and it.to == by and it.left)
        if gone:
            self._set_window(self._window // 2)
        return gone

    def missing(self, now: int, by: bytes, id_: bytes, bits: int) -> None:
        """RAD-18."""
        for item in self.items:
            asked = [index for index in range(item.count) if bits >> index & 1]
            if item.id == id_ and item.to in (by, ALL) and item.left and asked:
                item.parts, item.due = asked, now
                item.repeats = item.repeats if item.to == ALL or item.mail else REPEATS

    def wait(self, now: int, size: int) -> int:
        """How long the duty cycle holds back an item of this size (RAD-11)."""
        sizes = [size, *(len(it.raw) for it in self.items if it.routed and it.parts)]
        whole = sum(it // self._s.part for it in sizes) * self._s.medium.air(self._s.packet)
        rest = sum(self._s.medium.air(it % self._s.part + 13) for it in sizes)
        return self.duty.free_at(now, whole + rest, True) - now

    # Time

    def tick(self, now: int) -> None:
        stale = now - self._s.round_trip  # SLP-16
        self.gots = {id_: since for id_, since in self.gots.items() if since > stale}
        self.remove(lambda it: not it.routed and bool(it.parts) and it.due <= stale)
        self.remove(lambda it: it.ends <= now or (it.kept and not it.parts and it.due <= now))
        for item in [it for it in self.items if not it.parts and it.due <= now]:
            if item.repeats:
                item.repeats -= 1
                item.parts = [max(item.count - 1, 0)]
                self._set_window(self._window * 2)
            elif item.mail:
                self.items.remove(item)
            else:  # RAD-20
                self.on_lost(item)
                self._aim(item, ALL, 0)

    def busy(self, now: int) -> None:
        """RAD-12."""
        self._set_window(self._window * 2)
        self.quiet_until = max(self.quiet_until, now + self._slots * self._s.slot)

    def _ready_at(self, now: int, item: Item | None) -> int:
        """When an item may leave, or the GOTs and MISSINGs."""
        at = max(self.quiet_until, self._free_at, 0 if item is None else item.due)
        routed = item is not None and item.routed
        if item is not None and routed and not item.prompt and not self.gots and item.parts[0] == 0:
            at += self._slots * self._s.slot
        return max(at, self.duty.free_at(now, self._s.medium.air(self._s.packet), routed))

    def deadline(self, now: int) -> int | None:
        times = [min(it.ends, self._ready_at(now, it) if it.parts else it.due) for it in self.items]
        return min(times + ([self._ready_at(now, None)] if self.gots or self.asks else []), default=None)

    def _ready(self, now: int) -> list[Item]:
        """Answers first (RAD-10)."""
        ready = [it for it in self.items if it.parts and self._ready_at(now, it) <= now]
        return sorted(ready, key=lambda it: (it.routed, it.parts[0] == 0))

    def wants_air(self, now: int) -> bool:
        return bool(self._ready(now)) or (bool(self.gots or self.asks) and self._ready_at(now, None) <= now)

    # Leaving

    def poll_packet(self, now: int) -> bytes | None:
        if not self.wants_air(now):
            return None
        ready = self._ready(now)
        to = self.asks[0][0] if self.asks else ready[0].to if ready else ALL
        records = [self.asks.pop(0)[1]] if self.asks else []
        room = self._s.packet - wire.HEAD - sum(1 + len(it) for it in records)
        if self.gots and room >= 4:
            ids = list(self.gots)[: (room - 2) // 2]
            self.gots = {id_: since for id_, since in self.gots.items() if id_ not in ids}
            records.append(bytes([wire.GOT]) + b"".join(ids))
            room -= 2 + 2 * len(ids)
        sent: list[Item] = []
        for item in (it for it in ready if it.to == to):
            before = sent[-1].raw if sent and not sent[-1].mark else b""
            record = wire.frag(item.raw, item.parts[0], item.count) if item.count else wire.compact(item.raw, before, to)
            if len(record) >= room:
                break
            mark = self.mark_of(item)
            marked = bool(mark) and len(record) + len(mark) + 2 <= room
            if mark and not marked and records:
                break  # the next packet may have room for both
            for each in [record, mark] if marked else [record]:
                records.append(each)
                room -= 1 + len(each)
            sent.append(item)
            if item.count:
                break
        packet = wire.joined(self._name, to, records)
        self._spoke(now, self._s.medium.air(len(packet)), sent)
        return packet

    def _spoke(self, now: int, airtime: int, sent: list[Item]) -> None:
        self.duty.spend(now, airtime)
        self._free_at = end = now + airtime
        self._set_window(self._window)
        if not (sent and sent[-1].parts[1:]):
            self.quiet_until = end + self._s.reply_time
        for item in sent:
            item.parts.pop(0)
            item.left = True
            self.on_left(item, now)
            if not item.parts:
                self._rest(end, item)

    def _rest(self, now: int, item: Item) -> None:
        """Its last packet has left."""
        s = self._s
        if item.raw[0] in wire.UNCONFIRMED or (item.to == ALL and not item.repeats and not item.count):
            self.items.remove(item)
        elif item.to == ALL and not item.repeats:
            item.kept, item.due = True, now + s.round_trip
        elif item.to == ALL:  # for as long as a relay may wait (RAD-21), and then needs
            item.due = now + s.reply_time + (3 + item.count) * s.packet_time + self.random(26, 34) * s.slot
        else:
            item.due = now + s.reply_time + (3 if item.count else 1) * s.packet_time + self.random(1, 8) * s.slot
