"""Messages for those who are away."""

from __future__ import annotations

import unittest
from collections import Counter
from dataclasses import replace

from medium import Medium, Station
from network import UNIX
from test_company import PEOPLE, Played

from tom import custody, envelope, handshake, link, tuning
from tom.content import SealPayload, Traits
from tom.custody import NOT_HERE, Check, Store, Stored
from tom.drops import Reason
from tom.envelope import AckBody, Envelope
from tom.handshake import Sealed
from tom.identity import Identity
from tom.memory import FULL, Config, Open


class Away(unittest.TestCase):
    def setUp(self) -> None:
        self.medium = Medium()
        config = Config(FULL, durable=True, most=1_200, open=Open(3, 8, custody=512, prekeys=True))
        self.all = [self.medium.add(config) for _ in range(8)]
        for station in self.all[1:]:
            station.join(self.all[0])
        self.medium.run(20_000)
        self.a, self.b = self.all[3], self.all[6]

    def kept(self) -> list[Station]:
        return [s for s in self.all if not s.away and s.driver.node.company.absent.keeping.kept]  # type: ignore[union-attr]

    def keys(self) -> set[int]:
        """Which of its recipient's keys is needed to open what is kept."""
        kept = [it for s in self.kept() for it in s.driver.node.company.absent.keeping.kept.values()]  # type: ignore[union-attr]
        return {it.env.body.kid for it in kept}  # type: ignore[union-attr]

    def come_back(self, station: Station) -> None:
        station.away = False
        station.start()
        station.join(self.all[0])

    def test_whoever_comes_back_gets_it_though_its_sender_has_gone(self) -> None:
        self.b.away = True
        id_ = self.a.send(self.b, "while you were out")
        self.medium.run(4_000)
        self.assertEqual(self.kept(), [])
        self.medium.run(20_000)
        self.assertGreaterEqual(self.a.holders[id_], 2, "it does not hear from all")
        self.assertGreaterEqual(len(self.kept()), 3)
        self.assertNotEqual(self.a.states[id_], "delivered")
        self.assertEqual(self.keys(), {1}, "a prekey, which its recipient finds on its disk")
        self.a.away = True
        self.medium.run(700_000)
        self.come_back(self.b)
        self.medium.run(30_000)
        self.assertEqual(self.b.got, ["while you were out"])
        self.medium.run(20_000)
        self.assertEqual((self.kept(), self.b.got), ([], ["while you were out"]))

    def test_clocks_that_are_set(self) -> None:
        """CON-16: what was kept until its old end is kept until its new one."""
        self.b.away = True
        self.a.send(self.b, "from another day")
        self.medium.run(20_000)
        self.assertTrue(self.kept())
        self.medium.at = replace(self.medium.at, unix_ms=self.medium.at.unix_ms + 3 * 86_400_000)
        self.medium.run(180_000)
        self.assertTrue(self.kept())
        self.come_back(self.b)
        self.medium.run(120_000)
        self.assertEqual((self.b.got, self.kept()), (["from another day"], []))

    def test_many_who_are_away(self) -> None:
        """Each has a round of its own."""
        ids = [self.a.driver.send(self.medium.at, PEOPLE[n].pk, b"hello", None, 2) for n in range(17)]
        self.medium.run(20_000)
        self.assertGreaterEqual(min(self.a.holders.get(id_, 0) for id_ in ids), 2, "it does not hear from all")
        kept = Counter(ref for s in self.kept() for ref in s.driver.node.company.absent.keeping.kept)  # type: ignore[union-attr]
        self.assertEqual(len(kept), len(ids))
        self.assertGreaterEqual(min(kept.values()), 3)

    def test_the_sender_tells_the_holders_of_a_proof_that_reached_it_alone(self) -> None:
        self.b.away = True
        id_ = self.a.send(self.b, "late")
        self.medium.run(20_000)
        self.assertTrue(self.kept())
        self.b.away = False  # as if it had been asleep: its links are still there
        self.medium.run(60_000)
        self.assertEqual((self.a.states[id_], self.b.got, self.kept()), ("delivered", ["late"], []))


def seal(to: Identity, n: int = 0, size: int = 5, expiry: int = UNIX + 3_600, prove: bool = True, by: int = 0) -> Sealed:
    """One that somebody wants to be kept."""
    payload = SealPayload(PEOPLE[by].sign_bit, None, Traits(False, 128, 1_200), b"\x81" + bytes(size))
    return handshake.seal(PEOPLE[by], to.pk, n.to_bytes(31, "big") + b"\1", payload, expiry=expiry, prove=prove)


class Holder(unittest.TestCase):
    """One node that keeps what others bring."""

    recipient = PEOPLE[40]

    def setUp(self) -> None:
        self.node = Played(wanted=1, room=16)
        self.node.neighbour(1, PEOPLE[0])
        self.node.neighbour(2, PEOPLE[1])
        self.node.said.clear()

    def store(self, sealed: Sealed, number: int = 1, nonce: int = 7) -> bool:
        self.node.hear(number, Store(nonce, sealed.env.raw))
        [(to, stored)] = self.node.take(Stored)
        self.assertEqual((to, stored.nonce, stored.ref), (number, nonce, sealed.env.ref))
        self.assertIn(stored.proof, (NOT_HERE, proof_of(nonce, sealed)))
        return bool(stored.proof != NOT_HERE)

    def ack(self, sealed: Sealed, number: int, secret: bytes | None = None) -> None:
        body = AckBody(((sealed.env.ref, secret or sealed.ack_secret),))
        self.node.hear(number, link.EnvelopeFrame(envelope.encode(Envelope(body, sealed.env.expiry))))

    def copies(self) -> list[tuple[int, bytes]]:
        return [(number, frame.envelope) for number, frame in self.node.take(link.EnvelopeFrame)]

    def test_the_proof_is_of_this_question_and_of_all_bytes_but_the_path(self) -> None:
        """CUS-5."""
        sealed = seal(self.recipient)
        for nonce, raw in ((1, sealed.env.raw), (2, envelope.with_path(sealed.env.raw, 3, 2))):
            self.node.hear(1, Store(nonce, raw))
            [(_, stored)] = self.node.take(Stored)
            self.assertEqual(stored.proof, custody.proof_of(nonce, envelope.with_path(raw, 0, 0)))

    def test_places_change_with_the_day_of_the_end(self) -> None:
        """CUS-1."""
        handle, day = self.recipient.handle, 86_400 * 20_000
        places = [custody.place_of(handle, at) for at in (day - 1, day, day + 86_399, day + 86_400)]
        self.assertEqual((len(set(places)), places[1] == places[2]), (3, True))

    def test_what_is_kept(self) -> None:
        """CUS-6."""
        self.assertTrue(self.store(seal(self.recipient)))
        for other in (
            seal(self.node.me),
            seal(self.recipient, prove=False),
            seal(self.recipient, expiry=UNIX - 2),
            seal(self.recipient, expiry=UNIX + 90_000),
        ):
            self.assertFalse(self.store(other))

    def test_frames(self) -> None:
        """CUS-2."""
        for ftype, body, drop in (
            (21, bytes(4), Reason.TRUNCATED),
            (21, bytes(5), Reason.BAD_COUNT),
            (21, bytes(4) + b"\x11" + bytes(17 * 8), Reason.BAD_COUNT),
            (21, bytes(4) + b"\1" + bytes(9), Reason.BAD_LENGTH),
            (22, bytes(4), Reason.TRUNCATED),
            (23, bytes(20), Reason.RECEIPT_UNKNOWN),
        ):
            self.node.step("datagram", link=1, bytes=(bytes([ftype, len(body), 0]) + body).hex())
            self.assertEqual(self.node.host.drops[-1:], [drop])
        without = Played()
        without.neighbour(1, PEOPLE[0])
        without.hear(1, Check(1, (bytes(8),)))
        self.assertEqual(without.host.drops[-1:], [Reason.UNKNOWN_FRAME])

    def test_checks(self) -> None:
        sealed = seal(self.recipient)
        self.store(sealed)
        self.node.hear(2, Check(9, (sealed.env.ref, bytes(8))))
        proofs = {it.ref: it.proof for _, it in self.node.take(Stored)}
        self.assertEqual(proofs, {sealed.env.ref: proof_of(9, sealed), bytes(8): NOT_HERE})

    def test_the_recipient_gets_it_until_it_proves_it(self) -> None:
        """CUS-7, CUS-8."""
        sealed = seal(self.recipient)
        self.store(sealed)
        self.node.run(60)
        self.assertEqual(self.copies(), [])
        self.node.up(3, self.recipient, greets=False)
        self.assertEqual(self.copies(), [])
        begun = self.node.net.now
        self.node.hear(3, link.Hello(3, 65_538, None, 1))
        self.node.run(31)
        left = [at - begun for at, _, frame in self.node.said if isinstance(frame, link.EnvelopeFrame)]
        self.assertEqual(left, [0, 2_000, 6_000, 14_000, 30_000])
        copies = [(3, envelope.with_path(sealed.env.raw, n, 8)) for n in range(5)]
        self.assertEqual(self.copies(), copies)
        self.ack(sealed, 3, bytes(16))
        self.assertEqual(self.node.host.drops[-1:], [Reason.BAD_PROOF])
        self.ack(sealed, 3)
        self.node.said.clear()
        self.node.run(600)
        self.assertNotIn(3, [number for number, _ in self.copies()])
        for ask in (Check(1, (sealed.env.ref,)), Store(2, sealed.env.raw)):
            self.node.hear(2, ask)
            [(number, raw)] = self.copies()
            body = envelope.parse(raw).body
            self.assertEqual((number, body), (2, AckBody(((sealed.env.ref, sealed.ack_secret),))))

    def test_a_recall_keeps_its_mark(self) -> None:
        """CUS-23, also after a restart."""
        self.node = Played(wanted=1, room=16, durable=True)
        self.node.neighbour(1, PEOPLE[0])
        self.node.said.clear()
        sealed = seal(self.recipient)
        self.assertTrue(self.store(sealed))
        mark = bytes(255 - byte for byte in sealed.env.ref)
        recall = AckBody(((mark, sealed.ack_secret), (sealed.env.ref, sealed.ack_secret)))
        self.node.hear(1, link.EnvelopeFrame(envelope.encode(Envelope(recall, sealed.env.expiry))))
        self.node.net.run(100)  # the disk has it
        self.node.host.restart()
        self.node.neighbour(2, PEOPLE[0])
        self.node.said.clear()
        self.node.hear(2, Check(1, (sealed.env.ref,)))
        self.assertEqual([envelope.parse(raw).body for _, raw in self.copies()], [recall])

    def test_it_ends_to_the_second(self) -> None:
        """CUS-11."""
        self.store(seal(self.recipient, expiry=UNIX + 100))
        absent = self.node.host.port.node.company.absent  # type: ignore[union-attr]
        assert absent is not None
        self.node.run(98)
        self.assertEqual(len(absent.keeping.kept), 1)
        self.node.run(1)
        self.assertEqual(len(absent.keeping.kept), 0)

    def test_a_payer_uses_all_free_room_and_then_loses_its_newest(self) -> None:
        """CUS-10, CUS-17."""
        first = [seal(PEOPLE[41], n) for n in range(17)]
        self.assertEqual([self.store(it) for it in first], 16 * [True] + [False])
        self.assertEqual([self.store(seal(PEOPLE[50], 100 + n), 2) for n in range(9)], 8 * [True] + [False])
        self.node.hear(2, Check(1, tuple(it.env.ref for it in first[:16])))
        self.assertEqual([it.proof != NOT_HERE for _, it in self.node.take(Stored)], 8 * [True] + 8 * [False])

    def test_nobody_is_kept_more_for_than_its_share(self) -> None:
        node = Played(wanted=1, room=8 * 100)
        node.neighbour(1, PEOPLE[0])
        node.said.clear()
        self.node = node
        big = [seal(self.recipient, n, size=1_000) for n in range(60)]
        size = len(big[0].env.raw)
        taken = [self.store(it) for it in big]
        self.assertEqual(taken.index(False), tuning.PLACE_QUOTA.short_bytes // size)
        self.assertTrue(self.store(seal(PEOPLE[41], 100)))

    def test_it_is_taken_from_a_stranger_however_many_nodes_are_nearer(self) -> None:
        """CUS-6."""
        self.node.know(1, PEOPLE[2:40])
        self.node.up(9, PEOPLE[2])
        self.assertTrue(self.store(seal(self.recipient), 9))

    def test_a_restart(self) -> None:
        """Record kind 5: what was kept is there, and so is the proof of what was proven."""
        self.node = Played(wanted=1, room=16, durable=True)
        self.node.neighbour(1, PEOPLE[0])
        self.node.said.clear()
        here, gone = seal(self.recipient, 1), seal(self.recipient, 2)
        self.assertEqual((self.store(here), self.store(gone)), (True, True))
        self.ack(gone, 1)
        self.node.net.run(100)  # the disk has it
        self.node.host.restart()
        self.node.neighbour(2, PEOPLE[0])
        self.node.said.clear()
        self.node.hear(2, Check(1, (here.env.ref, gone.env.ref)))
        said, self.node.said = self.node.said, []
        self.assertIn((2, Stored(1, here.env.ref, proof_of(1, here))), [it[1:] for it in said])
        [ack] = [envelope.parse(frame.envelope).body for _, _, frame in said if isinstance(frame, link.EnvelopeFrame)]
        self.assertEqual(ack, AckBody(((gone.env.ref, gone.ack_secret),)))


def proof_of(nonce: int, sealed: Sealed) -> bytes:
    return custody.proof_of(nonce, envelope.with_path(sealed.env.raw, 0, 0))


if __name__ == "__main__":
    unittest.main()
