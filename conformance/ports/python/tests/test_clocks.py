"""A clock that is wrong, and what was accepted under it (CON-15 to CON-17)."""

from __future__ import annotations

import unittest

from network import UNIX, Net
from test_rules import Scripted
from tom import link
from tom.drops import Reason as R
from tom.entropy import Entropy
from tom.envelope import parse
from tom.identity import Identity
from tom.memory import FULL, Config
from tom.node import Node
from tom.outputs import Transmit
from tom.walltime import OUTVOTED


def clock_says(ahead: int, outvoted: bool = False) -> int:
    """The features of a node whose clock is so many seconds ahead of its time."""
    return round(ahead / 256) % 2**24 << 8 | (OUTVOTED if outvoted else 0)


class Votes(unittest.TestCase):
    """Times are in seconds ahead of the true one. The node's own clock is an hour ahead."""

    def setUp(self) -> None:
        self.node = Node(Identity(bytes(32)), Config(FULL), 0, UNIX + 3_600, Entropy(bytes(32)))
        self.said: list[link.Hello] = []

    def pass_to(self, second: int) -> None:
        self.node.begin(second * 1_000)

    def up(self, *numbers: int, dialed: bool = False, name: int | None = None) -> None:
        for number in numbers:
            self.node.up(number, Identity(bytes([name or number]) * 32).pk, link.MAX_FRAME, dialed)

    def says(self, number: int, ahead: int, features: int = 0, profile: int = link.FULL_NODE) -> int:
        """A neighbour greets; then how far the node is ahead."""
        hello = link.Hello(profile, link.MAX_FRAME, UNIX + self.node.now // 1_000 + ahead, features)
        self.node.datagram(number, link.encode(hello))
        return self.ahead()

    def ahead(self) -> int:
        self.said = []
        for out in self.node.finish():
            if isinstance(out, Transmit) and out.data[0] == link.HELLO:
                hello = link.parse(link.HELLO, out.data[3:])
                assert isinstance(hello, link.Hello)
                self.said.append(hello)
        assert self.node.unix is not None
        return self.node.unix - UNIX - self.node.now // 1_000

    def test_one_neighbour_is_believed_by_who_dialled(self) -> None:
        self.up(1)
        self.assertEqual(self.says(1, 0), 3_600)
        self.up(2, dialed=True, name=1)
        self.assertEqual(self.says(2, 0), 3_600)  # it dialled, too
        self.node.down(1)
        self.assertEqual(self.says(2, 0), 0)
        self.assertEqual([hello.features for hello in self.said], [clock_says(3_600)])  # told, but not outvoted
        self.assertEqual(self.says(2, -5_000), -5_000)

    def test_who_forwards_nothing_is_not_asked(self) -> None:
        self.up(1, 2, dialed=True)
        for number in (1, 2):
            self.assertEqual(self.says(number, 0, profile=link.LEAF), 3_600)

    # Covers: CON-23
    def test_half_of_skew_is_no_contradiction(self) -> None:
        self.up(1, dialed=True)
        self.assertEqual([self.says(1, 3_600 - 150), self.says(1, 3_600 - 151)], [3_600, 3_449])
        self.assertEqual(self.says(1, 3_600 - 150), 3_600)

    def test_two_that_agree_outvote_it(self) -> None:
        self.up(1, 2, 3)
        self.says(1, 0)
        self.assertEqual(self.says(2, 100), 0)
        self.assertEqual([hello.features for hello in self.said], [clock_says(3_600, True)] * 3)
        self.assertEqual(self.says(3, 9_000), 0)

    def test_clocks_are_counted_and_not_what_nodes_go_by(self) -> None:
        """Two that go by a wrong time have clocks that show another one."""
        self.up(1, 2)
        self.says(1, 0, clock_says(3_600, True))
        self.assertEqual(self.says(2, 0, clock_says(3_600, True)), 3_600)

    def test_the_outvoted_count_half(self) -> None:
        """Two seeds that were put right do not keep others wrong."""
        self.up(1, 2, 3)
        self.says(1, 0)
        self.assertEqual(self.says(2, 0), 0)
        self.assertEqual(self.says(3, 0, clock_says(3_600, True)), 0)
        self.assertEqual(self.says(3, 3_600), 3_600)

    def test_as_many_on_both_sides(self) -> None:
        """Its own clock stands, or else the one near which most go."""
        self.up(1, 2)
        self.says(1, 0)
        self.assertEqual(self.says(2, 9_000), 3_600)
        self.assertEqual(self.says(2, 0, clock_says(9_216)), 0)

    def test_eight_steps_at_once(self) -> None:
        self.up(1, dialed=True)
        self.assertEqual([self.says(1, -1_000 * n) for n in range(10)], [-1_000 * min(n, 7) for n in range(10)])
        self.pass_to(8)
        self.assertEqual(self.says(1, -9_000), -9_000)

    def test_a_correction_lasts_until_the_clock_is_set(self) -> None:
        self.up(1, dialed=True)
        self.says(1, 0)
        self.node.down(1)
        for ahead, then in ((3_600, 0), (3_650, 50), (3_750, 3_750)):
            self.node.clock(UNIX + ahead)
            self.assertEqual(self.ahead(), then)

    def test_greeted_again_at_each_clock(self) -> None:
        """For ten minutes after a step."""
        self.up(1, 2)
        self.node.finish()
        for second, unix, hellos in ((0, 3_600, 0), (1, 7_200, 2), (600, 7_200, 2), (601, 7_200, 0)):
            self.pass_to(second)
            self.node.clock(UNIX + second + unix)
            self.ahead()
            self.assertEqual(len(self.said), hellos, second)


class Ends(Scripted):
    profile = "full"

    # Covers: CON-24
    def test_what_was_accepted_lives_as_long_as_it_was_to(self) -> None:
        message = self.n.step("send", to=self.p.pk.hex(), payload="aa", lifetime=600_000, **{"class": 2})["message"]
        for later in (-172_800, 172_800):
            self.out.clear()
            self.note(self.n.step("clock", unix=self.net.unix() + later))
            self.tick(0)
            (sealed,) = self.envelopes()
            self.assertEqual((sealed.expiry, sealed.attempt), (self.net.unix() + later + 600, 0))
        self.net.run(890_000)
        self.assertEqual(self.n.states[message], ["sent"])
        self.net.run(20_000)
        self.assertEqual(self.n.states[message], ["sent", "expired"])

    def test_none_lives_longer_than_any_may(self) -> None:
        self.n.step("send", to=self.p.pk.hex(), payload="aa", lifetime=None, **{"class": 2})
        self.net.now += 900
        self.note(self.n.step("clock", unix=UNIX + 7_200))
        self.tick(0)
        self.assertEqual(self.envelopes()[-1].expiry, UNIX + 7_200 + 86_400 - 300)

    def test_nothing_is_opened_again(self) -> None:
        """SES-7: not by a clock that goes on and back."""
        raw = self.seal().env.raw
        self.give(raw)
        for ahead in (172_800, 0):
            self.n.step("clock", unix=self.net.unix() + ahead)
        self.assertEqual(self.give(raw), [R.ALREADY_OPENED])


class Restarts(unittest.TestCase):
    def test_a_session_is_as_old_as_it_was(self) -> None:
        net = Net()
        a, b = (net.host(name, "full", durable=True) for name in "ab")
        net.join(a, b)
        a.send(b)
        net.run(1_000)
        for host in (a, b):
            host.step("clock", unix=net.unix() + 172_800)
        net.unix = lambda: UNIX + 172_800 + net.now // 1_000  # type: ignore[method-assign]
        net.run(1_000)
        for host in (a, b):
            host.restart()
        net.join(a, b)
        a.send(b)
        net.run(1_000)
        self.assertEqual([it["session"] for it in b.delivered], [False, True])

    def test_what_was_opened_before_a_step_stays_opened(self) -> None:
        net = Net()
        a, b = net.host("a", "full"), net.host("b", "full", durable=True)
        net.join(a, b)
        a.send(b, lifetime=60_000)
        net.run(1_000)
        sealed = next(data for name, _, data in net.sent if name == "a" and data[0] == link.ENVELOPE)
        self.assertEqual(parse(sealed[5:]).attempt, 0)
        b.step("clock", unix=net.unix() + 172_800)
        b.step("clock", unix=net.unix())
        net.run(1_000)
        for _ in range(2):
            b.restart()
            net.join(a, b)
            b.step("datagram", link=next(iter(b.links)), bytes=sealed.hex())
            self.assertEqual((b.drops[-1], len(b.delivered)), (R.ALREADY_OPENED, 1))


if __name__ == "__main__":
    unittest.main()
