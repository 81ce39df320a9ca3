"""`reset`, `step`, `snapshot`, `restore` and `inspect node`: a node behind the port."""

from __future__ import annotations

import hashlib
import json
from typing import Any

from net.drawn import Drawn
from tom import outputs
from tom.candidates import Candidate, from_text
from tom.conventions import MS
from tom.drops import Drop, Refused
from tom.envelope import NORMAL
from tom.identity import Identity
from tom.link import MAX_FRAME
from tom.memory import CAPACITIES, FULL, LEAF, POLICIES, RELAY, Config, Entropy, Open, Starved, Traversal
from tom.node import Node

from . import roles
from .inspect import HAS_ML_KEM, Unsupported
from .profiles import NODES, spelled_out
from .traversal import address

Request = dict[str, Any]
Reply = dict[str, Any]

PROFILES = {"leaf": LEAF, "relay": RELAY, "full": FULL}


def _entropy(lists: dict[str, list[Any]] | None) -> Entropy:
    names = ("e", "sid", "id", "nonce", "find", "prekey")
    return Entropy({name: [bytes.fromhex(value) for value in (lists or {}).get(name) or []] for name in names})


def _config(request: Request) -> Config:
    asked = request.get("config") or {}
    limits = dict(asked.get("limits") or {})
    unknown = sorted(set(limits) - set(CAPACITIES))
    if unknown:
        raise Unsupported(f"no capacity for {', '.join(unknown)}")
    # The cases of all other chapters describe a node that follows neither "Hardening" nor "Merit".
    given: dict[str, Any] = {"hardened": asked.get("hardened") is True, "copied": asked.get("copied") is True}
    for switch in ("merit", "windows", "order", "ports"):
        given[switch] = asked.get(switch) is True
    given["resumes"] = asked.get("resumes") is not False
    given["sheds"] = given["windows"]
    if asked.get("hybrid") is not None:
        if asked["hybrid"] not in POLICIES or not HAS_ML_KEM:
            raise Unsupported(f"hybrid {asked['hybrid']!r}")
        given["hybrid"] = asked["hybrid"]
        given["letters"] = True
    for theirs, mine in (("skew", "skew"), ("durable", "durable"), ("maxFrame", "max_frame"), ("maxEnvelope", "most")):
        if asked.get(theirs) is not None:
            given[mine] = asked[theirs]
    if asked.get("open") is not None:
        part = asked["open"]
        service = {} if part.get("class") is None else {"service": part["class"]}
        own = {"custody": part.get("custody"), "prekeys": part.get("prekeys") is True}
        given["open"] = Open(part["wanted"], part["most"], **own, **service)
    if asked.get("traversal") is not None:
        part = asked["traversal"]
        given["traversal"] = Traversal(part["search"], part["lowPorts"], part["relayed"])
    return Config(PROFILES[request["profile"]], limits=limits, **given)


class NodePort:
    def __init__(self) -> None:
        self._node: Node | None = None
        self._reset: tuple[Identity, Config] | None = None
        self._reports_roles = False
        self._own_entropy: Entropy | None = None  # in version 0.2, the runner supplies none

    @property
    def _it(self) -> Node:
        if self._node is None:
            raise ValueError("no node: reset comes first")
        return self._node

    def reset(self, request: Request) -> Reply:
        start = hashlib.sha256(f"{request['seed']} {request['now']}".encode()).digest()
        self._own_entropy = Drawn(start) if request["profile"] in NODES else None
        request = spelled_out(request)
        me, config = Identity(bytes.fromhex(request["seed"])), _config(request)
        self._reset = (me, config)
        self._reports_roles = config.open is not None and request["config"]["open"].get("reportRoles") is True
        self._node = Node(me, config, request["now"], request.get("unix"))
        return {"pk": me.pk.hex()}

    def step(self, request: Request) -> Reply:
        node = self._it
        given = request["in"]
        try:
            entropy = self._own_entropy or _entropy(request.get("entropy"))
            node.begin(request["now"], entropy)
            reply = self._feed(node, given)
            out = [_output(it, node.config) for it in node.finish() if self._reports(it)]
            if given["is"] == "score" and node.company is not None:
                out.append(roles.score(node.company, node.config.merit))
        except Starved as starved:
            return {"starved": starved.which}
        drops = sorted(int(reason) for reason in node.drops)
        if drops:
            reply["drops"] = drops
        if entropy.drew:
            reply["drew"] = entropy.drew
        return reply | {"out": out, "wake": node.deadline()}

    def _reports(self, out: outputs.Output) -> bool:
        """The runner has no word for FLW-27."""
        return self._reports_roles if isinstance(out, outputs.RoleIs) else not isinstance(out, outputs.NotKept)

    @staticmethod
    def _feed(node: Node, given: Request) -> Reply:
        reply: Reply = {"verdict": "accepted", "message": None}
        try:
            function = _INPUTS.get(given["is"])
            if function is None:
                raise Unsupported(f"input {given['is']!r}")
            message = function(node, given)
            if isinstance(message, bytes):
                reply["message"] = message.hex()
            elif message is False:
                reply["verdict"] = "dropped"
        except Drop as drop:
            node.drop(drop.reason)
            reply["verdict"] = "dropped"
        except Refused as why:
            reply |= {"verdict": "refused", "why": str(why)}
        return reply

    def snapshot(self) -> Reply:
        node = self._it
        disk = {"records": node.records.snapshot(), "now": node.now, "unix": node.unix}
        return {"blob": json.dumps(disk).encode().hex()}

    def restore(self, request: Request) -> Reply:
        if self._reset is None:
            raise ValueError("no node: reset comes first")
        me, config = self._reset
        disk = json.loads(bytes.fromhex(request["blob"]))
        now, unix = request["now"], request.get("unix")
        went_on = unix if None in (unix, disk["unix"]) else disk["unix"] + max(0, now - disk["now"]) // MS
        node = Node(me, config, now, went_on)
        try:
            node.begin(now, self._own_entropy or _entropy(request.get("entropy")))
            if config.durable:
                node.records.restore(disk["records"])
            if unix is not None:
                node.clock(unix)  # it may have been set meanwhile (DRV-31)
        except Starved as starved:
            return {"starved": starved.which}
        self._node = node
        return {"pk": me.pk.hex()}

    def inspect(self) -> Reply:
        node = self._it
        tables: dict[str, int] = {
            "links": len(node.links),
            "sessions": len(node.sessions.by_sid),
            "pending": len(node.sessions.pending),
            "outbox": len(node.outbox.messages),
            "inbox": len(node.inbox.waiting),
            "opened": len(node.inbox.opened),
            "forwards": len(node.relay.held),
            "returns": len(node.relay.returns),
        }
        return {"is": tables}


def _hex(given: Request, name: str) -> bytes:
    return bytes.fromhex(given[name])


def _address(given: Request | None) -> Candidate | None:
    return None if given is None else from_text(given["ip"], given["port"])


def _nothing(_node: Node, _given: Request) -> None:
    """Time passed; what is due ran already."""


def _send(node: Node, given: Request) -> bytes:
    to, payload, class_ = _hex(given, "to"), _hex(given, "payload"), given.get("class", NORMAL)
    return node.send(to, payload, given.get("lifetime"), class_, given.get("port"), given.get("requireHybrid") is True)


def _deliver(out: outputs.Deliver, config: Config) -> Reply:
    fields: Reply = {
        "is": "deliver",
        "from": out.sender.hex(),
        "message": out.message.hex(),
        "payload": out.payload.hex(),
        "session": out.session,
        "direct": out.direct,
    }
    if config.hybrid is not None:
        fields["protection"] = out.protection
    if config.order:
        fields["late"] = out.late
    if config.ports:
        fields["port"] = out.port
    return fields


_INPUTS: dict[str, Any] = {
    "tick": _nothing,
    "request": lambda node, g: node.api.request(g["number"], g["request"]),
    "up": lambda node, g: node.up(
        g["link"], _hex(g, "pk"), g.get("maxFrame") or MAX_FRAME, bool(g.get("dialed")), _address(g.get("observed"))
    ),
    "candidates": lambda node, g: node.candidates(tuple(from_text(c["ip"], c["port"]) for c in g["candidates"])),
    "moved": lambda node, g: node.meeting.moved(g["link"], _address(g.get("observed"))),
    "check": lambda node, g: node.meeting.check(g["socket"], _address(g["remote"]), _hex(g, "bytes")),
    "speed": lambda node, g: node.outbox.schedule.speed(g["link"], g["bytesPerSecond"], g["roundTrip"]),
    "down": lambda node, g: node.down(g["link"]),
    "blocked": lambda node, g: node.blocked(g["link"], True),
    "writable": lambda node, g: node.blocked(g["link"], False),
    "dialFailed": lambda node, g: node.dial_failed(_hex(g, "pk")),
    "datagram": lambda node, g: node.datagram(g["link"], _hex(g, "bytes")),
    "send": _send,
    "say": lambda node, g: node.say(_hex(g, "payload")),
    "setAnchor": lambda node, g: node.open().owner.set_anchor(_hex(g, "state")),
    "readAnchor": lambda node, g: node.open().readings.begin(_hex(g, "pk")),
    "score": lambda node, g: node.open(),
    "read": lambda node, g: node.read(_hex(g, "from"), _hex(g, "message")),
    "taken": lambda node, g: node.taken(_hex(g, "from"), _hex(g, "message")),
    "sent": lambda node, g: node.sent(g["link"], g["ticket"], g["ok"]),
    "clock": lambda node, g: node.clock(g["unix"]),
    "persisted": lambda node, g: node.records.persisted(g["kind"], _hex(g, "key"), g["version"], g["ok"]),
}


def _output(out: outputs.Output, config: Config) -> Reply:
    if isinstance(out, outputs.Transmit):
        return {"is": "transmit", "link": out.link, "bytes": out.data.hex(), "ticket": out.ticket}
    if isinstance(out, outputs.Dial):
        items = [{"ip": c.text(), "port": c.port} for c in out.candidates]
        return {"is": "dial", "pk": out.pk.hex(), "candidates": items}
    if isinstance(out, outputs.Check):
        return {"is": "check", "socket": out.socket, "remote": address(out.remote), "bytes": out.data.hex()}
    if isinstance(out, outputs.Connect):
        return {"is": "connect", "pk": out.pk.hex(), "socket": out.socket, "remote": address(out.remote)}
    if isinstance(out, outputs.Close):
        return {"is": "close", "link": out.link}
    if isinstance(out, outputs.Deliver):
        return _deliver(out, config)
    if isinstance(out, outputs.Reply):
        return {"is": "reply", "number": out.number, "reply": out.fields}
    if isinstance(out, outputs.Heard):
        return {"is": "heard", "from": out.neighbour.hex(), "payload": out.payload.hex()}
    if isinstance(out, outputs.StateIs):
        return {"is": "state", "message": out.message.hex(), "state": out.state}
    if isinstance(out, outputs.KeptBy):
        return {"is": "kept", "message": out.message.hex(), "holders": out.holders}
    if isinstance(out, outputs.NoPrekey):
        return {"is": "noPrekey", "pk": out.pk.hex()}
    if isinstance(out, outputs.TwinOf):
        return {"is": "twin", "pk": out.neighbour.hex()}
    if isinstance(out, outputs.SessionIs):
        return {"is": "session", "pk": out.pk.hex()}
    if isinstance(out, roles.Event):
        return roles.event_out(out, config.merit)
    if isinstance(out, outputs.Persist):
        return {"is": "persist", "kind": out.kind, "key": out.key.hex(), "version": out.version}
    assert isinstance(out, outputs.Forget)
    return {"is": "forget", "kind": out.kind, "key": out.key.hex()}
