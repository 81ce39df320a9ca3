"""Many open nodes with a clock of their own. The drivers are minimal, because a ring needs dozens of nodes."""

from __future__ import annotations

import heapq
from collections.abc import Callable
from itertools import count

from network import UNIX

from tom import envelope, link
from tom.candidates import Candidate
from tom.conventions import H
from tom.entropy import Entropy
from tom.identity import Identity
from tom.memory import FULL, Config, Open
from tom.node import Node
from tom.outputs import AnchorRead, Close, Deliver, Dial, Output, StateIs, Transmit

DELAY = 20


class Peer:
    def __init__(self, crowd: Crowd, n: int, dialable: bool, homes: int, roams: bool = False, clock: bool = True) -> None:
        self.crowd, self.dialable = crowd, dialable
        self.me = Identity(H(b"peer %d" % n))
        self.address = Candidate(bytes([198, 51, n, 1]), 4_711)
        config = Config(FULL, open=Open(homes, 16, service=3, custody=64, roams=roams))
        self.node = Node(self.me, config, crowd.now, UNIX + crowd.now // 1_000 if clock else None, Entropy(self.me.pk))
        assert self.node.company is not None
        self.company = self.node.company
        self.links: dict[int, Peer] = {}
        self.got: list[bytes] = []
        self.states: dict[bytes, str] = {}
        self.readings: list[AnchorRead] = []
        self.away = False
        self.swallows = False  # it takes others' envelopes and passes none on
        self._wake: int | None = None
        self.step(lambda: self.node.candidates((self.address,)))

    def step(self, feed: Callable[[], object]) -> None:
        self.node.begin(self.crowd.now)
        feed()
        for out in self.node.finish():
            self._drive(out)
        wake = self.node.deadline()
        assert wake is None or wake > self.crowd.now, "no progress"
        if wake is not None and wake != self._wake:
            self.crowd.later(wake - self.crowd.now, lambda: self.step(lambda: None) if self._wake == wake else None)
        self._wake = wake

    def _drive(self, out: Output) -> None:
        crowd = self.crowd
        if isinstance(out, Transmit) and out.link in self.links:
            self._transmit(out.link, out.data)
        elif isinstance(out, Dial):
            crowd.later(2 * DELAY, lambda: self.dial(crowd.peers[out.pk]))
        elif isinstance(out, Close):
            crowd.later(0, lambda: self.cut(out.link))
        elif isinstance(out, Deliver):
            self.got.append(out.payload)
            crowd.later(0, lambda: self.step(lambda: self.node.taken(out.sender, out.message)))
        elif isinstance(out, StateIs):
            self.states[out.message] = out.state
        elif isinstance(out, AnchorRead):
            self.readings.append(out)

    def _transmit(self, number: int, data: bytes) -> None:
        to = self.links[number]
        if data[0] == link.ENVELOPE:
            env = envelope.parse(data[5:])
            if self.swallows and env.hop < envelope.MAX_HOP:
                return
            self.crowd.copies.append(env)
        self.crowd.later(DELAY, lambda: to.step(lambda: number in to.node.links and to.node.datagram(number, data)))

    def dial(self, to: Peer) -> None:
        if self.away or to.away or not to.dialable:
            self.step(lambda: self.node.dial_failed(to.me.pk))
            return
        number = next(self.crowd.numbers)
        self.links[number], to.links[number] = to, self
        self.step(lambda: self.node.up(number, to.me.pk, 1_400, True, to.address))
        to.step(lambda: to.node.up(number, self.me.pk, 1_400, False, self.address))

    def cut(self, number: int) -> None:
        other = self.links.pop(number, None)
        if other is not None:
            self.step(lambda: self.node.down(number))
            other.cut(number)

    def leave(self) -> None:
        self.away = True
        for number in list(self.links):
            self.cut(number)

    def send(self, to: Peer, payload: bytes) -> bytes:
        ids: list[bytes] = []
        self.step(lambda: ids.append(self.node.send(to.me.pk, payload, None, envelope.NORMAL)))
        return ids[0]


class Crowd:
    def __init__(self) -> None:
        self.now = 1_000
        self.peers: dict[bytes, Peer] = {}
        self.copies: list[envelope.Envelope] = []  # one for each link crossed
        self.numbers = count(1)
        self._queue: list[tuple[int, int, Callable[[], object]]] = []

    def add(self, seed: Peer | None, dialable: bool = True, homes: int = 2) -> Peer:
        """Like a real driver, it keeps the link to its seed only if the two are neighbours."""
        peer = Peer(self, len(self.peers), dialable, homes)
        self.peers[peer.me.pk] = peer
        if seed is not None:
            peer.dial(seed)
            [(number, bond)] = peer.company.bonds.items()
            self.later(30_000, lambda: None if bond.near else peer.cut(number))
        return peer

    def later(self, ms: int, action: Callable[[], object]) -> None:
        heapq.heappush(self._queue, (self.now + ms, next(self.numbers), action))

    def run(self, ms: int) -> None:
        end = self.now + ms
        while self._queue and self._queue[0][0] <= end:
            self.now, _, action = heapq.heappop(self._queue)
            action()
        self.now = end
