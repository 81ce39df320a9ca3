"""Pings the address given, in several sizes, steadily and in bursts. Prints each ping's fate as a line of JSON."""

import json
import os
import select
import socket
import struct
import sys
import time
from dataclasses import asdict, dataclass

# Of the IP packet. The last fills an Ethernet frame.
SIZES = (64, 576, 1280, 1500)
# How many pings leave at once, and the seconds until the next do.
PATTERNS = {"steady": (1, 0.002), "bursts": (40, 0.08)}
PINGS_PER_PATTERN = 4000
# After so many seconds without a reply, the rest count as lost.
SILENCE = 3
ECHO_REQUEST, ECHO_REPLY = 8, 0
IP_HEADER = 20
ICMP_HEADER = struct.Struct("!BBHI")


@dataclass
class Ping:
    pattern: str
    size: int
    # In seconds. None unless it has come back intact.
    round_trip: float | None = None


def echo_request(number: int, payload: bytes) -> bytes:
    checksum = -int.from_bytes(ICMP_HEADER.pack(ECHO_REQUEST, 0, 0, number) + payload, "big") % 0xFFFF
    return ICMP_HEADER.pack(ECHO_REQUEST, 0, checksum, number) + payload


class Pinger:
    def __init__(self, address: str) -> None:
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self.socket.connect((address, 0))
        self.pings: list[Ping] = []
        self.under_way: dict[tuple[int, bytes], float] = {}

    def send(self, pattern: str) -> None:
        number = len(self.pings)
        size = SIZES[number % len(SIZES)]
        payload = os.urandom(size - IP_HEADER - ICMP_HEADER.size)
        self.pings.append(Ping(pattern, size))
        self.under_way[number, payload] = time.monotonic()
        self.socket.send(echo_request(number, payload))

    def receive(self, patience: float) -> bool:
        if not select.select([self.socket], [], [], max(0, patience))[0]:
            return False
        packet = self.socket.recv(2048)[IP_HEADER:]
        kind, _, _, number = ICMP_HEADER.unpack_from(packet)
        if kind == ECHO_REPLY and (sent := self.under_way.pop((number, packet[ICMP_HEADER.size :]), None)):
            self.pings[number].round_trip = time.monotonic() - sent
        return True

    def play(self, pattern: str) -> None:
        """Does not make up for time lost on a busy machine, since that would overflow the socket's buffer."""
        at_once, pause = PATTERNS[pattern]
        for _ in range(PINGS_PER_PATTERN // at_once):
            for _ in range(at_once):
                self.send(pattern)
            until = time.monotonic() + pause
            while self.receive(until - time.monotonic()):
                pass


def main(address: str) -> None:
    pinger = Pinger(address)
    for pattern in PATTERNS:
        pinger.play(pattern)
    while pinger.under_way and pinger.receive(SILENCE):
        pass
    for ping in pinger.pings:
        print(json.dumps(asdict(ping)))


if __name__ == "__main__":
    main(sys.argv[1])
