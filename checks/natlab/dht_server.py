"""Serves the model with the seed given, on one socket for all its addresses. Prints a line once it listens.

Its standard error has a line for each query: time, asker, method, target, node, the node's kind, and the outcome.
"""

import heapq
import random
import select
import socket
import struct
import sys
import time

from . import bencode
from .dht_answers import Answer, Error, Nodes, Query
from .dht_model import LIVE_ROUTERS, PORT, Population, Shares

Place = tuple[str, int]
# Python 3.11 has no name for this option of Linux.
IP_PKTINFO = 8
# The interface, the local address, and the packet's destination.
PACKET_INFO = struct.Struct("I4s4s")


def packet_for(answer: Answer, query: Query, asker: Place) -> bytes:
    head = {"t": query.transaction, "ip": socket.inet_aton(asker[0]) + asker[1].to_bytes(2, "big")}
    body = {"y": b"e", "e": list(answer.value)} if isinstance(answer, Error) else {"y": b"r", "r": answer}
    return bencode.encode(head | body)


def describe(answer: Answer) -> str:
    if isinstance(answer, Error):
        return answer.name.lower()
    if answer is None:
        return "silence"
    return "item" if "v" in answer else "reply"


class Server:
    def __init__(self, population: Population) -> None:
        self.population, self.nodes = population, Nodes(population)
        self.dice = random.Random(f"loss {population.seed}")
        # A heap of replies: when each is due, from which address, and for whom.
        self.due: list[tuple[float, str, Place, bytes]] = []
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self.socket.bind(("", PORT))

    def serve(self) -> None:
        while True:
            while self.due and self.due[0][0] <= time.monotonic():
                self.send(*heapq.heappop(self.due)[1:])
            patience = max(0, self.due[0][0] - time.monotonic()) if self.due else None
            if select.select([self.socket], [], [], patience)[0]:
                self.receive()

    def send(self, address: str, asker: Place, packet: bytes) -> None:
        source = PACKET_INFO.pack(0, socket.inet_aton(address), bytes(4))
        self.socket.sendmsg([packet], [(socket.IPPROTO_IP, IP_PKTINFO, source)], 0, asker)

    def receive(self) -> None:
        packet, [(_, _, info)], _, asker = self.socket.recvmsg(2048, socket.CMSG_SPACE(PACKET_INFO.size))
        address = socket.inet_ntoa(PACKET_INFO.unpack(info)[2])
        try:
            query = Query.parse(asker[0], packet)
        except ValueError as error:
            print(f"{time.time():.2f} {asker[0]} malformed: {error}", file=sys.stderr)
            return
        outcome = self.handle(address, asker, query)
        kind = "router" if address in LIVE_ROUTERS else self.nodes.kind_at(address).name.lower()
        subject = f"{query.method} {query.target[:6].hex()} {address} {kind}"
        print(f"{time.time():.2f} {asker[0]} {subject} {outcome}", file=sys.stderr)

    def handle(self, address: str, asker: Place, query: Query) -> str:
        """Queues the reply, if there is one, and says what became of the query."""
        if self.is_lost():
            return "lost"
        answer = self.nodes.answer(address, query)
        if answer is not None:
            if self.is_lost():
                return "lost"
            due = time.monotonic() + self.population.round_trip(address)
            heapq.heappush(self.due, (due, address, asker, packet_for(answer, query, asker)))
        return describe(answer)

    def is_lost(self) -> bool:
        return self.dice.random() < self.population.shares.loss


def main(seed: int) -> None:
    server = Server(Population(seed, Shares()))
    print("ready", flush=True)
    server.serve()


if __name__ == "__main__":
    main(int(sys.argv[1]))
