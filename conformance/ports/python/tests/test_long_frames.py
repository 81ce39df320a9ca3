"""Long frames of the Noise link: the vectors, what they are too small for, and drivers over bad wires."""

from __future__ import annotations

import json
import random
import unittest
from pathlib import Path
from typing import Any
from unittest.mock import patch

from medium import Medium, Station

from net.driver import PACKET
from tom import link as frames
from tom.drops import Refused
from tom.link import MAX_FRAME, MIN_FRAME
from tom.memory import FULL, Config
from tom.noiselink.long.link import OFFERS, Link
from tom.noiselink.long.sender import ROUNDS, UNFINISHED, WAITING
from tom.noiselink.long.wire import Fragment, Missing

VECTORS = Path(__file__).resolve().parents[3] / "links/long-frames.json"
INPUTS = {"send", "receive", "timeout", "close"}


def greeted(features: int = OFFERS) -> Link:
    link = Link(PACKET)
    link.receive(0, frames.encode(frames.Hello(frames.FULL_NODE, MAX_FRAME, features=features)))
    return link


def datagram(length: int) -> bytes:
    return bytes([frames.ENVELOPE]) + (length - 3).to_bytes(2, "little") + random.Random(length).randbytes(length - 3)


class Vectors(unittest.TestCase):
    now = 0

    def play(self, link: Link, step: dict[str, Any]) -> dict[str, Any]:
        handed = b""
        if "send" in step:
            self.assertTrue(link.send(self.now, bytes.fromhex(step["send"])))
        elif "receive" in step:
            handed = link.receive(self.now, bytes.fromhex(step["receive"]))
        elif "timeout" in step:
            self.now = link.sender.deadline() or self.now
            link.sender.run(self.now)
        else:
            link.close()
        results = {"sent": [it.hex() for it in link.drain()], "handed": handed.hex(), "down": link.down, "full": link.sender.full}
        return {key: value for key, value in results.items() if value}

    def test_each_step_has_its_results(self) -> None:
        cases = json.loads(VECTORS.read_text(encoding="utf-8"))["cases"]
        self.assertEqual({rule for case in cases for rule in case["rules"]}, {f"NLK-{n}" for n in range(43, 49)})
        for case in cases:
            with self.subTest(case["name"]):
                link, self.now = Link(case["packet"]), 0
                for n, step in enumerate(case["steps"]):
                    expected = {key: value for key, value in step.items() if key not in INPUTS}
                    self.assertEqual(self.play(link, step), expected, f"step {n}")


class OneLink(unittest.TestCase):
    def test_the_longest_frame_arrives_and_a_longer_datagram_is_refused(self) -> None:
        a, b = greeted(), greeted()
        self.assertFalse(a.send(0, datagram(MAX_FRAME) + b"x"))
        self.assertTrue(a.send(0, datagram(MAX_FRAME)))
        fragments = a.drain()
        self.assertEqual(max(map(len, fragments)), PACKET)
        self.assertEqual(b"".join(b.receive(0, it) for it in fragments), datagram(MAX_FRAME))

    def test_the_link_alone_repairs_loss_duplicates_and_disorder(self) -> None:
        sent = [datagram(length) for length in (60_000, 1_208, 2_400, 2_401, 30_000, MAX_FRAME)]
        for seed in range(10):
            rng, a, b, got = random.Random(seed), greeted(), greeted(), []
            for it in sent:
                a.send(0, it)
            for now in range(0, 60_000, 50):
                a.sender.run(now)
                for one, other in ((a, b), (b, a)):
                    copies = [it for it in one.drain() for _ in range(rng.choice([0, 1, 1, 1, 2]))]
                    got += [other.receive(now, it) for it in rng.sample(copies, len(copies))]
            self.assertTrue(sorted(filter(None, got)) == sorted(sent), seed)
            self.assertEqual(a.sender.held, 0)

    def test_fragments_of_too_many_bytes_are_answered_but_not_handed_on(self) -> None:
        link = greeted()
        for index, part in enumerate((datagram(MAX_FRAME - 1), b"x", b"y")):
            self.assertEqual(link.receive(0, Fragment(0, 0, index, 3, part, False).encode()), b"")
        self.assertEqual(link.drain(), [Missing(0, 0, 0).encode()])

    def test_a_fragment_with_another_count_is_ignored(self) -> None:
        link = greeted()
        link.receive(0, Fragment(0, 0, 0, 2, b"a", False).encode())
        self.assertEqual((link.receive(0, Fragment(0, 0, 1, 3, b"x", True).encode()), link.drain()), (b"", []))
        self.assertEqual(link.receive(0, Fragment(0, 0, 1, 2, b"b", True).encode()), b"ab")

    def test_a_peer_that_has_not_offered_gets_the_smallest_max_frame_whole(self) -> None:
        for link in (Link(PACKET), greeted(features=0)):
            self.assertEqual([link.send(0, datagram(n)) for n in (MIN_FRAME, MIN_FRAME + 1)], [True, False])
            self.assertEqual(link.drain(), [datagram(MIN_FRAME)])

    def test_what_cannot_be_read_reaches_the_node_unchanged(self) -> None:
        for text in ("0108000203828004008001", "010900010382800400800100", "01080001038280040080", "01"):
            self.assertEqual(Link(PACKET).receive(0, bytes.fromhex(text)).hex(), text)

    def test_few_datagrams_wait_and_short_ones_pass_them(self) -> None:
        link = greeted()
        accepted = [link.send(0, datagram(2_000)) for _ in range(UNFINISHED + WAITING + 1)]
        self.assertEqual((accepted.index(False), len(link.drain())), (UNFINISHED + WAITING, 2 * UNFINISHED))
        link.send(0, datagram(100))
        self.assertEqual(link.drain(), [datagram(100)])
        link.receive(0, Missing(0, 0, 0).encode())
        self.assertEqual(link.drain()[0], Fragment(2, 0, 0, 2, datagram(2_000)[:1_200], False).encode())

    def test_timeouts_double_until_the_datagram_is_given_up(self) -> None:
        link, times = greeted(), []
        link.send(0, datagram(2_000))
        while (now := link.sender.deadline()) is not None:
            times.append(now)
            link.sender.run(now)
        self.assertEqual(times, [500, 1_500, 3_500, 7_500, 11_500, 15_500, 19_500, 23_500])

    def test_a_peer_that_always_misses_something_gets_a_limited_number_of_rounds(self) -> None:
        link = greeted()
        link.send(0, datagram(2_000))
        for round_ in range(2 * ROUNDS):
            link.receive(0, Missing(0, round_, 1).encode())
        self.assertEqual((len(link.drain()), link.sender.deadline()), (2 + ROUNDS - 1, None))


class Drivers(unittest.TestCase):
    def chain(self, medium: Medium) -> tuple[Station, Station, Station]:
        a, relay, b = (medium.add(Config(FULL)) for _ in range(3))
        a.join(relay)
        b.join(relay)
        medium.run(1_000)
        return a, relay, b

    def test_long_messages_cross_a_relay_although_a_fifth_of_the_packets_is_lost(self) -> None:
        """Without pauses: an idle link that loses a probe starts anew, and if its HELLO is lost it has no long frames (LNK-9)."""
        medium = Medium()
        a, relay, b = self.chain(medium)
        medium.loses = lambda one, other: relay.place not in (one, other) or medium.rng.random() < 0.2
        for n, (sender, recipient) in enumerate([(a, b), (b, a)] * 2):
            id_ = sender.send(recipient, str(n) * 60_000)
            for _ in range(120):
                if sender.states[id_] != "delivered":
                    medium.run(1_000)
            self.assertEqual(sender.states[id_], "delivered")
        self.assertTrue(b.got + a.got == [digit * 60_000 for digit in "0213"])

    def test_all_links_together_hold_a_limited_number_of_datagrams(self) -> None:
        medium = Medium()
        a, relay, b = self.chain(medium)
        with patch("tom.noiselink.long.end.HELD", 2):
            accepted = [relay.driver.end.send(medium.at.now, to.me.pk, datagram(n)) for n in (2_000, 2_000, 9) for to in (a, b)]
        self.assertEqual(accepted, [True, True, False, False, True, True])

    def test_neighbours_hear_at_once_that_a_node_leaves(self) -> None:
        medium = Medium()
        a, relay, b = self.chain(medium)
        relay.driver.leave(medium.at)
        relay.away = True
        medium.run(100)
        self.assertEqual([a.links[-1], b.links[-1]], [(relay.me.pk, False)] * 2)

    def test_a_full_neighbour_is_dialled_less_and_less_often(self) -> None:
        medium = Medium()
        full, late = medium.add(), medium.add()
        with patch.object(full.driver.node, "up", side_effect=Refused("no room")):
            late.join(full)
            medium.run(60_000)
        self.assertEqual(late.links.count((full.me.pk, False)), 6)


if __name__ == "__main__":
    unittest.main()
