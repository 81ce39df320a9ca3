"""Meshes of this port and of the reference on one channel with loss and collisions.

`TOM_PORT` names the reference's port. Without it, only the networks that are all Python run.
"""

from __future__ import annotations

import hashlib
import itertools
import json
import os
import random
import subprocess
import unittest
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from helpers import skip
from network import UNIX

from runner.main import Port
from tom.radio import wire
from tom.radio.medium import Lora

Fields = dict[str, Any]
REFERENCE = os.environ.get("TOM_PORT")
PYTHON, RUST = "python", "rust"
MINUTE, HOUR = 60_000, 3_600_000


class Station:
    """A node and its mesh, both behind one port."""

    def __init__(self, channel: Channel, kind: str, profile: str = "sensor", unix: int | None = UNIX, **settings: Any) -> None:
        self.channel, self.place = channel, len(channel.stations)
        channel.stations.append(self)
        self._port, self._process = Port(), None
        if kind == RUST:
            self._process = subprocess.Popen([str(REFERENCE)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            channel.test.addCleanup(self._process.communicate)
        seed = hashlib.sha256(f"{channel.seed} {self.place}".encode()).hexdigest()
        self.delivered: list[bytes] = []
        self.proven: set[str] = set()
        self.peers: list[str] = []  # of the links that its mesh brought up
        self.node_wake: int | None = None
        self.mesh_wake: int | None = None
        config = {"hardened": True, "durable": False, "hybrid": "any", "limits": {}}
        self.pk = self._ask(do="reset", profile=profile, seed=seed, now=0, unix=unix, config=config)["pk"]
        self.air(mesh={"seed": seed, "medium": {"sf": 7}, "packet": 222, "unix": unix} | settings)

    def _ask(self, **request: Any) -> Fields:
        line = json.dumps({"id": 1} | request).encode()
        if self._process is None:
            reply = self._port.answer(line)
        else:
            assert self._process.stdin is not None and self._process.stdout is not None
            self._process.stdin.write(line + b"\n")
            self._process.stdin.flush()
            reply = json.loads(self._process.stdout.readline())
        assert not reply.keys() & {"error", "unsupported"}, reply
        return reply

    def air(self, **request: Any) -> None:
        reply = self._ask(do="air", now=self.channel.now, **request)["is"]
        self.mesh_wake = reply["wake"]
        self.channel.drops.add(reply["drop"])
        if reply["packet"] is not None:
            self.channel.transmit(self, bytes.fromhex(reply["packet"]))
        for given in reply["node"]:
            self.peers += [given["pk"]] if given["is"] == "up" else []
            self.step(given)

    def step(self, given: Fields) -> Fields:
        reply = self._ask(do="step", now=self.channel.now, **{"in": given})
        self.node_wake = reply["wake"]
        for out in reply["out"]:
            if out["is"] == "transmit":
                self.step({"is": "sent", "link": out["link"], "ticket": out["ticket"], "ok": True})
                self.air(link=out["link"], datagram=out["bytes"])
            elif out["is"] == "deliver":
                self.delivered.append(bytes.fromhex(out["payload"]))
                self.step({"is": "taken", "from": out["from"], "message": out["message"]})
            elif out["is"] == "state" and out["state"] == "delivered":
                self.proven.add(out["message"])
        return reply

    def send(self, to: Station, payloads: list[bytes]) -> None:
        """Sends them at once, and waits until each is proven and was delivered once."""
        before, given = len(to.delivered), {"is": "send", "to": to.pk, "lifetime": None, "class": 2}
        ids = {self.step(given | {"payload": it.hex()})["message"] for it in payloads}
        self.channel.run(lambda: ids <= self.proven)
        self.channel.test.assertCountEqual(to.delivered[before:], payloads)


@dataclass
class Packet:
    place: int
    start: int
    end: int
    data: bytes


class Channel:
    """Stations in a row. Each hears only the two next to it."""

    def __init__(self, test: unittest.TestCase, seed: str, loss: float) -> None:
        self.test, self.seed, self.now = test, seed, 0
        self._loss, self._random = loss, random.Random(seed)
        self.stations: list[Station] = []
        self.packets: list[Packet] = []
        self.drops: set[int | None] = set()
        self._flying: list[Packet] = []

    def transmit(self, by: Station, data: bytes) -> None:
        self.packets.append(Packet(by.place, self.now, self.now + Lora(7).air(len(data)), data))
        self._flying.append(self.packets[-1])

    def _land(self, packet: Packet) -> None:
        self._flying.remove(packet)
        others = [it for it in self.packets[-20:] if it is not packet and it.end > packet.start and it.start < packet.end]
        for station in (it for it in self.stations if abs(it.place - packet.place) == 1):
            if all(abs(it.place - station.place) > 1 for it in others) and self._random.random() >= self._loss:
                station.air(packet=packet.data.hex())

    def run(self, done: Callable[[], bool], within: int = 6 * HOUR) -> None:
        end = self.now + within
        while not done():
            wakes = [at for it in self.stations for at in (it.node_wake, it.mesh_wake) if at is not None]
            self.now = max(self.now + 1, min([end, *wakes, *(it.end for it in self._flying)]))
            self.test.assertTrue(self.now < end or done(), "it takes too long")
            for packet in [it for it in self._flying if it.end <= self.now]:
                self._land(packet)
            for station in self.stations:
                if station.node_wake is not None and station.node_wake <= self.now:
                    station.step({"is": "tick"})
                if station.mesh_wake is not None and station.mesh_wake <= self.now:
                    station.air(busy=any(abs(it.place - station.place) <= 1 for it in self._flying))

    def tags(self, station: Station) -> set[int]:
        return {record[0] for it in self.packets if it.place == station.place for record in wire.split(it.data)[2]}


def orders(seats: int) -> list[tuple[str, ...]]:
    return list(itertools.product((PYTHON, RUST) if REFERENCE else (PYTHON,), repeat=seats))


class OneChannel(unittest.TestCase):
    def test_the_reference_takes_part(self) -> None:
        if not REFERENCE:
            skip(self, "needs TOM_PORT, without which the other tests here have no Rust node")

    def test_messages_and_parts_cross_a_relay_in_every_order(self) -> None:
        for kinds in orders(3):
            with self.subTest(kinds):
                channel = Channel(self, " ".join(kinds), loss=0.2)
                a, relay, b = (Station(channel, kind, relay=at == 1) for at, kind in enumerate(kinds))
                a.send(b, [b"first"])
                for sender, recipient in ((a, b), (b, a)) * 2:
                    sender.send(recipient, [bytes(range(250)) * 4])
                    sender.send(recipient, [b"one", b"two", b"three"])
                self.assertLessEqual({wire.FRAG, wire.MISSING, wire.GOT, wire.SHORT_DATA}, channel.tags(relay))
                self.assertIn(wire.NEXT_DATA, channel.tags(a) | channel.tags(b))
                self.assertLessEqual(channel.drops, {None}, "no mesh drops what another writes")

    def test_a_guest_without_a_clock_joins_through_a_relay(self) -> None:
        for kinds in orders(3):
            with self.subTest(kinds):
                channel = Channel(self, " ".join(kinds), loss=0.1)
                guest = Station(channel, kinds[0], unix=None, join=True)
                Station(channel, kinds[1], unix=None, relay=True)
                gateway = Station(channel, kinds[2], "member", gateway=True)
                channel.run(lambda guest=guest, gateway=gateway: guest.pk in gateway.peers)  # type: ignore[misc]
                gateway.send(guest, [b"welcome"])
                guest.send(gateway, [b"thanks" * 100])

    # Covers: RAD-10
    def test_a_sender_keeps_a_fifth_of_its_duty_cycle_in_reserve(self) -> None:
        for kinds in orders(2):
            with self.subTest(kinds):
                channel = Channel(self, " ".join(kinds), loss=0)
                a, b = Station(channel, kinds[0], duty=2), Station(channel, kinds[1])
                for number in range(24):
                    a.send(b, [bytes([number]) * 300])
                self.assertGreater(channel.now, 2 * HOUR)
                own = [it for it in channel.packets if it.place == a.place]
                for last in own:
                    hour = [it for it in own if last.end - HOUR < it.end <= last.end]
                    routed = [it for it in hour if any(r[0] == wire.FRAG for r in wire.split(it.data)[2])]
                    self.assertLessEqual(sum(it.end - it.start for it in hour), 7_200)
                    self.assertLessEqual(sum(it.end - it.start for it in routed), 5_760)


if __name__ == "__main__":
    unittest.main()
