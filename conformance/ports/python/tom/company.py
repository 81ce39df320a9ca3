"""A node in the open network (chapter "The open network"): greetings, frames, and the parts that do the rest."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, TypeVar

from . import codec, custody, gossip, link, overlay, tuning
from .absent import Absent
from .accounts.ledger import Ledger
from .accounts.roles import Roles
from .accounts.subnets import Subnets
from .accounts.vitals import Signs
from .accounts.wire import Vitals
from .audits.orders import Orders
from .audits.validator import Validator
from .beat import EPOCH_MS
from .beats import Beats
from .chores import Chores
from .circle import Circle, Request
from .conventions import H, un_le
from .dials import Dials
from .drops import Drop, Reason
from .encounters import wire as encounters
from .encounters.roaming import Roaming
from .entropy import Fresh, Stream
from .hearsay import Hearsay
from .memory import Bucket, Open
from .neighbour import ROAMS, Link
from .overlay import Neighbour
from .ownbeat import OwnBeat
from .presence.observer import Observer
from .presence.owner import Owner
from .presence.reading import Readings
from .presence.wire import Presence, Question
from .ring import wire
from .ring.hops import Hops
from .ring.lists import Lists, Told, View
from .ring.members import GONE, UNREACHABLE, Members
from .ring.repair import Repair
from .ring.requests import Requests
from .ring.standing import Standing
from .ring.trust import Probe, Silence, Trust
from .ring.waiting import Waiting
from .shortcuts import Shortcuts
from .tree import Tree

if TYPE_CHECKING:
    from .node import Node

PART, ROUTES, ACCOUNTS = 1, 8, 16  # bits of HELLO's features (OVL-1, RNG-1, ACC-1)
BURST = 250
MINUTE = 60_000

T = TypeVar("T")


@dataclass
class Bond:
    """What a link is to the open network."""

    since: int
    greet: int | None  # when the own HELLO is repeated
    part: bool = False  # the other end takes part
    routes: bool = False
    accounts: bool = False
    near: bool = False  # it is a neighbour
    needs_us: bool = False  # RNG-12
    sent_need: bool = False  # OVL-32
    asked: Request | None = None
    view: View = field(default_factory=View)
    told: Told = field(default_factory=Told)
    probe: Probe = field(default_factory=Probe)
    vitals: Vitals | None = None  # the latest that it sent
    told_standing: int = 0  # in the latest VITALS that it was sent (MRT-7)
    visit: bool = False  # dialled for a purpose of this chapter
    roams: bool = False  # this end says so in its HELLO (ENC-1)
    used: int | None = None  # when it last carried an envelope
    answered: int | None = None  # when somebody who greeted again was greeted last
    answers: int = 0  # how often
    beats: Bucket = field(default_factory=lambda: Bucket.of(tuning.PEER_RECORD_BUDGET))  # OVL-8
    requests: Bucket = field(default_factory=lambda: Bucket.of(tuning.REQUEST_BUDGET))
    stores: Bucket = field(default_factory=lambda: Bucket.of(tuning.STORE_BUDGET))  # CUS-10, RNG-26
    proofs: Bucket = field(default_factory=lambda: Bucket.of(tuning.PROOF_BUDGET))  # ENC-9

    def budget(self, frame: codec.AnyFrame) -> Bucket | None:
        """OVL-8, RNG-26, PRS-2."""
        if isinstance(frame, (wire.Links, Presence)):
            return self.beats
        if isinstance(frame, (wire.Route, custody.Store)):
            return self.stores
        return self.requests if isinstance(frame, (overlay.Frame, Question)) else None


class Company:
    def __init__(self, node: Node, rules: Open) -> None:
        self._node = node
        self.rules = rules
        self.bonds: dict[int, Bond] = {}  # by link
        secret = H(node.me.sign(b"whom this port prefers"))
        self._stream = Stream(secret, "open")
        self._timers = Stream(secret, "timers")
        self.chores = Chores(node)
        self.beats = Beats(node)
        self.own = OwnBeat(node, self)
        self.hearsay = Hearsay(node, self)
        self.circle = Circle(node, self)
        self.dials = Dials(node, self)
        self.shortcuts = Shortcuts(node, self)
        self.members = Members(node, self)
        self.standing = Standing(node, self, secret)
        self.waiting = Waiting(node, self)
        self.repair = Repair(node, self)
        self.lists = Lists(node, self)
        self.hops = Hops(node, self)
        self.requests = Requests(node, self)
        self.trust = Trust(node, self)
        self.silence = Silence(node, self)
        self.tree = Tree(node)
        self.ledger = Ledger(node, self)
        self.roles = Roles(node, self)
        self.signs = Signs(node, self)
        self.subnets = Subnets(node, self)
        self.observer = Observer(node, self, secret)
        self.owner = Owner(node, self)
        self.readings = Readings(node, self)
        self.orders = Orders(node, self)
        self.validator = Validator(node, self)
        self.absent = None if rules.custody is None else Absent(node, self, rules.custody)
        self.roaming = Roaming(node, self, self.absent.keeping) if rules.roams and self.absent is not None else None

    def near(self) -> list[Link]:
        """Its neighbours."""
        return [k for k in self._node.links.values() if self.bonds[k.number].near]

    def view(self, k: Link) -> View:
        return self.bonds[k.number].view

    def routes(self, k: Link) -> bool:
        return self.bonds[k.number].routes

    def is_outside(self, k: Link) -> bool:
        return k.greeted and not self.bonds[k.number].part

    def changed(self, urgent: bool = True) -> None:
        """Something that the choice of links depends on may have changed. News that comes in bursts waits a little."""
        self.chores.soon(self.review, 0 if urgent else BURST)

    def review(self) -> None:
        """Works out this node's place and links anew from what it knows."""
        self.members.review()
        self.waiting.review()
        for part in (self.standing, self.subnets, self.orders, self.circle, self.lists, self.repair, self.trust):
            part.review()
        for duty in (self.observer, self.owner, self.readings, self.validator, self.roles):
            duty.review()
        if self.absent is not None:
            self.absent.keeping.review()
        for embargo in (self.members.avoided, self.circle.refused, self.trust.failed):
            for wait in embargo.remaining():
                self.chores.soon(self.review, wait)

    # Links

    def features(self, k: Link) -> int:
        return PART | ROUTES | ACCOUNTS | (ROAMS if self.bonds[k.number].roams else 0)

    def link_up(self, k: Link) -> None:
        now, dialled = self._node.now, k.pk in self.dials
        expected = dialled or self._node.meeting.introduced(k.pk)
        bond = self.bonds[k.number] = Bond(now, now + tuning.HELLO_INTERVAL, visit=k.dialed and dialled)
        k.encounter = bond.roams = self.roaming is not None and not bond.visit  # ENC-1
        if not k.dialed and not expected and self.dials.is_stranger(k.handle):
            self.own.reached(k)
        self.dials.meet(k.handle)

    def link_down(self, k: Link) -> None:
        bond = self.bonds[k.number]
        if (bond.near or self.standing.needs(k.pk)) and self._node.routes.direct_link(k.pk) is None:
            self.members.avoided.add(k.pk, GONE)
        self.subnets.leave(k.pk)
        if bond.near:
            if bond.view.position:
                self.signs.member_lost()
            self.part(k)
            self.repair.neighbour_lost()
        del self.bonds[k.number]
        self.dials.link_down(k)
        self.own.link_down(k)
        self.silence.end(k)
        if self.roaming is not None:
            self.roaming.link_down(k)
        self.changed()

    def dial_failed(self, pk: bytes) -> None:
        self.dials.failed(pk)
        self.waiting.dial_failed(pk)
        if self._node.routes.direct_link(pk) is None:
            self.members.avoided.add(pk, UNREACHABLE)
        self.changed()

    def greeted(self, k: Link, hello: link.Hello, first: bool) -> None:
        bond = self.bonds[k.number]
        bond.greet = None
        self.changed()
        if k.encounter:
            self._greeted_on_encounter(k, first)
            return
        if first and self.absent is not None:
            self.absent.keeping.way_to(k.handle)
        if not hello.features & PART:
            return
        bond.part, bond.routes = True, bool(hello.features & ROUTES)
        bond.accounts = bool(hello.features & ACCOUNTS)
        if not first:
            self._greet_again(k)
            return
        self.own.greeted(k)
        self.dials.greeted(k)
        if bond.routes:
            k.pings = Bucket(8, MINUTE // 60)  # RNG-31
            self.lists.greeted(k)
            self.repair.greeted(k)

    def _greeted_on_encounter(self, k: Link, first: bool) -> None:
        """The other end stays outside the open network (ENC-2)."""
        assert self.roaming is not None and self.absent is not None
        if first:
            self.absent.keeping.way_to(k.handle)
            self.roaming.begin(k)
        elif self._greet_again(k):
            self.roaming.forget_offers_to(k)  # ENC-5

    def _greet_again(self, k: Link) -> bool:
        """It has no greeting of ours. Whether it gets one now (OVL-26)."""
        bond, now = self.bonds[k.number], self._node.now
        pause = min(tuning.HELLO_PAUSE.first << max(bond.answers - 7, 0), tuning.HELLO_PAUSE.longest)
        if bond.answered is not None and now - bond.answered < pause:
            return False
        bond.answered = now
        bond.answers += 1
        self._node.greet(k)
        return True

    def carried(self, number: int) -> None:
        """An envelope went over a link."""
        if number in self.bonds:
            self.bonds[number].used = self._node.now

    def befriend(self, k: Link) -> None:
        bond, is_first = self.bonds[k.number], not self.near()
        self.chores.soon(self.hearsay.exchange, EPOCH_MS)
        bond.near, bond.asked = True, None
        self.waiting.accepted(k.pk)
        if self.absent is not None and is_first:
            self.absent.first_neighbour()
        self.tree.add(k)
        self.ledger.open(k)
        self.signs.tell(k)
        self.own.changed()

    def part(self, k: Link) -> None:
        """The peer is no longer a neighbour."""
        bond = self.bonds[k.number]
        bond.near = bond.needs_us = bond.sent_need = False
        bond.view, bond.told, bond.probe, bond.vitals = View(), Told(), Probe(), None
        bond.since, bond.used = self._node.now, None  # OVL-15
        self.tree.remove(k.number)
        self.own.changed()

    # Frames

    def parse(self, ftype: int, body: bytes) -> codec.AnyFrame:
        if self.absent is None and custody.CHECK <= ftype <= custody.STORED:
            raise Drop(Reason.UNKNOWN_FRAME)
        if self.roaming is None and ftype in encounters.TYPES:
            raise Drop(Reason.UNKNOWN_FRAME)
        return codec.parse(ftype, body)

    def frame(self, k: Link, frame: codec.AnyFrame) -> None:
        if isinstance(frame, encounters.Frame):
            assert self.roaming is not None  # all others do not know such types
            self.roaming.frame(k, frame)
            return
        if k.encounter and not isinstance(frame, custody.Frame):
            raise Drop(Reason.WRONG_LINK)  # ENC-2
        bond = self.bonds[k.number]
        budget = bond.budget(frame)
        if isinstance(frame, wire.Route) and self._node.relay.sheds(k):
            raise Drop(Reason.RATE_LIMITED)
        if budget is not None and not budget.take(self._node.now):
            raise Drop(Reason.RATE_LIMITED)
        if isinstance(frame, wire.Frame):
            self._of_the_ring(k, frame)
        elif isinstance(frame, custody.Frame):
            assert self.absent is not None  # all others do not know such types
            self.absent.frame(k, frame)
        elif isinstance(frame, gossip.Frame):
            self.circle.require(k)
            self.tree.frame(k, frame)
        elif isinstance(frame, overlay.Frame):
            self._request(k, frame)
        elif isinstance(frame, Vitals):
            self.signs.on_vitals(k, frame)
        elif isinstance(frame, (Question, Presence)):
            self.observer.on_frame(k, frame)
        else:
            raise Drop(Reason.WRONG_LINK)  # AUD-1

    def _request(self, k: Link, frame: overlay.Frame) -> None:
        if isinstance(frame, Neighbour):
            self.circle.word(k, frame.what)
        elif isinstance(frame, overlay.Peers):
            self.hearsay.on_peers(k, frame)
        elif isinstance(frame, overlay.Meet):
            self.hearsay.on_meet(k, frame)
        elif isinstance(frame, overlay.Find):
            raise Drop(Reason.WRONG_LINK)  # OVL-19
        elif isinstance(frame, overlay.Found):
            raise Drop(Reason.REACH_UNKNOWN)
        else:
            self.hearsay.learn(k, frame.beat)

    def _of_the_ring(self, k: Link, frame: wire.Frame) -> None:
        if isinstance(frame, wire.Links):
            self.lists.on_links(k, frame)
        elif isinstance(frame, wire.Route):
            self.requests.on_route(k, frame)
        elif isinstance(frame, wire.Reply):
            self.requests.on_reply(k, frame)
        else:
            raise Drop(Reason.WRONG_LINK)  # RNG-2

    # Time

    def deadline(self) -> int | None:
        times = [self.chores.deadline(), self.silence.deadline(), self.tree.deadline(), self.dials.deadline()]
        times += [bond.greet for bond in self.bonds.values()]
        times += [part.deadline() for part in (self.absent, self.roaming) if part is not None]
        return min((at for at in times if at is not None), default=None)

    def run(self) -> None:
        now = self._node.now
        self.beats.purge()
        for number, bond in self.bonds.items():
            if bond.greet is not None and bond.greet <= now:
                bond.greet = now + tuning.HELLO_INTERVAL
                self._node.greet(self._node.links[number])
        self.silence.run()
        self.dials.run()
        self.chores.run()
        self.tree.run()
        if self.absent is not None:
            self.absent.run()
        if self.roaming is not None:
            self.roaming.run()

    # Chance: what it draws is its own affair, but nobody may know it beforehand

    def reseed(self, seed: bytes) -> None:
        self._stream.reseed(seed)
        self._timers.reseed(seed)

    def reseed_from(self, fresh: Fresh | None) -> None:
        """Before each draw but those for timers, which are neither keys nor ids (ENT-5)."""
        self._stream.fresh = fresh

    def draw(self, size: int) -> bytes:
        return self._stream.draw(size)

    def below(self, bound: int) -> int:
        return un_le(self._stream.draw(8)) % bound

    def jitter(self, bound: int) -> int:
        """From a stream of its own, so that setting a timer changes no choice of links."""
        return un_le(self._timers.draw(8)) % bound

    def any_of(self, of: list[T]) -> T:
        return of[self.below(len(of))]
