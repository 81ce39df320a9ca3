"""Hybrid encryption and letters between nodes."""

from __future__ import annotations

import unittest
from dataclasses import replace

from medium import Medium, Station
from network import Host
from whole import Whole

from net.settings import DEFAULT, HAS_ML_KEM
from tom.records import PAIR


def protections(host: Host) -> list[str]:
    return [it["protection"] for it in host.delivered]


@unittest.skipUnless(HAS_ML_KEM, "needs kyber-py")
class Exchange(Whole):
    def test_the_first_message_and_its_session_are_hybrid(self) -> None:
        ann, ben = self.pair(hybrid="prefer")
        self.assertEqual([self.say(ann, ben, wait=100), self.say(ann, ben), self.say(ben, ann)], ["delivered"] * 3)
        self.assertEqual(protections(ben) + protections(ann), ["hybrid"] * 3)
        self.assertTrue(ben.delivered[1]["session"])
        self.assertFalse(ann.request("encryption", address=ben.address)["pinned"], "a volatile node promises nothing")

    def test_two_that_ask_at_once_understand_each_other_despite_loss(self) -> None:
        ann, ben = self.pair(hybrid="require", durable=True)
        self.lose(0.25)
        ann.send(ben)
        self.say(ben, ann, wait=60_000)
        self.assertEqual(protections(ann) + protections(ben), ["hybrid"] * 2)

    def test_a_classical_peer_gets_only_what_does_not_require_a_key(self) -> None:
        ann, ben = self.host("ann", hybrid="prefer"), self.host("ben")
        self.net.join(ann, ben)
        self.assertEqual(self.say(ann, ben, "secret", 130_000, requireHybrid=True), "pending")
        self.assertEqual(self.say(ann, ben, "plain", 6_000), "delivered")  # after the gap wait (ORD-5)
        self.assertEqual(ben.texts(), ["plain"])

    def test_a_recipient_that_requires_a_key_asks_for_it_and_learns_of_the_classical_copy(self) -> None:
        ann, ben = self.host("ann", hybrid="any"), self.host("ben", hybrid="require")
        self.net.join(ann, ben)
        self.assertEqual([self.say(ann, ben), self.say(ann, ben)], ["delivered"] * 2)
        self.assertEqual(protections(ben), ["classical", "hybrid"])

    def test_a_peer_that_lost_its_keys_is_reached_again(self) -> None:
        ann, ben = self.pair(hybrid="prefer")
        self.say(ann, ben)
        self.restart(ben, ann)
        self.assertEqual(self.say(ann, ben), "delivered")
        self.assertEqual(protections(ben), ["hybrid"] * 2)

    def test_a_pin_outlasts_a_restart_and_ends_only_by_unpin(self) -> None:
        ann, ben = self.pair(hybrid="prefer", durable=True)
        empty = ben.backup()
        self.say(ann, ben, "one")
        self.restart(ann, ben)
        ben.config = replace(ben.config, hybrid=None)
        self.restart(ben, ann, empty)
        self.say(ann, ben, "two", 20_000)
        self.assertEqual(ben.texts(), ["one"])
        expected = {"protection": "hybrid", "pinned": True, "peer_is_classical": True}
        self.assertEqual(ann.request("encryption", address=ben.address), expected)
        ann.request("unpin", address=ben.address)
        self.net.run(3_000)
        self.assertEqual(ben.texts(), ["one", "two"])


@unittest.skipUnless(HAS_ML_KEM, "needs kyber-py")
class Custody(unittest.TestCase):
    def setUp(self) -> None:
        self.medium = Medium()
        self.holder, self.ann, self.ben = (self.medium.add(replace(DEFAULT, durable=True)) for _ in range(3))
        self.ann.join(self.holder)
        self.ben.join(self.holder)
        self.medium.run(5_000)
        self.ann.send(self.ben, "live")
        self.medium.run(2_000)
        self.leave(self.ben)
        self.ann.send(self.ben, "mail")
        self.medium.run(10_000)
        self.leave(self.ann)

    def leave(self, station: Station) -> None:
        station.driver.leave(self.medium.at)
        station.away = True
        self.medium.run(1_000)

    def visit(self, station: Station) -> None:
        station.away = False
        station.start()
        station.join(self.holder)
        self.medium.run(15_000)
        self.leave(station)

    def test_mail_is_hybrid(self) -> None:
        self.visit(self.ben)
        self.assertEqual(self.ben.protections, ["hybrid"] * 2)

    def test_letters_mend_a_lost_key_between_two_that_never_meet(self) -> None:
        self.ben.disk.records = [it for it in self.ben.disk.records if it[0] != PAIR]
        for station in (self.ben, self.ann, self.ben, self.ann):
            self.visit(station)
        self.assertEqual(self.ben.got, ["live"])
        self.visit(self.ben)
        self.assertEqual(self.ben.got, ["live", "mail"])
        self.assertEqual(self.ben.protections, ["hybrid"] * 2)
