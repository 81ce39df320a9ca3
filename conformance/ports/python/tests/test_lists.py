"""Two members of a ring: lost lists, forged input and full tables."""

from __future__ import annotations

import random
import unittest

from crowd import Crowd

from tom import codec, link, overlay
from tom.chores import MOST_BARRED
from tom.conventions import H
from tom.drops import Reason
from tom.identity import Identity
from tom.ring import members, requests
from tom.ring.wire import Links, Listed, Locator, Members, Near, Reply, Route


class Neighbours(unittest.TestCase):
    def setUp(self) -> None:
        self.crowd = Crowd()
        self.a = self.crowd.add(None)
        self.b = self.crowd.add(self.a)
        self.crowd.add(self.b, dialable=False)
        self.crowd.run(5_000)
        k = self.a.node.routes.direct_link(self.b.me.pk)
        assert k is not None
        self.k = k

    def hear(self, data: bytes) -> list[Reason]:
        self.a.step(lambda: self.a.node.datagram(self.k.number, data))
        return self.a.node.drops

    def test_after_a_lost_list_the_whole_one_is_sent_again(self) -> None:
        view = self.a.company.view(self.k)
        before = view.version, dict(view.slots)
        gap = Links(False, True, True, view.version + 1, view.version + 2, view.locator, (Listed(111, delay=1),))
        self.hear(link.encode(gap))
        self.assertEqual(view.version, 0)
        self.crowd.run(1_100)
        self.assertEqual((view.version, view.slots), before)

    def test_hints_beyond_the_capacity_evict_no_neighbour(self) -> None:
        table = self.a.company.members
        for n in range(members.MOST + 1):
            table.hinted(self.k, Identity(H(b"%d" % n)).pk, self.b.company.members.locator)
        self.assertEqual(len(table.known), members.MOST)
        self.assertIn(self.b.me.pk, table.known)

    def test_a_private_or_invalid_hint_from_a_public_link_is_ignored(self) -> None:
        table = self.a.company.members
        table.hinted(self.k, Identity(bytes(32)).pk, Locator(3))
        table.hinted(self.k, bytes(32), self.b.company.members.locator)
        self.assertEqual(list(table.known), [self.b.me.pk])

    def test_full_tables_forget_their_oldest_entry(self) -> None:
        company = self.a.company
        for n in range(requests.MOST + 1):
            company.requests.near(n)
            company.members.avoided.add(b"%d" % n, 1)
        self.assertEqual(len(company.requests.pending), requests.MOST)
        self.assertEqual(len(company.members.avoided.remaining()), MOST_BARRED)
        self.assertFalse(b"0" in company.members.avoided)

    def test_damaged_frames_are_used_or_dropped(self) -> None:
        rng, locator = random.Random(1), self.b.company.members.locator
        inner: list[codec.AnyFrame] = [Near(), Members(((self.b.me.pk, locator),)), overlay.Find(0, bytes(8))]
        frames = inner + [Links(True, True, True, 0, 99, locator, tuple(Listed(n, False, 1, bytes([n]) * 4) for n in range(9)))]
        for it in map(link.encode, inner):
            frames += [Route(1, 16, self.a.me.handle, it), Reply(1, 16, bytes(8), it)]
        drops: set[Reason] = set()
        for _ in range(400):
            data = bytearray(link.encode(rng.choice(frames)))
            data[rng.randrange(len(data))] = rng.choice([0, 255, rng.randrange(30)])
            drops.update(self.hear(bytes(data)))
            self.crowd.run(50)
        self.assertLessEqual({Reason.BAD_LENGTH, Reason.BAD_COUNT, Reason.WRONG_LINK, Reason.REACH_UNKNOWN}, drops)


if __name__ == "__main__":
    unittest.main()
