"""What a node does with broadcasts (chapter "Broadcast"): who gets them whole or by their ids, and who is asked for them."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import gossip, tuning
from .conventions import LAST_SECOND
from .drops import Drop, Reason, Refused
from .gossip import Gossip, Graft, Ihave, Prune
from .memory import Bucket
from .neighbour import FIRST, Link
from .outputs import Heard

if TYPE_CHECKING:
    from .node import Node

LIFE = 90  # seconds
BATCH = 50  # GSP-6
TIMES = 3
SHORTER = 7  # GSP-8
MOST_IDS = 4_096
MOST_KEPT = 128
MOST_AWAITED = 256
MOST_NAMERS = 4
BLOCK = 256


class Meter:
    """600 GOSSIPs and 300 kB a minute, 128 and 64 kB at once (GSP-10); bytes are counted in begun blocks."""

    def __init__(self) -> None:
        self._gossips = Bucket(128, 100)
        self._blocks = Bucket(256, 50)

    def take(self, now: int, size: int) -> bool:
        return self._gossips.take(now) and all(self._blocks.take(now) for _ in range(0, size, BLOCK))


@dataclass
class Tie:
    """What a neighbour is to the tree."""

    eager: bool = True
    ids: dict[bytes, int] = field(default_factory=dict)  # that wait to be named, with their rounds
    meter: Meter = field(default_factory=Meter)
    words: Bucket = field(default_factory=lambda: Bucket(256, 50))


@dataclass
class Awaited:
    """An id that came without its broadcast."""

    due: int
    namers: dict[int, int] = field(default_factory=dict)  # links, with the round each would hand it on with
    asked: int = 0


class Tree:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.ties: dict[int, Tie] = {}
        self._known: dict[bytes, tuple[int, int | None]] = {}  # until when, and the link it first came by
        self._kept: dict[bytes, Gossip] = {}
        self._awaited: dict[bytes, Awaited] = {}
        self._flush_at: int | None = None
        self._own = Meter()

    # Neighbours

    def add(self, k: Link) -> None:
        """GSP-5."""
        if k.number in self.ties:
            return
        unix = self._node.unix
        tie = self.ties[k.number] = Tie()
        if unix is not None:
            tie.ids = {id_: it.round for id_, it in self._kept.items() if it.expiry >= unix}
        self._name(k.number, tie)

    def remove(self, number: int) -> None:
        self.ties.pop(number, None)

    # What comes in

    def frame(self, k: Link, frame: gossip.Frame) -> None:
        tie = self.ties[k.number]
        if isinstance(frame, Gossip):
            self._gossip(k, tie, frame)
            return
        if not tie.words.take(self._node.now):
            raise Drop(Reason.RATE_LIMITED)
        if isinstance(frame, Ihave):
            self._ihave(k, tie, frame)
        elif isinstance(frame, Graft):
            self._eager(k.number, tie)
            if frame.id in self._kept:
                self._node.put(k, FIRST, self._kept[frame.id])
        else:
            tie.eager = False

    def _gossip(self, k: Link, tie: Tie, frame: Gossip) -> None:
        unix, skew = self._node.unix, self._node.config.skew
        if unix is None:
            raise Drop(Reason.EXPIRED)
        if not tie.meter.take(self._node.now, len(frame.payload)):
            raise Drop(Reason.RATE_LIMITED)
        if frame.expiry + skew < unix:
            raise Drop(Reason.EXPIRED)
        if frame.expiry > unix + LIFE + skew:
            raise Drop(Reason.EXPIRY_TOO_FAR)
        id_ = frame.id
        tie.ids.pop(id_, None)
        if id_ in self._known:
            if self._known[id_][1] != k.number:  # over the link it first came by it changes nothing (GSP-5)
                self._prune(k, tie)
            raise Drop(Reason.DUPLICATE)
        self._keep(frame, k.number)
        self._node.emit(Heard(k.pk, frame.payload))
        self._eager(k.number, tie)
        awaited = self._awaited.pop(id_, None)
        if awaited is not None:
            self._change(k, tie, frame.round, awaited)
        self._hand_on(id_, k.number)

    def _change(self, k: Link, tie: Tie, round_: int, awaited: Awaited) -> None:
        """GSP-8."""
        best = min(awaited.namers, key=lambda number: awaited.namers[number])
        if awaited.namers[best] + SHORTER <= round_ and best != k.number and best in self.ties:
            self._graft(best, gossip.NONE)
            self._prune(k, tie)

    def _ihave(self, k: Link, tie: Tie, frame: Ihave) -> None:
        now = self._node.now
        for id_, round_ in frame.had:
            tie.ids.pop(id_, None)
            if id_ in self._known:
                continue
            awaited = self._awaited.get(id_)
            if awaited is None:
                if not tie.words.take(now) or len(self._awaited) >= MOST_AWAITED:
                    raise Drop(Reason.RATE_LIMITED)
                awaited = self._awaited[id_] = Awaited(now + self._patience(k.number))
            if len(awaited.namers) < MOST_NAMERS:
                awaited.namers.setdefault(k.number, round_)

    def say(self, payload: bytes) -> None:
        """The application says something to everybody."""
        unix = self._node.unix
        if unix is None or unix + LIFE > LAST_SECOND:
            raise Refused("no wall time")
        if len(payload) > gossip.MAX_PAYLOAD:
            raise Refused("too long")
        frame = Gossip(0, unix + LIFE, payload)
        if frame.id in self._known:
            return  # the same bytes twice within one second are one broadcast
        if not self._own.take(self._node.now, len(payload)):
            raise Refused("more than neighbours take")
        try:
            self._keep(frame, None)
        except Drop as drop:
            raise Refused("no room for another id") from drop
        self._awaited.pop(frame.id, None)
        self._hand_on(frame.id, None)

    def _keep(self, frame: Gossip, by: int | None) -> None:
        """GSP-4, GSP-9. All outputs are drained with each input, so the application has heard whatever is kept."""
        self._purge()
        if len(self._known) >= MOST_IDS:
            raise Drop(Reason.RATE_LIMITED)
        if len(self._kept) >= MOST_KEPT:
            del self._kept[next(iter(self._kept))]
        self._known[frame.id] = (frame.expiry, by)
        round_ = frame.round if by is None else min(frame.round + 1, 255)
        self._kept[frame.id] = Gossip(round_, frame.expiry, frame.payload)

    def _purge(self) -> None:
        unix = self._node.unix
        if unix is not None:
            over = unix - self._node.config.skew
            self._known = {id_: it for id_, it in self._known.items() if it[0] >= over}
            self._kept = {id_: it for id_, it in self._kept.items() if it.expiry >= unix}

    # What goes out

    def _hand_on(self, id_: bytes, but: int | None) -> None:
        frame = self._kept[id_]
        for number, tie in self.ties.items():
            if number == but:
                continue
            if tie.eager:
                self._node.put_to(number, frame)
            else:
                tie.ids[id_] = frame.round
                if self._flush_at is None:
                    self._flush_at = self._node.now + BATCH

    def _name(self, number: int, tie: Tie) -> None:
        """IHAVE of all that waits."""
        had = tuple(tie.ids.items())
        tie.ids.clear()
        for i in range(0, len(had), gossip.MAX_HAD):
            self._node.put_to(number, Ihave(had[i : i + gossip.MAX_HAD]))

    def _eager(self, number: int, tie: Tie) -> None:
        """Whole ones come from now on; what came before stays an id."""
        tie.eager = True
        self._name(number, tie)

    def _graft(self, number: int, id_: bytes) -> None:
        self._eager(number, self.ties[number])
        self._node.put_to(number, Graft(id_))

    def _prune(self, k: Link, tie: Tie) -> None:
        tie.eager = False
        self._node.put(k, FIRST, Prune())

    def _patience(self, number: int) -> int:
        k = self._node.links.get(number)
        if k is None or k.round_trip is None:
            return tuning.BROADCAST_REPAIR_WAIT.most
        return min(max(2 * k.round_trip, tuning.BROADCAST_REPAIR_WAIT.least), tuning.BROADCAST_REPAIR_WAIT.most)

    # Time

    def deadline(self) -> int | None:
        times = [it.due for it in self._awaited.values()]
        return min(times + ([] if self._flush_at is None else [self._flush_at]), default=None)

    def run(self) -> None:
        now = self._node.now
        for id_, awaited in list(self._awaited.items()):
            while awaited.due <= now and id_ in self._awaited:
                self._ask(id_, awaited)
        if self._flush_at is not None and self._flush_at <= now:
            self._flush_at = None
            for number, tie in self.ties.items():
                self._name(number, tie)

    def _ask(self, id_: bytes, awaited: Awaited) -> None:
        """Each who named it in turn, three times (GSP-7)."""
        turn, namers = awaited.asked, list(awaited.namers)
        awaited.asked += 1
        if turn >= TIMES * len(namers):
            del self._awaited[id_]
            return
        number = namers[turn % len(namers)]
        if number in self.ties:  # who is no neighbour any more costs no wait
            self._graft(number, id_)
            awaited.due = self._node.now + self._patience(number)
