"""One row, built and running: two homes, and the public nodes that both know."""

import signal
import time

from .network import Host, Internet
from .nodes import Iroh, Node, Programs, Smol, Tom
from .rows import SYMMETRIC, Change, Row
from .sandbox import Failure, wait_until


class Lab:
    def __init__(self, row: Row, internet: Internet, programs: Programs, iroh: bool, seeds: int) -> None:
        self.row, self.internet, self.programs, self.iroh = row, internet, programs, iroh
        self.routers = {"a": internet.home("a", row.a)}
        self.routers["b"] = internet.home("b", row.b) if row.b else self.routers["a"]
        hosts = {name: Host(name) for name in "ab"}
        for name, host in hosts.items():
            self.routers[name][-1].attach(host)
            if row.a[0].ipv6:
                self.routers[name][-1].start_dns64()
        self.seeds: list[Node] = []
        for index in range(seeds):
            self.seeds.append(self.start_seed(internet.seed(index)))
        self.b = self.join(hosts["b"])
        started = time.monotonic()
        self.a = self.join(hosts["a"], self.b.address)
        self.join_time = time.monotonic() - started

    def contacts(self, flag: str = "--seed", port: int = 4433) -> str:
        return " ".join(f"{flag} {seed.address}@{seed.host.address}:{port}" for seed in self.seeds[:2])

    def start_seed(self, host: Host) -> Node:
        if self.iroh:
            return Iroh(host, self.programs, f"relay {host.address}", True)
        flags = f"--listen {host.address}:4433 {self.contacts()} {self.programs.seed_flags}"
        if self.row.noise:
            flags += " --link quic,noise"
        if self.row.a[0].blocks_udp:
            flags += " --tcp"
        return Tom(host, self.programs, flags, True)

    def join(self, host: Host, to: str = "") -> Node:
        node: Node
        if self.iroh:
            # iroh crosses NAT64 by the relay's name.
            by_name = self.row.a[0].ipv6
            relays = " ".join(f"https://{it.host.name}.test" if by_name else it.address for it in self.seeds)
            node = Iroh(host, self.programs, f"node {relays}", self.row.low_ports)
        elif host.name in self.row.noise:
            node = Smol(host, self.programs, self.contacts("--peer", 4434), self.row.low_ports, to)
        elif self.row.noise:
            node = Tom(host, self.programs, f"{self.contacts('--peer')} --link quic,noise", self.row.low_ports)
        else:
            seeds = self.contacts("--peer" if self.row.closed else "--seed")
            node = Tom(host, self.programs, f"{seeds} {self.programs.home_flags}", self.row.low_ports)
        if not wait_until(node.has_joined, 30):
            raise Failure(f"node {host.name} reached no seed")
        return node

    def apply(self, name: str, change: Change) -> None:
        node, routers = self.a if name == "a" else self.b, self.routers[name]
        match change:
            case Change.RESTART:
                routers[0].restart()
            case Change.FORGET:
                routers[0].forget_mappings()
            case Change.OUTAGE:
                routers[0].block_all()
            case Change.UNBLOCK | Change.REPAIR:
                routers[0].unblock()
            case Change.MOBILE:
                [carrier] = self.internet.home(f"m{name}", SYMMETRIC)
                node.host.ip("link del wan")
                carrier.attach(node.host, "mobile")
            case Change.WIFI:
                node.host.ip("link del mobile")
                routers[-1].attach(node.host)
            case Change.SLEEP:
                node.process.popen.send_signal(signal.SIGSTOP)
                node.host.nft("table inet asleep { chain input { type filter hook input priority 0; policy drop; }; }")
                time.sleep(40)
                routers[0].forget_mappings()
                node.host.nft("delete table inet asleep")
                node.process.popen.send_signal(signal.SIGCONT)

    def unplug_seeds(self) -> None:
        self.internet.ip(*(f"link set {seed.host.name} down" for seed in self.seeds))

    def inspect(self) -> None:
        for node in (self.a, self.b, *self.seeds):
            node.inspect()
