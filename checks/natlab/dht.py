"""A private BitTorrent DHT, as one site of the lab: a few real nodes, or a model of millions."""

import sys
from pathlib import Path

from checks.process import Process

from . import dht_model
from .dht_model import PORT
from .network import Host, Internet

# Invites take no range for documentation for the internet, and libtorrent ignores 11/8. The lab has no route out.
SITE = "12.1.0"
# Far apart, since a routing table refuses nodes with similar addresses.
NODES = [f"12.{128 + index}.0.1" for index in range(30)]
DEAD = NODES[-9:]


class Dht(Host):
    def __init__(self, internet: Internet, network: str, routers: list[str]) -> None:
        super().__init__("dht")
        self.network = network
        self.flags = " ".join(f"--dht-router {it}:{PORT}" for it in routers)
        internet.connect(self, SITE, 0)

    def serve(self, logs: Path, *command: str) -> None:
        log = logs / "dht.log"
        log.unlink(missing_ok=True)
        self.process = Process(*self.prefix.split(), *command, errors=log)
        # Its first line says that it has started.
        self.process.next_line()

    def silence(self, nodes: list[str]) -> None:
        """Cuts nodes off from the homes. They still answer each other, or so small a DHT would soon forget them."""
        addresses = f"{{ {', '.join(nodes)} }}"
        self.nft(f"""table ip dead {{
                chain input {{ type filter hook input priority 0; iifname wan ip daddr {addresses} drop; }}
                chain output {{ type filter hook postrouting priority 0; oifname wan ip saddr {addresses} drop; }}
            }}""")


def of_libtorrent(internet: Internet, logs: Path) -> Dht:
    dht = Dht(internet, "12.128.0.0/9", NODES[:1])
    internet.ip(*(f"route add {it} via {dht.address}" for it in NODES))
    dht.ip(*(f"addr add {it}/32 dev wan" for it in NODES))
    program = str(Path(__file__).with_name("dht_nodes.py"))
    dht.serve(logs, "/usr/bin/python3", "-I", program, *(f"{it}:{PORT}" for it in NODES))
    dht.silence(DEAD)
    return dht


def of_model(internet: Internet, logs: Path, seed: int) -> Dht:
    dht = Dht(internet, dht_model.NETWORK, [dht_model.DEAD_ROUTER, *dht_model.LIVE_ROUTERS])
    internet.ip(f"route add {dht.network} via {dht.address}")
    dht.ip(f"route add local {dht.network} dev lo")
    dht.serve(logs, sys.executable, "-BS", "-m", "checks.natlab.dht_server", str(seed))
    return dht
