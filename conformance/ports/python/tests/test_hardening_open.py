"""What hardening asks of prekeys, holders and the driver."""

from __future__ import annotations

import secrets
import shutil
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from unittest.mock import Mock, patch

from network import UNIX
from test_company import PEOPLE, Played
from test_custody import seal

from net.clock import moment
from net.driver import Driver
from net.store import Store
from tom import envelope, handshake, link
from tom.beat import Beat, Prekey, sign_beat
from tom.conventions import LIFE
from tom.custody import NOT_HERE, Check, Store as Deposit, Stored
from tom.entropy import Fresh
from tom.envelope import NO_KEY, AckBody, Envelope, NackBody, SealBody
from tom.identity import x_public
from tom.memory import CAPACITIES, FULL, Config
from tom.overlay import Keep

OTHER, RECIPIENT = PEOPLE[0], PEOPLE[40]
PREKEY = Prekey(1, UNIX - 10, x_public(b"\7" * 32))


def frame_of(body: AckBody | NackBody, expiry: int) -> link.EnvelopeFrame:
    return link.EnvelopeFrame(envelope.encode(Envelope(body, expiry)))


class Prekeys(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Played(wanted=1, room=16, prekeys=True)
        self.node.neighbour(1, OTHER)
        self.tell(PREKEY, UNIX - 5)

    def tell(self, prekey: Prekey | None, time: int) -> None:
        self.node.hear(1, Keep(sign_beat(OTHER, Beat(OTHER.pk, time, 3, False, prekey=prekey))))

    def seals(self) -> list[Envelope]:
        return [envelope.parse(frame.envelope) for _, frame in self.node.take(link.EnvelopeFrame)]

    def send(self) -> list[Envelope]:
        self.node.step("send", to=OTHER.pk.hex(), payload="00", lifetime=3_600_000, **{"class": 2})
        return self.seals()

    def kid_of_next(self) -> int:
        [env] = self.send()
        assert isinstance(env.body, SealBody)
        return env.body.kid

    def test_no_key_sends_only_an_empty_pad_to_the_identity_key(self) -> None:
        """HRD-8 to HRD-10."""
        [refused] = self.send()
        self.node.hear(1, frame_of(NackBody(refused.ref, NO_KEY, 0), refused.expiry))
        [pad] = self.seals()
        payload = handshake.open_seal(OTHER, pad).payload()
        self.assertEqual(len(payload.content), 1)
        self.assertIsNotNone(payload.sid)
        self.assertEqual(self.send(), [])
        self.assertEqual(self.node.host.without, [])

    def test_a_peer_record_takes_it_away_and_brings_it_back(self) -> None:
        """HRD-12."""
        self.assertEqual(self.kid_of_next(), 1)
        self.tell(None, UNIX - 4)
        self.assertEqual(self.kid_of_next(), 0)
        self.tell(PREKEY, UNIX - 3)
        self.assertEqual(self.kid_of_next(), 1)


class Holder(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Played(wanted=1, room=16)
        self.node.neighbour(1, OTHER)
        self.node.neighbour(2, PEOPLE[1])
        self.sealed = seal(RECIPIENT)
        self.node.hear(1, Deposit(1, self.sealed.env.raw))

    def is_kept(self) -> bool:
        self.node.said.clear()
        self.node.hear(1, Check(2, (self.sealed.env.ref,)))
        [(_, stored)] = self.node.take(Stored)
        return bool(stored.proof != NOT_HERE)

    def test_no_key_counts_from_the_recipient_on_a_fast_link(self) -> None:
        """PRE-6."""
        nack = frame_of(NackBody(self.sealed.env.ref, NO_KEY, 0), self.sealed.env.expiry)
        self.node.hear(2, nack)
        self.assertTrue(self.is_kept())
        self.node.neighbour(3, RECIPIENT)
        self.node.step("speed", link=3, bytesPerSecond=100, roundTrip=1_000)
        self.node.hear(3, nack)
        self.assertTrue(self.is_kept())
        self.node.step("down", link=3)
        self.node.neighbour(4, RECIPIENT)
        self.node.hear(4, nack)
        self.assertFalse(self.is_kept())

    def test_a_clock_that_is_set_back_keeps_nothing_longer_than_a_day(self) -> None:
        """CUS-11."""
        self.node.step("down", link=1)
        self.node.step("down", link=2)
        self.node.step("clock", unix=UNIX - 3 * LIFE)
        for seconds, is_kept in ((LIFE - 10, True), (10, False)):
            self.node.net.now += 1_000 * seconds
            self.node.step("tick")
            self.node.up(1, OTHER, greets=False)
            self.node.hear(1, link.Hello(3, 65_538, None, 1))
            self.assertEqual(self.is_kept(), is_kept)
            self.node.step("down", link=1)

    def test_nobody_flushes_the_proofs_of_others(self) -> None:
        """CUS-18."""
        observed = {"ip": "203.0.113.9", "port": 4_711}  # another block, so another payer
        self.node.step("up", link=3, pk=PEOPLE[2].pk.hex(), maxFrame=65_538, dialed=False, observed=observed)
        self.node.hear(3, link.Hello(3, 65_538, None, 1))
        flood = [seal(RECIPIENT, n) for n in range(1, 9)]
        with patch.dict(CAPACITIES, proofs=4):
            for sealed in (self.sealed, *flood):
                if sealed is not self.sealed:
                    self.node.hear(3, Deposit(1, sealed.env.raw))
                self.node.hear(3, frame_of(AckBody(((sealed.env.ref, sealed.ack_secret),)), sealed.env.expiry))
        self.node.said.clear()
        self.node.hear(1, Check(2, (self.sealed.env.ref, flood[0].env.ref)))
        unknown = [stored.ref for _, stored in self.node.take(Stored)]
        self.assertEqual(unknown, [flood[0].env.ref])


class Drivers(unittest.TestCase):
    def test_two_copies_of_a_running_node_draw_differently(self) -> None:
        """ENT-5, for the id of a message and the first packet of a link."""
        at = moment()

        def draws(fresh: Fresh | None) -> tuple[bytes, bytes]:
            put = Mock(return_value=True)
            driver = Driver(OTHER, Config(FULL), bytes(32), at, Mock(), put, None, fresh)
            message = driver.send(at, RECIPIENT.pk, b"hello", None, 2)
            driver.keep(at, RECIPIENT.pk, ("127.0.0.1", 4_711))
            return message, put.call_args.args[1]

        self.assertEqual(draws(None), draws(None))
        one, two = draws(lambda: secrets.token_bytes(32)), draws(lambda: secrets.token_bytes(32))
        self.assertNotEqual(one[0], two[0])
        self.assertNotEqual(one[1], two[1])


class Stores(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.home, self.backup = Path(folder.name) / "home", Path(folder.name) / "backup"
        self.home.mkdir()

    def write(self, folder: Path) -> None:
        with closing(Store(folder / "records", OTHER.pk)) as store:
            self.assertTrue(store.write([]))

    def is_copy(self, folder: Path) -> bool:
        with closing(Store(folder / "records", OTHER.pk)) as store:
            return store.is_copy()

    def test_a_copy_is_one_until_it_is_written(self) -> None:
        self.assertFalse(self.is_copy(self.home))
        self.write(self.home)
        shutil.copytree(self.home, self.backup)
        self.assertFalse(self.is_copy(self.home))
        self.assertTrue(self.is_copy(self.backup))
        self.write(self.backup)
        self.assertFalse(self.is_copy(self.backup))

    def test_a_backup_that_is_put_back_in_place(self) -> None:
        self.write(self.home)
        shutil.copytree(self.home, self.backup)
        self.write(self.home)
        shutil.copytree(self.backup, self.home, dirs_exist_ok=True)
        self.assertTrue(self.is_copy(self.home))

    def test_a_file_from_before_stamps_is_no_copy(self) -> None:
        (self.home / "records").write_text(f'{{"format": "tom-records", "pk": "{OTHER.pk.hex()}", "records": []}}')
        self.assertFalse(self.is_copy(self.home))


if __name__ == "__main__":
    unittest.main()
