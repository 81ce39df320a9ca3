"""A network of these nodes forms a ring, routes over it, sheds relays that drop, and keeps mail."""

from __future__ import annotations

import unittest
from unittest.mock import patch

from crowd import DELAY, Crowd, Peer

from tom.ring.points import RING, distance, point


def grow(crowd: Crowd, count: int, swallower: int | None = None) -> list[Peer]:
    """All join through the first. Every fourth is behind a NAT."""
    peers = [crowd.add(None)]
    for n in range(1, count):
        peers.append(crowd.add(peers[0], dialable=n % 4 != 3))
        peers[-1].swallows = n == swallower
        crowd.run(2_000)
    crowd.run(90_000)
    return peers


def position(peer: Peer) -> int:
    assert peer.company.members.position is not None
    return peer.company.members.position


def holders(peers: list[Peer]) -> list[Peer]:
    return [it for it in peers if not it.away and it.company.absent and it.company.absent.keeping.kept]


class Ring(unittest.TestCase):
    def assert_one_ring(self, peers: list[Peer]) -> None:
        def around(peer: Peer, centre: int) -> set[bytes]:
            others = [it for it in peers if it.dialable and it is not peer]
            others.sort(key=lambda it: (position(it) - centre) % RING)
            return {it.me.pk for it in others[:2] + others[-2:]}

        for peer in peers:
            standing = peer.company.standing
            homes, leaves = ({k.pk for k in standing.linked(it)} for it in (standing.homes, standing.leaves))
            self.assertEqual(len(homes & around(peer, point(peer.me.handle))), 2)
            self.assertEqual(leaves, around(peer, position(peer)) if peer.dialable else set())

    def relays(self, a: Peer, b: Peer) -> int:
        """Sends a first message, which has to arrive at once and at the first attempt. Returns its number of relays."""
        id_ = a.send(b, a.me.pk)
        a.crowd.run(2 * 9 * DELAY)
        self.assertEqual((b.got[-1:], a.states[id_]), ([a.me.pk], "delivered"))
        attempts = [it.attempt for it in a.crowd.copies if it.msg_id == id_]
        self.assertEqual(set(attempts), {0})
        return len(attempts) - 1

    def test_nodes_form_a_ring_that_carries_first_messages_over_several_relays(self) -> None:
        crowd = Crowd()
        peers = grow(crowd, 20)
        self.assert_one_ring(peers)
        self.assertTrue(any(it.company.standing.long for it in peers))
        hidden = [it for it in peers if not it.dialable]
        self.assertEqual({len(it.links) for it in hidden}, {2}, "only their homes")
        hidden += [crowd.add(peers[0], dialable=False, homes=1) for _ in range(5)]  # one home makes for longer ways
        crowd.run(35_000)
        pairs = [(a, b) for n, a in enumerate(hidden) for b in hidden[:n]]
        self.assertGreaterEqual(max(self.relays(a, b) for a, b in pairs), 3)

    def test_a_relay_that_drops_is_shed_and_still_gets_its_own_messages(self) -> None:
        peers = grow(Crowd(), 12, swallower=5)
        bad = peers.pop(5)
        bad.crowd.run(120_000)
        self.assert_one_ring(peers)
        for n, peer in enumerate(peers):
            self.relays(peer, peers[n - 4])
        self.relays(peers[3], bad)

    def test_mail_outlasts_its_sender_and_its_nearest_holder(self) -> None:
        crowd = Crowd()
        peers = grow(crowd, 12)
        a, b = peers[3], peers[7]
        b.leave()
        a.send(b, b"while you were out")
        crowd.run(10_000)
        a.leave()
        for _ in range(2):
            members = [it for it in peers if it.company.members.position and not it.away]
            nearest = min(members, key=lambda it: distance(position(it), point(b.me.handle)))
            self.assertLessEqual({nearest.me.pk, *nearest.company.standing.leaves}, {it.me.pk for it in holders(peers)})
            nearest.leave()
            crowd.run(20_000)
        b.away = False
        crowd.run(90_000)
        self.assertEqual(b.got, [b"while you were out"])
        crowd.run(750_000)
        self.assertEqual((holders(peers), len(b.got)), ([], 1))

    def test_mail_spreads_while_lists_still_show_a_nearer_member_that_has_left(self) -> None:
        crowd = Crowd()
        peers = grow(crowd, 20)
        recipient = peers[3]
        members = [it for it in peers if it.company.members.position]
        gone, sender, *_ = sorted(members, key=lambda it: distance(position(it), point(recipient.me.handle)))
        recipient.leave()
        # It vanishes, and only the sender notices at once.
        gone.links = {number: peer for number, peer in gone.links.items() if peer is sender}
        gone.leave()
        sender.send(recipient, b"just missed you")
        crowd.run(7_000)
        self.assertLessEqual(set(sender.company.standing.leaves), {it.me.pk for it in holders(peers)})

    @patch("tom.circle.SLOTS", 5)
    def test_nodes_that_find_no_room_keep_a_link_to_the_nearest_member_and_are_reached(self) -> None:
        crowd = Crowd()
        seed, *_ = grow(crowd, 3)
        phones = []
        for _ in range(11):
            phones.append(crowd.add(seed, dialable=False))
            crowd.run(5_000)
        crowd.run(240_000)
        waiting = [it for it in phones if it.company.waiting.finds_no_room()]
        self.assertEqual(waiting, [it for it in phones if not it.company.near()])
        self.assertEqual(len(waiting), 5, "two of the first three are members, and have three slots each for phones")
        links = [set(it.links) for it in waiting]
        crowd.run(60_000)
        for phone, before in zip(waiting, links, strict=True):
            self.assertTrue(before & set(phone.links))
            self.relays(phones[0], phone)

    def test_only_a_far_relay_that_is_not_the_first_and_halves_the_distance_leaps(self) -> None:
        relay, other, _ = grow(Crowd(), 3)
        [k] = [it for it in relay.company.near() if it.pk == other.me.pk]
        ahead, behind = ((position(it) + 1).to_bytes(8) for it in (other, relay))
        is_leap = relay.company.hops.is_leap
        self.assertFalse(is_leap(ahead, 7, k))
        with patch("tom.ring.hops.FAR", 0):
            self.assertEqual((is_leap(ahead, 7, k), is_leap(ahead, 8, k), is_leap(behind, 7, k)), (True, False, False))

    def test_one_link_joins_two_rings(self) -> None:
        crowd = Crowd()
        one, other = grow(crowd, 6), grow(crowd, 6)
        one[1].dial(other[1])
        crowd.run(700_000)
        self.assert_one_ring(one + other)


if __name__ == "__main__":
    unittest.main()
