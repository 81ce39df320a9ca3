"""The add-ons `radio` and `sleep`: a mesh behind the port."""

from __future__ import annotations

from typing import Any

from tom import link
from tom.drops import Drop
from tom.identity import Identity
from tom.radio import wire
from tom.radio.medium import Line, Lora, Settings
from tom.radio.mesh import Down, Mesh, Up

Fields = dict[str, Any]
LINK = 1  # the channel's


def _medium(given: Fields) -> Lora | Line:
    return Line(given["bytesPerSecond"]) if "bytesPerSecond" in given else Lora(**given)


def airtime(request: Fields) -> Fields:
    return {"ms": _medium(request["medium"]).air(request["len"])}


class Station:
    """A mesh that starts at time 0, and what its driver keeps."""

    def __init__(self, request: Fields) -> None:
        seed = bytes.fromhex(request["seed"])
        chosen = {name: request[name] for name in ("duty", "relay", "join", "gateway") if request.get(name) is not None}
        self.mesh = Mesh(Identity(seed), Settings(_medium(request["medium"]), request["packet"], **chosen), seed, 0, LINK)
        if request.get("unix") is not None:
            self.mesh.clock(0, request["unix"])
        self._guests: dict[int, str] = {}  # the key of the guest on each link but the channel's

    def feed(self, now: int, request: Fields) -> int | None:
        """Feeds the packet or the datagram of a request, if it has one. Returns the first drop reason."""
        if "datagram" in request:
            links = (number for number, pk in self._guests.items() if pk == request.get("guest"))
            self.mesh.transmit(now, next(links, request.get("link", LINK)), bytes.fromhex(request["datagram"]))
        if "packet" not in request:
            return None
        return self.mesh.receive(now, bytes.fromhex(request["packet"]), request.get("snr", 0))

    def inputs(self) -> list[Fields]:
        """What the node is to be fed, as inputs of `step`."""
        shown: list[Fields] = []
        for it in self.mesh.inputs:
            if isinstance(it, Up) and it.link != LINK:
                self._guests[it.link] = it.pk.hex()
            on: Fields = {"link": it.link, "guest": self._guests.get(it.link)}
            if isinstance(it, Up):
                sizes = {"mtu": it.max_frame, "maxFrame": it.max_frame}
                shown.append(on | sizes | {"is": "up", "pk": it.pk.hex(), "dialed": False})
                shown.append(on | {"is": "speed", "bytesPerSecond": it.bytes_per_second, "roundTrip": it.round_trip})
            elif isinstance(it, Down):
                shown.append(on | {"is": "down"})
                del self._guests[it.link]
            else:
                shown.append(on | {"is": "datagram", "bytes": it.data.hex()})
        self.mesh.inputs.clear()
        return shown

    def speak(self, now: int, busy: bool) -> bytes | None:
        """Runs the timers, and returns the packet that leaves now."""
        self.mesh.tick(now)
        if busy and self.mesh.air.wants_air(now):
            self.mesh.air.busy(now)
        return None if busy else self.mesh.air.poll_packet(now)

    def air(self, request: Fields) -> Fields:
        """The request `air`: one input, or one chance to transmit."""
        now = request["now"]
        drop = self.feed(now, request)
        packet = self.speak(now, request["busy"]) if "busy" in request else None
        sent = None if packet is None else packet.hex()
        return {"is": {"drop": drop, "node": self.inputs(), "packet": sent, "wake": self.mesh.deadline(now)}}

    def given(self) -> list[Fields]:
        """The inputs of the node, as far as the book fixes them."""
        shown = []
        for it in self.inputs():
            fixed = {name: it[name] for name in ("is", "pk", "roundTrip") if name in it}
            each = [_frame(frame) for frame in link.split(bytes.fromhex(it["bytes"]))] if "bytes" in it else [fixed]
            shown += [one | {"guest": it["guest"]} for one in each]
        return shown


def _frame(split: tuple[int, bytes] | Drop) -> Fields:
    frame = split if isinstance(split, Drop) else link.parse(*split)
    if isinstance(frame, link.Hello):
        return {"is": "hello", "profile": frame.profile}
    if isinstance(frame, link.Taken):
        return {"is": "taken", "refs": [ref.hex() for ref in frame.refs]}
    assert isinstance(frame, link.EnvelopeFrame)
    return {"is": "envelope", "envelope": frame.envelope.hex()}


def channel(request: Fields) -> Fields:
    return {"node": Station(request).given()}


def play(request: Fields) -> Fields:
    station, now, steps = Station(request), 0, []
    station.inputs()
    for step in request["steps"]:
        drop = station.feed(now, step)
        node, end = station.given(), now + step["ms"]
        air: list[str] = []
        while now < end and len(air) < step.get("records", float("inf")):
            packet = station.speak(now, False)
            node += station.given()
            if packet is not None:
                air += _records(packet)
                now += station.mesh.settings.medium.air(len(packet))
            else:
                wake = station.mesh.deadline(now)
                now = end if wake is None else min(max(wake, now + 1), end)
        steps.append({"drop": drop, "node": node, "air": sorted(air)})
    return {"steps": steps}


def _records(packet: bytes) -> list[str]:
    """Each after its `to`, without what a mesh may choose."""
    _, to, records = wire.split(packet)
    shown = []
    for it in records:
        if it[0] == wire.GOT:
            shown += [wire.ALL + it[:1] + it[at : at + 2] for at in range(1, len(it), 2)]
        elif it[0] in wire.ENVELOPES and to != wire.ALL:
            shown.append(to + bytes([it[0] + 0x10]) + it[1:7] + it[15:])
        else:
            zeros = {wire.CALL: 4, wire.BEACON: 8}.get(it[0], 0)
            shown.append(to + it[:3] + bytes(zeros) + it[3 + zeros :])
    return [it.hex() for it in shown]
