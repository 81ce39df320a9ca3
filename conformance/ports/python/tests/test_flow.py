"""Windows, shares, order, pauses and floods."""

from __future__ import annotations

import unittest
from dataclasses import replace

from medium import Medium
from whole import Whole

from net.settings import DEFAULT
from tom.accounts.ledger import Payer
from tom.accounts.overload import Overload
from tom.conventions import le
from tom.drops import Reason
from tom.neighbour import Link


class Windows(Whole):
    def test_a_silent_stranger_gets_sixteen_of_a_burst(self) -> None:
        ann, ben = self.pair()
        self.lose(1)
        for _ in range(40):
            ann.send(ben)
        self.net.run(10_000)
        self.assertEqual(len(ann.states), 16)

    def test_a_burst_arrives_in_order_despite_loss(self) -> None:
        ann, ben = self.pair()
        self.lose(0.15)
        texts = [f"{n:900}" for n in range(60)]
        for text in texts:
            ann.send(ben, text)
        self.net.run(20_000)
        self.assertEqual(ben.texts(), texts)

    def test_one_recipient_cannot_fill_the_outbox(self) -> None:
        ann, ben, cat = (self.host(name, limits={"outbox": 128}) for name in ("ann", "ben", "cat"))
        verdicts = [ann.step("send", to=ben.pk, payload="")["verdict"] for _ in range(100)]
        self.assertEqual(verdicts.count("accepted"), 96)
        ann.send(cat)

    def test_a_full_inbox_slows_the_sender_until_the_return_notice(self) -> None:
        ann, ben = self.host("ann"), self.host("ben", durable=True, limits={"inbox": 8})
        self.net.join(ann, ben)
        self.say(ann, ben)
        ben.takes = False
        texts = [str(n) for n in range(30)]
        for text in texts:
            ann.send(ben, text)
        self.net.run(100_000)
        self.assertIn(ben.drops.count(Reason.INBOX_FULL), range(22, 60))
        ben.takes = True
        for message in ben.delivered[1:]:
            ben.take(message)
        self.net.run(500)
        self.assertEqual(ben.texts()[1:], texts)


class Order(Whole):
    def test_a_gap_holds_back_for_five_seconds_and_what_fills_it_then_is_late(self) -> None:
        ann, ben = self.pair(durable=True)
        self.say(ann, ben)
        self.net.loses = lambda _a, _b, data: len(data) > 500
        ann.send(ben, "x" * 600)
        self.assertEqual(self.say(ann, ben, "second", 4_900), "delivered")
        self.assertEqual(ben.texts(), ["hello"])
        self.net.run(200)
        self.lose(0)
        self.net.run(10_000)
        self.assertEqual([it["late"] for it in ben.delivered], [False, False, True])

    def test_a_gap_notice_brings_the_retry_forward(self) -> None:
        ann, ben = self.pair()
        self.say(ann, ben)
        self.lose(1)
        ann.send(ben, "first")
        self.lose(0)
        self.say(ann, ben, "second", 100)
        self.assertEqual(ben.texts(), ["hello", "first", "second"])

    def test_a_restarted_sender_repeats_no_id(self) -> None:
        ann, ben = self.pair(durable=True)
        self.net.loses = lambda _a, _b, data: len(data) > 500
        ann.send(ben, "x" * 600)
        self.say(ann, ben, "same")
        self.restart(ann, ben)
        self.say(ann, ben, "same", 12_000)
        self.assertEqual(ben.texts(), ["same", "same"])


class Load(unittest.TestCase):
    def test_a_pause_keeps_mail_from_the_holders(self) -> None:
        medium = Medium()
        holder, ann, ben = (medium.add(replace(DEFAULT, hybrid=None)) for _ in range(3))
        ann.join(holder)
        ben.join(holder)
        ann.send(ben, "hello")
        medium.run(5_000)
        ben.driver.node.outbox.notice(ann.me.pk, b"slow" + le(20, 4), 60)
        medium.run(1_000)
        ben.away = True
        id_ = ann.send(ben, "more")
        medium.run(22_000)
        self.assertEqual(ann.holders[id_], 0)
        medium.run(5_000)
        self.assertEqual(ann.holders[id_], 1)

    def test_a_crowd_silences_all_newcomers_at_first_and_then_only_those_that_flood(self) -> None:
        overload, link = Overload(), Link(1, bytes(32), 1_200, False, 1, None)
        payers = [Payer(b"floods", 1), Payer(b"new", 1), Payer(b"old", 1, probation=False)]
        for now in (10_000, 11_000):
            overload.count_crowd(32, 32, now)
            overload.on_copy(link, payers[0], now)
        shed = [[it.name for it in payers if overload.sheds(it, now)] for now in (11_999, 12_000, 13_000)]
        self.assertEqual(shed, [[b"floods", b"new"], [b"floods"], []])
