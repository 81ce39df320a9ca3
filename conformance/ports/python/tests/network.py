"""A small network of nodes, with a clock, delays and loss of its own."""

from __future__ import annotations

import hashlib
import heapq
from collections.abc import Callable
from typing import Any

import helpers  # noqa: F401  puts the packages on the path

from runner.nodeport import NodePort, candidate_of
from runner.traversal import address
from tom import outputs
from tom.identity import address_of
from tom.memory import FULL, LEAF, RELAY, Config

Fields = dict[str, Any]
UNIX = 1_800_000_000
PROFILES = {"leaf": LEAF, "relay": RELAY, "full": FULL}


class Probe(NodePort):
    """A port with the inputs and outputs that the runner does not know."""

    def __init__(self) -> None:
        super().__init__()
        self.inputs |= {
            "check": lambda node, g: node.meeting.check(g["socket"], candidate_of(g["remote"]), bytes.fromhex(g["bytes"])),
            "say": lambda node, g: node.say(bytes.fromhex(g["payload"])),
            "setAnchor": lambda node, g: node.open().owner.set_anchor(bytes.fromhex(g["state"])),
            "readAnchor": lambda node, g: node.open().readings.begin(bytes.fromhex(g["pk"])),
        }

    def step(self, request: Fields) -> Fields:
        reply = super().step(request)
        return reply | {"drops": sorted(self.node.drops)}

    def show(self, out: outputs.Output) -> Fields | None:
        shown = super().show(out)
        if shown is not None and isinstance(out, outputs.Deliver):
            return shown | {"session": out.session, "direct": out.direct}
        if isinstance(out, outputs.Check):
            return {"is": "check", "socket": out.socket, "remote": address(out.remote), "bytes": out.data.hex()}
        if isinstance(out, outputs.Connect):
            return {"is": "connect", "pk": out.pk.hex(), "socket": out.socket, "remote": address(out.remote)}
        if isinstance(out, outputs.Heard):
            return {"is": "heard", "payload": out.payload.hex()}
        if isinstance(out, outputs.KeptBy):
            return {"is": "kept", "message": out.message.hex(), "holders": out.holders}
        if isinstance(out, outputs.NoPrekey):
            return {"is": "noPrekey", "pk": out.pk.hex()}
        if isinstance(out, outputs.TwinOf):
            return {"is": "twin", "pk": out.neighbour.hex()}
        if isinstance(out, outputs.SessionIs):
            return {"is": "session", "pk": out.pk.hex()}
        return shown


class Host:
    """One node with what its driver owes it: Sent, Taken, Persisted, and ticks when it asks for them."""

    def __init__(self, net: Net, name: str, profile: str = "leaf", **config: Any) -> None:
        self.net, self.name = net, name
        self.config = Config(PROFILES[profile], **config)
        self.port = Probe()
        self.seed = hashlib.sha256(name.encode()).hexdigest()
        self.takes = True  # whether the application takes what is delivered
        self.reads = False
        self.writes = True  # whether records are stored
        self.delivered: list[Fields] = []
        self.states: dict[str, list[str]] = {}
        self.sessions: list[str] = []
        self.dials: list[Fields] = []
        self.heard: list[str] = []
        self.without: list[str] = []  # who had a prekey, and something went to the identity key
        self.twins: list[str] = []  # neighbours that know of another node with this one's key
        self.drops: list[int] = []
        self.replies: list[Fields] = []  # by number; empty until it has come
        self.links: dict[int, tuple[Host, int]] = {}
        self.wake: int | None = None
        self.blob: str | None = None
        self.pk = self.reset(net.unix())

    def reset(self, unix: int | None) -> str:
        self.port.start(bytes.fromhex(self.seed), self.config, self.net.now, unix)
        return self.port.node.me.pk.hex()

    def step(self, what: str, **fields: Any) -> Fields:
        reply = self.port.step({"now": self.net.now, "in": {"is": what} | fields})
        self.drops += reply["drops"]
        self.wake = reply["wake"]
        for out in reply["out"]:
            self._driven(out)
        return reply

    def _driven(self, out: Fields) -> None:
        kind = out["is"]
        if kind == "transmit":
            self.net.transmit(self, out)
        elif kind == "deliver":
            self.delivered.append(out)
            if self.takes:
                self.net.later(0, lambda: self.take(out))
        elif kind == "state":
            self.states.setdefault(out["message"], []).append(out["state"])
        elif kind == "reply":
            assert not self.replies[out["number"]], "a second reply"
            self.replies[out["number"]].update(out["reply"])
        elif kind == "session":
            self.sessions.append(out["pk"])
        elif kind == "dial":
            self.dials.append(out)
        elif kind == "heard":
            self.heard.append(bytes.fromhex(out["payload"]).decode())
        elif kind == "noPrekey":
            self.without.append(out["pk"])
        elif kind == "twin":
            self.twins.append(out["pk"])
        elif kind == "close":
            self.net.cut(self, out["link"], closed=True)
        elif kind == "persist":
            fields = {name: out[name] for name in ("kind", "key", "version")}
            self.net.later(1, lambda: self.step("persisted", ok=self.writes, **fields))

    def take(self, out: Fields) -> Fields:
        reply = self.step("taken", **{"from": out["from"], "message": out["message"]})
        if self.reads:
            self.step("read", **{"from": out["from"], "message": out["message"]})
        return reply

    def send(self, to: Host, payload: str = "hello", lifetime: int | None = None, class_: int = 2, **more: Any) -> str:
        fields = {"payload": payload.encode().hex(), "lifetime": lifetime, "class": class_}
        reply = self.step("send", to=to.pk, **fields, **more)
        assert reply["verdict"] == "accepted", reply
        return str(reply["message"])

    @property
    def address(self) -> str:
        return address_of(bytes.fromhex(self.pk))

    def request(self, do: str, **fields: Any) -> Fields:
        """Its reply, which is filled in when it comes."""
        self.replies.append({})
        self.step("request", number=len(self.replies) - 1, request={"do": do} | fields)
        return self.replies[-1]

    def texts(self) -> list[str]:
        return [bytes.fromhex(d["payload"]).decode() for d in self.delivered]

    def tables(self) -> Fields:
        node = self.port.node
        return {
            "links": len(node.links),
            "sessions": len(node.sessions.by_sid),
            "pending": len(node.sessions.pending),
            "outbox": len(node.outbox.messages),
            "inbox": len(node.inbox.waiting),
            "opened": len(node.inbox.opened),
            "forwards": len(node.relay.held),
            "returns": len(node.relay.returns),
        }

    def backup(self) -> str:
        return str(self.port.snapshot()["blob"])

    def restart(self, clock: bool = True, blob: str | None = None) -> None:
        """From what its disk has now, or from a backup."""
        blob = blob or self.backup()
        for number in list(self.links):
            self.net.cut(self, number, closed=True)
        unix = self.net.unix() if clock else None
        self.reset(unix)
        self.port.restore({"blob": blob, "now": self.net.now, "unix": unix})
        self.step("tick")


class Net:
    def __init__(self) -> None:
        self.now = 1_000
        self.delay = 10
        self.loses: Callable[[Host, Host, bytes], bool] = lambda a, b, data: False
        self.hosts: list[Host] = []
        self.sent: list[tuple[str, str, bytes]] = []
        self._queue: list[tuple[int, int, Callable[[], Any]]] = []
        self._order = 0
        self._links = 0

    def unix(self) -> int:
        return UNIX + self.now // 1_000

    def host(self, name: str, profile: str = "leaf", **config: Any) -> Host:
        host = Host(self, name, profile, **config)
        self.hosts.append(host)
        return host

    def later(self, ms: int, action: Callable[[], Any]) -> None:
        self._order += 1
        heapq.heappush(self._queue, (self.now + ms, self._order, action))

    def join(self, a: Host, b: Host) -> tuple[int, int]:
        self._links += 2
        one, two = self._links - 1, self._links
        a.links[one], b.links[two] = (b, two), (a, one)
        fields = {"mtu": 1_400, "maxFrame": 65_538}
        a.step("up", link=one, pk=b.pk, dialed=True, **fields)
        b.step("up", link=two, pk=a.pk, dialed=False, **fields)
        self.run(100)
        return one, two

    def cut(self, a: Host, number: int, closed: bool = False) -> None:
        if number not in a.links:
            return
        b, other = a.links.pop(number)
        if b.links.pop(other, None) is not None:
            self.later(0, lambda: b.step("down", link=other))
        if not closed:
            a.step("down", link=number)

    def transmit(self, a: Host, out: Fields) -> None:
        link, data = out["link"], bytes.fromhex(out["bytes"])
        self.later(0, lambda: a.step("sent", link=link, ticket=out["ticket"], ok=True))
        if link not in a.links:
            return
        b, number = a.links[link]
        self.sent.append((a.name, b.name, data))
        if not self.loses(a, b, data):
            self.later(self.delay, lambda: number in b.links and b.step("datagram", link=number, bytes=data.hex()))

    def run(self, ms: int) -> None:
        end = self.now + ms
        while True:
            wakes = [h.wake for h in self.hosts if h.wake is not None]
            if self._queue:
                wakes.append(self._queue[0][0])
            at = min(wakes, default=end + 1)
            if at > end:
                break
            self.now = max(self.now, at)
            while self._queue and self._queue[0][0] <= self.now:
                heapq.heappop(self._queue)[2]()
            for host in self.hosts:
                if host.wake is not None and host.wake <= self.now:
                    host.step("tick")
                    assert host.wake is None or host.wake > self.now, f"{host.name} makes no progress"
        self.now = end
