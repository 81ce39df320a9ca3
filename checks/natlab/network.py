"""Hosts, routers and the internet between them. Public addresses are from the ranges for documentation."""

import json
import subprocess
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from .sandbox import FILES, Failure, has_interface, run, wait_until

RESOLVERS = ("2001:db8:53::1", "10.53.0.1")
# Not the well-known prefix, so a node has to discover it.
NAT64_PREFIX = "2001:db8:64::"
SEED_NETWORKS = ("198.51.100", "192.0.2", *(f"198.18.{block}" for block in range(14)))
HOME_NETWORK = "203.0.113"
SYSCTLS = {"ipv4.ip_forward": 1, "ipv6.conf.all.forwarding": 1, "ipv6.conf.default.accept_dad": 0}


class Ports(Enum):
    """How a NAT chooses the outside port of a new flow."""

    PRESERVED = "masquerade"
    RANDOM = "masquerade fully-random"
    SEQUENTIAL = "masquerade to : numgen inc mod 4096 map @sequence"


@dataclass(frozen=True)
class Nat:
    """A kind of router. Each forwards inwards only what comes from the address and port that a flow went to."""

    ports: Ports = Ports.PRESERVED
    hairpin: bool = False
    # Unsolicited packets reach the router itself. Conntrack then reserves their port pair.
    accepts: bool = False
    blocks_udp: bool = False
    # Forwards ports on request.
    maps: bool = False
    # Seconds until an idle mapping is forgotten. This is Linux's default.
    timeout: int = 120
    # The inside has IPv6 only, with a firewall and NAT64.
    ipv6: bool = False
    # The inside has IPv6 too, with a firewall.
    dual_stack: bool = False
    inside: str = "192.168"


class Host:
    """A network namespace. The one without a name is the sandbox's own."""

    def __init__(self, name: str = "") -> None:
        self.name = name
        self.prefix = f"ip netns exec {name} " if name else ""
        # Its address on the last network that it joined.
        self.address = ""
        if name:
            run(f"ip netns add {name}")
        self.sysctl(SYSCTLS)
        self.ip("link set lo up")

    def run(self, command: str, stdin: str = "") -> str:
        return run(self.prefix + command, stdin)

    def start(self, command: str) -> None:
        subprocess.Popen((self.prefix + command).split(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)

    def ip(self, *commands: str) -> None:
        self.run("ip -batch -", "\n".join(commands))

    def nft(self, rules: str) -> None:
        self.run("nft -f -", rules + "\n")

    def sysctl(self, values: dict[str, int]) -> None:
        self.run("sh -e", "\n".join(f"echo {it} >/proc/sys/net/{key.replace('.', '/')}" for key, it in values.items()))

    def count(self, name: str, **matches: str) -> None:
        """Counts the packets that match, at each hook named."""
        self.nft(f"add table inet {name}; add counter inet {name} total")
        for hook, match in matches.items():
            self.nft(f"""add chain inet {name} {hook} {{ type filter hook {hook} priority 0; }}
                add rule inet {name} {hook} {match} counter name total""")

    def counted_bytes(self, name: str) -> int:
        return int(json.loads(self.run(f"nft -j list counter inet {name} total"))["nftables"][1]["counter"]["bytes"])


class Router(Host):
    def __init__(self, name: str, number: int, nat: Nat) -> None:
        super().__init__(name)
        self.nat, self.hosts = nat, 0
        self.lan = f"2001:db8:{number}:1::" if nat.ipv6 else f"{nat.inside}.{number}."
        self.length = 64 if nat.ipv6 else 24
        resolvers = (f"addr add {it} dev lo" for it in RESOLVERS)
        self.ip("link add lan up type bridge", f"addr add {self.lan}1/{self.length} dev lan", *resolvers)
        if Path("/proc/sys/net/bridge").exists():
            # The inside is a plain switch: what stays there must not pass the NAT.
            self.sysctl({"bridge.bridge-nf-call-iptables": 0, "bridge.bridge-nf-call-ip6tables": 0})
        sequence = ", ".join(f"{i}: {20000 + i}" for i in range(4096 if nat.ports is Ports.SEQUENTIAL else 1))
        self.nft(f"""
            table ip nat {{
                map sequence {{ typeof numgen inc mod 4096 : udp sport; elements = {{ {sequence} }}; }}
                chain out {{
                    type nat hook postrouting priority srcnat
                    oifname wan meta l4proto udp {nat.ports.value}
                    oifname wan masquerade
                }}
            }}
            table inet firewall {{
                chain blocked {{ }}
                chain input {{
                    type filter hook input priority filter
                    iifname wan {"accept" if nat.accepts else "drop"}
                }}
                chain forward {{
                    type filter hook forward priority filter
                    jump blocked
                    ct state established,related accept
                    iifname wan drop
                }}
            }}""")
        self.sysctl({"netfilter.nf_conntrack_udp_timeout_stream": nat.timeout})
        if nat.blocks_udp:
            self.block_udp()
        if nat.ipv6:
            self.start_nat64()

    def attach(self, host: Host, device: str = "wan") -> None:
        """Plugs a host in, and makes this router its gateway."""
        self.hosts += 1
        host.address = f"{self.lan}{self.hosts + 1}"
        self.ip(f"link add port{self.hosts} up master lan type veth peer name {device} netns {host.name}")
        host.ip(
            f"link set {device} up",
            f"addr add {host.address}/{self.length} dev {device}",
            f"route add default via {self.lan}1",
        )

    def allow_hairpin(self) -> None:
        self.nft(f"""
            table ip hairpin {{
                map owners {{ type inet_service : ipv4_addr; flags dynamic; }}
                chain in {{
                    type nat hook prerouting priority dstnat
                    iifname lan update @owners {{ udp sport : ip saddr }}
                    iifname lan ip daddr {self.address} dnat to udp dport map @owners
                }}
                chain out {{ type nat hook postrouting priority srcnat; ct status dnat snat to {self.address}; }}
            }}""")

    def start_nat64(self) -> None:
        config = FILES / f"{self.name}.tayga"
        config.write_text(
            f"tun-device nat64\nipv4-addr 10.64.0.1\ndynamic-pool 10.64.0.0/24\nprefix {NAT64_PREFIX}/96\n"
        )
        self.ip(
            "tuntap add nat64 mode tun",
            "link set nat64 up",
            "route add 10.64.0.0/24 dev nat64",
            f"route add {NAT64_PREFIX}/96 dev nat64",
        )
        self.start(f"tayga --nodetach --config {config}")
        wait_until(lambda: "LOWER_UP" in self.run("ip link show nat64"))

    def start_dns64(self) -> None:
        """Answers for the name that reveals the prefix (RFC 7050), and for the seeds."""
        names = [("ipv4only.arpa", "192.0.0.170"), ("ipv4only.arpa", "192.0.0.171")]
        names += [(f"s{index + 1}.test", f"{network}.2") for index, network in enumerate(SEED_NETWORKS)]
        records = " ".join(f"--host-record={name},{address},{NAT64_PREFIX}{address}" for name, address in names)
        self.start(f"dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts {records}")
        wait_until(lambda: ":53 " in self.run("ss -lun"))

    def grant_mappings(self) -> None:
        """Forwards ports on request, over PCP and NAT-PMP."""
        self.nft("""insert rule inet firewall forward ct status dnat accept
            table inet filter {
                chain miniupnpd { }
                chain prerouting_miniupnpd { }
                chain postrouting_miniupnpd { }
                chain in { type nat hook prerouting priority dstnat; jump prerouting_miniupnpd; }
            }""")
        config = FILES / f"{self.name}.upnp"
        config.write_text("ext_ifname=wan\nlistening_ip=lan\nenable_natpmp=yes\nenable_upnp=no\nsecure_mode=yes\n")
        self.start(f"miniupnpd -d -f {config} -P {config}.pid")
        wait_until(lambda: ":5351 " in self.run("ss -lun"))

    def block_udp(self) -> None:
        """Lets only TCP to port 443 through."""
        self.nft("""add rule inet firewall blocked meta l4proto tcp ct original proto-dst 443 return
            add rule inet firewall blocked drop""")

    def block_all(self) -> None:
        self.nft("add rule inet firewall blocked drop")

    def unblock(self) -> None:
        self.nft("flush chain inet firewall blocked")

    def forget_mappings(self) -> None:
        self.run("conntrack -F")

    def restart(self) -> None:
        """Comes back with the next public address, and without its mappings."""
        old = self.address
        network, _, host = old.rpartition(".")
        last = int(host)
        self.address = f"{network}.{last + 1 if last % 64 < 62 else last - 60}"
        self.sysctl({"ipv4.conf.wan.promote_secondaries": 1})
        self.ip(f"addr add {self.address}/26 dev wan", f"addr del {old}/26 dev wan")
        self.forget_mappings()


class Internet(Host):
    """Routes between sites. Any two are `delay` ms apart, and lose `loss` % of the packets in each direction."""

    def __init__(self, delay: float = 0, loss: float = 0) -> None:
        super().__init__()
        self.delay, self.loss = delay, loss
        self.homes = self.routers = 0
        # Packets to private addresses vanish, without an error that would help a node.
        self.ip("route add blackhole 0.0.0.0/0", "route add blackhole ::/0")

    def seed(self, index: int) -> Host:
        host = Host(f"s{index + 1}")
        self.connect(host, SEED_NETWORKS[index], 0)
        return host

    def home(self, name: str, nats: tuple[Nat, ...], network: str = "") -> list[Router]:
        """Routers in a row, the outermost first. Without a /24 of its own, a home gets a quarter of a shared one."""
        routers: list[Router] = []
        for nat in nats:
            self.routers += 1
            router = Router(f"r{name}{len(routers) or ''}", self.routers, nat)
            if routers:
                routers[-1].attach(router)
            elif network:
                self.connect(router, network, 0)
            else:
                self.connect(router, HOME_NETWORK, 64 * self.homes)
            if nat.hairpin:
                router.allow_hairpin()
            if nat.ipv6:
                self.ip(f"route add {router.lan}/64 dev {router.name}")
                router.ip("route add ::/0 dev wan")
            routers.append(router)
        self.homes += 1
        return routers

    def add_ipv6(self, router: Router, host: Host) -> None:
        """Gives the newest home a prefix that an invite takes for public."""
        lan = f"2a00:{self.homes}::"
        self.ip(f"route add {lan}/64 dev {router.name}")
        router.ip(f"addr add {lan}1/64 dev lan", "route add ::/0 dev wan")
        host.ip(f"addr add {lan}2/64 dev wan", f"route add ::/0 via {lan}1")

    def lay_cable(self, near: str, far: str) -> None:
        """Makes two tap devices with half of the delay and loss between them, since a path crosses two cables."""
        # wirefilter must open the taps itself: in its pipes, it damages packets when both directions are busy.
        # Its option splits at the first colon, so each tap's URL is in a file, where libvdeplug looks it up.
        plugs = {name: FILES / f"{name}.plug" for name in (near, far)}
        for name, plug in plugs.items():
            plug.write_text(f"tap://{name}\n")
        self.start(f"wirefilter -v {plugs[near]}:{plugs[far]} -d {self.delay / 2} -l {self.loss / 2}")
        if not wait_until(lambda: has_interface(near) and has_interface(far)):
            raise Failure(f"wirefilter has not made the devices {near} and {far}")

    def connect(self, host: Host, network: str, base: int) -> None:
        near, far, gateway = host.name, f"{host.name}-wan", f"{network}.{base + 1}"
        host.address = f"{network}.{base + 2}"
        if self.delay or self.loss:
            self.lay_cable(near, far)
        else:
            self.ip(f"link add {near} type veth peer name {far}")
        # A point-to-point line: a lost ARP request would stall it for a second.
        line = "address 02:00:00:00:00:01 arp off up"
        self.ip(f"link set {far} netns {host.name}", f"link set {near} {line}", f"addr add {gateway}/26 dev {near}")
        host.ip(
            f"link set {far} name wan {line}", f"addr add {host.address}/26 dev wan", f"route add default via {gateway}"
        )
        # Without ARP, packets to an unused address would bounce between the two ends.
        host.ip(f"rule add iif wan to {network}.0/24 blackhole")
