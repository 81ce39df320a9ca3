"""Homes that have only the DHT in common, and what their people type."""

import json
import subprocess
from typing import Any

from .dht import Dht
from .network import Host, Internet, Nat, Router
from .nodes import Programs, Tom
from .sandbox import PATIENCE, Failure


def new_network(name: str, nats: tuple[Nat, ...], internet: Internet) -> list[Router]:
    """Routers in a /24 of their own, which an invite takes for public."""
    return internet.home(name, nats, f"12.0.{internet.homes}")


class Home:
    node: Tom

    def __init__(self, name: str, nats: tuple[Nat, ...], internet: Internet, dht: Dht, programs: Programs) -> None:
        self.programs, self.dht, self.host = programs, dht, Host(name)
        routers = new_network(name, nats, internet)
        routers[-1].attach(self.host)
        self.router = routers[0]
        if self.router.nat.dual_stack:
            internet.add_ipv6(self.router, self.host)
        self.host.count("dht", input=f"ip saddr {dht.network}", output=f"ip daddr {dht.network}")

    def move(self, routers: list[Router]) -> None:
        """The machine leaves its network for the one behind these routers, as a laptop does."""
        self.host.ip("link del wan")
        routers[-1].attach(self.host)
        self.router = routers[0]

    def start(self, invite: str = "", meet: bool = True) -> None:
        flags = f"{self.dht.flags} {self.programs.home_flags}"
        if meet:
            flags += " --meet"
        if invite:
            flags += f" --join {invite}"
        self.node = Tom(self.host, self.programs, flags, low_ports=False)

    def stop(self) -> None:
        self.node.inspect()
        self.type("stop")

    def type(self, *words: str) -> list[Any]:
        """The lines that a command prints with --json."""
        tom = [*self.host.prefix.split(), str(self.programs.folder / "tom"), "--json", "--data", str(self.node.data)]
        try:
            done = subprocess.run([*tom, *words], capture_output=True, text=True, timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.host.name}: tom {words[0]} did not end") from None
        if done.returncode:
            raise Failure(f"{self.host.name}: tom {words[0]}: {done.stdout}{done.stderr}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def invite(self) -> str:
        return str(self.type("invite")[0]["invite"])

    def post(self, other: "Home") -> None:
        """Leaves a message in the outbox."""
        self.type("send", "--no-wait", other.node.address, "hello")

    def standing(self, other: "Home") -> dict[str, object]:
        """What the status and the outbox say about the search for `other`."""
        rendezvous = self.type("status")[0]["rendezvous"]
        return {
            "dht_answers": rendezvous["dht_answers"],
            "status": [it["code"] for it in rendezvous["sought"] if it["address"] == other.node.address],
            "outbox": [it["code"] for it in self.type("outbox")],
        }
