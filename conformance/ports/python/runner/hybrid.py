"""Hybrid encryption: the exchange's PADs and keys as JSON fields (chapter "Requests for a member"). It needs the package `kyber-py`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tom.hybrid import exchange, pads

Fields = dict[str, Any]
raw = bytes.fromhex

KINDS = {pads.KEY: "key", pads.CIPHERTEXT: "ciphertext"}


def _ends(request: Fields) -> exchange.Ends:
    return exchange.Ends(raw(request["asker"]), raw(request["answerer"]))


def _joined(request: Fields, label: bytes) -> pads.Whole:
    earlier, later = (pads.parse_half(raw(body)) for body in request["pads"])
    return pads.join(label, earlier, later)


def _bodies(whole: pads.Whole) -> list[str]:
    return [half.encode().hex() for half in whole.halves()]


def _pad(request: Fields) -> Fields:
    body = raw(request["bytes"])
    half = pads.parse_half(body)
    if half is None:
        return {"kind": "question" if body in pads.QUESTIONS else "ordinary"}
    return {"kind": KINDS[half.label], "id": half.id.hex(), "second": half.second, "keeps": half.keeps, "half": half.data.hex()}


def _key(request: Fields) -> Fields:
    return {"pads": _bodies(exchange.make_key(raw(request["random"]), request["keeps"]))}


def _encapsulate(request: Fields) -> Fields:
    key = _joined(request, pads.KEY)
    ciphertext, pair_key = exchange.encapsulate(key, raw(request["random"]), request["keeps"], _ends(request))
    return {"pads": _bodies(ciphertext), "pairKey": pair_key.hex(), "promised": key.keeps}


def _decapsulate(request: Fields) -> Fields:
    ciphertext = _joined(request, pads.CIPHERTEXT)
    pair_key = exchange.decapsulate(ciphertext, raw(request["random"]), _ends(request))
    return {"pairKey": pair_key.hex(), "promised": ciphertext.keeps}


WHAT: dict[str, Callable[[Fields], Fields]] = {
    "kemPad": _pad,
    "kemKey": _key,
    "encapsulate": _encapsulate,
    "decapsulate": _decapsulate,
}
