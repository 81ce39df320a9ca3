"""Prekeys: a node and its own, and what it seals to those of others."""

from __future__ import annotations

import unittest

from network import UNIX
from test_company import PEOPLE, Played

from tom import envelope, handshake, link
from tom.beat import EPOCH, Beat, Prekey, parse_beat, sign_beat
from tom.content import SealPayload, Traits
from tom.conventions import SKEW_IP
from tom.drops import Reason
from tom.envelope import Envelope, SealBody
from tom.handshake import Sealed
from tom.identity import x_public
from tom.overlay import Keep
from tom.prekeys import FRESH, LIFE

HOUR = 3_600
OTHER = PEOPLE[0]
SECRET = b"\7" * 32


class Own(unittest.TestCase):
    def begin(self, durable: bool = True, writes: bool = True) -> None:
        self.node = Played(wanted=1, room=16, durable=durable, prekeys=True)
        self.node.host.writes = writes
        self.node.neighbour(1, OTHER)

    def told(self) -> Prekey | None:
        """What its beat says when the disk has what it has to have."""
        self.node.net.run(2_000)
        found = self.node.find(1, self.node.me.handle)
        return parse_beat(found.beats[0]).prekey

    def seal(self, prekey: Prekey, n: int, unix: int = UNIX) -> Sealed:
        payload = SealPayload(OTHER.sign_bit, None, Traits(False, 128, 1_200), b"\x81hello")
        return handshake.seal(OTHER, self.node.me.pk, bytes([n]) * 32, payload, expiry=unix + HOUR, prekey=prekey)

    def opens(self, sealed: Sealed) -> bool:
        host = self.node.host
        host.delivered.clear()
        host.drops.clear()
        self.node.hear(1, link.EnvelopeFrame(sealed.env.raw))
        self.assertEqual(host.drops, [] if host.delivered else [Reason.UNKNOWN_KID])
        return bool(host.delivered)

    def test_it_is_told_when_its_record_is_durable(self) -> None:
        """PRE-2."""
        self.begin(writes=False)
        self.assertIsNone(self.told())
        self.node.host.writes = True
        self.node.run(10)
        told = self.told()
        assert told is not None
        self.assertEqual((told.kid, told.created), (1, UNIX + 1))

    def test_who_keeps_no_records_has_none(self) -> None:
        """PRE-1."""
        self.begin(durable=False)
        self.assertIsNone(self.told())

    def test_another_each_23_hours_and_each_for_48(self) -> None:
        """PRE-1, PRE-3."""
        self.begin()
        first = self.told()
        assert first is not None
        fresh, over = first.created + FRESH, first.created + LIFE
        self.node.step("clock", unix=fresh - 10)
        self.assertEqual(self.told(), first)
        self.node.step("clock", unix=fresh)
        self.node.run(EPOCH // 2)  # when the next beat is signed
        second = self.told()
        assert second is not None
        self.assertEqual(second.kid, 2)
        self.assertIn(second.created - fresh, range(EPOCH // 2 + 1))
        self.assertTrue(self.opens(self.seal(second, 1, fresh)))
        self.node.step("clock", unix=over - 1)
        self.assertTrue(self.opens(self.seal(first, 2, over)))
        self.node.run(1)
        self.assertFalse(self.opens(self.seal(first, 3, over)))
        self.assertTrue(self.opens(self.seal(second, 4, over)))

    def test_a_restart(self) -> None:
        """Record kind 6."""
        self.begin()
        told = self.told()
        assert told is not None
        self.node.host.restart()
        self.node.neighbour(1, OTHER)
        self.assertEqual(self.told(), told)
        self.assertTrue(self.opens(self.seal(told, 1)))


class OfOthers(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Played(wanted=1, room=16, prekeys=True)
        self.node.neighbour(1, OTHER)

    def tell(self, kid: int, created: int, time: int) -> None:
        """The other's beat, of this time."""
        prekey = Prekey(kid, created, x_public(SECRET))
        self.node.hear(1, Keep(sign_beat(OTHER, Beat(OTHER.pk, time, 3, False, prekey=prekey))))

    def sealed(self, lifetime: int = HOUR) -> Envelope:
        """What leaves for the other."""
        self.node.said.clear()
        self.node.step("send", to=OTHER.pk.hex(), payload="00", lifetime=1_000 * lifetime, **{"class": 2})
        return self.copies()[-1]

    def copies(self) -> list[Envelope]:
        return [envelope.parse(frame.envelope) for _, frame in self.node.take(link.EnvelopeFrame)]

    def kid(self, env: Envelope) -> int:
        assert isinstance(env.body, SealBody)
        handshake.open_seal(OTHER, env, SECRET if env.body.kid else None)
        return env.body.kid

    def test_the_newest_of_a_contact_counts(self) -> None:
        """PRE-4, PRE-5."""
        self.tell(3, UNIX - 10, UNIX - 5)
        self.assertEqual(self.kid(self.sealed()), 3, "also when it was told before anything was sent")
        for kid, created, time, used in (
            (4, UNIX - 5, UNIX - 4, 4),
            (5, UNIX - 6, UNIX - 3, 4),
            (0, UNIX - 3, UNIX - 2, 4),
            (6, UNIX, UNIX - 1, 4),
            (7, UNIX, UNIX, 7),
        ):
            self.tell(kid, created, time)
            self.assertEqual(self.kid(self.sealed()), used)

    # Covers: PRE-13
    def test_a_seal_that_has_not_left_is_sealed_again(self) -> None:
        self.node.step("blocked", link=1)
        self.node.step("send", to=OTHER.pk.hex(), payload="00", lifetime=1_000 * HOUR, **{"class": 2})
        self.tell(3, UNIX - 10, UNIX - 5)
        self.node.step("writable", link=1)
        self.assertEqual([self.kid(env) for env in self.copies()], [3])

    def test_it_has_to_live_longer_than_the_envelope(self) -> None:
        """PRE-5, PRE-7."""
        self.tell(1, UNIX - LIFE + HOUR + SKEW_IP + 10, UNIX)
        self.assertEqual([self.kid(self.sealed(HOUR + s)) for s in (7, 8, 9)], [1, 1, 0])
        self.assertEqual(self.node.host.without, [OTHER.pk.hex()])


if __name__ == "__main__":
    unittest.main()
