"""Drivers over a medium without sockets: places, delays, loss, and a clock of its own."""

from __future__ import annotations

import hashlib
import heapq
import json
import random
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import helpers  # noqa: F401  puts the packages on the path

from net.clock import Moment
from net.driver import Driver, Place
from tom.envelope import NORMAL
from tom.identity import Identity
from tom.memory import FULL, Config
from tom.outputs import Deliver

UNIX_MS = 1_800_000_000_000


class Disk:
    """What a station has after a restart, if its node is durable."""

    def __init__(self) -> None:
        self.records: list[Any] = []
        self.time: Any = None
        self._written_at: Any = None
        self.works = True

    def read(self) -> list[Any]:
        self.time = self._written_at
        return self.records

    def write(self, records: list[Any]) -> bool:
        if self.works:
            self.records, self._written_at = json.loads(json.dumps(records)), self.time
        return self.works


class Station:
    """One node, its place and its application."""

    def __init__(self, medium: Medium, n: int, config: Config) -> None:
        self.medium, self.config = medium, config
        self.me = Identity(hashlib.sha256(b"station %d" % n).digest())
        self.place: Place = (f"198.51.{n}.1", 4_711)
        self.got: list[str] = []
        self.in_session: list[bool] = []
        self.protections: list[str] = []
        self.states: dict[bytes, str] = {}
        self.holders: dict[bytes, int] = {}
        self.links: list[tuple[bytes, bool]] = []
        self.without: list[bytes] = []
        self.twins: list[bytes] = []
        self.away = False
        self.disk = Disk()
        self.start()

    def start(self) -> None:
        """Again: a restart, with a fresh seed."""
        self.medium.starts += 1
        seed = hashlib.sha256(b"start %d" % self.medium.starts).digest()
        self.driver = Driver(self.me, self.config, seed, self.medium.at, self, self._put, self.disk)
        self.driver.named(self.medium.at, (self.place,))

    def _put(self, place: Place, packet: bytes) -> bool:
        self.medium.put(self.place, place, packet)
        return True

    def join(self, other: Station) -> None:
        self.driver.keep(self.medium.at, other.me.pk, other.place)

    def send(self, to: Station, text: str) -> bytes:
        return self.driver.send(self.medium.at, to.me.pk, text.encode(), None, NORMAL)

    def message(self, deliver: Deliver) -> None:
        self.got.append(deliver.payload.decode())
        self.in_session.append(deliver.session)
        self.protections.append(deliver.protection)

    def state(self, id_: bytes, state: str) -> None:
        self.states[id_] = state

    def kept(self, id_: bytes, holders: int) -> None:
        self.holders[id_] = holders

    def no_prekey(self, pk: bytes) -> None:
        self.without.append(pk)

    def twin(self, neighbour: bytes) -> None:
        self.twins.append(neighbour)

    def link(self, pk: bytes, up: bool) -> None:
        self.links.append((pk, up))


class Medium:
    def __init__(self, seed: int = 1) -> None:
        self.at = Moment(1_000, UNIX_MS)
        self.rng = random.Random(seed)
        self.starts = 0
        self.stations: dict[Place, Station] = {}
        self.loses: Callable[[Place, Place], bool] = lambda a, b: False
        self.packets = 0
        self._queue: list[tuple[int, int, Place, Place, bytes]] = []

    def add(self, config: Config | None = None) -> Station:
        station = Station(self, len(self.stations), config or Config(FULL, most=1_200))
        self.stations[station.place] = station
        return station

    def put(self, a: Place, b: Place, packet: bytes) -> None:
        self.packets += 1
        if not self.loses(a, b):
            heapq.heappush(self._queue, (self.at.now + self.rng.randrange(5, 40), self.packets, a, b, packet))

    def pass_time(self, now: int) -> None:
        self.at = replace(self.at, now=now, unix_ms=self.at.unix_ms + now - self.at.now)

    def run(self, ms: int) -> None:
        end = self.at.now + ms
        due = {s: s.driver.deadline(self.at.now) for s in self.stations.values() if not s.away}
        while True:
            at = min([*(t for t in due.values() if t is not None), *(it[0] for it in self._queue[:1])], default=end + 1)
            if at > end:
                break
            self.pass_time(max(at, self.at.now))
            touched = dict.fromkeys(s for s, t in due.items() if t is not None and t <= self.at.now)  # a set has no order
            for station in touched:
                station.driver.tick(self.at)
            while self._queue and self._queue[0][0] <= self.at.now:
                _, _, a, b, packet = heapq.heappop(self._queue)
                if self.stations.get(b) in due:
                    self.stations[b].driver.receive(self.at, a, packet)
                    touched[self.stations[b]] = None
            for station in touched:
                due[station] = station.driver.deadline(self.at.now)
        self.pass_time(end)
