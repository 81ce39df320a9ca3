"""Ports, calls and streams between nodes."""

from __future__ import annotations

import random
from typing import Any

from network import Fields
from whole import Whole

from tom.api.desk import HANDLERS
from tom.services.buffers import Incoming


class Ports(Whole):
    def test_a_closed_port_holds_up_no_other_and_gets_its_message_once_open(self) -> None:
        ann, ben = self.pair()
        ben.request("open_port", port="chat")
        self.assertEqual([self.say(ann, ben, port="chat"), self.say(ann, ben)], ["sent", "delivered"])
        ben.request("open_port", port="chat", allow=[ann.address])
        self.net.run(5_000)
        self.assertEqual([it["port"] for it in ben.delivered], [None, "chat"])

    def test_a_blocked_key_gets_no_answer_even_after_a_restart(self) -> None:
        ann, ben = self.pair(durable=True)
        ben.request("block", address=ann.address)
        self.net.run(10)
        self.restart(ben, ann)
        self.assertEqual((self.say(ann, ben), ann.sessions), ("sent", []))
        ben.request("unblock", address=ann.address)
        self.net.run(5_000)
        self.assertEqual(ben.texts(), ["hello"])

    def test_one_sender_gets_half_of_a_ports_share(self) -> None:
        ann, ben = self.pair(limits={"inbox": 64})
        ben.takes = False
        ben.request("open_port", port="chat", public=True)
        for port in ["chat"] * 12 + [None]:
            self.say(ann, ben, wait=50, port=port)
        self.assertEqual([it["port"] for it in ben.delivered], ["chat"] * 4 + [None])


class Services(Whole):
    def setUp(self) -> None:
        super().setUp()
        self.ann, self.ben = self.pair()
        self.serve(public=True)

    def serve(self, service: str = "echo", **fields: Any) -> None:
        self.ben.request("unserve", service=service)
        self.assertEqual(self.ben.request("serve", service=service, **fields), {"ok": True})

    def awaited(self, reply: Fields) -> Fields:
        for _ in range(3_000):
            if reply:
                return reply
            self.net.run(50)
        self.fail("no reply")

    def call(self, **fields: Any) -> Fields:
        return self.ann.request("call", **({"service": "echo", "to": [self.ben.address], "hex": "6869"} | fields))

    def echoed(self, **fields: Any) -> Fields:
        called = self.call(**fields)
        accepted = self.awaited(self.ben.request("accept", service="echo"))
        self.ben.request("reply", stream=accepted["stream"], hex=accepted["request"])
        return self.awaited(called)

    def connect(self, **fields: Any) -> tuple[int, int]:
        connected = self.awaited(self.ann.request("connect", service="echo", to=[self.ben.address], **fields))
        return connected["stream"], self.ben.request("accept", service="echo")["stream"]

    def test_a_long_call_gets_its_reply_despite_loss_and_leaves_nothing_behind(self) -> None:
        self.lose(0.15)
        request = random.Random(1).randbytes(30_000).hex()
        self.assertEqual(self.echoed(hex=request, deadline_ms=60_000)["hex"], request)
        self.net.run(60_000)
        self.assertEqual((self.ann.wake, self.ben.wake), (None, None))

    def test_only_listed_callers_are_let_in(self) -> None:
        self.serve()
        self.assertEqual(self.awaited(self.call())["outcome"], "refused")
        self.serve(allow=[self.ann.address])
        self.assertEqual(self.echoed()["outcome"], "replied")

    def test_a_call_that_was_taken_but_not_answered_is_unknown(self) -> None:
        self.ben.request("accept", service="echo")
        self.assertEqual(self.awaited(self.call())["outcome"], "unknown")

    def test_a_stale_token_is_replaced(self) -> None:
        self.echoed()
        self.restart(self.ben, self.ann)
        self.serve(public=True)
        self.assertEqual(self.echoed()["outcome"], "replied")

    def test_a_silent_provider_is_passed_over(self) -> None:
        self.assertEqual(self.echoed(to=[self.host("cat").address, self.ben.address])["provider"], self.ben.address)

    def test_a_grant_admits_until_it_expires(self) -> None:
        self.serve()
        grant = self.ben.request("grant", service="echo", holder=self.ann.address, life_s=5)["grant"]
        near, _ = self.connect(grant=grant)
        self.assertIn("expired", self.awaited(self.ann.request("stream_read", stream=near))["error"])

    def test_an_owner_revokes_its_grant_at_the_provider(self) -> None:
        owner = self.host("owner")
        self.net.join(owner, self.ben)
        self.serve(f"echo@{owner.address}")
        grant = owner.request("grant", service="echo", holder=self.ann.address)["grant"]
        self.assertEqual(self.echoed(grant=grant)["outcome"], "replied")
        owner.request("revoke", grant=grant, providers=[self.ben.address])
        self.net.run(100)
        self.assertEqual(self.awaited(self.call(grant=grant))["reason"], "revoked")

    def test_a_writer_waits_for_its_reader(self) -> None:
        near, far = self.connect()
        self.awaited(self.ann.request("stream_write", stream=near, hex="01" * 100_000))
        second = self.ann.request("stream_write", stream=near, hex="02" * 100_000, end=True)
        done = self.ann.request("stream_wait", stream=near)
        self.net.run(130_000)
        self.assertEqual((second, done), ({}, {}))
        chunks: list[Fields] = []
        while not chunks or not chunks[-1]["ended"]:
            chunks.append(self.awaited(self.ben.request("stream_read", stream=far)))
        self.assertEqual("".join(it["hex"] for it in chunks), "01" * 100_000 + "02" * 100_000)
        self.assertEqual(self.awaited(done), {"ok": True})

    def test_what_came_before_a_reset_is_read_but_is_no_end(self) -> None:
        near, far = self.connect()
        self.ann.request("stream_write", stream=near, hex="01")
        self.ann.request("stream_close", stream=near)
        self.net.run(100)
        self.assertEqual(self.ben.request("stream_read", stream=far), {"hex": "01", "ended": False})
        self.assertIn("error", self.ben.request("stream_read", stream=far))

    def test_a_deferred_service_can_refuse(self) -> None:
        self.serve(public=True, deferred=True)
        connected = self.ann.request("connect", service="echo", to=[self.ben.address])
        self.ben.request("stream_close", stream=self.awaited(self.ben.request("accept", service="echo"))["stream"])
        self.assertEqual(self.awaited(connected)["error"], "aborted")

    def test_a_silent_stream_is_given_up(self) -> None:
        near, _ = self.connect()
        self.lose(1)
        self.assertIn("error", self.awaited(self.ann.request("stream_read", stream=near)))

    def test_segments_may_overlap_but_not_pass_the_limit_or_the_end(self) -> None:
        incoming = Incoming()
        segments = [(16_384, b"x", False), (2, b"cde", True), (0, b"abc", False), (5, b"f", False), (0, b"a", True)]
        self.assertEqual([incoming.put(*it) for it in segments], [False, True, True, False, False])
        self.assertEqual(incoming.read(9), b"abcde")

    def test_a_bad_request_gets_an_error(self) -> None:
        for do in [*HANDLERS, "other"]:
            for value in (None, -1, "É", [1], "tom1@"):
                fields = dict.fromkeys(("address", "port", "service", "stream", "hex", "grant", "to"), value)
                self.assertIn("error", self.ann.request(do, **fields))
