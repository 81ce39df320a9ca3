"""What a node has room for: one-shots of one sender, long messages, renewals, contacts."""

from __future__ import annotations

import unittest
from typing import Any

from test_rules import HELLO, Scripted

from tom import content, envelope, handshake, transport
from tom.content import Content, RespPayload, Traits
from tom.drops import Reason as R
from tom.envelope import DataBody, Envelope, NackBody, SealBody
from tom.identity import Identity


class Sender(Scripted):
    def send(self, size: int = 1) -> dict[str, Any]:
        given = {"to": self.p.pk.hex(), "payload": "aa" * size, "lifetime": None, "class": 2}
        return self.note(self.n.step("send", **given))

    def no_key(self, env: Envelope) -> list[int]:
        return self.give(envelope.encode(Envelope(NackBody(env.ref, envelope.NO_KEY, 0), env.expiry)))

    def respond(self, seal: Envelope, sid: bytes, number: int = 1, longest: int = 1_200) -> handshake.Keys:
        """The neighbour's answer to a one-shot of the node."""
        opened = handshake.open_seal(self.p, seal)
        resp, keys = handshake.answer(opened, bytes([number]) * 32, RespPayload(sid, Traits(max_env=longest)))
        self.assertEqual(self.give(resp.raw), [])
        self.out.clear()
        return keys

    def offers(self, seal: Envelope) -> bool:
        return handshake.open_seal(self.p, seal).payload().sid is not None


class Quota(Scripted):
    config = {"limits": {"opened": 67}}

    def test_a_quarter_rounded_down(self) -> None:
        """SES-7."""
        drops = [self.give(self.seal().env.raw) for _ in range(17)]
        self.assertEqual(drops, [[]] * 16 + [[R.OPENED_FULL]])


class Answered(Scripted):
    profile = "full"
    config = {"durable": True, "limits": {"opened": 4}}

    def resps(self) -> int:
        return sum(e.kind == envelope.RESP for e in self.envelopes())

    def test_no_more_after_the_first_data(self) -> None:
        """SES-14: nor over its sender's quota, where it is not remembered as opened, nor after a restart."""
        self.n.takes = True
        self.give(self.seal().env.raw)
        self.out.clear()
        seal = self.seal(sid=b"1111")
        self.assertEqual(self.give(seal.env.raw), [R.OPENED_FULL])
        resp = next(e for e in self.envelopes() if isinstance(e.body, envelope.RespBody))
        assert isinstance(resp.body, envelope.RespBody)
        payload, keys = handshake.read_resp(self.p, seal.ephemeral, seal.state, resp.body.noise)
        self.sid = payload.sid
        self.net.now += 60_000
        self.give(seal.env.raw)
        self.assertEqual(self.resps(), 1)
        data = self.data(keys, 0, content.encode(Content(content.BYTES, True, None, b"x")))
        self.assertEqual(self.give(data.env.raw), [])
        self.net.run(100)
        for restart in (False, True):
            if restart:
                self.n.restart()
                self.note(self.n.step("up", link=1, pk=self.p.pk.hex(), mtu=1_400, maxFrame=65_538, dialed=True))
                self.feed(HELLO)
            self.out.clear()
            self.net.now += 60_000
            self.assertEqual((self.give(seal.env.raw), self.resps()), ([R.OPENED_FULL], 0))
            self.assertEqual(self.n.tables()["sessions"], 1)


class Long(Sender):
    profile = "full"

    def test_measured_with_a_sid_offered_or_not(self) -> None:
        """DLV-24: 1,075 bytes would fit a SEAL that offers none, and are held all the same."""
        for _ in range(4):
            self.send()
        self.out.clear()
        self.send(1_074)
        (seal,) = self.envelopes()
        self.assertFalse(self.offers(seal))
        self.assertEqual(len(seal.raw), 1_196)
        self.send(1_075)
        self.assertEqual(self.envelopes(), [])

    # Covers: DLV-41
    def test_a_seal_in_flight_is_retried_instead_of_a_pad(self) -> None:
        self.send()
        (seal,) = self.envelopes()
        self.tick(200)
        self.out.clear()
        self.send(2_000)
        self.tick(1_000)
        self.assertEqual({e.ref for e in self.envelopes()}, {seal.ref})

    def test_a_full_window_asks_for_another_session(self) -> None:
        """DLV-24: only one that opens too little asks for none."""
        self.send()
        self.respond(self.envelopes()[0], b"1111", longest=4_096)
        for _ in range(128):
            self.send()
        self.out.clear()
        self.send(2_000)
        pad = next(e for e in self.envelopes() if isinstance(e.body, SealBody))
        self.assertEqual(content.parse(handshake.open_seal(self.p, pad).payload().content).type, content.PAD)


class Handshakes(Sender):
    def test_one_that_ends_with_its_seal_makes_room_at_once(self) -> None:
        """SES-11: of two that are sealed again in one step, the first of which offered, the second may."""
        for _ in range(2):
            self.send()
        self.out.clear()
        self.net.now += 60_000
        while not (seals := [e for e in self.envelopes() if e.attempt == 0]):
            self.tick(3_600_000)
            self.assertLess(self.net.now, 20 * 3_600_000)
        self.assertEqual([self.offers(seal) for seal in seals], [False, True])


class NoKey(Sender):
    profile = "full"

    def test_a_one_shot_as_well(self) -> None:
        """SES-32: sealed again as another one-shot, at most once in 10 s."""
        self.send()
        (seal,) = self.envelopes()
        self.assertEqual(self.no_key(seal), [])
        (again,) = self.envelopes()
        self.assertIsInstance(again.body, SealBody)
        self.assertTrue(self.offers(again))
        self.assertEqual(content.parse(handshake.open_seal(self.p, again).payload().content).orig, seal.ref)
        self.assertEqual(self.no_key(seal), [R.BAD_NACK])  # its own, but not under way any more (RTE-37)
        self.assertEqual(self.no_key(again), [R.NACK_LIMITED])
        self.net.now += 10_000
        self.tick(0)
        newest = self.envelopes()[-1]
        self.assertEqual((newest.ref, self.no_key(newest)), (again.ref, []))

    def test_until_a_new_session_nothing_goes_in_any(self) -> None:
        self.send()
        self.respond(self.envelopes()[0], b"1111")
        self.send()
        (data,) = self.envelopes()
        self.assertIsInstance(data.body, DataBody)
        self.assertEqual(self.no_key(data), [])
        (seal,) = self.envelopes()
        self.send()
        self.assertIsInstance(self.envelopes()[0].body, SealBody)
        keys = self.respond(seal, b"2222", 2)
        self.send()
        (data,) = self.envelopes()
        assert isinstance(data.body, DataBody)
        self.assertEqual(transport.open_data(data, data.body, keys.i2r, 0, self.p.pk), b"\x81\xaa")


class Contacts(Scripted):
    config = {"limits": {"contacts": 16}}

    def one_shot(self, n: int, sid: bytes | None = None) -> list[int]:
        self.p = Identity(bytes([n]) * 32)
        return self.give(self.seal(sid=sid).env.raw)

    def test_a_stranger_gives_way_and_takes_its_session_along(self) -> None:
        self.n.takes = True
        drops = []
        for n in range(1, 18):
            drops += self.one_shot(n, sid=b"111" + bytes([n]))
            self.net.run(10)
        self.assertEqual((drops, self.n.tables()["sessions"]), ([], 16))

    def test_who_was_sent_to_is_no_stranger(self) -> None:
        """MEM-1: also when nothing is under way any more; a message of the node's own may push it out."""
        known = [Identity(bytes([n]) * 32).pk.hex() for n in range(1, 18)]
        for pk in known[:16]:
            self.n.step("send", to=pk, payload="aa", lifetime=5_000, **{"class": 2})
        self.net.now += 400_000
        self.tick(0)
        self.assertEqual(self.one_shot(18), [R.CONTACTS_FULL])
        reply = self.n.step("send", to=known[16], payload="aa", lifetime=5_000, **{"class": 2})
        self.assertEqual(reply["verdict"], "accepted")


if __name__ == "__main__":
    unittest.main()
