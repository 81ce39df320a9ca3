"""Engines in simulated time. No socket is opened."""

import math
import random
import unittest
from collections.abc import Callable
from typing import Any

from tom_protocol import Broadcast, Notice, RefusedError, api
from tom_protocol.engine import Endpoint, Engine, Forget, Message, Neighbour, Output, Packet, Reply, StateChanged, Store

A, B, C = (("192.0.2.1", 4433), ("192.0.2.2", 4433), ("2001:db8::3", 4433, 0, 0))


class Engines(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 1_000.0
        self.nodes: dict[Endpoint, Engine] = {}
        self.outputs: list[Output] = []
        self.records: dict[bytes, Store] = {}

    def start(self, at: Endpoint, **options: Any) -> Engine:
        node = self.nodes[at] = Engine(at[0].encode().ljust(32), self.now, small=True, **options)
        node.clock(self.now, 1_800_000_000 + self.now)
        return node

    def drain(self, at: Endpoint) -> None:
        node = self.nodes[at]
        while output := node.poll():
            self.outputs.append(output)
            match output:
                case Packet(data, to) if to in self.nodes:
                    self.nodes[to].packet(self.now, data, at)
                    self.drain(to)
                case Message():
                    node.done(self.now, output.id)
                case Store(key, version):
                    self.records[key] = output
                    node.stored(self.now, key, version)
                case Forget(key):
                    self.records.pop(key, None)

    def run_until(self, wanted: Output | Callable[[], object]) -> None:
        for _ in range(1_000):
            for at, node in self.nodes.items():
                node.tick(self.now)
                self.drain(at)
            if wanted() if callable(wanted) else wanted in self.outputs:
                return
            self.now = max(self.now, min(node.deadline() or math.inf for node in self.nodes.values()))
        self.fail(f"no {wanted}")

    def call(self, node: Engine, request: api.Request) -> Any:
        number, earlier = node.call(self.now, request), len(self.outputs)

        def replies() -> list[Reply]:
            return [reply for reply in self.outputs[earlier:] if isinstance(reply, Reply) and reply.request == number]

        self.run_until(replies)
        return replies()[0].result()

    def unreachable(self) -> list[api.Event]:
        return [notice.event for notice in self.outputs if isinstance(notice, Notice) and notice.name == "Unreachable"]

    def members(self, **alices: Any) -> tuple[Engine, Engine]:
        alice, bob = self.start(A, **alices), self.start(B, member=True, name="Bob")
        bob.advertise(self.now, [B])
        invite = self.call(bob, {"do": "invite"})["invite"]
        self.assertEqual(self.call(alice, {"do": "join", "invite": invite}), {"address": bob.address, "name": "Bob"})
        self.run_until(Neighbour(bob.address, linked=True))
        return alice, bob

    def received(self) -> list[tuple[str, bytes]]:
        return [(it.sender, it.data) for it in self.outputs if isinstance(it, Message)]

    def test_a_message_is_proven_over_a_relay_of_closed_nodes(self) -> None:
        alice, bob, relay = (self.start(at, open=False, punch=False) for at in (A, B, C))
        for node in alice, bob:
            node.peer(self.now, relay.address, [C])
        data = bytes(Engine.MAX_PAYLOAD)
        self.run_until(StateChanged(alice.send(self.now, bob.address, data), "delivered"))
        self.assertEqual(self.received(), [(alice.address, data)])
        self.assertIn(Neighbour(relay.address, linked=True), self.outputs)
        self.assertEqual((alice.role(), alice.score().given), ("client", 0))

    def test_a_peer_learns_at_once_that_a_node_stops(self) -> None:
        _, bob = self.members()
        bob.announce_stop(self.now)
        self.drain(B)
        self.assertIn(Neighbour(bob.address, linked=False), self.outputs)

    def test_a_message_is_hybrid_and_says_so(self) -> None:
        alice, bob = self.members(hybrid_only=True)
        self.run_until(StateChanged(bob.send(self.now, alice.address, b"hi"), "delivered"))
        self.assertEqual([it.protection for it in self.outputs if isinstance(it, Message)], ["hybrid"])

    def test_the_default_engine_has_post_quantum_keys(self) -> None:
        alice, bob = self.start(A), self.start(B)
        alice.peer(self.now, bob.address, [B])
        self.run_until(StateChanged(alice.send(self.now, bob.address, b"hi"), "delivered"))
        self.assertEqual([it.protection for it in self.outputs if isinstance(it, Message)], ["hybrid"])

    def test_a_message_has_one_id(self) -> None:
        alice, bob = self.members()
        sent = alice.send(self.now, bob.address, b"hi")
        self.run_until(StateChanged(sent, "delivered"))
        self.assertEqual([it.id for it in self.outputs if isinstance(it, Message)], [sent])
        absent = Engine(bytes(32), 0).address
        waiting = alice.send(self.now, absent, b"hi")
        self.assertEqual([it["id"] for it in self.call(alice, {"do": "outbox"})], [waiting.hex()])

    def test_a_message_says_its_port(self) -> None:
        alice, bob = self.members()
        opened = self.call(bob, {"do": "open_port", "port": "chat", "allow": [alice.address]})
        self.call(alice, {"do": "submit", "to": bob.address, "hex": b"named".hex(), "port": "chat"})
        alice.send(self.now, bob.address, b"default")
        self.run_until(lambda: len(self.received()) == 2)
        ports = {it.data: it.port for it in self.outputs if isinstance(it, Message)}
        self.assertEqual(ports, {b"named": opened["number"], b"default": 0})

    def test_members_join_by_invite_and_prove_the_longest_message(self) -> None:
        alice, bob = self.members()
        data = random.Random(1).randbytes(Engine.MAX_LONG_PAYLOAD)
        sent = alice.send(self.now, bob.address, data)
        self.run_until(StateChanged(sent, "delivered"))
        [message] = [output for output in self.outputs if isinstance(output, Message)]
        self.assertEqual((message.id, message.data), (sent, data))
        self.call(bob, {"do": "read", "from": alice.address, "id": message.id.hex()})
        self.run_until(StateChanged(sent, "read"))

    def test_a_member_hears_a_broadcast(self) -> None:
        alice, _ = self.members()
        settled = self.now + 30
        self.run_until(lambda: self.now > settled)
        self.call(alice, {"do": "broadcast", "hex": b"all".hex()})
        self.run_until(Broadcast(b"all", alice.address))

    def test_a_durable_member_finds_its_contact_after_a_restart(self) -> None:
        alice, bob = self.members(durable=True)
        self.run_until(lambda: any(bob.address.encode() in record.data for record in self.records.values()))
        alice = self.start(A, durable=True)
        for key, record in sorted(self.records.items()):
            alice.restore(self.now, key, record.version, record.data)
        self.run_until(StateChanged(alice.send(self.now, bob.address, b"hi"), "delivered"))

    def test_an_unreachable_peer_is_reported(self) -> None:
        absent = Engine(bytes(32), 0).address
        self.start(A).peer(self.now, absent, [B])
        self.run_until(self.unreachable)
        self.assertEqual([dict(event)["peer"] for event in self.unreachable()], [absent])

    def test_a_failed_request_raises(self) -> None:
        node = self.start(A)
        self.assertRaises(ValueError, self.call, node, {"do": "juggle"})
        self.assertRaises(RefusedError, self.call, node, {"do": "invite"})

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
            lambda: node.send(self.now, to, bytes(Engine.MAX_LONG_PAYLOAD + 1)),
            lambda: Engine(bytes(32), 0, name=""),
            lambda: Engine(bytes(32), 0, member=False),
            lambda: node.send(self.now, node.address, b""),
            lambda: node.peer(self.now, to, []),
            lambda: node.peer(self.now, to, [("a name", 1)]),
            lambda: node.done(self.now, bytes(16)),
            lambda: node.restore(self.now, bytes(16), 0, b""),
        ]
        for number, call in enumerate(calls):
            with self.subTest(number):
                self.assertRaises(ValueError, call)
