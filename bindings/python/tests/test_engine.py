"""Engines in simulated time. No socket is opened."""

import math
import random
import unittest
from collections.abc import Callable

from tom_protocol import RefusedError
from tom_protocol.engine import Endpoint, Engine, Forget, Message, Neighbour, Output, Packet, StateChanged, Store

A, B, C = (("192.0.2.1", 4433), ("192.0.2.2", 4433), ("2001:db8::3", 4433, 0, 0))


class Engines(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 1_000.0
        self.nodes: dict[Endpoint, Engine] = {}
        self.outputs: list[Output] = []
        self.records: dict[bytes, Store] = {}

    def start(self, at: Endpoint, durable: bool = False) -> Engine:
        node = self.nodes[at] = Engine(at[0].encode().ljust(32), self.now, durable=durable, small=True)
        node.clock(self.now, 1_800_000_000 + self.now)
        return node

    def drain(self, at: Endpoint) -> None:
        node = self.nodes[at]
        while output := node.poll():
            self.outputs.append(output)
            match output:
                case Packet(data, to):
                    self.nodes[to].packet(self.now, data, at)
                    self.drain(to)
                case Message():
                    node.done(self.now, output.id)
                case Store(key, version):
                    self.records[key] = output
                    node.stored(self.now, key, version)
                case Forget(key):
                    self.records.pop(key, None)

    def run_until(self, wanted: Output) -> None:
        for _ in range(1_000):
            for at, node in self.nodes.items():
                node.tick(self.now)
                self.drain(at)
            if wanted in self.outputs:
                return
            self.now = max(self.now, min(node.deadline() or math.inf for node in self.nodes.values()))
        self.fail(f"no {wanted}")

    def received(self) -> list[tuple[str, bytes]]:
        return [(it.sender, it.data) for it in self.outputs if isinstance(it, Message)]

    def test_the_longest_message_is_proven_over_a_relay(self) -> None:
        alice, bob, relay = self.start(A), self.start(B), self.start(C)
        for node in alice, bob:
            node.peer(self.now, relay.address, [C])
        data = bytes(Engine.MAX_PAYLOAD)
        self.run_until(StateChanged(alice.send(self.now, bob.address, data), "delivered"))
        self.assertEqual(self.received(), [(alice.address, data)])
        self.assertIn(Neighbour(relay.address, linked=True), self.outputs)
        self.assertEqual((alice.role(), alice.score().given), ("client", 0))

    def test_a_message_without_a_route_expires(self) -> None:
        sent = self.start(A).send(self.now, self.start(B).address, b"hi", lifetime=1)
        self.run_until(StateChanged(sent, "expired"))

    def test_a_stored_message_is_sent_after_a_restart(self) -> None:
        bob = self.start(B)
        sent = self.start(A, durable=True).send(self.now, bob.address, b"hi")
        self.drain(A)
        alice = self.start(A, durable=True)
        for key, record in sorted(self.records.items()):
            alice.restore(self.now, key, record.version, record.data)
        alice.advertise(self.now, [A])
        alice.peer(self.now, bob.address, [B])
        self.run_until(StateChanged(sent, "delivered"))
        self.assertEqual(self.received(), [(alice.address, b"hi")])

    def test_random_packets_are_dropped(self) -> None:
        node, _, draw = self.start(A), self.start(B), random.Random(1)
        for length in [*range(300), 70_000]:
            node.packet(self.now, draw.randbytes(length), B)
            self.drain(A)
        self.assertEqual(self.received(), [])

    def test_refusals_name_their_reason(self) -> None:
        node, to = self.start(A), self.start(B).address
        with self.assertRaises(RefusedError) as caught:
            Engine(bytes(32), 0).send(0, to, b"hi")
        self.assertEqual(caught.exception.reason, "no_clock")
        with self.assertRaises(RefusedError) as caught:
            for _ in range(129):
                node.send(self.now, to, b"hi")
                self.drain(A)
        self.assertEqual(caught.exception.reason, "full")

    def test_wrong_arguments_are_value_errors(self) -> None:
        node, to = self.start(A), self.start(B).address
        for now in -1, math.nan, math.inf, 1e12, 1e19:
            self.assertRaises(ValueError, node.tick, now)
        calls: list[Callable[[], object]] = [
            lambda: Engine(b"short", 0),
            lambda: node.send(self.now, to, bytes(Engine.MAX_PAYLOAD + 1)),
            lambda: node.send(self.now, node.address, b""),
            lambda: node.peer(self.now, to, []),
            lambda: node.peer(self.now, to, [("a name", 1)]),
            lambda: node.done(self.now, bytes(16)),
            lambda: node.restore(self.now, bytes(17), 0, b""),
        ]
        for number, call in enumerate(calls):
            with self.subTest(number):
                self.assertRaises(ValueError, call)
