"""The Noise link: the bytes of the worked example, and two ends over a wire that loses, repeats and reorders."""

from __future__ import annotations

import heapq
import random
import unittest
from collections.abc import Callable

import helpers  # noqa: F401  puts the packages on the path

from tom.conventions import le
from tom.entropy import Stream
from tom.identity import Identity, x_public
from tom.noiselink import agreement, gate, session
from tom.noiselink.end import End
from tom.noiselink.events import Datagram, DialFailed, Down, Event, Packet, Up
from tom.noiselink.packets import COOKIE, DATA, INIT, INIT2, LENGTHS, RESP, Cookie, Init, Init2, LinkDrop, Resp, Why, parse

A, B = Identity(b"\x11" * 32), Identity(b"\x22" * 32)
UNIX_MS = 1_800_000_000_000
HOUR = 3_600_000

INIT_HEX = (
    "a1985bab5b38ab664bd86f77d7e66bdd9ae0792913a94fd8b33a1260027e4b46c1f4884c67c51e5e1fb5de2d5cdb4884"
    "45383e6bae9044905bce2626fcefa72afa9802e043d77467bafb277ffaae841559e3c829e44e827b6ba4820444a5fb48"
    "1cc20ff927077e6e4f0258c7557da03a8afa5a4137"
)
RESP_HEX = (
    "a2219e4d80985bab5b219e4d800da968d2a5fcb009c784f4746c7138edb9ee4844b739e830b05cf424802f1fb56adffe"
    "95810fba2775ea2c2f6be0b18c5404f3f8"
)
COOKIE_HEX = "a4985bab5bf2c6825f430ae1cd176c3f8d092af29208"


class Example(unittest.TestCase):
    """Chapter "Worked example": The Noise link."""

    def setUp(self) -> None:
        t_ms = int.from_bytes(bytes.fromhex("7b505c18a30100"), "little")
        self.begun = agreement.begin(A, B.pk, bytes.fromhex("985bab5b"), b"\x55" * 32, t_ms)
        self.read = agreement.read_init(B, self.begun.init)
        self.resp, self.keys = agreement.answer(self.read, b"\x66" * 32)

    def test_handshake(self) -> None:
        self.assertEqual(self.begun.init.raw.hex(), INIT_HEX)
        self.assertEqual((self.read.pk, self.read.t_ms), (A.pk, 0x01A3185C507B))
        self.assertEqual(self.resp.raw.hex(), RESP_HEX)
        self.assertEqual(agreement.read_resp(A, self.begun, self.resp), self.keys)
        self.assertEqual(self.keys.i2r.hex(), "e4477879bf12ff25cb4590e479bec6f69ccff3885d08894817067d5e96c0d141")
        self.assertEqual(self.keys.r2i.hex(), "2a9732fef4d7f9603f63e34b4876f9b8046387283a02536ebcdd929d64a747f5")
        self.assertEqual(self.keys.h.hex(), "b3d65c43aa7d442dd0a38ab1a459ad361e0349e205f0395b027b1c537d75873d")

    def test_data(self) -> None:
        sids = self.begun.init.sid_i, self.resp.sid_r
        a, b = session.made(True, sids, self.keys, 0), session.made(False, sids[::-1], self.keys, 0)
        sent = [(a.seal(b"") or b"").hex(), (b.seal(b"") or b"").hex()]
        self.assertEqual(sent[0], "a3219e4d8000000000299f74f21ffefe7d9773fc65c38fc763")
        self.assertEqual(sent[1], "a3985bab5b00000000a6bad151b68a05b52e03542c64a369fa")
        again = parse(bytes.fromhex("a3219e4d80010000007f91154816c664f77b9e392ca1cfef894452e24b75"))
        assert not isinstance(again, (Init, Init2, Resp, Cookie))
        ping = b.receiving.open(again)
        self.assertEqual((ping[0], len(ping)), (8, 5))
        self.assertEqual((a.seal(ping) or b"").hex(), again.encode().hex())

    def test_cookie_and_stamp(self) -> None:
        made = gate.cookie_of(b"\x77" * 32, b"192.0.2.7:4711")
        cookie = Cookie(self.begun.init.sid_i, made, 8)
        self.assertEqual(cookie.encode().hex(), COOKIE_HEX)
        init2 = gate.Stamping(cookie, self.begun.init).go_on(1_000)
        assert init2 is not None
        self.assertEqual(init2.encode()[1:117], self.begun.init.raw[1:])
        self.assertEqual(init2.encode()[117:].hex(), made.hex() + "a101000000000000")
        self.assertEqual(parse(init2.encode()), init2)


class Wire:
    """Ends by name, which is their address; a clock of its own, and packets that take their time."""

    def __init__(self, seed: int = 1) -> None:
        self.now = 5_000
        self.rng = random.Random(seed)
        self.ends: dict[str, End] = {}
        self.events: dict[str, list[Event]] = {}
        self.sent: list[tuple[int, str, str, bytes]] = []
        self.fate: Callable[[str, str, bytes], list[int]] = lambda a, b, raw: [10]  # delays of its copies
        self._queue: list[tuple[int, int, str, str, bytes]] = []
        self._order = 0

    def add(self, name: str, me: Identity, clock: bool = True, room: int = 256) -> End:
        """A new one in the place of the old is a restart."""
        self._order += 1
        end = self.ends[name] = End(me, le(self._order, 32), room)
        self.events[name] = []
        if clock:
            end.clock(self.now, UNIX_MS + self.now)
        return end

    def drain(self) -> None:
        for name, end in self.ends.items():
            for event in end.drain():
                if isinstance(event, Packet):
                    self.put(name, str(event.to), event.raw)
                else:
                    self.events[name].append(event)

    def put(self, a: str, b: str, raw: bytes) -> None:
        self.sent.append((self.now, a, b, raw))
        for delay in self.fate(a, b, raw):
            self._order += 1
            heapq.heappush(self._queue, (self.now + delay, self._order, a, b, raw))

    def run(self, ms: int) -> None:
        end_at = self.now + ms
        while True:
            self.drain()
            due = [t for end in self.ends.values() if (t := end.deadline(self.now)) is not None]
            at = min([*due, *(it[0] for it in self._queue[:1])], default=end_at + 1)
            if at > end_at:
                break
            self.now = max(self.now, at)
            while self._queue and self._queue[0][0] <= self.now:
                _, _, a, b, raw = heapq.heappop(self._queue)
                if b in self.ends:
                    self.ends[b].receive(self.now, a, raw)
            for end in self.ends.values():
                end.run(self.now)
        self.now = end_at

    def kinds(self, a: str, since: int = 0) -> list[int]:
        return [raw[0] for at, sender, _, raw in self.sent if sender == a and at >= since]

    def got(self, name: str) -> list[bytes]:
        return [event.data for event in self.events[name] if isinstance(event, Datagram)]

    def links(self, name: str) -> list[type]:
        return [type(event) for event in self.events[name] if not isinstance(event, Datagram)]


class Links(unittest.TestCase):
    def setUp(self) -> None:
        self.w = Wire()
        self.a, self.b = self.w.add("a", A), self.w.add("b", B)

    def join(self) -> None:
        self.assertTrue(self.a.dial(self.w.now, B.pk, ("b",)))
        self.w.run(1_000)
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    def say(self, end: End, to: Identity, *datagrams: bytes) -> None:
        for datagram in datagrams:
            self.assertTrue(end.send(self.w.now, to.pk, datagram))
        self.w.run(100)

    def test_dialled_both_ends_are_up(self) -> None:
        self.join()
        self.assertEqual(self.w.events["a"], [Up(B.pk, "b", True)])
        self.assertEqual(self.w.events["b"], [Up(A.pk, "a", False)])
        self.assertEqual((self.w.kinds("a"), self.w.kinds("b")), ([INIT, DATA], [RESP, DATA]))
        self.say(self.a, B, b"one", b"two")
        self.say(self.b, A, b"three")
        self.assertEqual((self.w.got("b"), self.w.got("a")), ([b"one", b"two"], [b"three"]))

    def test_a_wire_that_does_everything_wrong(self) -> None:
        """Whatever is lost, repeated and late: a datagram comes once or not at all, and the link stays."""
        for seed in range(8):
            with self.subTest(seed=seed):
                self.w = Wire(seed)
                self.a, self.b = self.w.add("a", A), self.w.add("b", B)
                rng = self.w.rng
                self.w.fate = lambda a, b, raw, rng=rng: [  # type: ignore[misc]
                    rng.randrange(5, 400) for _ in range(rng.choice([0, 1, 1, 1, 2]))
                ]
                self.a.dial(self.w.now, B.pk, ("b",))
                self.b.dial(self.w.now + 3, A.pk, ("a",))
                self.w.run(40_000)
                self.assertEqual((self.w.links("a")[:1], self.w.links("b")[:1]), ([Up], [Up]))
                words = [str(n).encode() for n in range(400)]
                for word in words:
                    self.a.send(self.w.now, B.pk, word)
                    self.b.send(self.w.now, A.pk, word)
                    self.w.run(50)
                for name in "ab":
                    got = self.w.got(name)
                    self.assertEqual(len(got), len(set(got)))
                    self.assertGreater(len(got), 250)
                    self.assertNotIn(Down, self.w.links(name))

    # Covers: NLK-41, NLK-42
    def test_each_packet_of_a_handshake_may_be_lost(self) -> None:
        for lost in range(4):
            with self.subTest(lost=lost):
                self.setUp()
                self.w.fate = lambda a, b, raw, lost=lost: [] if len(self.w.sent) == lost + 1 else [10]  # type: ignore[misc]
                self.a.dial(self.w.now, B.pk, ("b",))
                self.w.run(3_000)
                self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    # Covers: NLK-39
    def test_nobody_there(self) -> None:
        """NLK-4, NLK-19: the same INIT four times, then a new one, every second one without a time."""
        seen = []
        self.w.fate = lambda a, b, raw: []
        self.a.dial(self.w.now, B.pk, ("b",))
        begun = self.w.now
        self.w.run(60_000)
        for _, _, _, raw in self.w.sent:
            if raw not in seen:
                seen.append(raw)
        times = [agreement.read_init(B, Init(raw)).t_ms for raw in seen]
        self.assertEqual(times, [UNIX_MS + begun, 0])
        self.assertEqual([raw for _, _, _, raw in self.w.sent][:5], seen[:1] * 4 + seen[1:])
        pauses = [b[0] - a[0] for a, b in zip(self.w.sent, self.w.sent[1:])]
        for n, pause in enumerate(pauses):
            self.assertTrue(1_000 << n <= pause <= (1_000 << n) * 9 / 8 + 1, pauses)
        self.assertEqual(self.w.links("a"), [DialFailed])
        self.assertIsNone(self.a.deadline(self.w.now))

    def test_a_better_address_while_another_is_dialled(self) -> None:
        self.a.dial(self.w.now, B.pk, ("where it was",))
        self.w.run(2_000)
        self.a.dial(self.w.now, B.pk, ("b",))
        self.w.run(100)
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    def test_crossing(self) -> None:
        """NLK-20: both dial at once; the larger X25519 key's handshake counts, and there is one session."""
        self.a.dial(self.w.now, B.pk, ("b",))
        self.b.dial(self.w.now, A.pk, ("a",))
        self.w.run(2_000)
        larger = "a" if A.x_pk > B.x_pk else "b"
        self.assertEqual(self.w.ends[larger].drops, {Why.CROSSED: 1})
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))
        self.say(self.a, B, b"x")
        self.say(self.b, A, b"y")
        self.assertEqual((self.w.got("b"), self.w.got("a")), ([b"x"], [b"y"]))

    def test_an_end_that_can_be_reached_from_one_side_only(self) -> None:
        """The larger key's own INIT goes to where the other's came from."""
        larger, smaller = (("a", A), ("b", B)) if A.x_pk > B.x_pk else (("b", B), ("a", A))
        self.w.ends[larger[0]].dial(self.w.now, smaller[1].pk, ("nowhere",))
        self.w.ends[smaller[0]].dial(self.w.now, larger[1].pk, (larger[0],))
        self.w.run(2_000)
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    def test_sessions_that_crossed(self) -> None:
        """NLK-21: of two sessions that were made in both directions both ends use the one with the smaller h."""
        (larger, high), (smaller, low) = sorted((("a", A), ("b", B)), key=lambda it: it[1].x_pk, reverse=True)
        delays = {INIT: 10, RESP: 10, DATA: 200}
        outcomes = set()
        for seed in range(8):
            self.w = Wire()
            self.w._order = seed * 1_000  # other keys
            for name, me in (("a", A), ("b", B)):
                self.w.add(name, me)
            self.w.fate = lambda a, b, raw: [100 if a == larger and raw[0] == RESP else delays[raw[0]]]
            self.w.ends[smaller].dial(self.w.now, high.pk, (larger,))
            self.w.run(12)
            self.w.ends[larger].dial(self.w.now, low.pk, (smaller,))
            self.w.run(2_000)
            one, two = (next(iter(end._peers.values())) for end in self.w.ends.values())
            assert one.current and two.current and one.before and two.before
            self.assertEqual(one.current.h, two.current.h)
            self.assertLess(one.current.h, one.before.h)
            self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))
            outcomes.add(one.current.initiator)
            self.w.run(40_000)
            self.assertEqual((one.before, two.before), (None, None))
        self.assertEqual(len(outcomes), 2)

    def test_a_restart_is_a_new_link(self) -> None:
        self.join()
        self.w.run(10_000)
        self.b = self.w.add("b", B)
        self.b.dial(self.w.now, A.pk, ("a",))
        self.w.run(1_000)
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up, Down, Up], [Up]))
        self.say(self.a, B, b"again")
        self.assertEqual(self.w.got("b"), [b"again"])

    def test_a_restart_that_looks_like_a_crossing(self) -> None:
        """NLK-21 may keep the session that is lost there; then silence makes the next one."""
        for seed in range(4):
            self.w = Wire(seed)
            self.a, self.b = self.w.add("a", A), self.w.add("b", B)
            self.join()
            self.b = self.w.add("b", B)
            self.b.dial(self.w.now, A.pk, ("a",))
            self.w.run(1_000)
            for n in range(30):
                self.say(self.a, B, str(n).encode())
                self.w.run(1_000)
            self.assertEqual(self.w.got("b")[-1:], [b"29"])

    def test_silence(self) -> None:
        """NLK-22: whoever is not answered begins anew after 15 s, and the link is down after 60."""
        self.join()
        del self.w.ends["b"]
        start = self.w.now
        self.say(self.a, B, b"hello?")
        self.w.run(14_000)
        self.assertEqual(self.w.kinds("a", start), [DATA])
        self.w.run(1_500)
        self.assertEqual(self.w.kinds("a", start), [DATA, INIT])
        self.w.run(45_000)
        self.assertEqual(self.w.links("a"), [Up, Down])

    def test_who_only_listens_says_that_it_is_there(self) -> None:
        self.join()
        start = self.w.now
        for _ in range(20):
            self.say(self.a, B, b"news")
            self.w.run(5_900)
        self.assertEqual(set(self.w.kinds("a", start)), {DATA})
        self.assertLessEqual(len(self.w.kinds("b", start)), 12)
        self.assertEqual(self.w.links("a"), [Up])
        quiet = self.w.now
        self.w.run(HOUR)
        self.assertLessEqual(len(self.w.kinds("a", quiet) + self.w.kinds("b", quiet)), 1, "a quiet link costs nothing")

    def test_silence_that_ends_is_a_new_link(self) -> None:
        """What left meanwhile is lost, and the other end may have restarted."""
        self.join()
        self.w.run(10_000)
        self.w.fate = lambda a, b, raw: []
        self.say(self.a, B, b"lost")
        self.w.run(20_000)
        self.w.fate = lambda a, b, raw: [10]
        self.w.run(20_000)
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up, Down, Up], [Up, Down, Up]))

    def test_whatever_comes_beside_it(self) -> None:
        """CON-7: changed, cut and repeated packets are dropped, and the link does not mind."""
        self.join()
        self.w.run(10_000)
        self.say(self.a, B, b"x" * 40)
        packets = [raw for _, _, _, raw in self.w.sent] + [Cookie(bytes(4), bytes(16), 9).encode(), bytes(141)]
        rng = self.w.rng
        for n in range(3_000):
            raw = bytearray(rng.choice(packets))
            for _ in range(rng.randrange(3)):
                raw[rng.randrange(len(raw))] = rng.randrange(256)
            cut = raw[: rng.randrange(len(raw))] if n % 5 == 0 else raw
            rng.choice([self.a, self.b]).receive(self.w.now, "x", bytes(cut))
        self.w.run(1_000)
        self.say(self.a, B, b"still")
        self.say(self.b, A, b"here")
        self.assertEqual((self.w.got("b")[-1], self.w.got("a")), (b"still", [b"here"]))
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    def test_days_pass(self) -> None:
        """NLK-18: the initiator begins the next session after 18 h, and nobody above notices."""
        self.join()
        self.w.run(19 * HOUR)
        self.assertEqual(self.w.kinds("a").count(INIT), 2)
        self.w.run(50 * HOUR)
        self.say(self.a, B, b"still here")
        self.assertEqual(self.w.got("b"), [b"still here"])
        self.assertEqual((self.w.links("a"), self.w.links("b")), ([Up], [Up]))

    def test_an_address_that_changes(self) -> None:
        self.join()
        end = self.w.ends.pop("a")
        self.w.events["elsewhere"], self.w.ends["elsewhere"] = [], end
        self.say(self.a, B, b"moved")
        self.say(self.b, A, b"seen")
        self.assertEqual(self.w.got("elsewhere"), [b"seen"])


class Strangers(unittest.TestCase):
    """What comes of packets that nobody should have sent."""

    def setUp(self) -> None:
        self.w = Wire()
        self.b = self.w.add("b", B)

    def init(self, me: Identity = A, n: int = 1, t_ms: int = 1) -> bytes:
        return agreement.begin(me, B.pk, le(n, 4), le(n, 32), t_ms).init.raw

    def feed(self, *packets: bytes, source: str = "x") -> tuple[list[int], list[Why]]:
        """Kinds of the answers, and why the others were dropped."""
        self.b.drops.clear()
        for raw in packets:
            self.b.receive(self.w.now, source, raw)
        return [e.raw[0] for e in self.b.drain() if isinstance(e, Packet)], list(self.b.drops)

    def test_form(self) -> None:
        self.assertEqual(self.feed(b"", b"\xa0" + bytes(40)), ([], [Why.UNKNOWN_PACKET]))
        for kind, size in LENGTHS.items():
            self.assertEqual(self.feed(bytes([kind]) + bytes(size)), ([], [Why.BAD_LENGTH]))
        self.assertEqual(self.feed(bytes([DATA]) + bytes(23)), ([], [Why.BAD_LENGTH]))
        self.assertEqual(self.feed(bytes([DATA]) + bytes(24)), ([], [Why.UNKNOWN_SID]))

    def test_an_init_that_is_changed(self) -> None:
        raw = self.init()
        self.assertEqual(self.feed(raw[:-1] + bytes([raw[-1] ^ 1])), ([], [Why.BAD_MAC]))
        for at in (5, 40, 90):
            bad = raw[:at] + bytes([raw[at] ^ 1]) + raw[at + 1 : -8]
            self.assertEqual(self.feed(bad + agreement.mac1_of(B.x_pk, bad)), ([], [Why.BAD_TAG]))
        weak = raw[:5] + bytes(32) + raw[37:-8]
        self.assertEqual(self.feed(weak + agreement.mac1_of(B.x_pk, weak)), ([], [Why.WEAK_KEY]))

    def test_the_same_init_gets_the_same_answer(self) -> None:
        raw = self.init(t_ms=5)
        self.b.receive(self.w.now, "x", raw)
        self.b.receive(self.w.now, "y", raw)
        first, second = self.b.drain()
        assert isinstance(first, Packet) and isinstance(second, Packet)
        self.assertEqual((first.raw, second.to), (second.raw, "y"))

    def test_old_times(self) -> None:
        """NLK-11: none is answered that does not say a later time than those before, but one that says none."""
        self.assertEqual(self.feed(self.init(n=1, t_ms=5)), ([RESP], []))
        for t_ms in (4, 5):
            self.assertEqual(self.feed(self.init(n=t_ms, t_ms=t_ms)), ([], [Why.STALE]))
        self.assertEqual(self.feed(self.init(n=6, t_ms=0)), ([RESP], []))
        self.assertEqual(self.feed(self.init(n=7, t_ms=6)), ([RESP], []))

    def test_one_that_a_session_came_from(self) -> None:
        a = self.w.add("a", A, clock=False)
        a.dial(self.w.now, B.pk, ("b",))
        self.w.run(1_000)
        self.assertEqual(self.w.links("b"), [Up])
        self.assertEqual(self.feed(self.w.sent[0][3]), ([], [Why.STALE]))

    def test_no_room(self) -> None:
        """Whoever never confirmed its session gives way."""
        self.b = self.w.add("b", B, room=2)
        for n in range(1, 6):
            self.assertEqual(self.feed(self.init(Identity(le(n, 32)), n)), ([RESP], []))
        for n in (1, 2):
            name = f"known {n}"
            self.w.add(name, Identity(le(n + 50, 32))).dial(self.w.now, B.pk, ("b",))
            self.w.run(500)
        self.assertEqual(self.w.links("b"), [Up, Up])
        self.assertEqual(self.feed(self.init(Identity(le(9, 32)), 9)), ([], [Why.WRONG_PEER]))

    def test_under_load(self) -> None:
        """NLK-7: beyond its burst it answers with cookies alone, and reads whoever comes again with one, once."""
        kinds, _ = self.feed(*(self.init(n=n, t_ms=n) for n in range(1, gate.BURST + 6)))
        self.assertEqual((kinds.count(RESP), kinds.count(COOKIE)), (gate.BURST, 5))
        self.assertLess(sum(LENGTHS[kind] for kind in kinds), LENGTHS[INIT] * len(kinds))
        a = self.w.add("a", Identity(b"\x33" * 32))
        a.dial(self.w.now, B.pk, ("b",))
        self.w.run(200)
        self.assertEqual(self.w.links("a"), [Up])
        (init2,) = [raw for _, _, _, raw in self.w.sent if raw[0] == INIT2]
        self.assertEqual(self.feed(init2, source="a"), ([], [Why.STALE]))

    def test_cookies_at_the_initiator(self) -> None:
        """NLK-9."""
        a = self.w.add("a", A)
        a.dial(self.w.now, B.pk, ("b",))
        (packet,) = [e for e in a.drain() if isinstance(e, Packet)]
        sid = packet.raw[1:5]
        for cookie, drops in (
            (Cookie(b"none", bytes(16), 0), {Why.UNKNOWN_SID: 1}),
            (Cookie(sid, bytes(16), 21), {Why.BAD_COOKIE: 1}),
            (Cookie(sid, bytes(16), 4), {}),
            (Cookie(sid, bytes(16), 4), {Why.BAD_COOKIE: 1}),  # a stamp is looked for
        ):
            a.drops.clear()
            a.receive(self.w.now, "b", cookie.encode())
            self.assertEqual(a.drops, drops)


class Windows(unittest.TestCase):
    def setUp(self) -> None:
        keys = agreement.Keys(b"\1" * 32, b"\2" * 32, b"\3" * 32)
        self.a, self.b = session.made(True, (b"aaaa", b"bbbb"), keys, 0), session.made(False, (b"bbbb", b"aaaa"), keys, 0)

    def seal(self, n: int) -> bytes:
        while self.a.sending.n < n:  # no packet between is of interest
            skipped = min(n, (self.a.sending.n // session.PER_KEY + 1) * session.PER_KEY) - 1
            if skipped <= self.a.sending.n:
                self.a.seal(b"")
            else:
                self.a.sending.n = skipped
        return self.a.seal(str(n).encode()) or b""

    def open(self, raw: bytes) -> bytes | Why:
        data = parse(raw)
        assert not isinstance(data, (Init, Init2, Resp, Cookie))
        try:
            return self.b.receiving.open(data)
        except LinkDrop as drop:
            return drop.why

    def test_each_number_once_and_none_too_old(self) -> None:
        """NLK-15."""
        packets = {n: self.seal(n) for n in (0, 1, 2, 63, 64, 65)}
        for n, result in ((64, b"64"), (0, Why.REPLAY), (1, b"1"), (1, Why.REPLAY), (65, b"65"), (2, b"2"), (64, Why.REPLAY)):
            self.assertEqual(self.open(packets[n]), result, n)

    def test_keys_follow_the_number(self) -> None:
        """NLK-14 to NLK-16: one key ahead opens, two are too far, and the key behind goes with its window."""
        before, edge = self.seal(65_535), self.seal(65_536)
        after = self.seal(65_536 + 64)
        far = self.seal(2 * 65_536)
        self.assertEqual(self.open(far), Why.TOO_FAR)
        self.assertEqual(self.open(edge[:-1] + bytes([edge[-1] ^ 1])), Why.BAD_TAG)
        self.assertEqual([self.open(edge), self.open(before)], [b"65536", b"65535"])
        self.assertEqual(len(self.b.receiving._keys), 2)
        self.assertEqual(self.open(after), b"65600")
        self.assertEqual(len(self.b.receiving._keys), 1)
        self.assertEqual(self.open(far), b"131072")

    def test_numbers_end(self) -> None:
        """NLK-17."""
        self.a.sending.n = session.LAST_N
        self.assertIsNone(self.a.seal(b"more"))
        self.assertTrue(self.a.worn(0))


class Gates(unittest.TestCase):
    def test_the_price_of_a_handshake(self) -> None:
        """It rises while even good stamps are too many, and falls again; a cookie lasts as long as it is said to."""
        it = gate.Gate(Stream(bytes(32), "link-gate"))
        passed = overloaded = 0
        for n in range(1_000):
            init = Init(bytes([INIT]) + le(n, 4) + bytes(104) + le(n, 8))
            cookie = it.pass_(n, b"x", init)
            if cookie is None:
                continue
            init2 = gate.Stamping(cookie, init).go_on(100_000)
            assert init2 is not None
            try:
                self.assertIsNone(it.pass_(n, b"x", init2))
                passed += 1
            except LinkDrop as drop:
                self.assertIs(drop.why, Why.OVERLOADED)
                overloaded += 1
        self.assertTrue(passed and overloaded)
        it.pass_(1_000, b"x", init)
        self.assertEqual(it.price, gate.DEARER)
        it.pass_(3_000, b"x", init)
        self.assertEqual(it.price, 0)

    def test_how_long_a_cookie_lasts(self) -> None:
        """NLK-8, NLK-10."""
        it = gate.Gate(Stream(bytes(32), "link-gate"))
        secret = it._secret(0)
        init2 = Init2(Init(bytes(117)), gate.cookie_of(secret, b"x"), bytes(8))
        self.assertNotEqual(it._secret(120_000), secret)
        good = [it._is_good(at, source, init2) for at, source in ((0, b"x"), (0, b"y"), (239_999, b"x"), (240_000, b"x"))]
        self.assertEqual(good, [True, False, True, False])


class Names(unittest.TestCase):
    def test_the_responders_name_is_its_keys_beginning(self) -> None:
        """NLK-3: changed on the way, it is no name."""
        begun = agreement.begin(A, B.pk, b"name", b"\x55" * 32, 0)
        resp, _ = agreement.answer(agreement.read_init(B, begun.init), b"\x66" * 32)
        self.assertEqual(resp.sid_r, x_public(b"\x66" * 32)[:4])
        with self.assertRaises(LinkDrop) as caught:
            agreement.read_resp(A, begun, Resp(resp.raw[:1] + b"else" + resp.raw[5:]))
        self.assertIs(caught.exception.why, Why.UNKNOWN_SID)


if __name__ == "__main__":
    unittest.main()
