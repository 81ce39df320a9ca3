"""What survives a restart: records on a disk of any kind, the file of the command line, and a process that is killed."""

from __future__ import annotations

import stat
import tempfile
import unittest
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from medium import Medium, Station
from processes import PATIENCE, Processes

from net.clock import Gone, Moment
from net.store import Store
from tom.memory import FULL, Config, Open

DAY = 86_400_000
PK = b"\1" * 32
RECORDS = [[1, "00", {"made": 7}]]


class Disks(unittest.TestCase):
    """A driver and its storage."""

    def setUp(self) -> None:
        self.medium = Medium()
        config = Config(FULL, durable=True, most=1_200, open=Open(3, 8, custody=64, prekeys=True))
        self.a, self.b = self.medium.add(config), self.medium.add(config)
        self.a.join(self.b)
        self.medium.run(5_000)

    def restart(self, station: Station) -> None:
        station.start()
        self.a.join(self.b)

    def test_sessions_go_on(self) -> None:
        self.a.send(self.b, "one")
        self.medium.run(5_000)
        for station in (self.a, self.b):
            self.restart(station)
        self.medium.run(30_000)
        self.a.send(self.b, "two")
        self.medium.run(5_000)
        self.assertEqual((self.b.got, self.b.in_session), (["one", "two"], [False, True]))

    def test_a_message_under_way_goes_on(self) -> None:
        self.medium.loses = lambda a, b: True
        id_ = self.a.send(self.b, "one")
        self.medium.run(5_000)
        self.medium.loses = lambda a, b: False
        self.restart(self.a)
        self.medium.run(30_000)
        self.assertEqual((self.b.got, self.a.states[id_]), (["one"], "delivered"))

    def test_a_clock_that_is_set_while_the_node_is_off(self) -> None:
        """DRV-31: what was accepted under the old one still lives as long as it was to."""
        self.medium.loses = lambda a, b: True
        id_ = self.a.send(self.b, "from another day")
        self.medium.run(5_000)
        self.medium.loses = lambda a, b: False
        self.medium.at = replace(self.medium.at, unix_ms=self.medium.at.unix_ms + 2 * DAY)
        for station in (self.b, self.a):
            self.restart(station)
        self.medium.run(60_000)
        self.assertEqual((self.b.got, self.a.states[id_]), (["from another day"], "delivered"))

    def test_what_a_node_goes_on_from(self) -> None:
        """The machine's own clock tells what has passed, and after another start its wall clock, if that is running."""
        gone = Gone.of(Gone(Moment(500, 80_000, "one"), 90_000).value())
        assert gone is not None
        for at, went_on in (
            (Moment(700, 0, "one"), 90_200),
            (Moment(0, 81_000, "two"), 91_000),
            (Moment(900, 79_000, "two"), 90_000),
        ):
            self.assertEqual(gone.went_on(at), went_on)
        self.assertIsNone(Gone.of(None))

    def test_nothing_leaves_before_it_is_written(self) -> None:
        """DRV-15; nor is it said to be accepted (DRV-30)."""
        self.a.disk.works = False
        id_ = self.a.send(self.b, "one")
        self.medium.run(20_000)
        self.assertEqual((self.b.got, id_ in self.a.states), ([], False))
        self.a.disk.works = True
        self.medium.run(60_000)
        self.assertEqual((self.b.got, self.a.states[id_]), (["one"], "delivered"))


class Files(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = Path(folder.name) / "records"

    def open(self) -> Store:
        store = Store(self.file, PK)
        self.addCleanup(store.close)
        return store

    def test_there_and_back_for_its_owner_alone(self) -> None:
        store = self.open()
        self.assertEqual(store.read(), [])
        self.assertTrue(store.write(RECORDS))
        self.assertEqual(store.read(), RECORDS)
        self.assertEqual(stat.S_IMODE(self.file.stat().st_mode), 0o600)

    def test_one_node_at_a_time(self) -> None:
        self.open()
        with self.assertRaisesRegex(ValueError, "another node"):
            Store(self.file, PK)

    def test_what_is_not_its_own_is_left_as_it_is(self) -> None:
        with closing(Store(self.file, b"\2" * 32)) as others:
            others.write(RECORDS)
        written, store = self.file.read_bytes(), self.open()
        for content in (written, written[:-1], b"\xff", b"[]"):
            self.file.write_bytes(content)
            with self.assertRaisesRegex(ValueError, "no records of this identity"):
                store.read()
            self.assertEqual(self.file.read_bytes(), content)

    def test_a_write_that_fails_leaves_what_was_there(self) -> None:
        store = self.open()
        store.write(RECORDS)
        self.file.with_name("records.new").mkdir()
        self.assertFalse(store.write([]))
        self.assertEqual(store.read(), RECORDS)


class Killed(Processes):
    def test_whoever_is_killed_goes_on_where_it_was(self) -> None:
        """A's message was stored and held for a new session (HRD-14), and goes on once there is one."""
        relay = self.start("relay", "--closed", "listen")
        kept = [("--closed", "--peer", relay.place, "--store", f"{self.dir.name}/{name}.records") for name in "ab"]
        b = self.start("b", *kept[1], "listen")
        b.wait("link", up=True)
        first = self.start("a", *kept[0], "send", b.address, "one")
        self.assertEqual(first.process.wait(PATIENCE), 0)
        self.assertFalse(b.wait("message")["session"])
        b.process.kill()
        a = self.start("a", *kept[0], "send", b.address, "two")
        id_ = a.wait("state", state="pending")["message"]
        a.process.kill()
        b = self.start("b", *kept[1], "listen")
        b.wait("link", up=True)
        again = self.start("a", *kept[0], "listen")
        message = b.wait("message")
        self.assertEqual((message["text"], message["session"]), ("two", True))
        again.wait("state", message=id_, state="delivered")


if __name__ == "__main__":
    unittest.main()
