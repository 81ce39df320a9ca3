"""The rules of a gateway for sleepers that the conformance cases do not reach."""

from __future__ import annotations

import unittest

import helpers  # noqa: F401
from network import UNIX

from tom import link
from tom.conventions import HMAC, HOUR, le
from tom.identity import Identity, x_pk_of
from tom.radio import marks, rejoin, wire
from tom.radio.medium import Lora, Settings
from tom.radio.mesh import Down, Mesh

SENSOR, RELAY = Identity(bytes([1]) * 32), b"\xaa\xaa"


def data(number: int) -> bytes:
    return bytes([wire.DATA, 0x22, 8]) + le(UNIX + 7_200, 4) + SENSOR.handle + b"sid!" + le(number, 2) + bytes([number]) * 25


class AGateway(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0
        self.mesh = Mesh(Identity(bytes(32)), Settings(Lora(7), 222, relay=True, gateway=True), bytes(32), 0)
        self.mesh.clock(0, UNIX)
        self.sent(wire.BEACON)

    def sent(self, tag: int) -> list[tuple[bytes, bytes]]:
        """The records with this tag that leave in a minute, each after its `to`."""
        found, start = [], self.now
        self.now += 60_000
        for now in range(start, self.now, 50):
            self.mesh.tick(now)
            if packet := self.mesh.air.poll_packet(now):
                _, to, records = wire.split(packet)
                found += [(to, it) for it in records if it[0] == tag]
        return found

    def receive(self, *records: bytes) -> None:
        self.assertIsNone(self.mesh.receive(self.now, wire.joined(RELAY, self.mesh.name, list(records)), 0))

    def rejoins(self, who: Identity = SENSOR, flags: int = 1, behind: int = 0) -> None:
        me, unix = self.mesh.me, UNIX + self.now // 1_000 - behind
        mac = rejoin.mac_of(HMAC(who.agree(x_pk_of(me.pk)), b"tom-guest" + who.pk + me.pk), wire.REJOIN, unix, flags, bytes(8))
        item = bytes([wire.REJOIN, 0, 8]) + le(unix, 4) + me.handle + who.pk + bytes([flags]) + bytes(8) + mac
        self.receive(item, marks.AWAKE + wire.short_name(who.handle))

    def give(self, number: int) -> None:
        self.mesh.transmit(self.now, self.mesh.link, link.encode(link.EnvelopeFrame(data(number))))

    def test_keeps_two_shares_and_hands_over_its_own_first(self) -> None:
        self.rejoins()
        self.sent(wire.TIME)
        self.receive(data(99))
        for number in range(10):
            self.give(number)
        self.assertEqual(self.sent(wire.DATA), [])
        self.assertEqual(len(self.mesh.mailbox.all), 1 + 8)
        for number in range(2):
            self.rejoins()
            self.assertEqual(self.sent(wire.DATA), [(RELAY, data(number))] * 3)

    def test_floods_the_third_unasked_copy_and_pauses(self) -> None:
        self.rejoins(flags=0)
        self.sent(wire.TIME)
        for expected in ([RELAY], [RELAY], [wire.ALL], [], [], [wire.ALL]):
            self.give(0)
            self.assertEqual([to for to, _ in self.sent(wire.DATA)], expected)

    def test_keeps_more_guests_than_links(self) -> None:
        for number in range(1, 34):
            self.rejoins(Identity(bytes([number]) * 32))
        self.assertEqual(len(self.mesh.guests.all), 33)
        self.assertEqual([it.link for it in self.mesh.inputs if isinstance(it, Down)], [2, 3])

    def test_drops_a_stale_answer_and_its_got(self) -> None:
        self.rejoins()
        self.now += self.mesh.settings.round_trip
        self.mesh.tick(self.now)
        self.assertIsNone(self.mesh.air.poll_packet(self.now))

    def test_corrects_only_wrong_clocks_when_overloaded(self) -> None:
        self.mesh.air.duty.spend(self.now, HOUR // 4)
        for behind, times in ((30, 0), (31, 1)):
            self.rejoins(behind=behind)
            self.assertEqual(len(self.sent(wire.TIME)), times)


if __name__ == "__main__":
    unittest.main()
