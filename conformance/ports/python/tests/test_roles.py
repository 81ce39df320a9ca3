"""Accounts, presence entries and audits: among many nodes, and at their capacities."""

from __future__ import annotations

import random
import unittest

from crowd import Crowd, Peer
from network import UNIX, Net
from test_ring import grow

from tom import codec, link
from tom.accounts import ledger
from tom.accounts.ledger import Payer
from tom.accounts.overload import Overload
from tom.accounts.sharing import Waiting, fair_order, loser
from tom.accounts.wire import Vitals
from tom.audits import orders
from tom.audits.wire import Audit, Audited
from tom.conventions import H
from tom.drops import Reason, Refused
from tom.entropy import Entropy
from tom.identity import Identity
from tom.memory import FULL, Config, Open
from tom.neighbour import Link
from tom.node import Node
from tom.outputs import AnchorRead, Persist
from tom.presence import observer, reading
from tom.presence.entry import Entry, merged
from tom.presence.wire import DAY, Claim, Presence, Question
from tom.ring.wire import Route

TODAY = UNIX // DAY
ONE, OTHER = H(b"one"), H(b"other")


def stranger(n: int) -> Link:
    return Link(1_000 + n, H(b"%d" % n), 1_400, False, 0)


def read(reader: Peer, owner: Peer) -> AnchorRead:
    reader.step(lambda: reader.company.readings.begin(owner.me.pk))
    reader.crowd.run(8_000)
    return reader.readings.pop()


class Arithmetic(unittest.TestCase):
    def test_the_largest_amount_is_gone_in_13_days(self) -> None:
        self.assertEqual([ledger.decayed(ledger.FULL, 24 * days) > 0 for days in (12, 13)], [True, False])

    def test_the_greatest_load_loses_its_newest_copy_for_its_main_destination(self) -> None:
        a, b = Payer(b"a", 1), Payer(b"b", 1)
        copies = [Waiting(a, dst, 64) for dst in (ONE, ONE, OTHER)]
        self.assertEqual([loser([*copies, Waiting(b, ONE, size)]) for size in (128, 129)], [1, 3])

    def test_payers_get_bytes_in_proportion_to_their_weights(self) -> None:
        copies = [Waiting(Payer(b"a", 1), dst, 64) for dst in (ONE, ONE, OTHER)] + 4 * [Waiting(Payer(b"b", 3), ONE, 64)]
        self.assertEqual(fair_order(copies), [3, 4, 2, 5, 6, 0, 1])

    def test_many_blocks_do_not_outweigh_a_node(self) -> None:
        copies = [Waiting(Payer(b"%d" % n, 256), ONE, 64, sparse=n == 50) for n in range(100)]
        copies += 20 * [Waiting(Payer(ONE, 4_096, probation=False), ONE, 64)]
        self.assertEqual((loser(copies), fair_order(copies)[:9]), (99, [100, 101, 102, 50, 103, 104, 105, 106, 0]))

    def test_an_overloaded_relay_tells_sparse_blocks_from_those_that_flood(self) -> None:
        overload, k = Overload(), stranger(0)
        for n in range(ledger.BLOCKS + 1):
            overload.on_copy(k, Payer(b"%d" % n, 256), 0)
            overload.lost(0)
        seen = [(overload.on_copy(k, Payer(ONE, 256), now), k.floods) for now in (0, 1_999, 2_000)]
        self.assertEqual((seen, len(overload.last_copy)), ([(True, False), (False, True), (False, False)], ledger.BLOCKS))

    def test_evidence_of_an_older_version_lasts_40_days(self) -> None:
        claims = Claim(9, 2, ONE), Claim(1, 1, ONE), Claim(2, 1, OTHER)
        self.assertEqual((merged(claims, 41), merged(claims, 42)), (claims, claims[:1]))


class Member(unittest.TestCase):
    def setUp(self) -> None:
        crowd = Crowd()
        self.a = crowd.add(None)
        self.b = crowd.add(self.a)
        crowd.add(self.b, dialable=False)
        crowd.run(5_000)
        self.company = self.a.company

    def hear(self, data: bytes) -> list[Reason]:
        self.a.step(lambda: self.a.node.datagram(min(self.a.links), data))
        return self.a.node.drops

    def test_full_tables_of_accounts_evict_no_linked_node(self) -> None:
        table = self.company.ledger
        for k in map(stranger, range(ledger.BLOCKS + 1)):
            table.open(k)
            table.charge(k, 1)
        self.assertEqual((len(table.accounts), len(table.blocks)), (ledger.NODES, ledger.BLOCKS))
        self.assertIn(self.b.me.pk, table.accounts)

    def test_a_full_table_of_entries_takes_only_a_newer_claim(self) -> None:
        table = self.company.observer

        def is_taken(n: int, day: int) -> bool:
            k = stranger(n)
            table.learn(k, Presence(k.pk, claims=(Claim(day, 1, ONE),)), day)
            return k.pk in table.entries

        self.assertEqual([is_taken(n, TODAY) for n in range(observer.MOST + 1)].index(False), observer.MOST)
        self.assertEqual((is_taken(-1, TODAY + 1), len(table.entries)), (True, observer.MOST))

    def test_a_full_table_of_audit_results_keeps_those_of_the_leaves(self) -> None:
        table = self.company.orders
        [sector] = table.results
        view = self.company.view(self.company.standing.linked([self.b.me.pk])[0])
        for n in range(1, orders.MOST + 1):
            view.position = n << 32
            table.review()
        self.assertEqual((len(table.results), sector in table.results, orders.MOST in table.results), (orders.MOST, False, True))

    def test_one_reading_too_many_is_refused(self) -> None:
        for n in range(reading.MOST):
            self.company.readings.begin(Identity(H(b"%d" % n)).pk)
        self.assertRaises(Refused, self.company.readings.begin, self.b.me.pk)

    def test_damaged_frames_are_used_or_dropped(self) -> None:
        rng, me = random.Random(1), self.b.me
        order = Audit(b"", me.pk, UNIX, bytes(8), ONE, self.b.company.members.locator).signed(me)
        frames: list[link.Encodable] = [Vitals(True, 100, -100), Question(ONE), order, Audited(order.point, True)]
        frames.append(Presence(me.pk, TODAY, 1, (Claim(TODAY, 1, ONE).signed(me),)))
        frames += [Route(1, 0, order.point, link.encode(it)) for it in frames]
        drops = set()
        for frame in 25 * frames:
            data = bytearray(link.encode(frame))
            data[rng.randrange(len(data))] = rng.randrange(256)
            drops.update(self.hear(bytes(data)))
        self.assertLessEqual({Reason.BAD_COUNT, Reason.BAD_BEAT, Reason.WRONG_LINK}, drops)


class Durable(unittest.TestCase):
    def test_only_the_latest_stored_state_is_signed_and_it_outlasts_a_restart(self) -> None:
        net = Net()
        owner, home = (net.host(name, "full", durable=True, open=Open(2, 8)) for name in "ab")
        net.join(owner, home)

        def sent(by: str) -> set[tuple[int, bytes]]:
            net.sent.clear()
            net.run(15_000)
            frames = [codec.parse(data[0], data[3:]) for name, _, data in net.sent if name == by]
            anchors = {claim.anchor for it in frames if isinstance(it, Presence) for claim in it.claims}
            return anchors - {(0, bytes(32))}  # each node claims its presence, with or without a state (MRT-3)

        owner.writes = False
        for state in (OTHER, ONE):
            owner.step("setAnchor", state=state.hex())
            self.assertEqual(sent("a"), set())
        owner.writes = True
        self.assertEqual(sent("a"), {(1, ONE)})
        home.restart()
        net.join(owner, home)
        net.later(0, lambda: home.step("datagram", link=min(home.links), bytes="1e2000" + owner.pk))
        self.assertEqual(sent("b"), {(1, ONE)})
        owner.restart()
        net.join(owner, home)
        self.assertEqual(sent("a"), {(1, ONE)})


class Merit(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(Identity(ONE), Config(FULL, durable=True, open=Open(2, 8)), 0, UNIX, Entropy(bytes(32)))

    def after_crash(self) -> Node:
        for out in self.node.finish():
            if isinstance(out, Persist):
                self.node.records.persisted(out.kind, out.key, out.version, True)
        restarted = Node(self.node.me, self.node.config, 0, UNIX, Entropy(bytes(32)))
        restarted.records.restore(self.node.records.snapshot())
        return restarted

    def test_an_entry_outlives_a_crash_from_its_first_day_on(self) -> None:
        """MRT-4."""
        table = self.node.open().observer
        first = Claim(TODAY - 1, 0, bytes(32))
        table.entries[OTHER] = Entry(OTHER, first, first.day, 0)
        for day, stored_days in ((TODAY - 1, 1), (TODAY, 2)):
            table.learn(stranger(0), Presence(OTHER, claims=(Claim(day, 0, bytes(32)),)), day)
            self.assertEqual(self.after_crash().open().observer.answer(OTHER).days, stored_days)

    def test_exact_totals_are_stored_once_they_have_grown_by_a_16th_and_4096_units(self) -> None:
        """MRT-9."""
        for units, stored in ((4_000, 0), (800, 4_800), (4_395, 4_800), (2, 9_197)):
            self.node.open().ledger.carried(units * ledger.UNIT)
            self.assertEqual(self.after_crash().open().ledger.own.gave, stored)


class Ring(unittest.TestCase):
    """The tests share one ring, because it takes a second to grow."""

    peers: list[Peer]

    @classmethod
    def setUpClass(cls) -> None:
        cls.peers = grow(Crowd(), 16)

    def test_a_reader_gets_the_anchor_and_evidence_of_a_second_state(self) -> None:
        owner, reader = self.peers[3], self.peers[7]
        for version in (1, 2):
            owner.company.owner.version = 0  # as after a restore from a backup
            owner.step(lambda: owner.company.owner.set_anchor(ONE))
            owner.crowd.run(8_000)
            self.assertEqual(read(reader, owner), AnchorRead(owner.me.pk, version, ONE, (), 8, 8, TODAY, 1, True))
        second = Presence(owner.me.pk, claims=(Claim(TODAY, 2, OTHER).signed(owner.me),))
        owner.step(lambda: owner.node.put(owner.company.near()[0], 0, second))
        self.assertEqual([it.state for it in read(reader, owner).evidence], [ONE, OTHER])

    def test_a_conversation_joins_the_subnet_of_the_recipient(self) -> None:
        hidden = [it for it in self.peers if not it.dialable]
        a, b = next((a, b) for a in hidden for b in hidden if not {*a.company.standing.homes} & {*b.company.standing.homes})
        for _ in range(12):
            a.send(b, b"hello")
            a.crowd.run(1_000)
        [k] = a.company.standing.linked(list(a.company.subnets.joined))
        self.assertIn(k.pk, b.company.standing.homes)
        self.assertGreater(a.company.ledger.accounts[k.pk].gave, 0)

    def test_one_pass_clears_a_suspect_leaf_and_three_failures_make_it_suspect(self) -> None:
        member = self.peers[1]
        company = member.company
        k = min(company.standing.linked(company.standing.leaves), key=lambda k: len(member.crowd.peers[k.pk].company.near()))
        results = company.orders.results[(company.view(k).position or 0) >> 32]
        results.failed = 3  # the pass comes first, because validators shun a member that has failed (RNG-29)
        self.assertTrue(company.trust.is_suspect(k))
        for swallows in (False, True):
            member.crowd.peers[k.pk].swallows = swallows  # its neighbours have probed it already
            for _ in range(200):  # in so small a ring, most orders reach a node that has a link to the leaf
                if company.trust.is_suspect(k) != swallows:
                    results.due = 0
                    member.step(company.changed)
                    member.crowd.run(1_000)
                    while any(it.company.validator.needs(k.pk) for it in self.peers):
                        member.crowd.run(1_000)
                    member.crowd.run(1_000)
            self.assertEqual((company.trust.is_suspect(k), results.failed), (swallows, 3 * swallows))


if __name__ == "__main__":
    unittest.main()
