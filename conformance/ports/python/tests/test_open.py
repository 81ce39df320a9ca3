"""Nodes of the open network among themselves: they find each other, hear what is said, and reach whom they never met."""

from __future__ import annotations

import unittest

from network import Host, Net

from tom.memory import Open

GOSSIP = 17


class Dialling(Net):
    """A network whose drivers dial whom they are told to."""

    def __init__(self, count: int) -> None:
        super().__init__()
        for n in range(count):
            host = self.host(f"open {n}", "full", open=Open(3, 8, service=3))
            host.step("candidates", candidates=[{"ip": f"198.51.{n}.1", "port": 4_711}])
        for host in self.hosts[1:]:
            self.join(host, self.hosts[0])

    def pass_time(self, seconds: int) -> None:
        for _ in range(seconds):
            self.run(1_000)
            for host in self.hosts:
                dials, host.dials = host.dials, []
                for dial in dials:
                    self.join(host, next(it for it in self.hosts if it.pk == dial["pk"]))

    def gossips(self) -> int:
        return sum(data[0] == GOSSIP for _, _, data in self.sent)


class Company(unittest.TestCase):
    def test_everybody_hears_it_once_and_a_tree_is_left(self) -> None:
        net = Dialling(8)
        net.pass_time(20)
        counts = []
        for n in range(4):
            net.sent.clear()
            net.hosts[n].step("say", payload=f"word {n}".encode().hex())
            net.run(2_000)
            counts.append(net.gossips())
            for host in net.hosts:
                self.assertEqual(host.heard.count(f"word {n}"), host is not net.hosts[n], host.name)
        self.assertLessEqual(counts[-1], counts[0])
        self.assertLessEqual(counts[-1], 9, "about one copy a node")

    def test_whoever_was_never_met_is_reached(self) -> None:
        net = Dialling(10)
        net.pass_time(40)
        pairs = [(a, b) for a in net.hosts for b in net.hosts if a is not b and not linked(a, b)]
        self.assertTrue(pairs, "a handful of links each")
        a, b = pairs[0]
        a.send(b, "found you")
        net.pass_time(10)
        self.assertEqual(b.texts(), ["found you"])


def linked(a: Host, b: Host) -> bool:
    return any(other is b for other, _ in a.links.values())


if __name__ == "__main__":
    unittest.main()
