"""A private BitTorrent DHT, as one site of the lab."""

from pathlib import Path

from checks.process import Process

from .network import Host, Internet

# Invites take no range for documentation for the internet, and libtorrent ignores 11/8. The lab has no route out.
SITE = "12.1.0"
NETWORK = "12.128.0.0/9"
# Far apart, since a routing table refuses nodes with similar addresses.
NODES = [f"12.{128 + index}.0.1" for index in range(30)]
DEAD = NODES[-9:]
PORT = 6881
ROUTER = f"{NODES[0]}:{PORT}"


class Dht(Host):
    def __init__(self, internet: Internet, logs: Path) -> None:
        super().__init__("dht")
        internet.connect(self, SITE, 0)
        internet.ip(*(f"route add {it} via {self.address}" for it in NODES))
        self.ip(*(f"addr add {it}/32 dev wan" for it in NODES))
        program = [*self.prefix.split(), "/usr/bin/python3", "-I", str(Path(__file__).with_name("dht_nodes.py"))]
        log = logs / "dht.log"
        log.unlink(missing_ok=True)
        self.process = Process(*program, *(f"{it}:{PORT}" for it in NODES), errors=log)
        # Its first line says that it has started.
        self.process.next_line()
        self.silence(DEAD)

    def silence(self, nodes: list[str]) -> None:
        """Cuts nodes off from the homes. They still answer each other, or so small a DHT would soon forget them."""
        addresses = f"{{ {', '.join(nodes)} }}"
        self.nft(f"""table ip dead {{
                chain input {{ type filter hook input priority 0; iifname wan ip daddr {addresses} drop; }}
                chain output {{ type filter hook postrouting priority 0; oifname wan ip saddr {addresses} drop; }}
            }}""")
