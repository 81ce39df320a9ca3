"""A node and its links over UDP, without the socket: moments and packets go in, packets and news come out."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable
from ipaddress import ip_address
from typing import Any, Protocol, TypeVar

from tom import tuning
from tom.api.request import Fields
from tom.candidates import Candidate, from_text
from tom.drops import Drop, Reason, Refused
from tom.entropy import Entropy, Fresh, Stream
from tom.identity import Identity
from tom.link import MAX_FRAME
from tom.memory import Config
from tom.message import PENDING
from tom.node import Node
from tom.noiselink import events
from tom.noiselink.end import End
from tom.noiselink.long.end import LongEnd
from tom.outputs import (
    AnchorRead,
    AnchorSet,
    Close,
    Deliver,
    Dial,
    Forget,
    Heard,
    KeptBy,
    NoPrekey,
    NotKept,
    Output,
    Persist,
    Reply,
    RoleIs,
    SessionIs,
    StateIs,
    Transmit,
    TwinOf,
)
from tom.records import OFFERED_AGAIN

from .clock import Gone, Moment
from .kept import Keeper

PACKET = 1_207  # bytes of a datagram that one packet on UDP holds
STEP = 500  # milliseconds: wall time that went another way than the monotonic clock was set (DRV-26)
TELL = 60_000

Place = tuple[str, int]  # an address of the medium
T = TypeVar("T")


class Application(Protocol):
    """Who hears of it. A message is taken when `message` returns (DRV-12)."""

    def message(self, deliver: Deliver) -> None: ...
    def state(self, id_: bytes, state: str) -> None: ...
    def kept(self, id_: bytes, holders: int) -> None: ...
    def no_prekey(self, pk: bytes) -> None: ...
    def twin(self, neighbour: bytes) -> None: ...
    def link(self, pk: bytes, up: bool) -> None: ...


class Storage(Protocol):
    """What is there after a restart. `write` takes the place of all that was there, and says whether it is durable.
    `time` is written along, and as it was when records were read."""

    time: Any

    def read(self) -> list[Any]: ...
    def write(self, records: list[Any]) -> bool: ...


class Driver:
    """`put` sends a packet to a place, and says whether the medium took it. Without `fresh` a run is repeatable (ENT-5)."""

    def __init__(
        self,
        me: Identity,
        config: Config,
        seed: bytes,
        at: Moment,
        application: Application,
        put: Callable[[Place, bytes], bool],
        storage: Storage | None = None,
        fresh: Fresh | None = None,
    ) -> None:
        if config.durable and storage is None:
            raise Refused("a durable node has something to be durable on")
        records = storage.read() if config.durable and storage is not None else []
        gone = Gone.of(storage.time) if records and storage is not None else None
        unix_ms = at.unix_ms if gone is None else gone.went_on(at)
        self.node = Node(me, config, at.now, unix_ms // 1_000, Entropy(seed, fresh))
        self.node.reseed(Stream(seed, "open").draw(32))
        if self.node.company is not None:
            self.node.company.reseed_from(fresh)
        self.end = LongEnd(End(me, seed, config.room("links"), probes=tuning.IDLE_CHECK_INTERVAL, fresh=fresh), PACKET)
        self.end.clock(at.now, at.unix_ms)
        self.drops: Counter[Reason] = Counter()
        self._ahead, self._told_at, self._start = at.ahead, at.now, at.start
        self._application = application
        self._put = put
        self._kept = Keeper()
        self._numbers: dict[bytes, int] = {}  # of the links that are up; none is used twice (DRV-11)
        self._peers: dict[int, bytes] = {}
        self._links = 0
        self._requests = 0
        self._askers: dict[int, Callable[[Fields], None]] = {}  # the node bounds the requests that wait
        self._outputs: deque[Output] = deque()
        self._events: deque[events.Event] = deque()
        self._storage = storage
        self._unwritten: list[Persist | Forget] = []
        self._write_at: int | None = None  # again, after it failed
        self._new: list[bytes] = []  # messages that the application does not know to be accepted
        if config.durable:
            self._feed(at.now, lambda node: node.records.restore(records))  # before all else (DRV-16)
        if gone is not None:
            self._feed(at.now, lambda node: node.clock(at.unix_ms // 1_000))  # it may have been set meanwhile (DRV-31)

    # What the application wants

    def keep(self, at: Moment, pk: bytes, place: Place) -> None:
        """A link to this neighbour, for as long as the node runs."""
        self._kept.add(pk, (place,))
        self.tick(at)

    def named(self, at: Moment, places: tuple[Place, ...]) -> None:
        """Where this node can be dialled."""
        self._do(at, lambda node: node.candidates(tuple(from_text(*place) for place in places)))

    def send(self, at: Moment, to: bytes, payload: bytes, lifetime: int | None, class_: int, port: str | None = None) -> bytes:
        """The id of the message. The application hears that it is pending when it is accepted; `Refused` where it never is."""

        def accept(node: Node) -> bytes:
            self._new.append(node.send(to, payload, lifetime, class_, port))
            return self._new[-1]

        return self._do(at, accept)

    def request(self, at: Moment, fields: Fields, on_reply: Callable[[Fields], None]) -> None:
        self._requests += 1
        number = self._requests
        self._askers[number] = on_reply
        self._do(at, lambda node: node.api.request(number, fields))

    def leave(self, at: Moment) -> None:
        """The last call: neighbours need not wait for silence to tell them (NLK-48)."""
        self.end.close_all(at.now)
        self._send_packets()

    # What the medium and the clock bring

    def receive(self, at: Moment, source: Place, packet: bytes) -> None:
        self._clock(at)
        self.end.receive(at.now, source, packet)
        self._settle(at.now)

    def tick(self, at: Moment) -> None:
        self._clock(at)
        self.end.run(at.now)
        for pk, places in self._kept.due(at.now):
            if pk not in self._numbers and not self.end.dial(at.now, pk, places):
                self._kept.lost(at.now, pk)
        due = self.node.deadline()
        if due is not None and due <= at.now:
            self._feed(at.now, lambda node: None)
        self._settle(at.now)
        if self._write_at is not None and self._write_at <= at.now:
            self._write(at.now)

    def deadline(self, now: int) -> int | None:
        if self._outputs:
            return now  # of what was read back
        times = (self.node.deadline(), self.end.deadline(now), self._kept.deadline(), self._write_at)
        return min((t for t in times if t is not None), default=None)

    def _clock(self, at: Moment) -> None:
        """Again after steps of wall time, and at times, for neighbours to hear of it (CON-16)."""
        if abs(at.ahead - self._ahead) >= STEP or at.now - self._told_at >= TELL:
            self._ahead, self._told_at = at.ahead, at.now
            self.end.clock(at.now, at.unix_ms)
            self._feed(at.now, lambda node: node.clock(at.unix_ms // 1_000))

    # The node

    def _do(self, at: Moment, command: Callable[[Node], T]) -> T:
        self._clock(at)
        try:
            return self._feed(at.now, command)
        finally:
            self._settle(at.now)

    def _feed(self, now: int, command: Callable[[Node], T]) -> T:
        """One input, and what it puts out is drained at once."""
        self.node.begin(now)
        try:
            return command(self.node)
        finally:
            self._outputs += self.node.finish()
            self.drops.update(self.node.drops)

    def _settle(self, now: int) -> None:
        """Until nothing is left to do for either side (DRV-20)."""
        if not self.node.config.durable:
            self._accepted()
        self._send_packets()
        while self._outputs or self._events or self._unwritten:
            if self._outputs:
                self._on_output(now, self._outputs.popleft())
            elif self._events:
                self._on_event(now, self._events.popleft())
            else:
                self._write(now)
            self._send_packets()

    def _send_packets(self) -> bool:
        """Whether the medium took all there were; what else the link has to say waits."""
        took = True
        for event in self.end.drain():
            if isinstance(event, events.Packet):
                took &= self._put(event.to, event.raw)  # type: ignore[arg-type]
            else:
                self._events.append(event)
        return took

    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, Transmit):
            self._transmit(now, output)
        elif isinstance(output, Dial):
            places = tuple((it.text(), it.port) for it in output.candidates)
            if not self.end.dial(now, output.pk, places):
                self._feed(now, lambda node: node.dial_failed(output.pk))  # DRV-24
        elif isinstance(output, Close):
            pk = self._peers.pop(output.link, None)
            if pk is not None:
                self.end.close(now, pk)
                self._lost(now, pk)
        elif isinstance(output, Deliver):
            self._application.message(output)
            self._feed(now, lambda node: node.taken(output.sender, output.message))
        elif isinstance(output, StateIs):
            self._application.state(output.message, output.state)
        elif isinstance(output, KeptBy):
            self._application.kept(output.message, output.holders)
        elif isinstance(output, NotKept):
            self._application.kept(output.message, 0)
        elif isinstance(output, Reply):
            self._askers.pop(output.number)(output.fields)
        elif isinstance(output, NoPrekey):
            self._application.no_prekey(output.pk)
        elif isinstance(output, TwinOf):
            self._application.twin(output.neighbour)
        elif isinstance(output, (Persist, Forget)):
            self._unwritten.append(output)
        else:
            assert isinstance(output, (Heard, SessionIs, RoleIs, AnchorSet, AnchorRead))  # nobody asked for these

    def _write(self, now: int) -> None:
        """All at once, so that no record is there without what it rests on (DRV-18, DRV-28). The node offers again what
        could not be written, but not what could not be removed."""
        assert self._storage is not None
        asked, self._unwritten = self._unwritten, []
        if self.node.unix is not None:
            at = Moment(self.node.now, self.node.now + self._ahead, self._start)
            self._storage.time = Gone(at, self.node.unix * 1_000).value()
        ok = self._storage.write(self.node.records.newest())
        self._write_at = None if ok else now + OFFERED_AGAIN
        if ok:
            self._accepted()
        for it in asked:
            if isinstance(it, Persist):
                self._feed(now, lambda node, it=it: node.records.persisted(it.kind, it.key, it.version, ok))  # type: ignore[misc]

    def _accepted(self) -> None:
        """A durable node's messages are once their records are durable (DRV-30)."""
        new, self._new = self._new, []
        for id_ in new:
            if id_ in self.node.outbox.messages:  # else it has ended since
                self._application.state(id_, PENDING)

    def _transmit(self, now: int, output: Transmit) -> None:
        pk = self._peers.get(output.link)
        if pk is None or not self.end.send(now, pk, output.data) or not self._send_packets():
            self._feed(now, lambda node: node.sent(output.link, output.ticket, False))  # DRV-25; what went well costs nothing

    # Links

    def _on_event(self, now: int, event: events.Event) -> None:
        if isinstance(event, events.Up):
            self._up(now, event)
        elif isinstance(event, events.Down):
            gone = self._numbers.get(event.pk)
            if gone is not None:
                del self._peers[gone]
                self._lost(now, event.pk)
                self._feed(now, lambda node: node.down(gone))
        elif isinstance(event, events.DialFailed):
            self._kept.lost(now, event.pk)
            self._feed(now, lambda node: node.dial_failed(event.pk))
        elif isinstance(event, events.Datagram):
            number = self._numbers.get(event.pk)
            if number is not None:  # DRV-23
                self._feed(now, lambda node: _datagram(node, number, event.data))

    def _up(self, now: int, event: events.Up) -> None:
        self._links += 1
        number = self._links
        try:
            self._feed(now, lambda node: node.up(number, event.pk, MAX_FRAME, event.dialled, _seen(event.at)))
        except Refused:  # no room: the driver closes it
            self.end.close(now, event.pk)
            self._kept.lost(now, event.pk)
            return
        self._numbers[event.pk], self._peers[number] = number, event.pk
        self._kept.up(now, event.pk)
        self._application.link(event.pk, True)

    def _lost(self, now: int, pk: bytes) -> None:
        del self._numbers[pk]
        self._kept.lost(now, pk)
        self._application.link(pk, False)


def _seen(at: events.Address) -> Candidate:
    """A place of this medium."""
    assert isinstance(at, tuple)
    ip, port = at
    return Candidate(ip_address(ip).packed, port)


def _datagram(node: Node, number: int, data: bytes) -> None:
    try:
        node.datagram(number, data)
    except Drop as drop:
        node.drop(drop.reason)
