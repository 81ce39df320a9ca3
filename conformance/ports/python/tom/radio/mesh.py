"""A large mesh: a function of its packets, its node's datagrams and the time (chapter "Radio")."""

from __future__ import annotations

from dataclasses import dataclass

from .. import envelope, link
from ..conventions import HOUR, LIFE, LIFE_MS, MS, un_le
from ..drops import Drop, Reason
from ..entropy import Stream
from ..identity import Identity
from . import marks, rejoin, wire
from .air import BYTES, FLOOD_REPEATS, REPEATS, Air, Item
from .gateway import Gateway
from .guests import Guests, Habit
from .handover import Handovers
from .mailbox import Mail, Mailbox
from .medium import Settings
from .parts import Parts
from .trails import Trail, Trails
from .wire import ALL, Routed

TOO_FAR = LIFE + HOUR // MS  # RAD-35


@dataclass(frozen=True)
class Up:
    """A slow link, with what LNK-35 asks."""

    link: int
    pk: bytes
    max_frame: int
    bytes_per_second: int
    round_trip: int


@dataclass(frozen=True)
class Down:
    link: int


@dataclass(frozen=True)
class Datagram:
    link: int
    data: bytes


class Mesh:
    def __init__(self, me: Identity, settings: Settings, seed: bytes, now: int, number: int = 1) -> None:
        self.me, self.settings, self.link = me, settings, number
        self.name = wire.short_name(me.handle)
        self.stream = Stream(seed, "radio")
        self.inputs: list[Up | Down | Datagram] = []  # for the node; the driver takes them out
        self._ahead: int | None = None  # of wall time over the monotonic clock, in milliseconds
        self._longest = min(BYTES // 2, wire.MOST_PARTS * settings.part)
        self.air = Air(self.name, settings, self.stream)
        self.air.on_left, self.air.on_lost, self.air.mark_of = self._left, self._lost, self._mark_of
        self.parts = Parts(settings, self.air)
        self.trails = Trails(self)
        self.gateway = Gateway(self, now)
        self.guests = Guests(self)
        self.mailbox = Mailbox()
        self.handovers = Handovers(self)
        self._ways_back = marks.WaysBack(settings.round_trip)
        self.open(number, wire.CHANNEL, link.RELAY)

    # Time

    def clock(self, now: int, unix: int) -> None:
        self._ahead = unix * MS - now

    def unix(self, now: int) -> int | None:
        return None if self._ahead is None else (now + self._ahead) // MS

    def adopt(self, now: int, unix: int) -> None:
        """RAD-40. The node hears of it in a HELLO (CON-12)."""
        self.clock(now, unix)
        self.give(self.link, link.Hello(link.RELAY, self._longest + 5, unix))

    def tick(self, now: int) -> None:
        unix = self.unix(now)
        if unix is not None:
            self.air.remove(lambda it: it.raw[0] in wire.ENVELOPES and un_le(it.raw[3:7]) <= unix)
        for part in (self.trails, self.parts, self.guests, self.gateway, self.air, self.handovers):
            part.tick(now)

    def deadline(self, now: int) -> int | None:
        times = [self.air.deadline(now), self.parts.deadline(), self.gateway.deadline(now)]
        times += [self.guests.deadline(), self.handovers.deadline()]
        return min((it for it in times if it is not None), default=None)

    # The node's side

    def open(self, number: int, pk: bytes, profile: int) -> None:
        s = self.settings
        self.inputs.append(Up(number, pk, self._longest + 5, s.part * MS // (2 * s.packet_time), s.round_trip))  # RAD-9
        self.give(number, link.Hello(profile, self._longest + 5))

    def shut(self, number: int) -> None:
        self.inputs.append(Down(number))
        for trail in self.trails.all.values():
            if trail.link == number:  # another guest may get that number
                trail.link = self.link

    def give(self, number: int, frame: link.Frame) -> None:
        self.inputs.append(Datagram(number, link.encode(frame)))

    def transmit(self, now: int, number: int, datagram: bytes) -> None:
        for frame in link.split(datagram):
            if isinstance(frame, Drop) or frame[0] != link.ENVELOPE:
                continue
            try:
                env = envelope.parse(frame[1][2 : 2 + un_le(frame[1][:2])])
            except Drop:
                continue
            if env.kind in (envelope.SEAL, envelope.DATA):
                self._own(now, number, env)
            else:
                self.trails.from_node(now, env)
        self.handovers.tick(now)

    def _next_hop(self, now: int, dst: bytes | None) -> bytes | None:
        """SLP-8, SLP-2, RAD-24."""
        if dst is None:
            return None
        guest = self.guests.with_mailbox(dst)
        return guest.next_hop if guest else self._ways_back.to(now, dst) or self.trails.next_hops.get(dst)

    def _own(self, now: int, number: int, env: envelope.Envelope) -> None:
        item, unix, hops = wire.routed(env.raw), self.unix(now), self.trails.next_hops
        forwarded = number == self.link and env.hop < envelope.MAX_HOP
        fleeting = env.kind == envelope.DATA and env.class_ == envelope.CONTROL
        if (forwarded and not self._next_hop(now, env.dst)) or (fleeting and unix is not None and env.expiry <= unix + 60):
            return  # RAD-29
        guest = self.guests.with_mailbox(env.dst)
        if guest is not None:
            if len(env.raw) <= self._longest:
                self.handovers.from_node(now, guest, Mail(item, over_channel=number == self.link))
            return
        trail = self.trails.all.get(item.ref)
        if trail is not None and trail.sender is None:  # RAD-30
            recent = trail.left_at is not None and now - trail.left_at < 2 * self.settings.round_trip
            if recent or any(it.ref == item.ref and not it.kept for it in self.air.items):
                return
            hops.pop(env.dst, None)
        if self.air.has_room(len(env.raw), True):
            self.start(now, item).link = number
            self.guests.sent_to(now, env.dst)

    def start(self, now: int, item: Routed, delay: int = 0) -> Trail:
        """Queues an item that starts here (RAD-25)."""
        trail = self.trails.note(now, item, None)
        trail.carried = True
        to = self._next_hop(now, item.dst) or ALL
        repeats = FLOOD_REPEATS if to == ALL else REPEATS
        if item.raw[0] == wire.BEACON and self.gateway.overloaded(now):
            repeats = 0
        self.queue(Item(item.raw, to, now + delay, now + LIFE_MS, item.ref, repeats))
        return trail

    def queue(self, item: Item) -> None:
        self.parts.make_room(len(item.raw))
        self.air.add(item)

    def _mark_of(self, item: Item) -> bytes:
        """SLP-12."""
        trail = self.trails.all.get(item.ref)
        answers = self.settings.gateway and item.raw[0] in (wire.ACK, wire.ACK_AND_GOT, wire.TIME)
        if answers and not item.relayed and not item.mark and trail is not None and trail.item.mark:
            return self.handovers.mark_answer(trail.item.mark[1:])
        return item.mark

    def _left(self, item: Item, now: int) -> None:
        trail = self.trails.all.get(item.ref)
        if trail is not None and item.routed:
            trail.left_at, trail.carried = now, True

    def _lost(self, item: Item) -> None:
        """RAD-20."""
        trail = self.trails.all.get(item.ref)
        if trail is not None and item.routed and self.trails.next_hops.get(trail.item.dst or b"") == item.to:
            del self.trails.next_hops[trail.item.dst or b""]

    def _taken(self, ref: bytes, by: bytes) -> None:
        """RAD-32."""
        trail = self.trails.all.get(ref)
        if trail is not None and trail.sender is None and trail.link is not None:
            if by != wire.short_name(trail.item.dst or b""):
                self.give(trail.link, link.Taken((ref,)))

    # The air's side

    def receive(self, now: int, packet: bytes, snr: int) -> Reason | None:
        """The first drop reason, if there is one."""
        try:
            sender, to, records = wire.split(packet)
        except Drop as drop:
            return drop.reason
        self.air.quiet_until = now + (0 if to == self.name else self.settings.reply_time)  # RAD-13
        self.trails.tick(now)
        first, before = None, b""
        for record, mark in marks.paired(records):
            last, before = before, b""
            try:
                if record[0] in wire.COMPACT and to not in (self.name, ALL):
                    continue
                before = wire.full_form(record, last, self.me.handle if to == self.name else None)
                self._record(now, before, sender, to, snr, mark)
            except Drop as drop:
                first = first or drop.reason
        self.handovers.tick(now)
        return first

    def _record(self, now: int, record: bytes, sender: bytes, to: bytes, snr: int, mark: bytes) -> None:
        if record[0] == wire.GOT:
            if len(record) < 3 or len(record) % 2 == 0:
                raise Drop(Reason.BAD_LENGTH)
            for at in range(1, len(record), 2):
                for item in self.air.confirmed(sender, record[at : at + 2]):
                    if item.routed:
                        self._taken(item.ref, sender)
        elif record[0] == wire.MISSING:
            if not 3 <= len(record) <= 19:
                raise Drop(Reason.TRUNCATED if len(record) < 3 else Reason.BAD_LENGTH)
            if to == self.name:
                self.air.missing(now, sender, record[1:3], un_le(record[3:]))
        elif record[0] == wire.FRAG:
            self._frag(now, record, sender, to, snr, mark)
        else:
            self._item(now, record, sender, to, snr, mark)

    def _frag(self, now: int, record: bytes, sender: bytes, to: bytes, snr: int, mark: bytes) -> None:
        wire.check_frag(record)
        last = record[5] + 1 == record[6]
        if not last:
            self.air.quiet_until = now + self.settings.packet_time + self.settings.slot
        if to not in (self.name, ALL):
            return
        for trail in self.trails.all.values():
            raw = trail.item.raw
            if len(raw) == un_le(record[3:5]) and now - trail.at < HOUR and wire.id_of(raw) == record[1:3]:
                if last:
                    self._duplicate(now, trail, trail.item, sender, to == self.name)
                return
        whole = self.parts.add(now, record, sender, to == self.name, mark)
        if whole is not None:
            self.air.quiet_until = now + (0 if to == self.name else self.settings.reply_time)
            item, mark = whole
            self._item(now, item, sender, to, snr, mark)

    def _item(self, now: int, item: bytes, sender: bytes, to: bytes, snr: int, mark: bytes) -> None:
        if item[0] in wire.ANSWERS:
            self.trails.heard(now, item, sender, to, marks.only(mark, marks.MAIL, marks.STRANGER))
        elif item[0] not in wire.ROUTED:
            raise Drop(Reason.UNKNOWN_FRAME)
        elif to in (self.name, ALL):
            self._routed(now, wire.routed(item, marks.only(mark, marks.AWAKE)), sender, to == self.name, snr)

    def _routed(self, now: int, item: Routed, sender: bytes, directed: bool, snr: int) -> None:
        unix, trail = self.unix(now), self.trails.all.get(item.ref)
        mine = item.dst == self.me.handle
        if not mine and unix is not None and item.expiry is not None and not 0 < item.expiry - unix <= TOO_FAR:
            raise Drop(Reason.EXPIRED if item.expiry <= unix else Reason.EXPIRY_TOO_FAR)
        if trail is not None and now - trail.attempts.get(item.attempt, now - HOUR) < HOUR:
            self._duplicate(now, trail, item, sender, directed)
            return
        if trail is not None and trail.secret is not None:
            delay = 0 if directed or mine else self.air.random(1, 16) * self.settings.slot + self.settings.reply_time
            self._answer(now, self.trails.note(now, item, sender), directed, delay)
            self._hear(now, item, sender)
        elif mine:
            self._arrived(now, item, sender, directed)
        else:
            self._for_another(now, item, sender, directed, snr)
        if mine and not directed:
            self.air.quiet_until = now

    def _duplicate(self, now: int, trail: Trail, item: Routed, sender: bytes, directed: bool) -> None:
        id_ = wire.id_of(item.raw)
        if directed and trail.secret is not None and trail.sender is not None:
            trail.sender = sender
            self._answer(now, trail, True, 0)
        elif directed:
            self.air.owe(now, id_)
        else:  # RAD-20, RAD-22
            for waiting in [it for it in self.air.items if it.id == id_ and it.to == ALL and not it.kept]:
                waiting.heard += sender != trail.sender
                if waiting.left:
                    waiting.repeats, waiting.kept, waiting.due = 0, True, now + self.settings.round_trip
                    self._taken(item.ref, sender)
                elif waiting.heard > min(item.attempt, 1):
                    self.air.items.remove(waiting)

    def _answer(self, now: int, trail: Trail, directed: bool, delay: int) -> None:
        """RAD-28."""
        if directed:
            self.air.owe(now, wire.id_of(trail.item.raw))
        trail.answered.discard(wire.ACK)
        self.trails.pass_back(now, trail, bytes([wire.ACK]) + trail.item.ref[:2] + (trail.secret or b""), delay)

    def _take(self, now: int, item: Routed, sender: bytes, directed: bool) -> Trail:
        if directed:
            self.air.owe(now, wire.id_of(item.raw))
        return self.trails.note(now, item, sender)

    def _hear(self, now: int, item: Routed, sender: bytes) -> None:
        """What a new routed item tells of a sensor (SLP-2, SLP-8)."""
        if item.mark and self.settings.relay:
            self._ways_back.learn(now, item.mark[1:], sender)
        if item.raw[0] != wire.CALL:
            self.guests.hear(now, item.mark, sender)

    def _arrived(self, now: int, item: Routed, sender: bytes, directed: bool) -> None:
        """RAD-31."""
        trail = self._take(now, item, sender, directed)
        trail.carried = True
        if self.settings.gateway and item.raw[0] == wire.JOIN:
            self.gateway.admit(now, item.raw, sender)
        elif self.settings.gateway and item.raw[0] == wire.REJOIN:
            rejoin.answer(self, now, trail, sender)
        self._hear(now, item, sender)
        if item.raw[0] in wire.ENVELOPES:
            self.give(self.link, link.EnvelopeFrame(item.raw))
        if item.origin is not None:
            self.trails.learn(item.origin, sender)

    def _for_another(self, now: int, item: Routed, sender: bytes, directed: bool, snr: int) -> None:
        s, hop = self.settings, self._next_hop(now, item.dst)
        to = hop if directed and hop is not None and hop != sender else ALL  # RAD-25
        leaves = s.gateway and item.expiry is not None and (hop is None or item.attempt > 0)  # RAD-31
        stays = leaves and directed and hop is None and item.dst not in self.guests.all
        forwards = s.relay and item.hop > 0 and not stays and not (item.raw[0] == wire.CALL and self.gateway.overloaded(now))
        full = not self.air.has_room(len(item.raw), True) or self.air.wait(now, len(item.raw)) > s.round_trip
        guest = self.guests.all.get(item.dst or b"")
        waits = forwards and item.expiry is not None and guest is not None and guest.habit is Habit.SLEEPS  # SLP-9
        if waits:
            mail = Mail(wire.routed(wire.with_hop(item.raw, item.hop - 1)), sender)
            full = len(item.raw) > self._longest or self.mailbox.keep(mail) is None
        if directed and (full or not forwards) and not leaves:
            raise Drop(Reason.FORWARD_FULL)  # RAD-23
        trail = self._take(now, item, sender, directed)
        if item.origin is not None:
            self.trails.learn(item.origin, sender)
        self.gateway.heard(now, item.raw)
        self._hear(now, item, sender)
        if leaves:
            trail.carried = True
            self.give(self.link, link.EnvelopeFrame(wire.with_hop(item.raw, item.hop - (forwards and not full))))
        if forwards and not full and not waits:
            trail.carried = trail.carried or directed
            slots = self.air.random(1, 8) + min(s.medium.margin(snr) // 4 * 2, 14)  # RAD-21
            due = now if directed else now + s.reply_time + s.packet_time + slots * s.slot
            repeats = REPEATS if to != ALL else FLOOD_REPEATS if directed else 0
            self.air.remove(lambda it: it.ref == item.ref and it.routed)
            self.queue(Item(wire.with_hop(item.raw, item.hop - 1), to, due, now + HOUR, item.ref, repeats, mark=item.mark))
