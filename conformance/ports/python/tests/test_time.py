"""Time and order: which link each attempt takes, waking often or seldom, windows that move on, the time of neighbours."""

from __future__ import annotations

import unittest
from functools import partial

from network import UNIX, Net
from test_relay import envelopes

from tom import envelope, link
from tom.conventions import LAST_SECOND, REKEY, H
from tom.drops import Drop, Reason, Refused
from tom.entropy import Entropy
from tom.identity import Identity
from tom.memory import Config
from tom.node import Node
from tom.window import ReceiveWindow, Replayed


class Attempts(unittest.TestCase):
    def setUp(self) -> None:
        self.net = Net()
        self.a, self.b = self.net.host("a"), self.net.host("b")
        self.relays = [self.net.host(f"r{i}", "relay") for i in range(3)]
        for r in self.relays:
            self.net.join(self.a, r)

    def way(self) -> list[str]:
        sent = [(to, envelope.parse(raw)) for to, raw in envelopes(self.net, self.a)]
        ways: list[str] = []
        for to, env in sent:
            if env.attempt == len(ways):
                ways.append(to)
        return ways

    def test_a_walk_reaches_as_many_candidates(self) -> None:
        self.net.loses = lambda x, y, data: x is not self.a
        self.a.send(self.b)
        self.net.run(120_000)
        self.assertEqual(self.way()[:7], ["r0", "r1", "r2", "r0", "r1", "r2", "r0"])

    def test_a_direct_link_takes_turns_with_them(self) -> None:
        self.net.join(self.a, self.b)
        self.net.loses = lambda x, y, data: x is not self.a
        self.a.send(self.b)
        self.net.run(240_000)
        ways = self.way()[:8]
        self.assertEqual([ways[i] for i in (0, 1, 3, 5, 7)], ["b"] * 5)
        self.assertEqual({ways[i] for i in (2, 4, 6)}, {"r0", "r1", "r2"})

    def test_reach_is_asked_once_in_thirty_seconds(self) -> None:
        self.net.sent.clear()
        for _ in range(3):
            self.a.send(self.b)
            self.net.run(1_000)
        asked = [data for name, to, data in self.net.sent if (name, to) == ("a", "r0") and data[0] == 5]
        self.assertEqual(len(asked), 1)


class Ticks(unittest.TestCase):
    """DRV-4: waking at deadlines only gives the same as waking all the time."""

    def play(self, often: bool) -> list[tuple[str, str, bytes]]:
        net = Net()
        a, b, r = net.host("a"), net.host("b"), net.host("r", "relay")
        net.join(a, r)
        net.join(r, b)
        b.takes = False
        net.loses = lambda x, y, data: len(net.sent) % 3 == 0

        if often:
            for host in (a, b, r):
                for ms in range(29, 60_000, 29):
                    net.later(ms, partial(host.step, "tick"))
        for i in range(3):
            a.send(b, f"m{i}")
            net.run(2_000)
        net.run(50_000)
        for out in b.delivered:
            b.take(out)
        net.run(8_000)
        self.assertEqual(len(b.delivered), 3)
        return [(x, y, envelope.msg_id_of(data)) for x, y, data in net.sent]

    def test_both_ways(self) -> None:
        self.assertEqual(self.play(False), self.play(True))


class Neighbours(unittest.TestCase):
    """CON-14. Times are in seconds; what is said is how far it is ahead of the true time."""

    def setUp(self) -> None:
        self.node = Node(Identity(bytes(32)), Config(), 0, None, Entropy(bytes(32)))
        self.pass_to(0)

    def pass_to(self, second: int) -> None:
        self.node.begin(second * 1_000)

    def true(self) -> int:
        return UNIX + self.node.now // 1_000

    def says(self, number: int, ahead: int | None, name: str | None = None) -> int | None:
        """A neighbour greets, over a link that comes up for it if need be; then how far the node is ahead."""
        if number not in self.node.links:
            self.node.up(number, Identity(H((name or str(number)).encode())).pk, link.MAX_FRAME, dialed=False)
        unix = None if ahead is None else self.true() + ahead
        self.assertTrue(self.node.datagram(number, link.encode(link.Hello(link.LEAF, link.MAX_FRAME, unix))))
        self.node.finish()
        return self.ahead()

    def ahead(self) -> int | None:
        return None if self.node.unix is None else self.node.unix - self.true()

    def test_one_or_two_do_not_move_the_first_that_was_said(self) -> None:
        self.assertEqual([self.says(1, 50), self.says(2, 10), self.says(1, 20), self.says(2, 30)], [50] * 4)

    def test_from_three_on_the_median_counts(self) -> None:
        self.says(1, 86_400)
        self.says(2, 10)
        self.assertEqual(self.says(3, 30), 30)
        self.assertEqual(self.says(4, 20), 20)  # of 20 and 30 the earlier
        self.assertEqual(self.says(5, 40), 30)
        self.assertEqual(self.says(1, 0), 20)  # what it said last

    def test_what_was_said_goes_on_with_time(self) -> None:
        for number, ahead in ((1, 5), (2, 7)):
            self.says(number, ahead)
            self.pass_to(100 * number)
        self.assertEqual(self.says(3, 9), 7)
        self.pass_to(3_600)
        self.assertEqual(self.ahead(), 7)

    def test_a_greeting_without_time_takes_none_back(self) -> None:
        for number, ahead in ((1, 5), (2, 7), (3, 9)):
            self.says(number, ahead)
        self.says(1, None)
        self.assertEqual(self.says(4, 11), 7)

    def test_who_has_gone_counts_no_more_once_another_speaks(self) -> None:
        for number in range(1, 6):
            self.says(number, 10 * number)
        self.node.down(1)
        self.node.down(2)
        self.assertEqual(self.ahead(), 30)
        self.assertEqual(self.says(3, 31), 40)
        self.node.down(3)
        self.assertEqual(self.says(4, 99), 40)  # two are no majority

    def test_a_neighbour_counts_once_by_its_oldest_link_that_said_any(self) -> None:
        self.assertIsNone(self.says(1, None, "twin"))
        self.says(2, 10, "twin")
        self.says(3, 20, "twin")
        self.assertEqual(self.says(4, 30), 10)
        self.assertEqual(self.says(5, 5), 10)
        self.says(3, 1, "twin")
        self.assertEqual(self.ahead(), 10)
        self.assertEqual(self.says(1, 29, "twin"), 29)

    def test_newcomers_cannot_outvote_fifteen(self) -> None:
        for number in range(15):
            self.says(number, 10)
        for number in range(15, 60):
            self.assertEqual(self.says(number, 1_000), 10)
        for number in range(8):
            self.node.down(number)
        self.assertEqual(self.says(60, 1_000), 1_000)

    def test_ten_minutes_after_the_first_median_it_moves_slowly(self) -> None:
        for number in (1, 2, 3):
            self.says(number, 0)
        self.pass_to(599)
        self.says(1, -5_000)
        self.assertEqual(self.says(2, -5_000), -5_000)
        self.pass_to(599 + 160)
        self.says(1, 0)
        self.assertEqual(self.says(2, 0), -4_990)
        self.assertEqual(self.says(3, 0), -4_990)  # nothing has passed since
        self.pass_to(599 + 160 + 1_600)
        self.assertEqual(self.ahead(), -4_990)  # time alone moves nothing
        self.assertEqual(self.says(3, 0), -4_890)
        self.says(1, -9_000)
        self.pass_to(599 + 160 + 1_600 + 320)
        self.assertEqual(self.says(2, -9_000), -4_910)

    def test_behind_the_last_second_there_is_no_time(self) -> None:
        self.says(1, LAST_SECOND - UNIX)
        with self.assertRaises(Refused):
            self.node.send(Identity(H(b"1")).pk, b"", None, 2)  # no u32 holds its end
        self.pass_to(1)
        self.assertIsNone(self.ahead())
        self.assertEqual(self.says(2, 3), 3)

    def test_a_clock_of_its_own_ends_it(self) -> None:
        for number in (1, 2, 3):
            self.says(number, 50)
        self.node.clock(self.true() + 1)
        self.assertEqual([self.says(number, 70) for number in (1, 2, 3, 4)], [1] * 4)


class Windows(unittest.TestCase):
    def reason(self, w: ReceiveWindow, n: int) -> Reason | None:
        try:
            self.assertEqual(w.locate(n & 0xFFFF), n)
        except Drop as drop:
            return drop.reason
        return None

    def test_epochs(self) -> None:
        w = ReceiveWindow(b"k" * 32, 2)
        for n in range(63):
            w.accept(n, 0)
        self.assertEqual((w.newest, w.top), (0, 62))
        w.accept(63, 0)
        self.assertEqual((w.newest, sorted(w.keys), w.complete), (1, [1], {0}))
        self.assertEqual(w.keys[1], REKEY(b"k" * 32))
        self.assertEqual(self.reason(w, 5), Reason.REPLAY)
        self.assertIsNone(self.reason(w, (1 + 16) * 64 + 63))
        self.assertEqual(self.reason(w, (1 + 17) * 64), Reason.TOO_FAR_AHEAD)
        w.key(100 * 1)  # in epoch 1
        w.accept(5 * 64, 1_000)
        self.assertEqual(sorted(w.keys), [2, 3, 4, 5])  # newest, previous and two parked
        self.assertEqual(self.reason(w, 64), Reason.TOO_OLD)
        self.assertIsNone(self.reason(w, 2 * 64))
        w.sweep(1_000 + 24 * 3_600_000)
        self.assertEqual(sorted(w.keys), [5])
        with self.assertRaises(Replayed):
            w.locate(5 * 64)

    def test_far_behind(self) -> None:
        w = ReceiveWindow(b"k" * 32, 16)
        for n in range(0, 600 * 64):
            w.accept(n, 0)
        self.assertEqual(w.newest, 600)
        self.assertEqual(self.reason(w, (600 - 511) * 64), Reason.REPLAY)
        self.assertEqual(self.reason(w, (600 - 512) * 64), Reason.TOO_OLD)
        self.assertLess(len(w.complete) + len(w.bits), 600)


if __name__ == "__main__":
    unittest.main()
