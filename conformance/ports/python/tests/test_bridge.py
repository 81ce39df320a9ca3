"""One node among played nodes of release 0.1."""

from __future__ import annotations

import unittest

from network import UNIX
from test_company import PEOPLE, Played, beat_of

from tom import custody
from tom.beats import distance
from tom.candidates import Candidate
from tom.drops import Reason
from tom.lookups import MOST
from tom.overlay import Find, Found, Keep
from tom.reader import Contact


class AmongOldNodes(unittest.TestCase):
    def begin(self, routes: bool = False, room: int | None = None) -> None:
        self.node = Played(wanted=1, service=0, room=room)
        self.node.neighbour(1, PEOPLE[0])
        self.node.know(1, PEOPLE[:1], routes=routes)

    def send(self, to: int) -> list[Find]:
        self.node.step("send", to=PEOPLE[to].pk.hex(), payload="00", lifetime=3_600_000, **{"class": 2})
        return [find for _, find in self.node.take(Find)]

    def test_nothing_is_looked_up_without_an_old_record(self) -> None:
        self.begin(routes=True, room=16)
        self.assertEqual(self.send(9), [])
        self.node.run(70)
        self.assertEqual(self.node.take(Find), [])

    def test_a_destination_is_looked_up_and_dialled(self) -> None:
        self.begin()
        node, [find] = self.node, self.send(9)
        node.hear(1, Found(find.nonce, (), (Contact(PEOPLE[1].pk, (Candidate(b"\x0b\1\1\1", 4_711),)),)))
        node.hear(1, Found(find.nonce, (), ()))
        self.assertEqual(node.host.drops, [Reason.REACH_UNKNOWN])
        node.up(2, PEOPLE[1], dialed=True)
        self.assertEqual(node.take(Find), [(2, find)])
        node.hear(2, Found(find.nonce, (beat_of(PEOPLE[9], routes=False),), ()))
        self.assertEqual([pk for _, pk in node.dials], [PEOPLE[1].pk, PEOPLE[9].pk])

    def test_the_six_nearest_are_asked_two_seconds_apart(self) -> None:
        self.begin()
        nearest = sorted(PEOPLE[1:30], key=lambda it: distance(it.handle, self.node.me.handle))[:6]
        self.node.know(1, PEOPLE[1:30], routes=False)
        self.node.run(30)
        self.assertEqual(self.node.dials, [(6_000 + 2_000 * n, it.pk) for n, it in enumerate(nearest)])

    def test_no_more_than_sixteen_lookups_run(self) -> None:
        self.begin()
        self.assertEqual([len(self.send(1 + n)) for n in range(MOST + 1)], [1] * MOST + [0])

    def test_it_looks_for_its_mail_and_has_its_record_kept(self) -> None:
        self.begin(room=16)
        node, me = self.node, self.node.me.handle
        node.run(5)
        finds = [find for _, find in node.take(Find)]
        self.assertEqual([it.handle for it in finds], [custody.place_of(me, UNIX), custody.place_of(me, UNIX + 86_400), me])
        node.hear(1, Found(finds[-1].nonce, (), ()))
        self.assertEqual(len(node.take(Keep)), 1)


if __name__ == "__main__":
    unittest.main()
