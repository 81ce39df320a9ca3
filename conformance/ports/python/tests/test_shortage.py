"""What a node has room for: one-shots of one sender, long messages, renewals, contacts."""

from __future__ import annotations

import unittest
from dataclasses import replace
from typing import Any

from test_rules import HELLO, Scripted

from tom import content, envelope, handshake, transport
from tom.content import Content
from tom.drops import Reason as R
from tom.envelope import DataBody, Envelope, NackBody, SealBody
from tom.identity import Identity


class Sender(Scripted):
    def send(self, size: int = 1) -> dict[str, Any]:
        given = {"to": self.p.pk.hex(), "payload": "aa" * size, "lifetime": None, "class": 2}
        return self.note(self.n.step("send", **given))

    def no_key(self, env: Envelope) -> list[int]:
        return self.give(envelope.encode(Envelope(NackBody(env.ref, envelope.NO_KEY, 0), env.expiry)))

    def respond(self, seal: Envelope, longest: int = 1_200) -> handshake.Keys:
        resp, keys = self.resp_to(seal, longest)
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
        seal = self.seal(offers=True)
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
        """DLV-24: 1,067 bytes would fit a SEAL that offers none, and are held all the same."""
        for _ in range(4):
            self.send()
        self.out.clear()
        self.send(1_066)
        (seal,) = self.envelopes()
        self.assertFalse(self.offers(seal))
        self.assertEqual(len(seal.raw), 1_196)
        self.send(1_067)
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
        self.respond(self.envelopes()[0], longest=4_096)
        [session] = self.n.port.node.sessions.by_sid.values()
        session.traits = replace(session.traits, window=4)  # else flow control would hold the messages first
        for _ in range(4):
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

    def test_a_seal_to_the_identity_key_is_not_sealed_again(self) -> None:
        """HRD-8."""
        self.send()
        (seal,) = self.envelopes()
        self.assertEqual((self.no_key(seal), self.envelopes()), ([R.BAD_NACK], []))

    def test_until_a_new_session_nothing_goes_in_any(self) -> None:
        self.send()
        self.respond(self.envelopes()[0])
        self.send()
        (data,) = self.envelopes()
        self.assertIsInstance(data.body, DataBody)
        self.assertEqual(self.no_key(data), [])
        (seal,) = self.envelopes()
        self.send()
        self.assertEqual(self.envelopes(), [])
        resp, keys = self.resp_to(seal)
        self.give(resp.raw)
        sent = [(it, it.body) for it in self.envelopes() if isinstance(it.body, DataBody)]
        contents = [content.parse(transport.open_data(it, body, keys.i2r, body.n16, self.p.pk)) for it, body in sent]
        self.assertEqual([it.body for it in contents], [b"\xaa"] * 2)


class Contacts(Scripted):
    config = {"limits": {"contacts": 16}}

    def one_shot(self, n: int, offers: bool = False) -> list[int]:
        self.p = Identity(bytes([n]) * 32)
        return self.give(self.seal(offers=offers).env.raw)

    def test_a_stranger_gives_way_and_takes_its_session_along(self) -> None:
        self.n.takes = True
        drops = []
        for n in range(1, 18):
            drops += self.one_shot(n, offers=True)
            self.net.run(10)
        self.assertEqual((drops, self.n.tables()["sessions"]), ([], 16))

    def test_who_was_sent_to_is_no_stranger(self) -> None:
        """MEM-1: also when nothing is under way any more. It gives way only while strangers lack their share (FLW-35)."""
        known = [Identity(bytes([n]) * 32).pk.hex() for n in range(1, 18)]
        for pk in known[:16]:
            self.n.step("send", to=pk, payload="aa", lifetime=5_000, **{"class": 2})
        self.net.now += 400_000
        self.tick(0)
        # Their messages are not taken, so these strangers stay.
        self.assertEqual([self.one_shot(n) for n in range(18, 23)], [[]] * 4 + [[R.CONTACTS_FULL]])
        reply = self.n.step("send", to=known[16], payload="aa", lifetime=5_000, **{"class": 2})
        self.assertEqual(reply["verdict"], "accepted")


if __name__ == "__main__":
    unittest.main()
