"""`reset`, `step`, `snapshot` and `restore`: a node behind the port."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from typing import Any

from tom import outputs, tuning
from tom.candidates import Candidate, from_text
from tom.conventions import MS
from tom.drops import Drop, Refused
from tom.entropy import Entropy
from tom.envelope import NORMAL
from tom.identity import Identity
from tom.link import MAX_FRAME
from tom.memory import CAPACITIES, FULL, LEAF, POLICIES, Config, Open
from tom.node import Node

from .inspect import HAS_ML_KEM, Unsupported

Request = dict[str, Any]
Reply = dict[str, Any]


def _config(profile: str, asked: Request) -> Config:
    if profile == "sensor":
        return Config(LEAF)
    if profile == "client":
        return Config(LEAF, open=Open(wanted=2, most=tuning.NEIGHBOUR_LIMIT, service=0))
    if profile != "member":
        raise Unsupported(f"profile {profile!r}")
    limits, hybrid = asked.get("limits") or {}, asked.get("hybrid")
    if unknown := sorted(set(limits) - set(CAPACITIES)):
        raise Unsupported(f"no capacity for {', '.join(unknown)}")
    if hybrid not in POLICIES or not HAS_ML_KEM:
        raise Unsupported(f"hybrid {hybrid!r}")
    return Config(FULL, durable=asked.get("durable") is True, limits=limits, open=_open(asked.get("open")), hybrid=hybrid)


def _open(asked: Request | None) -> Open | None:
    if asked is None:
        return None
    service = Open.service if asked.get("class") is None else asked["class"]
    return Open(asked["wanted"], asked["most"], service, asked.get("custody"), prekeys=True)


class NodePort:
    def __init__(self) -> None:
        self._node: Node | None = None
        self.inputs = dict(_INPUTS)

    @property
    def node(self) -> Node:
        if self._node is None:
            raise ValueError("no node: reset comes first")
        return self._node

    def reset(self, request: Request) -> Reply:
        config = _config(request["profile"], request.get("config") or {})
        self.start(bytes.fromhex(request["seed"]), config, request["now"], request.get("unix"))
        return {"pk": self.node.me.pk.hex()}

    def start(self, seed: bytes, config: Config, now: int, unix: int | None) -> None:
        """Its random values follow from the arguments, so that a failure can be repeated."""
        entropy = Entropy(hashlib.sha256(f"{seed.hex()} {now}".encode()).digest())
        self._node = Node(Identity(seed), config, now, unix, entropy)

    def step(self, request: Request) -> Reply:
        node = self.node
        node.begin(request["now"])
        reply = self._feed(request["in"])
        out = [shown for it in node.finish() if (shown := self.show(it)) is not None]
        return reply | {"out": out, "wake": node.deadline()}

    def _feed(self, given: Request) -> Reply:
        function = self.inputs.get(given["is"])
        if function is None:
            raise Unsupported(f"input {given['is']!r}")
        try:
            result = function(self.node, given)
        except Drop as drop:
            self.node.drop(drop.reason)
            return {"verdict": "dropped"}
        except Refused as why:
            return {"verdict": "refused", "why": str(why)}
        if isinstance(result, bytes):
            return {"verdict": "accepted", "message": result.hex()}
        return {"verdict": "dropped" if result is False else "accepted"}

    def show(self, out: outputs.Output) -> Reply | None:
        """None for an output that the runner does not know."""
        if isinstance(out, outputs.Transmit):
            return {"is": "transmit", "link": out.link, "bytes": out.data.hex(), "ticket": out.ticket}
        if isinstance(out, outputs.Dial):
            return {"is": "dial", "pk": out.pk.hex(), "candidates": [{"ip": it.text(), "port": it.port} for it in out.candidates]}
        if isinstance(out, outputs.Close):
            return {"is": "close", "link": out.link}
        if isinstance(out, outputs.Deliver):
            message = {"from": out.sender.hex(), "message": out.message.hex(), "payload": out.payload.hex()}
            return {"is": "deliver", **message, "protection": out.protection, "late": out.late, "port": out.port}
        if isinstance(out, outputs.Reply):
            return {"is": "reply", "number": out.number, "reply": out.fields}
        if isinstance(out, outputs.StateIs):
            return {"is": "state", "message": out.message.hex(), "state": out.state}
        if isinstance(out, outputs.Persist):
            return {"is": "persist", "kind": out.kind, "key": out.key.hex(), "version": out.version}
        if isinstance(out, outputs.Forget):
            return {"is": "forget", "kind": out.kind, "key": out.key.hex()}
        return None

    def snapshot(self) -> Reply:
        node = self.node
        disk = {"records": node.records.snapshot(), "now": node.now, "unix": node.unix}
        return {"blob": json.dumps(disk).encode().hex()}

    def restore(self, request: Request) -> Reply:
        disk = json.loads(bytes.fromhex(request["blob"]))
        now, unix = request["now"], request.get("unix")
        went_on = unix if None in (unix, disk["unix"]) else disk["unix"] + max(0, now - disk["now"]) // MS
        node = Node(self.node.me, self.node.config, now, went_on, self.node.entropy)
        node.begin(now)
        if node.config.durable:
            node.records.restore(disk["records"])
        if unix is not None:
            node.clock(unix)  # it may have been set meanwhile (DRV-31)
        self._node = node
        return {"pk": node.me.pk.hex()}


def _hex(given: Request, name: str) -> bytes:
    return bytes.fromhex(given[name])


def candidate_of(given: Request | None) -> Candidate | None:
    return None if given is None else from_text(given["ip"], given["port"])


def _nothing(_node: Node, _given: Request) -> None:
    """Time passed; what is due ran already."""


def _send(node: Node, given: Request) -> bytes:
    to, payload, class_ = _hex(given, "to"), _hex(given, "payload"), given.get("class", NORMAL)
    return node.send(to, payload, given.get("lifetime"), class_, given.get("port"), given.get("requireHybrid") is True)


_INPUTS: dict[str, Callable[[Node, Request], object]] = {
    "tick": _nothing,
    "request": lambda node, g: node.api.request(g["number"], g["request"]),
    "up": lambda node, g: node.up(
        g["link"], _hex(g, "pk"), g.get("maxFrame") or MAX_FRAME, bool(g.get("dialed")), candidate_of(g.get("observed"))
    ),
    "candidates": lambda node, g: node.candidates(tuple(from_text(c["ip"], c["port"]) for c in g["candidates"])),
    "speed": lambda node, g: node.outbox.schedule.speed(g["link"], g["bytesPerSecond"], g["roundTrip"]),
    "down": lambda node, g: node.down(g["link"]),
    "blocked": lambda node, g: node.blocked(g["link"], True),
    "writable": lambda node, g: node.blocked(g["link"], False),
    "dialFailed": lambda node, g: node.dial_failed(_hex(g, "pk")),
    "datagram": lambda node, g: node.datagram(g["link"], _hex(g, "bytes")),
    "send": _send,
    "read": lambda node, g: node.read(_hex(g, "from"), _hex(g, "message")),
    "taken": lambda node, g: node.taken(_hex(g, "from"), _hex(g, "message")),
    "sent": lambda node, g: node.sent(g["link"], g["ticket"], g["ok"]),
    "clock": lambda node, g: node.clock(g["unix"]),
    "persisted": lambda node, g: node.records.persisted(g["kind"], _hex(g, "key"), g["version"], g["ok"]),
}
