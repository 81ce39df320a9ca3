"""One node of the open network, and others that are played: whom it dials, asks and tells, and when."""

from __future__ import annotations

import unittest
from typing import Any

import helpers  # noqa: F401  puts the packages on the path
from network import UNIX, Host, Net

from tom import codec, link, overlay
from tom.beat import Beat, parse_beat, sign_beat
from tom.beats import distance
from tom.candidates import Candidate
from tom.drops import Drop
from tom.identity import Identity
from tom.memory import Open
from tom.overlay import ASK, NO, YES, Find, Found, Keep, Meet, Neighbour, Peers
from tom.ring import wire

HELLO = "01070001038280040001"  # of a full node that takes part
PEOPLE = [Identity(bytes([n]) * 32) for n in range(1, 60)]
Fields = dict[str, Any]


def beat_of(who: Identity, time: int = UNIX, routes: bool = True) -> bytes:
    at = Candidate(bytes([11 + PEOPLE.index(who), 1, 1, 1]), 4_711)
    return sign_beat(who, Beat(who.pk, time, 3, True, (at,), routes=routes))


class Played:
    """The node, and what it dialled and said since it was asked last."""

    def __init__(
        self,
        wanted: int = 5,
        service: int = 3,
        room: int | None = None,
        durable: bool = False,
        prekeys: bool = False,
    ) -> None:
        self.net = Net()
        part = Open(wanted, 16, service, room, prekeys)
        self.host: Host = self.net.host("one", "full", open=part, durable=durable)
        self.me = Identity(bytes.fromhex(self.host.seed))
        self.name_address(1)
        self.dials: list[tuple[int, bytes]] = []
        self.said: list[tuple[int, int, codec.AnyFrame]] = []

    def name_address(self, n: int) -> None:
        self.step("candidates", candidates=[{"ip": f"198.51.{n}.1", "port": 4_711}])

    def step(self, what: str, **fields: Any) -> None:
        for out in self.host.step(what, **fields)["out"]:
            if out["is"] == "dial":
                self.dials.append((self.net.now, bytes.fromhex(out["pk"])))
            elif out["is"] == "transmit":
                frames = [it for it in link.split(bytes.fromhex(out["bytes"])) if not isinstance(it, Drop)]
                looked_at = [it for it in frames if it[0] == link.ENVELOPE or it[0] >= overlay.NEIGHBOUR]
                self.said += [(self.net.now, out["link"], codec.parse(*it)) for it in looked_at]

    def up(self, number: int, who: Identity, dialed: bool = False, greets: bool = True) -> None:
        self.step("up", link=number, pk=who.pk.hex(), dialed=dialed, mtu=1_400, maxFrame=65_538)
        if greets:
            self.step("datagram", link=number, bytes=HELLO)

    def hear(self, number: int, frame: codec.AnyFrame) -> None:
        self.step("datagram", link=number, bytes=link.encode(frame).hex())

    def neighbour(self, number: int, who: Identity) -> None:
        self.up(number, who)
        self.hear(number, Neighbour(ASK))
        self.hear(number, Neighbour(YES))

    def know(self, number: int, people: list[Identity], time: int = UNIX, routes: bool = True) -> None:
        for i in range(0, len(people), 5):
            self.hear(number, Peers(False, tuple(beat_of(it, time, routes) for it in people[i : i + 5])))

    def find(self, number: int, handle: bytes) -> Found:
        """Its answer to a FIND that has no hop left."""
        self.said.clear()
        self.hear(number, wire.Route(1, 0, handle, link.encode(Find(1, handle))))
        [(_, reply)] = self.take(wire.Reply)
        found = codec.parse(reply.frame[0], reply.frame[3:])
        assert isinstance(found, Found)
        return found

    def run(self, seconds: int, fails: bool = False) -> None:
        end = self.net.now + 1_000 * seconds
        while self.host.wake is not None and self.host.wake <= end:
            self.net.now = max(self.net.now, self.host.wake)
            seen = len(self.dials)
            self.step("tick")
            for _, pk in self.dials[seen:] if fails else ():
                self.step("dialFailed", pk=pk.hex())
        self.net.now = end

    def take(self, kind: type) -> list[Any]:
        """What it said of this kind; all is forgotten then."""
        said, self.said = self.said, []
        return [(number, frame) for _, number, frame in said if isinstance(frame, kind)]


class Questions(unittest.TestCase):
    def test_nothing_of_the_open_network_leaves_before_the_greeting(self) -> None:
        node = Played()
        node.up(1, PEOPLE[0], dialed=True, greets=False)
        node.run(10)
        self.assertEqual(node.said, [])

    def test_a_find_is_answered_with_the_nearest_records_even_without_routes(self) -> None:
        node, sought = Played(), PEOPLE[50].handle
        node.up(1, PEOPLE[0])
        node.know(1, PEOPLE[:40], routes=False)
        near = sorted(PEOPLE[:40], key=lambda it: distance(it.handle, sought))[:4]
        self.assertEqual([parse_beat(it).pk for it in node.find(1, sought).beats], [it.pk for it in near])

    def test_a_bare_find_gets_no_answer(self) -> None:
        node = Played()
        node.up(1, PEOPLE[0])
        node.hear(1, Find(1, node.me.handle))
        self.assertEqual(node.take(Found), [])


class Rhythm(unittest.TestCase):
    def counts(self, node: Played) -> list[int]:
        """How many it dialled each time."""
        moments = [at for at, _ in node.dials]
        return [moments.count(at) for at in sorted(set(moments))]

    def test_alone_it_dials_more_each_time_and_else_one(self) -> None:
        for alone, counts in ((True, [2, 4, 8]), (False, [1, 1, 1])):
            node = Played()
            node.neighbour(1, PEOPLE[0])
            node.know(1, PEOPLE[1:50])
            if alone:
                node.step("down", link=1)
            node.run(4, fails=True)
            self.assertEqual(self.counts(node)[:3], counts)
            self.assertEqual(len({pk for _, pk in node.dials}), len(node.dials), "others each time")

    def test_who_said_no_is_left_alone_for_half_a_minute(self) -> None:
        node = Played()
        node.up(1, PEOPLE[0])
        node.hear(1, Neighbour(NO))
        node.step("down", link=1)
        node.take(Neighbour)
        node.up(2, PEOPLE[0])
        node.run(29)
        self.assertEqual(node.take(Neighbour), [])
        node.run(32)
        self.assertIn((2, Neighbour(overlay.NEED)), node.take(Neighbour))

    def test_it_asks_to_be_met_four_times_and_then_once_an_epoch(self) -> None:
        node = Played(wanted=1)
        node.up(1, PEOPLE[0], dialed=True)
        node.hear(1, Neighbour(YES))
        node.run(4_000)
        meets = [at - 1_000 for at, _, frame in node.said if isinstance(frame, Meet)]
        self.assertEqual(meets[:6], [1_000, 4_000, 16_000, 61_000, 661_000, 1_261_000])

    def test_an_unanswered_find_is_repeated_four_times(self) -> None:
        node = Played(service=0)
        node.up(1, PEOPLE[0], greets=False)
        node.hear(1, link.Hello(3, 65_538, None, 9))
        node.step("send", to=PEOPLE[9].pk.hex(), payload="00", lifetime=None, **{"class": 2})
        for _ in range(12):
            node.hear(1, Neighbour(YES))  # so the link is not silent
            node.run(1)
        finds = [at for at, _, it in node.said if isinstance(it, wire.Route) and it.frame[0] == overlay.FIND]
        self.assertEqual([at - finds[0] for at in finds], [0, 2_000, 4_000, 6_000, 8_000])

    def test_a_request_is_sent_four_times_and_then_counts_as_refused(self) -> None:
        node = Played()
        node.up(1, PEOPLE[0])
        node.run(39)
        asked = [at - 1_000 for at, _, frame in node.said if isinstance(frame, Neighbour)]
        self.assertEqual(asked, [0, 2_000, 4_000, 6_000, 38_000])


class Telling(unittest.TestCase):
    def test_all_neighbours_hear_of_new_addresses(self) -> None:
        node = Played(wanted=2)
        for n in (1, 2):
            node.neighbour(n, PEOPLE[n])
        node.run(3)
        node.take(Keep)
        node.name_address(7)
        node.run(2)
        told = node.take(Keep)
        self.assertEqual([number for number, _ in told], [1, 2])
        for _, frame in told:
            self.assertEqual(parse_beat(frame.beat).addresses[0].ip, bytes([198, 51, 7, 1]))


class Relays(unittest.TestCase):
    def named(self, node: Played) -> list[int]:
        found = node.find(4, node.me.handle)
        relays = parse_beat(found.beats[0]).relays or ()
        return [next(n for n, it in enumerate(PEOPLE) if it.pk == relay.pk) for relay in relays]

    def test_they_are_its_homes(self) -> None:
        node = Played(service=0)
        for n in (1, 2, 3, 4):
            node.neighbour(n, PEOPLE[n])
            node.know(n, [PEOPLE[n]])
        node.run(2)
        self.assertEqual(self.named(node), [1, 2])
        node.step("down", link=1)
        node.run(2)
        self.assertEqual(self.named(node), [2, 3])


if __name__ == "__main__":
    unittest.main()
