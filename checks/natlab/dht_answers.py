"""What each kind of node in the model answers to a query of BEP 5 or 44. Signatures are not verified."""

import random
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from hashlib import sha1
from typing import Any

from . import bencode
from .dht_model import BUCKET_SIZE, FELLOWS, LIVE_ROUTERS, Contact, Entry, Kind, Population

Fields = dict[str, Any]
# The arguments that each method needs, besides the asker's id.
REQUIRED: dict[str, dict[str, type]] = {
    "ping": {},
    "find_node": {"target": bytes},
    "get": {"target": bytes},
    "put": {"k": bytes, "seq": int, "sig": bytes, "token": bytes, "v": object},
}
# So many bytes of a crawler's id are the target's.
FORGED_BYTES = 15


class Error(Enum):
    BAD_TOKEN = (203, b"invalid token")
    UNKNOWN_METHOD = (204, b"method unknown")
    OLD_SEQUENCE_NUMBER = (302, b"sequence number less than current")


# None is silence.
Answer = Fields | Error | None


@dataclass(frozen=True)
class Query:
    asker: str
    transaction: bytes
    method: str
    arguments: Fields

    @staticmethod
    def parse(asker: str, packet: bytes) -> "Query":
        """Raises `ValueError` for anything else."""
        match bencode.decode(packet):
            case {"y": b"q", "t": bytes(transaction), "q": bytes(name), "a": {"id": bytes()} as found}:
                method, arguments = name.decode(), dict(found)
                types = REQUIRED.get(method, {}).items()
                if all(key in arguments and isinstance(arguments[key], kind) for key, kind in types):
                    return Query(asker, transaction, method, arguments)
        raise ValueError("not a query")

    @property
    def target(self) -> bytes:
        if self.method == "put":
            return sha1(self.arguments["k"] + self.arguments.get("salt", b"")).digest()
        return bytes(self.arguments["target" if "target" in self.arguments else "id"])


def compact(contacts: Iterable[Contact]) -> bytes:
    return b"".join(it.compact for it in contacts)


def token(address: str, query: Query) -> bytes:
    """It is good for one node, one asker's address and one target."""
    return sha1(f"{address} {query.asker}".encode() + query.target).digest()[:4]


def forged(address: str, target: bytes) -> Contact:
    return Contact(target[:FORGED_BYTES] + sha1(address.encode() + target).digest()[FORGED_BYTES:], address)


class Nodes:
    def __init__(self, population: Population) -> None:
        self.population = population
        self.dice = random.Random(population.seed)
        # By the node's address and the target.
        self.items: dict[tuple[str, bytes], Fields] = {}

    def kind_at(self, address: str) -> Kind:
        if address in FELLOWS:
            return Kind.CRAWLER
        entry = self.population.named.get(address)
        return entry.kind if entry else Kind.DEAD

    def answer(self, address: str, query: Query) -> Answer:
        if address in LIVE_ROUTERS:
            return self.as_router(address)
        kind = self.kind_at(address)
        if kind is Kind.DEAD or not self.population.can_reach(query.asker, address):
            return None
        if kind is Kind.CRAWLER:
            return self.as_crawler(address, query)
        return self.as_honest(self.population.named[address], query)

    def as_router(self, address: str) -> Fields:
        named = self.population.from_router(LIVE_ROUTERS[address], self.dice)
        return {"id": sha1(address.encode()).digest(), "nodes": compact(named)}

    def as_crawler(self, address: str, query: Query) -> Fields:
        reply = {"id": forged(address, query.target).id}
        if query.method in ("find_node", "get"):
            reply["nodes"] = compact(forged(it, query.target) for it in self.dice.sample(FELLOWS, BUCKET_SIZE))
        if query.method == "get":
            reply["token"] = token(address, query)
        return reply

    def as_honest(self, node: Entry, query: Query) -> Answer:
        match query.method, node.kind:
            case "ping", _:
                return {"id": node.id}
            case ("find_node", _) | ("get", Kind.MISREADS_GET):
                return self.find_node(node, query)
            case "get", Kind.STORES:
                return self.get(node, query)
            case "put", Kind.STORES:
                return self.put(node, query)
            case _, Kind.IGNORES_ITEMS:
                return None
        return Error.UNKNOWN_METHOD

    def find_node(self, node: Entry, query: Query) -> Fields:
        return {"id": node.id, "nodes": compact(self.population.nearest(node, query.target))}

    def get(self, node: Entry, query: Query) -> Fields:
        reply = self.find_node(node, query) | {"token": token(node.address, query)}
        item = self.items.get((node.address, query.target))
        if item is None:
            return reply
        is_news = "seq" not in query.arguments or query.arguments["seq"] < item["seq"]
        return reply | (item if is_news else {"seq": item["seq"]})

    def put(self, node: Entry, query: Query) -> Answer:
        """An item with the same sequence number as the stored one is confirmed, but does not replace it."""
        if query.arguments["token"] != token(node.address, query):
            return Error.BAD_TOKEN
        item = {key: query.arguments[key] for key in ("k", "seq", "sig", "v")}
        stored = self.items.setdefault((node.address, query.target), item)
        if item["seq"] < stored["seq"]:
            return Error.OLD_SEQUENCE_NUMBER
        if item["seq"] > stored["seq"]:
            stored.update(item)
        return {"id": node.id}
