"""A relay that replays secrets and forges NACKs (chapter "Hardening")."""

from __future__ import annotations

import json
import unittest
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from network import Host, Net

from tom import binding, content, envelope, handshake, link
from tom.content import SealPayload, Traits
from tom.drops import Reason
from tom.envelope import NO_KEY, AckBody, DataBody, Envelope, NackBody, RespBody, SealBody
from tom.identity import Identity
from tom.memory import Open

SECRET = "for the session only"


def envelopes_in(datagram: bytes) -> list[Envelope]:
    frames = [link.parse(*item) for item in link.split(datagram) if isinstance(item, tuple)]
    return [envelope.parse(frame.envelope) for frame in frames if isinstance(frame, link.EnvelopeFrame)]


class Relayed(unittest.TestCase):
    """A and B talk over a relay. The test sees what passes there, and can speak for it."""

    def begin(self, **config: Any) -> None:
        self.net = Net()
        self.a = self.net.host("a", "full", durable=True, **config)
        self.b = self.net.host("b", "full")
        self.relay = self.net.host("relay", "relay")
        self.net.join(self.a, self.relay)
        self.net.join(self.b, self.relay)
        self.deliver("first")

    def deliver(self, text: str) -> None:
        message = self.a.send(self.b, text)
        self.net.run(3_000)
        self.assertEqual(self.a.states[message][-1], "delivered")

    def sent_by(self, host: Host, kind: type) -> list[Envelope]:
        datagrams = [data for sender, _, data in self.net.sent if sender == host.name]
        return [env for data in datagrams for env in envelopes_in(data) if isinstance(env.body, kind)]

    def swallow(self, on: bool = True) -> None:
        """The relay hands on no envelope of A."""
        self.net.loses = lambda sender, _to, data: on and sender is self.a and bool(envelopes_in(data))

    def forge(self, body: AckBody | NackBody, expiry: int) -> None:
        frame = link.EnvelopeFrame(envelope.encode(Envelope(body, expiry)))
        [number] = self.a.links
        self.a.step("datagram", link=number, bytes=link.encode(frame).hex())
        self.net.run(10)

    def send_and_refuse(self) -> str:
        self.swallow()
        message = self.a.send(self.b, SECRET)
        self.net.run(10)
        data = self.sent_by(self.a, DataBody)[-1]
        self.forge(NackBody(data.ref, NO_KEY, 0), data.expiry)
        return message

    def stolen(self) -> list[bytes]:
        """The texts that a thief of B's identity key finds in all that A sent."""
        thief = Identity(bytes.fromhex(self.b.seed))
        payloads = [handshake.open_seal(thief, env).payload() for env in self.sent_by(self.a, SealBody)]
        contents = [content.parse(payload.content) for payload in payloads]
        return sorted({it.body for it in contents if it.type == content.BYTES})

    def restart(self, host: Host, blob: str | None = None) -> None:
        host.restart(blob=blob)
        self.net.join(host, self.relay)


class ReplayedSecret(Relayed):
    def attack(self) -> str:
        """A spends a counter twice, and the relay answers the second envelope with the secret of the first."""
        [session] = self.a.port.node.sessions.by_sid.values()
        self.deliver("two")
        first = self.sent_by(self.a, DataBody)[-1]
        ack = self.sent_by(self.b, AckBody)[-1].body
        assert isinstance(ack, AckBody)
        secret = dict(ack.proofs)[first.ref]
        session.next_n -= 1  # as in a snapshot of the running machine
        self.swallow()
        message = self.a.send(self.b, "three")
        self.net.run(2_000)
        second = self.sent_by(self.a, DataBody)[-1]
        assert isinstance(first.body, DataBody) and isinstance(second.body, DataBody)
        self.assertNotEqual(first.ref, second.ref)
        self.assertEqual((first.body.sid, first.body.n16), (second.body.sid, second.body.n16))
        self.forge(AckBody(((second.ref, secret),)), second.expiry)
        self.assertNotIn("three", self.b.texts())
        return message

    def test_it_proves_nothing_and_the_message_arrives_later(self) -> None:
        self.begin()
        message = self.attack()
        self.assertEqual(self.a.drops[-1], Reason.BAD_PROOF)
        self.assertNotIn("delivered", self.a.states[message])
        self.swallow(False)
        self.net.run(20_000)
        self.assertEqual(self.a.states[message][-1], "delivered")
        self.assertEqual(self.b.texts(), ["first", "two", "three"])


class UnboundSession(Relayed):
    def begin_unbound(self, end: int) -> None:
        """That end of the first handshake chooses a sid that is no binding id."""
        choose = binding.first_free_sid

        def unbound(ck: bytes, direction: int, is_taken: Any) -> bytes:
            return b"mine" if direction == end else choose(ck, direction, is_taken)

        with patch.object(binding, "first_free_sid", unbound):
            self.begin()

    # Covers: HRD-2
    def test_its_offer_gets_no_resp_but_the_message_is_proven(self) -> None:
        self.begin_unbound(binding.INITIATOR)
        self.assertEqual(self.b.texts(), ["first"])
        self.assertEqual(self.sent_by(self.b, RespBody), [])

    # Covers: HRD-2
    def test_its_resp_is_dropped_and_leaves_the_handshake_pending(self) -> None:
        self.begin_unbound(binding.RESPONDER)
        self.assertEqual(self.a.drops, [Reason.BAD_RESP])
        self.assertEqual(self.a.tables()["pending"], 1)
        self.deliver("two")
        self.assertEqual(self.sent_by(self.a, DataBody), [])


class ForgedNoKey(Relayed):
    def test_content_stays_in_sessions(self) -> None:
        """HRD-8, HRD-9."""
        self.begin()
        messages = [self.send_and_refuse(), self.a.send(self.b, "meanwhile")]
        self.swallow(False)
        self.net.run(130_000)
        self.assertEqual([self.a.states[it][-1] for it in messages], ["delivered"] * 2)
        self.assertEqual(self.b.texts(), ["first", SECRET, "meanwhile"])
        self.assertEqual(self.stolen(), [b"first"])

    def test_a_restart_does_not_end_the_renewal(self) -> None:
        self.begin()
        self.send_and_refuse()
        self.restart(self.a)
        self.a.send(self.b, "after")
        self.swallow(False)
        self.net.run(130_000)
        self.assertCountEqual(self.b.texts(), ["first", SECRET, "after"])
        self.assertEqual(self.stolen(), [b"first"])

    def test_a_session_that_is_really_lost_is_replaced_at_once(self) -> None:
        """HRD-10, HRD-11: twice within a minute. HRD-13: also with a full outbox."""
        self.begin(limits={"outbox": 1})
        for text in ("two", "three"):
            self.restart(self.b)
            self.deliver(text)
            self.net.run(10_000)
        self.assertEqual(self.stolen(), [b"first"])

    def test_a_second_one_within_ten_seconds_starts_no_renewal(self) -> None:
        self.begin()
        self.send_and_refuse()
        self.swallow(False)
        self.net.run(3_000)
        seals = len(self.sent_by(self.a, SealBody))
        self.send_and_refuse()
        self.assertEqual(self.a.drops[-1], Reason.NACK_LIMITED)
        self.assertEqual(len(self.sent_by(self.a, SealBody)), seals)

    def test_a_window_that_the_relay_let_fill_makes_no_seal(self) -> None:
        """HRD-9."""
        self.begin()
        self.swallow()
        [session] = self.a.port.node.sessions.by_sid.values()
        session.traits = replace(session.traits, window=8)  # else flow control would hold the messages first
        for number in range(10):
            self.a.send(self.b, str(number))
        self.net.run(10)
        self.assertEqual(len({env.ref for env in self.sent_by(self.a, DataBody)}), 8)
        self.assertEqual(self.stolen(), [b"first"])


class Copies(Relayed):
    def test_a_node_that_could_be_put_back_spends_no_counter_twice(self) -> None:
        """HRD-14."""
        self.begin()
        backup = self.a.backup()
        for text in ("two", "three"):
            self.restart(self.a, backup)
            self.deliver(text)
        sent = {env.ref: env.body for env in self.sent_by(self.a, DataBody)}
        counters = [(body.sid, body.n16) for body in sent.values() if isinstance(body, DataBody)]
        self.assertEqual(len(set(counters)), len(counters), "each envelope has a counter of its own")
        sids = {env.body.sid for env in self.sent_by(self.a, DataBody) if isinstance(env.body, DataBody)}
        self.assertEqual(len(sids), 2, "each message has a session of its own")
        self.assertEqual(self.stolen(), [b"first"])

    def test_a_known_copy_makes_new_envelopes_for_custody(self) -> None:
        net = Net()
        a = net.host("a", "full", durable=True, open=Open(1, 16, custody=16))
        a.send(net.host("away"))
        net.run(6_000)

        def deposit() -> str:
            records = json.loads(bytes.fromhex(a.backup()))["records"]
            [secret] = [value["deposit"][1] for _, _, value in records if "deposit" in value]
            return str(secret)

        first = deposit()
        for copied in (False, True):
            a.config = replace(a.config, copied=copied)
            a.restart()
            net.run(6_000)
            self.assertEqual(deposit() != first, copied)

    def test_a_generator_that_repeats_gives_other_keys(self) -> None:
        """HRD-5."""
        me, peer = Identity(b"\1" * 32), Identity(b"\2" * 32)
        secrets = set()
        for text in (b"\x81one", b"\x81two"):
            payload = SealPayload(me.sign_bit, None, Traits(), text)
            secrets.add(handshake.seal(me, peer.pk, b"\3" * 32, payload, expiry=1, hedged=True).ack_secret)
        self.assertEqual(len(secrets), 2)


if __name__ == "__main__":
    unittest.main()
