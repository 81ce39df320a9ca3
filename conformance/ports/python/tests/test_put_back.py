"""Records put back from a backup, and counters that are spent twice for it."""

from __future__ import annotations

import unittest

from network import Host, Net
from test_rules import Scripted
from tom import content, link, transport
from tom.content import Content
from tom.drops import Reason as R
from tom.envelope import NO_KEY, AckBody, NackBody


def text(body: bytes, asks: bool = True) -> bytes:
    return content.encode(Content(content.BYTES, asks, None, body))


class Counters(Scripted):
    def setUp(self) -> None:
        super().setUp()
        self.keys = self.session()
        self.n.takes = True

    def send(self, sealed: transport.SealedData) -> tuple[list[int], list[bytes], int]:
        """The drops, whom it acknowledged, and how often it had no key."""
        self.out.clear()
        drops = self.give(sealed.env.raw)
        self.net.run(10)
        bodies = [e.body for e in self.envelopes()]
        proofs = [ref for body in bodies if isinstance(body, AckBody) for ref, _ in body.proofs]
        return drops, proofs, sum(isinstance(body, NackBody) and body.code == NO_KEY for body in bodies)

    def test_a_counter_spent_twice(self) -> None:
        """DLV-18, SES-42: the second envelope is not acknowledged."""
        first, second = self.data(self.keys, 0, text(b"two")), self.data(self.keys, 0, text(b"three"))
        self.assertNotEqual(first.ack_secret, second.ack_secret)
        self.send(first)
        self.assertEqual(self.send(second), ([R.REPLAY], [], 1))
        self.assertEqual(self.frames(link.Taken), [])
        self.assertEqual(self.send(first), ([R.REPLAY], [first.env.ref], 0))
        self.assertEqual(self.n.texts()[1:], ["two"])

    def test_another_envelope_of_a_message(self) -> None:
        """DLV-30: its `ref` is not the message's id, and known all the same; so is that of a READ."""
        first = self.data(self.keys, 0, text(b"again"))
        self.send(first)
        again = self.data(self.keys, 1, content.encode(Content(content.BYTES, True, first.env.ref, b"again")))
        self.assertEqual(self.send(again), ([R.ALREADY_DELIVERED], [again.env.ref], 0))
        read = self.data(self.keys, 2, content.encode(Content(content.READ, True, None, bytes(8))))
        self.assertEqual(self.send(read), ([], [read.env.ref], 0))
        for sealed in (again, read):
            self.assertEqual(self.send(sealed), ([R.REPLAY], [sealed.env.ref], 0))

    def test_one_that_asks_for_no_ack(self) -> None:
        """CNT-4: none for its copies either, though it is known."""
        sealed = self.data(self.keys, 0, text(b"hush", asks=False))
        self.assertEqual(self.send(sealed), ([], [], 0))
        self.assertEqual(self.send(sealed), ([R.REPLAY], [], 0))

    def test_windows_that_are_far_apart(self) -> None:
        """SES-36, in both directions."""
        self.assertEqual(self.send(self.data(self.keys, 17 * 64, text(b"ahead"))), ([R.TOO_FAR_AHEAD], [], 1))
        for epoch in range(1, 6):  # a leaf keeps two that were left with gaps
            self.send(self.data(self.keys, epoch * 64, text(b"on")))
        self.assertEqual(self.send(self.data(self.keys, 1, text(b"behind"))), ([R.TOO_OLD], [], 1))


class PutBack(unittest.TestCase):
    def test_nothing_is_lost_and_nothing_proven_wrongly(self) -> None:
        """Either end goes on from a copy of its records that is older than the other's."""
        for old in ("a", "b"):
            with self.subTest(old):
                net = Net()
                hosts = {name: net.host(name, "full", durable=True) for name in ("a", "b")}
                a, b = hosts["a"], hosts["b"]
                net.join(a, b)
                self.exchange(net, a, b, "first")
                backup = hosts[old].backup()
                for text_ in ("second", "third"):
                    self.exchange(net, a, b, text_)
                hosts[old].restart(blob=backup)
                net.join(a, b)
                for text_ in ("fourth", "fifth"):
                    self.exchange(net, a, b, text_)
                self.assertEqual(b.texts(), ["first", "second", "third", "fourth", "fifth"])
                self.assertEqual(a.texts(), b.texts())

    def exchange(self, net: Net, a: Host, b: Host, text_: str) -> None:
        messages = [(a, a.send(b, text_)), (b, b.send(a, text_))]
        net.run(12_000)
        self.assertEqual([host.states[message][-1] for host, message in messages], ["delivered"] * 2)


if __name__ == "__main__":
    unittest.main()
