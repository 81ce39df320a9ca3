"""A relay that replays secrets and forges NACKs (chapter "Hardening"). Each attack is also shown to work without it."""

from __future__ import annotations

import json
import unittest
from typing import Any

from network import Host, Net

from tom import content, envelope, handshake, link
from tom.content import SealPayload, Traits
from tom.drops import Reason
from tom.envelope import NO_KEY, AckBody, DataBody, Envelope, NackBody, SealBody
from tom.identity import Identity

SECRET = "for the session only"


def envelopes_in(datagram: bytes) -> list[Envelope]:
    frames = [link.parse(*item) for item in link.split(datagram) if isinstance(item, tuple)]
    return [envelope.parse(frame.envelope) for frame in frames if isinstance(frame, link.EnvelopeFrame)]


class Relayed(unittest.TestCase):
    """A and B talk over a relay. The test sees what passes there, and can speak for it."""

    def begin(self, hardened: bool = True, peer_hardened: bool = True, profile: str = "full", **config: Any) -> None:
        self.net = Net()
        self.a = self.net.host("a", profile, durable=True, hardened=hardened, **config)
        self.b = self.net.host("b", profile, hardened=peer_hardened)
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

    def backup(self) -> str:
        return str(self.a.ask(do="snapshot")["blob"])


class ReplayedSecret(Relayed):
    def attack(self) -> str:
        """A spends a counter twice, and the relay answers the second envelope with the secret of the first."""
        backup = self.backup()
        self.restart(self.a, backup)
        self.deliver("two")
        first = self.sent_by(self.a, DataBody)[-1]
        ack = self.sent_by(self.b, AckBody)[-1].body
        assert isinstance(ack, AckBody)
        secret = dict(ack.proofs)[first.ref]
        self.restart(self.a, backup)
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

    def test_it_works_unless_both_ends_are_hardened(self) -> None:
        for hardened, peer_hardened in ((False, False), (True, False), (False, True)):
            with self.subTest(a=hardened, b=peer_hardened):
                self.begin(hardened, peer_hardened)
                message = self.attack()
                self.assertEqual(self.a.states[message][-1], "delivered")


class ForgedNoKey(Relayed):
    def test_it_works_without_hardening(self) -> None:
        self.begin(hardened=False)
        self.send_and_refuse()
        self.assertIn(SECRET.encode(), self.stolen())

    def test_content_stays_in_sessions(self) -> None:
        """HRD-8, HRD-9, with either kind of peer."""
        for peer_hardened in (True, False):
            with self.subTest(peer_hardened=peer_hardened):
                self.begin(peer_hardened=peer_hardened)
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
        self.begin(profile="leaf")
        self.swallow()
        for number in range(130):
            self.a.send(self.b, str(number))
        self.net.run(10)
        self.assertEqual(len({env.ref for env in self.sent_by(self.a, DataBody)}), 128)
        self.assertEqual(self.stolen(), [b"first"])


class Copies(Relayed):
    def test_a_known_copy_never_sends_in_its_sessions(self) -> None:
        """HRD-6: the second start does not know of the copy."""
        self.begin(copied=True)
        self.restart(self.a)
        self.a.config["copied"] = False
        self.restart(self.a)
        self.b.send(self.a, "it still receives")
        self.net.run(3_000)
        self.assertTrue(self.a.delivered[-1]["session"])
        self.deliver("two")
        self.assertEqual(self.sent_by(self.a, DataBody), [])

    def test_a_node_that_could_be_put_back_spends_no_counter_twice(self) -> None:
        """HRD-14."""
        self.begin(resumes=False)
        backup = self.backup()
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
        part = {"wanted": 1, "most": 16, "custody": 16}
        a = net.host("a", "full", durable=True, hardened=True, open=part)
        a.send(net.host("away"))
        net.run(6_000)

        def deposit() -> str:
            records = json.loads(bytes.fromhex(a.ask(do="snapshot")["blob"]))["records"]
            [secret] = [value["deposit"][1] for _, _, value in records if "deposit" in value]
            return str(secret)

        first = deposit()
        for copied in (False, True):
            a.config["copied"] = copied
            a.restart()
            net.run(6_000)
            self.assertEqual(deposit() != first, copied)

    def test_records_from_before_hardening_still_open(self) -> None:
        self.begin(hardened=False, peer_hardened=False)
        self.swallow()
        self.a.send(self.b, "two")
        self.net.run(10)
        disk = json.loads(bytes.fromhex(self.backup()))
        for _, _, value in disk["records"]:
            for name in ("bound", "refused", "wants_session"):
                value.pop(name, None)
        self.swallow(False)
        self.a.config["hardened"] = True
        self.restart(self.a, json.dumps(disk).encode().hex())
        self.net.run(3_000)
        self.assertEqual(self.b.texts(), ["first", "two"])
        self.assertTrue(self.b.delivered[-1]["session"])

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
