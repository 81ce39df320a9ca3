"""`inspect` for the add-on `traversal`."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from tom import candidates
from tom.candidates import Candidate
from tom.traversal import wire

Fields = dict[str, Any]


def address(it: Candidate | None) -> Fields | None:
    return None if it is None else {"ip": it.text(), "port": it.port}


def punch(request: Fields) -> Fields:
    raw = bytes.fromhex(request["bytes"])
    listed = [address(it) for it in candidates.parse(raw)]
    entry = wire.find(raw)
    if entry is None:
        return {"candidates": listed, "punch": None}
    shown = {"token": entry.token.hex(), "mapping": entry.mapping.name.lower(), "outside": address(entry.outside)}
    return {"candidates": listed, "punch": asdict(entry) | shown}


def check(request: Fields) -> Fields:
    return {"bytes": wire.check(request["dialler"], bytes.fromhex(request["token"])).hex()}


def is_check(request: Fields) -> Fields:
    return {"check": wire.is_check(bytes.fromhex(request["bytes"]))}
