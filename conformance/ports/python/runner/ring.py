"""The ring: its frames as JSON fields, and its requests (chapter "Requests for a member")."""

from __future__ import annotations

from typing import Any

from tom.beat import parse_beat
from tom.candidates import Candidate, from_text
from tom.ring import points, wire

Fields = dict[str, Any]


def position(request: Fields) -> Fields:
    return {"position": f"{points.position(bytes.fromhex(request['handle']), _candidates(request)):016x}"}


def beat_routes(request: Fields) -> Fields:
    return {"routes": parse_beat(bytes.fromhex(request["bytes"])).routes}


def frame_out(frame: wire.Frame) -> Fields:
    if isinstance(frame, wire.Links):
        head = {name: getattr(frame, name) for name in ("resend", "keep", "member", "since", "version")}
        slots = [vars(it) | {"sector": it.sector.hex(), "head": it.head.hex()} for it in frame.slots]
        return head | locator_out(frame.locator) | {"slots": slots}
    if isinstance(frame, wire.Route):
        return {"nonce": frame.nonce, "hop": frame.hop, "target": frame.target.hex(), "frame": frame.frame.hex()}
    if isinstance(frame, wire.Reply):
        return {"nonce": frame.nonce, "hop": frame.hop, "from": frame.source.hex(), "frame": frame.frame.hex()}
    if isinstance(frame, wire.Members):
        return {"members": [{"pk": pk.hex()} | locator_out(it) for pk, it in frame.members]}
    return {}


def locator_out(it: wire.Locator) -> Fields:
    addresses = [{"ip": address.text(), "port": address.port} for address in it.candidates]
    return {"class": it.service, "x": it.x, "y": it.y, "height": it.height, "candidates": addresses}


def locator_in(f: Fields) -> wire.Locator:
    return wire.Locator(f["class"], f["x"], f["y"], f["height"], _candidates(f))


def _candidates(f: Fields) -> tuple[Candidate, ...]:
    return tuple(from_text(it["ip"], it["port"]) for it in f["candidates"])
