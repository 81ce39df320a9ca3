"""Hole punching between two nodes behind simulated NATs."""

from __future__ import annotations

import random
import unittest

from network import Fields, Host, Net

from tom import envelope, link
from tom.candidates import from_text
from tom.entropy import Entropy
from tom.envelope import RespBody, SealBody
from tom.identity import Identity
from tom.memory import Config, Traversal
from tom.neighbour import Link
from tom.node import Node
from tom.traversal.outside import OBSERVATIONS, Outside
from tom.traversal.punches import CAPACITY, Phase


def carries(data: bytes, body: type) -> bool:
    return data[0] == link.ENVELOPE and isinstance(envelope.parse(data[5:]).body, body)


class BehindNat(Host):
    """A node behind a NAT that filters by address and port. Its ports are stable, sequential or random."""

    def __init__(self, net: Net, ip: str, ports: str, **settings: bool) -> None:
        super().__init__(net, ip, "full", traversal=Traversal(**settings))
        net.hosts.append(self)
        self.ip, self.ports = ip, ports
        self.random = random.Random(ip)
        self.mappings: dict[tuple[int, str, int], int] = {}  # socket and destination: outer port
        self.admitted: dict[tuple[int, str, int], int] = {}  # outer port and source: socket
        self.tokens: set[str] = set()
        self.peer = self

    def outer(self, socket: int, ip: str, port: int) -> Fields:
        drawn = self.random.randrange(600, 1_024) if socket > 256 else self.random.randrange(1_024, 65_536)
        fresh = {"stable": 4_000 + socket, "sequential": 4_000 + len(self.mappings), "random": drawn}[self.ports]
        outer = self.mappings.setdefault((socket, ip, port), fresh)
        self.admitted[outer, ip, port] = socket
        return {"ip": self.ip, "port": outer}

    def dial(self, to: Host, number: int, observed: Fields | None = None) -> None:
        self.links[number], to.links[number] = (to, number), (self, number)
        self.step("up", link=number, pk=to.pk, dialed=True)
        to.step("up", link=number, pk=self.pk, dialed=False, observed=observed)

    def arrives(self, source: Fields, check: Fields) -> None:
        socket = self.admitted.get((check["remote"]["port"], source["ip"], source["port"]))
        if socket is not None and check["remote"]["ip"] == self.ip:
            self.step("check", socket=socket, remote=source, bytes=check["bytes"])

    def _driven(self, out: Fields) -> None:
        if out["is"] == "check":
            self.tokens.add(out["bytes"][10:])
            source = self.outer(out["socket"], **out["remote"])
            self.net.later(self.net.delay, lambda: self.peer.arrives(source, out))
        elif out["is"] == "connect":
            self.net.later(self.net.delay, lambda: self.dial(self.peer, 99))
        else:
            super()._driven(out)


class Punching(unittest.TestCase):
    def talk(self, ours: str, theirs: str, lose_resp: bool = False, delay_resp: bool = False, **settings: bool) -> list[bool]:
        """Sends two messages nine seconds apart. Returns, for each one delivered, whether it came directly."""
        net = Net()
        self.a, b = BehindNat(net, "11.0.0.1", ours, **settings), BehindNat(net, "11.0.0.2", theirs, **settings)
        self.a.peer, b.peer = b, self.a
        for n, relay in enumerate(net.host(ip, "relay") for ip in ("12.0.0.1", "12.0.0.2")):
            for m, end in enumerate((self.a, b)):
                end.dial(relay, 2 * n + m, end.outer(0, relay.name, 4_433))
        net.run(100)
        lost: list[bytes] = []

        def loses(source: Host, target: Host, data: bytes) -> bool:
            if (lose_resp or delay_resp) and not lost and target is self.a and carries(data, RespBody):
                lost.append(data)
                if delay_resp:
                    number = next(n for n, (host, _) in target.links.items() if host is source)
                    net.later(net.delay + 99, lambda: target.step("datagram", link=number, bytes=data.hex()))
            return data in lost

        net.loses = loses
        for _ in range(2):
            self.a.send(b)
            net.run(9_000)
        self.assertEqual(bool(lost), lose_resp or delay_resp)
        return [it["direct"] for it in b.delivered]

    def test_stable_mappings_need_no_search(self) -> None:
        self.assertEqual(self.talk("stable", "stable", search=False), [False, True])

    def test_a_scan_finds_a_random_port(self) -> None:
        self.assertEqual(self.talk("stable", "random"), [False, True])
        self.assertEqual(self.talk("random", "stable"), [False, True])

    def test_sequential_ports_are_predicted(self) -> None:
        self.assertEqual(self.talk("sequential", "sequential"), [False, True])

    def test_low_ports_connect_two_random_nats(self) -> None:
        self.assertEqual(self.talk("random", "random", low_ports=True), [False, True])

    def test_two_failed_tries_start_a_backoff(self) -> None:
        self.assertEqual(self.talk("random", "random"), [False, False])
        self.assertEqual(len(self.a.tokens), 2)

    def test_the_standby_carries_the_first_retry(self) -> None:
        self.talk("stable", "stable")
        a, b = self.a, self.a.peer
        a.net.loses = lambda source, target, data: {source, target} == {a, b}
        a.send(b, "again")
        a.net.run(400)
        self.assertEqual(b.texts()[-1], "again")

    def test_a_lost_resp_does_not_prevent_the_punch(self) -> None:
        self.assertEqual(self.talk("stable", "stable", lose_resp=True), [False, True])

    def test_a_late_resp_releases_the_offer_without_another_handshake(self) -> None:
        self.assertEqual(self.talk("stable", "stable", delay_resp=True), [False, True])
        self.assertEqual(sum(source == self.a.name and carries(data, SealBody) for source, _, data in self.a.net.sent), 1)

    def test_without_relays_messages_wait_for_the_direct_link(self) -> None:
        self.assertEqual(self.talk("stable", "stable", relayed=False), [True, True])
        self.assertEqual(self.talk("random", "random", relayed=False), [])


class Capacities(unittest.TestCase):
    def test_the_oldest_observation_is_evicted(self) -> None:
        outside = Outside()
        for n in range(OBSERVATIONS + 1):
            outside.observe(Link(n, bytes([n]) * 32, 1_205, True, n), from_text("10.0.0.1" if n else "11.0.0.1", 1))
            self.assertEqual(outside.address, from_text("11.0.0.1" if n < OBSERVATIONS else "10.0.0.1", 1))

    def test_only_a_punch_in_backoff_is_evicted(self) -> None:
        node = Node(Identity(bytes(32)), Config(traversal=Traversal()), 0, None, Entropy(bytes(32)))
        peers = [bytes([n]) * 32 for n in range(CAPACITY + 1)]
        assert node.punches is not None
        self.assertEqual([node.punches.offer(pk) for pk in peers], [True] * CAPACITY + [False])
        node.punches.by_peer[peers[7]].phase = Phase.BACKOFF
        self.assertTrue(node.punches.offer(peers[-1]))
        self.assertEqual(set(node.punches.by_peer), set(peers) - {peers[7]})
