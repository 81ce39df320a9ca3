"""Messages that travel with the people who carry them."""

from __future__ import annotations

import unittest
from typing import TypeVar

from crowd import Crowd, Peer

from tom import codec, link
from tom.conventions import HOUR
from tom.drops import Reason
from tom.encounters.acquaintances import DAY, Acquaintances
from tom.encounters.roaming import Copy
from tom.encounters.wire import CARRY, OFFER, WANT, Carry, Offer, Offered, Want
from tom.overlay import ASK, Neighbour

T = TypeVar("T")


class Walker(Peer):
    def __init__(self, crowd: Crowd, roams: bool = True, clock: bool = True) -> None:
        self.said: list[bytes] = []
        super().__init__(crowd, len(crowd.peers), True, 2, roams, clock)
        crowd.peers[self.me.pk] = self

    def _transmit(self, number: int, data: bytes) -> None:
        self.said.append(data)
        super()._transmit(number, data)

    def frames(self, kind: type[T]) -> list[T]:
        return [it for data in self.said if isinstance(it := codec.parse(data[0], data[3:]), kind)]

    def copies(self) -> list[Copy]:
        assert self.company.roaming is not None
        return list(self.company.roaming.copies.values())

    def join(self, other: Walker) -> None:
        self.dial(other)
        self.crowd.run(1_000)

    def meet(self, other: Walker) -> None:
        self.join(other)
        for number in list(self.links):
            self.cut(number)

    def write(self, to: Walker) -> bytes:
        id_ = self.send(to, b"by hand")
        self.crowd.run(6_000)
        return id_

    def hear(self, frame: link.Encodable) -> list[Reason]:
        """The drops that a frame on its first link causes."""
        self.step(lambda: self.node.datagram(next(iter(self.links)), link.encode(frame)))
        return self.node.drops


class Encounters(unittest.TestCase):
    def setUp(self) -> None:
        self.crowd = Crowd()
        self.a, self.b, self.c, self.d = (Walker(self.crowd) for _ in range(4))

    def test_a_message_is_carried_between_nodes_that_never_meet(self) -> None:
        id_ = self.a.write(self.d)
        self.a.meet(self.b)
        self.b.meet(self.c)
        self.assertEqual([it.copies()[0].budget for it in (self.a, self.b, self.c)], [8, 4, 4])
        self.c.meet(self.d)
        self.assertEqual(self.d.got, [b"by hand"])
        self.assertNotEqual(self.a.states.get(id_), "delivered")
        types = {data[0] for it in (self.a, self.b, self.c, self.d) for data in it.said}
        self.assertEqual(types - {link.HELLO, link.CANDIDATES, link.ENVELOPE, link.TAKEN}, {OFFER, WANT, CARRY})

    def test_a_proof_clears_the_copies_and_reaches_the_sender(self) -> None:
        id_ = self.a.write(self.d)
        for one, other in ((self.a, self.b), (self.b, self.c), (self.c, self.d), (self.c, self.b), (self.b, self.a)):
            one.meet(other)
        self.assertEqual(self.a.states[id_], "delivered")
        self.assertEqual([it.copies() for it in (self.a, self.b, self.c)], [[], [], []])

    def test_a_sender_that_delivered_it_itself_clears_the_copies(self) -> None:
        self.a.write(self.d)
        for other in (self.b, self.d, self.b):
            self.a.meet(other)
        self.assertEqual((self.d.got, self.b.copies()), ([b"by hand"], []))

    def test_nothing_is_offered_twice_in_an_hour(self) -> None:
        self.a.write(self.d)
        self.a.copies()[0].budget = 1
        self.a.meet(self.b)
        self.a.join(self.b)
        self.crowd.run(HOUR - 60_000)
        self.assertEqual((len(self.a.frames(Offer)), self.b.frames(Offer)), (1, []))
        self.crowd.run(120_000)
        self.assertEqual((len(self.a.frames(Offer)), len(self.a.frames(Carry))), (2, 1))

    def test_a_budget_is_offered_again_but_not_halved_twice_for_one_node(self) -> None:
        self.a.join(self.b)
        self.a.write(self.d)
        self.a.hear(Want(self.a.copies()[0].env.ref, 3))
        self.assertEqual([(it.budget, it.mark) for it in self.a.frames(Carry)], [(8, 0), (1, 3)])
        self.a.cut(next(iter(self.a.links)))
        self.a.meet(self.b)
        self.assertEqual(len(self.a.frames(Offer)), 2)

    def test_among_frequent_meetings_a_spent_copy_goes_only_to_who_knows_its_recipient(self) -> None:
        self.c.meet(self.d)
        for _ in range(7):
            self.a.meet(self.b)
        self.a.write(self.d)
        self.a.copies()[0].budget = 1
        self.a.meet(self.b)
        self.a.meet(self.c)
        self.assertEqual((self.b.copies(), [it.mark for it in self.c.copies()]), ([], [1]))

    def test_a_node_without_a_clock_stores_but_says_nothing(self) -> None:
        self.a.write(self.d)
        env = self.a.copies()[0].env
        one, other = Walker(self.crowd, clock=False), Walker(self.crowd, clock=False)
        one.join(other)
        for frame in (Offer((Offered(env.ref, env.dst[:4], 0),)), Carry(4, 0, env.raw), Want(env.ref, 0)):
            self.assertEqual(one.hear(frame), [])
        one.meet(Walker(self.crowd, clock=False))
        self.assertFalse({data[0] for data in one.said} & {OFFER, WANT, CARRY})
        assert one.company.roaming is not None
        self.assertEqual(one.company.roaming.acquaintances.level(other.me.handle[:4], self.crowd.now), 0)
        one.meet(self.d)
        self.assertEqual(self.d.got, [b"by hand"])

    def test_a_link_to_a_node_that_does_not_roam_is_no_encounter(self) -> None:
        settled = Walker(self.crowd, roams=False)
        self.a.join(settled)
        self.assertTrue(self.a.company.near())
        self.assertEqual(self.a.hear(Want(bytes(8), 0)), [Reason.WRONG_LINK])
        self.assertEqual(settled.hear(Want(bytes(8), 0)), [Reason.UNKNOWN_FRAME])
        self.a.join(self.b)
        self.a.step(lambda: self.a.node.datagram(max(self.a.links), link.encode(Offer((Offered(bytes(8), bytes(4), 9),)))))
        self.assertEqual(self.a.frames(Want), [Want(bytes(8), 0)], "with a neighbour it takes every copy")

    def test_an_encounter_makes_no_neighbours_and_has_limits(self) -> None:
        self.a.join(self.b)
        self.assertEqual(self.a.hear(Neighbour(ASK)), [Reason.WRONG_LINK])
        drops = [self.a.hear(Want(bytes(8), 0)) for _ in range(129)]
        self.assertEqual(drops, [[]] * 128 + [[Reason.RATE_LIMITED]])

    def test_an_acquaintance_fades_in_eight_days(self) -> None:
        known = Acquaintances()
        for _ in range(300):
            known.count(b"somebody", 0)
        self.assertEqual([known.level(b"some", at) for at in (DAY - 1, DAY, 7 * DAY, 8 * DAY)], [8, 7, 1, 0])


if __name__ == "__main__":
    unittest.main()
