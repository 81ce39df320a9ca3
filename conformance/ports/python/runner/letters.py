"""Letters: offers, replies and their keys as JSON fields (chapter "Requests for a member"). It needs the package `kyber-py`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tom.hybrid import exchange, letters

Fields = dict[str, Any]
raw = bytes.fromhex


def _ends(request: Fields) -> exchange.Ends:
    return letters.ends_of(raw(request["offerer"]), raw(request["replier"]))


def _offer(request: Fields) -> Fields:
    offer = letters.make_offer(raw(request["random"]), request["noKey"], request["prekey"])
    return {"bytes": offer.encode().hex()}


def _reply(request: Fields) -> Fields:
    offer = letters.parse(letters.OFFER, raw(request["bytes"]))
    reply, pair_key = letters.make_reply(offer, raw(request["random"]), request["prekey"], _ends(request))
    return {"bytes": reply.encode().hex(), "pairKey": pair_key.hex(), "noKey": offer.no_key, "prekey": offer.prekey}


def _key(request: Fields) -> Fields:
    reply = letters.parse(letters.REPLY, raw(request["bytes"]))
    pair_key = letters.accept_reply(reply, raw(request["random"]), _ends(request))
    return {"pairKey": pair_key.hex(), "prekey": reply.prekey}


WHAT: dict[str, Callable[[Fields], Fields]] = {
    "letterOffer": _offer,
    "letterReply": _reply,
    "letterKey": _key,
}
