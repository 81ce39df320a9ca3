"""The loop: one line in, one line out, in order (CNF-1)."""

from __future__ import annotations

import json
from typing import Any, BinaryIO

from .inspect import HAS_ML_KEM, Unsupported, inspect
from .nodeport import NodePort
from .radio import Station

PROFILES = ["sensor", "client", "stream", "traversal", "radio", "sleep", "encounters-codec", "groups-codec"]
if HAS_ML_KEM:
    PROFILES.append("member")

Request = dict[str, Any]
Reply = dict[str, Any]


def hello() -> Reply:
    return {"name": "tom-python", "version": "0.1.0", "language": "python", "spec": "0.3", "profiles": PROFILES}


class Port:
    def __init__(self) -> None:
        self._node = NodePort()
        self._station: Station | None = None

    def answer(self, line: bytes) -> Reply:
        """The reply to one line. It never raises: what cannot be understood is an `error`."""
        number: Any = None
        try:
            request = json.loads(line)
            number = request.get("id")
            return {"id": number} | self._do(request)
        except Unsupported as why:
            return {"id": number, "unsupported": str(why)}
        except Exception as why:  # noqa: BLE001 - an odd request must not end the port
            return {"id": number, "error": f"{type(why).__name__}: {why}"}

    def _do(self, request: Request) -> Reply:
        do = request["do"]
        if do == "hello":
            return hello()
        if do == "inspect":
            return inspect(request)
        if do == "reset":
            return self._node.reset(request)
        if do == "step":
            return self._node.step(request)
        if do == "snapshot":
            return self._node.snapshot()
        if do == "restore":
            return self._node.restore(request)
        if do == "air":
            if "mesh" in request:
                self._station = Station(request["mesh"])
            if self._station is None:
                raise ValueError("there is no mesh")
            return self._station.air(request)
        raise Unsupported(f"do {do!r}")


def serve(source: BinaryIO, sink: BinaryIO) -> None:
    port = Port()
    for line in source:
        if line.strip():
            sink.write(json.dumps(port.answer(line)).encode() + b"\n")
            sink.flush()
