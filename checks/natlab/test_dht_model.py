"""The model must be what README says, or the rows on it would measure something else."""

import random
import statistics
import unittest
from collections import Counter
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from . import bencode, bep42
from .dht_answers import Error, Nodes, Query
from .dht_model import FELLOWS, INDEX_BITS, NETWORK, Entry, Kind, Population, Shares, index_of

# From BEP 42.
VECTORS = {
    "124.31.75.21": "5fbfbff10c5d6a4ec8a88e4c6ab4c28b95eee401",
    "21.75.31.124": "5a3ce9c14e7a08645677bbd1cfe7d8f956d53256",
    "65.23.51.170": "a5d43220bc8f112a3d426c84764f8c2a1150e616",
    "84.124.73.14": "1b0321dd1bb1fe518101ceef99462b947a01ff41",
    "43.213.53.83": "e56f6cbf5b7c4be0237986d5243b87aa6d51305a",
}
ITEM = {"k": bytes(32), "sig": bytes(64), "seq": 5, "v": b"five"}
TARGET = Query("", b"", "put", ITEM).target


def is_valid(node_id: bytes, address: str) -> bool:
    return bep42.is_valid(node_id, int(IPv4Address(address)))


def block(address: str) -> str:
    return address.rpartition(".")[0]


class Ids(unittest.TestCase):
    def test_each_vector_is_valid_for_its_own_address_only(self) -> None:
        for owner, node_id in VECTORS.items():
            self.assertEqual([it for it in VECTORS if is_valid(bytes.fromhex(node_id), it)], [owner])

    def test_each_prefix_has_four_sources(self) -> None:
        for prefix in random.Random(1).sample(range(1 << bep42.PREFIX_BITS), 200):
            self.assertEqual([bep42.prefix(it) for it in set(bep42.sources(prefix))], [prefix] * 4)


class Entries(unittest.TestCase):
    population = Population(1, Shares())
    sample: list[Entry]

    @classmethod
    def setUpClass(cls) -> None:
        cls.sample = [cls.population.entry(it) for it in random.Random(1).sample(range(1 << INDEX_BITS), 10_000)]

    def test_the_kinds_have_their_shares(self) -> None:
        counts = Counter(it.kind for it in self.sample)
        for kind, expected in zip(Kind, (5000, 1500, 300, 200, 100, 2900), strict=True):
            self.assertAlmostEqual(counts[kind], expected, delta=4 * expected**0.5)

    def test_three_in_ten_storing_nodes_have_invalid_ids(self) -> None:
        invalid = [not is_valid(it.id, it.address) for it in self.sample if it.kind is Kind.STORES]
        self.assertAlmostEqual(statistics.mean(invalid), 0.3, delta=0.03)

    def test_one_pair_in_ten_is_cut_off(self) -> None:
        reached = [self.population.can_reach("12.0.0.2", it.address) for it in self.sample]
        self.assertAlmostEqual(statistics.mean(reached), 0.9, delta=0.015)

    def test_round_trips_have_their_median(self) -> None:
        trips = [self.population.round_trip(it.address) for it in self.sample]
        self.assertAlmostEqual(statistics.median(trips), 0.175, delta=0.01)

    def test_each_has_an_address_of_its_own(self) -> None:
        addresses = {IPv4Address(it.address) for it in self.sample}
        self.assertEqual(len(addresses), len(self.sample))
        self.assertTrue(all(it in IPv4Network(NETWORK) for it in addresses))

    def test_neighbours_are_in_different_blocks(self) -> None:
        for node in self.sample[:20]:
            neighbours = [self.population.entry(index_of(node.id) ^ distance) for distance in range(128)]
            self.assertEqual(len({block(it.address) for it in neighbours}), len(neighbours))

    def test_a_table_begins_with_the_nearest(self) -> None:
        for node, target in zip(self.sample[:20], self.sample[20:40], strict=True):
            goal = index_of(target.id)
            distances = [it ^ goal for it in self.population.table(index_of(node.id), goal)]
            self.assertEqual(distances, sorted(distances))


class Answers(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes = Nodes(Population(1, Shares(unreachable=0)))

    def ask(self, kind: Kind, method: str, asker: str = "12.0.0.2", **arguments: object) -> Any:
        node = next(it for it in map(self.nodes.population.entry, range(10_000)) if it.kind is kind)
        message = {"y": b"q", "t": b"tt", "q": method.encode(), "a": {"id": bytes(20), "target": TARGET} | arguments}
        return self.nodes.answer(node.address, Query.parse(asker, bencode.encode(message)))

    def put(self, kind: Kind, asker: str = "12.0.0.2", **changes: object) -> Any:
        return self.ask(kind, "put", asker, **(ITEM | {"token": self.ask(kind, "get")["token"]} | changes))

    def test_only_a_higher_sequence_number_replaces_an_item(self) -> None:
        self.put(Kind.STORES)
        self.assertIs(self.put(Kind.STORES, seq=4, v=b"four"), Error.OLD_SEQUENCE_NUMBER)
        self.put(Kind.STORES, v=b"other")
        self.assertEqual(self.ask(Kind.STORES, "get")["v"], b"five")
        self.put(Kind.STORES, seq=6, v=b"six")
        self.assertEqual(self.ask(Kind.STORES, "get", seq=5)["v"], b"six")
        self.assertNotIn("v", self.ask(Kind.STORES, "get", seq=6))

    def test_a_token_is_bad_at_another_address(self) -> None:
        self.assertIs(self.put(Kind.STORES, "12.0.1.2"), Error.BAD_TOKEN)
        self.assertNotIn("v", self.ask(Kind.STORES, "get"))

    def test_nodes_that_do_not_know_get(self) -> None:
        self.assertIsNone(self.ask(Kind.DEAD, "find_node"))
        self.assertIn("nodes", self.ask(Kind.IGNORES_ITEMS, "find_node"))
        self.assertIsNone(self.ask(Kind.IGNORES_ITEMS, "get"))
        self.assertEqual(set(self.ask(Kind.MISREADS_GET, "get")), {"id", "nodes"})
        self.assertIs(self.ask(Kind.REFUSES_GET, "get"), Error.UNKNOWN_METHOD)

    def test_a_crawler_names_its_fellows_and_stores_nothing(self) -> None:
        self.assertIn("id", self.put(Kind.CRAWLER))
        reply = self.ask(Kind.CRAWLER, "get")
        self.assertNotIn("v", reply)
        named = [reply["nodes"][at : at + 26] for at in range(0, len(reply["nodes"]), 26)]
        self.assertEqual({it[:15] for it in [reply["id"], *named]}, {TARGET[:15]})
        self.assertLessEqual({str(IPv4Address(it[20:24])) for it in named}, set(FELLOWS))
        self.assertEqual(len({it[20:23] for it in named}), 8)

    def test_malformed_packets_are_no_queries(self) -> None:
        for packet in (b"", b"d", b"le", b"di1ei2ee", b"d1:ae", b"9:short", b"d1:ad2:id0:e1:q3:get1:t0:1:y1:qe"):
            with self.assertRaises(ValueError):
                Query.parse("12.0.0.2", packet)
