"""A node: a function of its storage, its entropy and its inputs (chapter "The node and its driver")."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, NoReturn

from . import content, gossip, link, tuning
from .above import ports
from .answers import Answers
from .api.desk import Api
from .asking import Asks
from .candidates import Candidate
from .company import Company
from .contacts import Contacts
from .conventions import LAST_SECOND, LIFE, MS
from .doors import Door, Doors, application_port
from .drops import Drop, Reason, Refused
from .entropy import Entropy
from .envelope import MAX_PAIRS, AckBody, Envelope, NackBody, encode, made
from .flow.order import Order
from .flow.sender import Flow
from .frames import Frames
from .identity import Identity, check_pk, handle_of
from .inbox import Inbox
from .meeting import Meeting
from .memory import ANY, REQUIRE, Config
from .message import Message, Sealed
from .neighbour import FIRST, Link, Outgoing
from .outbox import Outbox
from .outputs import Close, Output, Transmit
from .prekeys import Prekeys
from .records import Records
from .relay import Relay
from .renewals import Renewals
from .routing import Routes
from .services.services import Services
from .sessions import Sessions
from .traversal.punches import Punches
from .twins import Twins
from .walltime import WallTime

if TYPE_CHECKING:
    from .hybrid.policy import Hybrid

PASSES = 8  # over what is due, in one step; the rest waits for a Tick
WAITING_ANSWERS = 256  # on a link that takes nothing (MEM-3); what is lost is repeated when its cause is (DLV-14)
TICKETS = 4_096  # copies whose Sent is still of interest; an older one costs time only (DRV-10)


def _hybrid(node: Node) -> Hybrid:
    from .hybrid.policy import Hybrid  # here, because a classical node runs without the package for ML-KEM

    return Hybrid(node)


class Node:
    def __init__(self, me: Identity, config: Config, now: int, unix: int | None, entropy: Entropy) -> None:
        self.me = me
        self.config = config
        self.now = now
        self.entropy = entropy
        self._wall = WallTime(now, unix, config.skew)
        self.links: dict[int, Link] = {}
        self.contacts = Contacts(self)
        self.sessions = Sessions(config, me.pk)
        self.outbox = Outbox(self)
        self.inbox = Inbox(self)
        self.answers = Answers(self)
        self.renewals = Renewals(self)
        self.routes = Routes(self)
        self.asks = Asks(self)
        self.relay = Relay(self)
        self.meeting = Meeting(self)
        self.punches = None if config.traversal is None else Punches(self, config.traversal)
        self.prekeys = Prekeys(self)
        self.twins = Twins(self)
        self.company = None if config.open is None else Company(self, config.open)
        self.records = Records(self)
        self.sessions.dropped = self.records.forget_session
        self.frames = Frames(self)
        self.hybrid = None if config.hybrid is None else _hybrid(self)
        self.flow = Flow(self)
        self.order = Order(self)
        self.doors = Doors(self)
        self.services = Services(self)
        self.api = Api(self)
        self._layers = [it for it in (self.hybrid, self.order, self.services, self.flow) if it is not None]
        self.sessions.is_friend = self.contacts.is_friend
        if self.hybrid is not None:
            self.sessions.bars_classical = self.hybrid.bars_classical
        self._links_seen = 0
        self._stepped_at: int | None = None  # its time, or its driver's clock
        self._ticket = 0
        self._tickets: dict[int, tuple[Message, Sealed, int, int]] = {}
        self._out: list[Output] = []
        # By link and the expiry they came with to a relay, and then by ref: they share an envelope.
        self._acks: dict[tuple[int, int | None], dict[bytes, tuple[bytes, int]]] = {}
        self._receipts: dict[int, dict[bytes, None]] = {}
        self.drops: list[Reason] = []

    # What the upper layers decide

    def flow_of(self, m: Message) -> Flow | None:
        """None if the message is in no queue (FLW-7)."""
        return self.flow if m.visible or m.is_live else None

    def door(self, port: bytes | None) -> Door | None:
        return self.doors.ports.get(port)

    def blocks(self, pk: bytes) -> bool:
        return pk in self.doors.blocked

    def is_quiet(self, handle: bytes) -> bool:
        """PRT-4."""
        return self.doors.is_quiet(handle)

    def requires_hybrid(self, port: bytes | None) -> bool:
        door = self.door(port)
        return self.config.hybrid == REQUIRE or (door is not None and door.require_hybrid)

    # Time

    @property
    def unix(self) -> int | None:
        return self._wall.unix(self.now)

    def longest_expiry(self) -> int | None:
        if self.unix is None or self.unix + LIFE - self.config.skew > LAST_SECOND:
            return None
        return self.unix + LIFE - self.config.skew

    def not_over(self, expiry: int, grace: int) -> None:
        """ENV-24, for a node that has wall time."""
        if self.unix is not None and self.unix > expiry + grace:
            raise Drop(Reason.EXPIRED)

    def begin(self, now: int) -> None:
        """A step begins: a `now` earlier than the last one counts as the last one (DRV-5)."""
        self.now = max(self.now, now)
        self.drops = []
        # Nothing wakes for these, so they must end before the input meets them (SES-7, SES-25, SES-28, SES-39).
        self.outbox.give_up_handshakes()
        self.inbox.purge()
        self.sessions.purge(self.now)
        self.relay.expire()

    def finish(self) -> list[Output]:
        """What is due runs after the input, and all outputs are drained."""
        for _ in range(PASSES):
            self._run()
            self._flush()
            if self.deadline() != self.now:  # a layer may make something due in the one below
                break
        out, self._out = self._out, []
        return out

    def _run(self) -> None:
        self.outbox.end_over()
        self.answers.purge()
        self.routes.purge()
        self.relay.purge()
        self.renewals.run()
        self._run_due()
        for layer in self._layers:
            layer.run()
        self.relay.run()
        self.prekeys.run()
        self.twins.run()
        if self.punches is not None:
            self.punches.run()
        if self.company is not None:
            self.company.run()
        self.records.run()

    def _run_due(self) -> None:
        """Copies leave in the order they fell due, and what waited for an answer fell due when that wait was over."""
        moments = {self.now, *self.outbox.schedule.moments(), *self.asks.moments()}
        for moment in sorted(at for at in moments if at <= self.now):
            self.outbox.schedule.run(moment)
            self.asks.run(moment)

    def deadline(self) -> int | None:
        """When to feed Tick."""
        times = [self.outbox.schedule.deadline(), self.asks.deadline(), self.relay.deadline(), self.renewals.deadline()]
        times += [self.records.deadline(), self.outbox.deadline(), self.prekeys.deadline(), self.twins.deadline()]
        times += [part.deadline() for part in (self.company, self.punches, *self._layers) if part is not None]
        end = self.outbox.next_end()
        if end is not None:
            times.append(self.moment(end))
        return min((max(t, self.now) for t in times if t is not None), default=None)

    def moment(self, unix: int) -> int | None:
        """When that second begins, on the monotonic clock."""
        return self._wall.moment(self.now, unix)

    # Inputs

    def up(self, number: int, pk: bytes, longest: int, dialed: bool, observed: Candidate | None = None) -> None:
        check_pk(pk)
        if number in self.links:
            raise Refused("this link is up")
        if self.company is not None and len(self.links) >= self.config.room("links"):
            self.company.dials.make_way()
        if len(self.links) >= self.config.room("links"):
            self.no_room(pk, dialed)
        self._links_seen += 1
        k = self.links[number] = Link(number, pk, longest, dialed, self._links_seen, observed)
        if self.company is not None:
            self.company.link_up(k)  # it sends nothing, and decides what the HELLO says
        self.greet(k)  # LNK-8
        if observed is not None:
            self.put(k, FIRST, link.Candidates((observed,)))  # LNK-31
        self.meeting.link_up(k)
        self._one_of_two(k)
        self.twins.link_up(k)
        if self.hybrid is not None:
            self.hybrid.link_up(k)
        self.outbox.schedule.link_up()
        self.new_way(k.handle)

    def new_way(self, handle: bytes) -> None:
        self.outbox.new_way(handle)
        self.relay.new_way(handle)

    def no_room(self, pk: bytes, dialed: bool) -> NoReturn:
        """The driver closes that link; if it was dialled, that came to nothing (DRV-24)."""
        if dialed:
            self.dial_failed(pk)
        raise Refused("no room for another link")

    def greet(self, k: Link, features: int = 0) -> None:
        features |= self._wall.features()
        if self.company is not None:
            features |= self.company.features(k)
        self.put(k, FIRST, link.Hello(self.config.profile, self.config.max_frame, self.unix, features))

    def dial_failed(self, pk: bytes) -> None:
        self.meeting.dial_failed(pk)
        if self.company is not None:
            self.company.dial_failed(pk)

    def open(self) -> Company:
        if self.company is None:
            raise Refused("it takes no part in the open network")
        return self.company

    def say(self, payload: bytes) -> None:
        self.open().tree.say(payload)

    def _one_of_two(self, new: Link) -> None:
        """Of two links between the same nodes the lower key's stays, of one dialler's the newer (RTE-29)."""
        for old in [k for k in self.links.values() if k.pk == new.pk and k is not new]:
            loser = old if self.routes.stays(new, old) else new
            if loser.dialed:  # the node that dialled it closes it
                self.close(loser)

    def close(self, k: Link) -> None:
        self.emit(Close(k.number))
        self.down(k.number)

    def down(self, number: int) -> None:
        """Of a link that is not up it changes nothing, and so do `blocked` and `writable`."""
        k = self.links.pop(number, None)
        if k is None:
            return
        if self.company is not None:
            self.company.link_down(k)
        self.routes.link_down(number)  # ways over others stay, so the loss costs one retry (RTE-33)
        self.relay.link_down(k)
        self.meeting.link_down(number)
        self.asks.link_down(number)
        self.outbox.schedule.link_down(number)

    def _link(self, number: int) -> Link:
        k = self.links.get(number)
        if k is None:
            raise Drop(Reason.UNKNOWN_LINK)
        return k

    def blocked(self, number: int, is_blocked: bool) -> None:
        if number in self.links:
            self.links[number].blocked = is_blocked
            self.relay.share(self.links[number])

    def datagram(self, number: int, data: bytes) -> bool:
        """Whether anything of it was used (or nothing was there to use)."""
        return self.frames.datagram(self._link(number), data)

    def send(
        self, to: bytes, payload: bytes, lifetime: int | None, class_: int, port: str | None = None, require_hybrid: bool = False
    ) -> bytes:
        """The id of the message accepted."""
        check_pk(to)
        longest = self.longest_expiry()
        if longest is None or self.unix is None:
            raise Refused("no wall time")  # CON-11
        if to == self.me.pk:
            raise Refused("nobody sends to itself")
        if not 0 <= class_ <= 3:
            raise Refused("no such class")
        expiry = longest if lifetime is None else self.unix + lifetime // MS
        if not self.unix < expiry <= longest:
            raise Refused("lifetime")  # ENV-22
        m = Message(to, handle_of(to), self._content(port, payload), class_, expiry, True)
        m.policy = REQUIRE if require_hybrid or self.requires_hybrid(m.port) else self.config.hybrid or ANY
        if m.policy == REQUIRE and self.hybrid is None:
            raise Refused("this node is classical")
        if not self.contacts.know(to, own=True):
            raise Refused("no room for another contact")
        self.outbox.send(m)
        self.contacts.sends_to(to)
        if self.hybrid is not None:
            self.hybrid.pairs.enter(to)  # it is no stranger any more (HYB-17)
        self.doors.set_quiet(to, False)
        return m.id

    def _content(self, port: str | None, payload: bytes) -> content.Content:
        if port is None:
            return content.Content(content.BYTES, body=payload)
        return ports.content_of(0, application_port(port), payload)

    def read(self, sender: bytes, message: bytes) -> None:
        expiry = self.longest_expiry()
        if expiry is None:
            raise Refused("no wall time")
        check_pk(sender)
        if len(message) != 8:
            raise Refused("an id that `deliver` gave has 8 bytes")
        if not self.contacts.know(sender, own=True):
            raise Refused("no room for another contact")
        self.outbox.control(sender, content.READ, message, expiry)

    def taken(self, sender: bytes, message: bytes) -> None:
        if not self.inbox.taken(sender, message):
            raise Refused("no such message")

    def sent(self, number: int, ticket: int, ok: bool) -> None:
        found = self._tickets.pop(ticket, None)
        if found is None:
            return
        m, sealed, at, attempt = found
        if m.id in self.outbox.messages and not ok:
            self.outbox.schedule.refused(m, sealed, at, attempt)

    def candidates(self, named: tuple[Candidate, ...]) -> None:
        """The addresses its driver says this node can be dialled at."""
        self.meeting.name(named)
        if self.company is not None:
            self.company.own.changed()

    def reseed(self, seed: bytes) -> None:
        """Fresh entropy, for what this node draws for itself."""
        if self.company is not None:
            self.company.reseed(seed)

    def clock(self, unix: int) -> None:
        """A step of wall time moves no timer (CON-10)."""
        if self._wall.set(self.now, unix, self.links.values()):
            self._stepped_at = self.now
        is_recent = self._stepped_at is not None and self.now - self._stepped_at < tuning.CLOCK_NOTICE_TIME
        if not self._time_stepped() and is_recent:
            self._greet_all()  # CON-17; and the HELLO of then may be lost
        if self.company is not None:
            self.company.owner.review()  # its claim may have waited for wall time (MRT-3)
        self.outbox.clock()

    def hear_time(self, k: Link, hello: link.Hello) -> None:
        self._wall.hear(self.now, k, hello, self.links.values())
        self._time_stepped()
        self.outbox.clock()

    def _time_stepped(self) -> bool:
        """Then what was to live for some time still does (CON-16)."""
        by = self._wall.stepped(self.now)
        if by is None:
            return False
        self._stepped_at = self.now
        for session in self.sessions.by_sid.values():
            self.records.save_session(session)  # it is as old as it was
        self.inbox.time_stepped()
        self.outbox.time_stepped(by)
        if self.company is not None:
            self.company.own.time_stepped()
        self._greet_all()
        return True

    def _greet_all(self) -> None:
        for k in self.links.values():
            self.greet(k)

    # Outputs

    def emit(self, output: Output) -> None:
        self._out.append(output)

    def drop(self, reason: Reason) -> None:
        self.drops.append(reason)

    def put(self, k: Link, queue: int, frame: link.Encodable) -> None:
        """A frame of the link's own, a receipt or an answer; none longer than the link takes (LNK-6)."""
        raw = link.encode(frame)
        if len(raw) <= k.limit(self.config.max_frame) and len(k.queues[queue]) < WAITING_ANSWERS:
            k.put(queue, Outgoing(raw))

    def put_to(self, number: int, frame: link.Frame | gossip.Frame) -> None:
        k = self.links.get(number)
        if k is not None:
            self.put(k, FIRST, frame)

    def send_answer(self, k: Link, raw: bytes) -> None:
        self.put(k, FIRST, link.EnvelopeFrame(raw))

    def nack(self, k: Link, ref: bytes, expiry: int, code: int, arg: int = 0) -> None:
        self.send_answer(k, encode(Envelope(NackBody(ref, code, arg), expiry)))

    def receipt(self, k: Link, ref: bytes) -> None:
        """TAKEN for a SEAL or DATA, never for another kind (LNK-17, LNK-18)."""
        self._receipts.setdefault(k.number, {})[ref] = None

    def acknowledge(self, numbers: Iterable[int], ref: bytes, secret: bytes, expiry: int) -> None:
        """A pair for this envelope's own ref and secret, whatever came of its message before (DLV-19)."""
        for number in dict.fromkeys(numbers):
            self._acks.setdefault((number, None), {})[ref] = (secret, expiry)

    def pass_proof(self, numbers: Iterable[int], ref: bytes, secret: bytes, expiry: int) -> None:
        """A pair for somebody else, which keeps the expiry it came with (RTE-13)."""
        for number in numbers:
            self._acks.setdefault((number, expiry), {})[ref] = (secret, expiry)

    def _flush(self) -> None:
        """Receipts and ACKs of one step share frames; then every link that takes something is emptied."""
        while True:
            self.answers.flush()
            self._flush_receipts()
            self._flush_acks()
            waiting = [(k, item) for k in list(self.links.values()) for item in iter(k.next, None)]
            for k, item in waiting:
                self._transmit(k, item)
            if not waiting:
                return

    def _flush_receipts(self) -> None:
        receipts, self._receipts = self._receipts, {}
        for number, refs in receipts.items():
            listed = list(refs)
            for i in range(0, len(listed), 128):
                self.put_to(number, link.Taken(tuple(listed[i : i + 128])))

    def _flush_acks(self) -> None:
        acks, self._acks = self._acks, {}
        for (number, _), pairs in acks.items():
            listed = [(ref, secret, expiry) for ref, (secret, expiry) in pairs.items()]
            for i in range(0, len(listed), MAX_PAIRS):
                part = listed[i : i + MAX_PAIRS]
                body = AckBody(tuple((ref, secret) for ref, secret, _ in part))
                k = self.links.get(number)
                if k is not None:  # ENV-16: the latest expiry of what it names
                    self.send_answer(k, made(Envelope(body, max(expiry for _, _, expiry in part))).raw)

    def _transmit(self, k: Link, item: Outgoing) -> None:
        self._ticket += 1
        self.emit(Transmit(k.number, item.frame, self._ticket))
        if self.company is not None and item.frame[0] == link.ENVELOPE:
            self.company.carried(k.number)
            if item.owner is not None:  # a SEAL or DATA, so TAKEN is due
                self.company.silence.expect(k)
        if item.left is not None:
            item.left()
        if isinstance(item.owner, Message) and item.owner.now is not None:
            self.outbox.move(item.owner, "took")
            if len(self._tickets) >= TICKETS:
                del self._tickets[next(iter(self._tickets))]
            self._tickets[self._ticket] = (item.owner, item.owner.now, k.number, item.owner.attempt)
