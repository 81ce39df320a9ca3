"""What survives a restart."""

from __future__ import annotations

import unittest
from typing import Any

from network import Net

from tom import link


class Durable(unittest.TestCase):
    def setUp(self) -> None:
        self.net = Net()
        self.a, self.b = self.net.host("a", durable=True), self.net.host("b", durable=True)

    def test_records_come_before_what_rests_on_them(self) -> None:
        net, a, b = self.net, self.a, self.b
        net.join(a, b)
        a.writes = False
        message = a.send(b)
        net.run(5_000)
        self.assertNotIn(message, a.states)  # its record is not durable: nothing leaves
        a.writes = True
        net.run(60_000)
        self.assertEqual(a.states[message], ["sent", "delivered"])
        b.writes = b.takes = False
        message = a.send(b)
        net.run(5_000)
        self.assertNotIn("delivered", a.states[message])
        b.writes = True
        net.run(120_000)
        self.assertEqual(a.states[message][-1], "delivered")
        self.assertEqual(len(b.delivered), 2)

    def test_acknowledged_once_it_is_written(self) -> None:
        net, a, b = self.net, self.a, self.b
        net.join(a, b)
        b.takes = False
        message = a.send(b)
        net.run(1_000)
        self.assertEqual(a.states[message], ["sent", "delivered"])
        self.assertEqual(b.tables()["inbox"], 1)
        b.restart()
        net.run(10)
        self.assertEqual(b.texts(), ["hello", "hello"])  # not taken, so it comes again, with its id
        self.assertEqual(b.delivered[0]["message"], b.delivered[1]["message"])

    def test_keys_of_records(self) -> None:
        keys: set[tuple[int, int]] = set()
        self.net.join(self.a, self.b)
        step = self.b.step

        def note(what: str, **fields: Any) -> Any:
            reply = step(what, **fields)
            keys.update((o["kind"], len(o["key"])) for o in reply["out"] if o["is"] in ("persist", "forget"))
            return reply

        self.b.step = note  # type: ignore[method-assign]
        self.b.reads = True
        self.a.send(self.b)
        self.net.run(1_000)
        self.assertEqual(keys, {(kind, 32) for kind in (1, 2, 3, 4)})

    def test_handed_out_before_it_is_written(self) -> None:
        """DLV-15: it is acknowledged once the application has taken it, and before that once its record is durable."""
        net, a, b = self.net, self.a, self.b
        net.join(a, b)
        b.writes = b.takes = False
        message = a.send(b)
        net.run(5_000)
        self.assertEqual((b.texts(), a.states[message], b.tables()["inbox"]), (["hello"], ["sent"], 1))
        kinds = [(out["is"], out["kind"]) for out in b.take(b.delivered[0])["out"] if "kind" in out]
        self.assertEqual(kinds, [("persist", 4), ("forget", 3)])  # which one-shot it was stands before its record goes
        net.run(100)
        self.assertEqual((a.states[message][-1], b.tables()["inbox"]), ("delivered", 0))
        self.assertEqual(b.step("taken", **{"from": a.pk, "message": b.delivered[0]["message"]})["verdict"], "refused")
        b.writes = True
        net.run(30_000)
        b.restart()
        net.run(1_000)
        self.assertEqual(b.texts(), ["hello"])

    def test_taken_in_a_session_before_it_is_written(self) -> None:
        """Its record goes once the session's window is durable, and nothing is handed out twice."""
        net, a, b = self.net, self.a, self.b
        net.join(a, b)
        a.send(b, "one")
        net.run(1_000)
        b.writes = False
        message = a.send(b, "two")
        net.run(100)
        self.assertEqual((b.texts(), a.states[message][-1]), (["one", "two"], "delivered"))
        b.writes = True
        net.run(60_000)
        b.restart()
        net.join(a, b)
        net.run(1_000)
        self.assertEqual((b.texts(), b.tables()["inbox"]), (["one", "two"], 0))

    def test_unsettled_messages_go_on(self) -> None:
        net, a, b = self.net, self.a, self.b
        message = a.send(b)
        net.run(100)
        a.restart()
        net.join(a, b)
        net.run(2_000)
        self.assertEqual(b.texts(), ["hello"])
        self.assertEqual(a.states[message], ["sent", "delivered"])
        a.restart()
        net.join(a, b)
        net.run(5_000)
        self.assertEqual(b.texts(), ["hello"])
        self.assertEqual(a.tables()["outbox"], 0)

    def test_nothing_is_sealed_without_wall_time(self) -> None:
        """CON-11: what was read back waits for the clock, and is sealed again then (SES-33)."""
        net, a, b = self.net, self.a, self.b
        a.send(b)
        net.run(100)
        a.restart(clock=False)
        b.restart(clock=False)  # else its HELLO would tell
        net.join(a, b)
        net.run(5_000)
        self.assertEqual([data for name, _, data in net.sent if name == "a" and data[0] == link.ENVELOPE], [])
        a.step("clock", unix=net.unix())
        net.run(1_000)
        self.assertEqual(b.texts(), ["hello"])

    def test_sessions_go_on(self) -> None:
        net, a, b = self.net, self.a, self.b
        net.join(a, b)
        a.send(b, "one")
        net.run(1_000)
        a.send(b, "two")
        net.run(1_000)
        b.restart()
        net.join(a, b)
        a.send(b, "three")
        net.run(1_000)
        self.assertTrue(b.delivered[2]["session"])
        a.restart()
        net.join(a, b)
        a.send(b, "four")
        net.run(65_000)
        a.send(b, "five")
        net.run(1_000)
        self.assertEqual(b.texts(), ["one", "two", "three", "four", "five"])
        self.assertNotIn(43, a.drops + b.drops)
        # What was taken is not delivered again after a restart.
        sent = [data for name, _, data in net.sent if name == "a"]
        b.restart()
        net.join(a, b)
        for data in sent:
            b.step("datagram", link=next(iter(b.links)), bytes=data.hex())
        net.run(1_000)
        self.assertEqual(len(b.delivered), 5)

    def test_a_session_is_as_old_as_the_wall_says(self) -> None:
        """SES-28: it is gone 48 h after its handshake, a restart in between."""
        net = self.net
        a, b = (net.host(name, "full", durable=True) for name in ("c", "d"))
        net.join(a, b)
        a.send(b, "one")
        net.run(1_000)
        net.run(12 * 3_600_000)
        a.restart()
        net.join(a, b)
        for ms, sessions in ((35 * 3_600_000, 1), (3_600_000, 0)):
            net.run(ms)
            a.step("tick")
            self.assertEqual(a.tables()["sessions"], sessions)

    def test_a_bad_blob_stops_nothing(self) -> None:
        rows = b'[[1, "00", {}], [2, "00", null], [3, "00", []], [4, "00", {"sender": 1}]]'
        rows = b'{"now": 1, "unix": null, "records": ' + rows + b"}"
        self.a.reset(None)
        reply = self.a.port.restore({"blob": rows.hex(), "now": 5, "unix": None})
        self.assertEqual(reply["pk"], self.a.pk)


if __name__ == "__main__":
    unittest.main()
