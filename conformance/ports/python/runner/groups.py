"""The add-on `groups-codec`: its requests (chapter "Requests for add-ons": Groups)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import is_dataclass
from typing import Any

from tom.conventions import le
from tom.drops import Refused
from tom.groups import charter, frames, posts, topics
from tom.groups.roster import Roster
from tom.identity import Identity, check_pk

Fields = dict[str, Any]

raw = bytes.fromhex


def _shown(it: Any) -> Any:
    if isinstance(it, posts.Post):
        return _shown(vars(it) | {"clock": le(it.clock, 8)})
    if is_dataclass(it):
        return _shown(vars(it))
    if isinstance(it, dict):
        return {name.removesuffix("_"): _shown(value) for name, value in it.items()}
    if isinstance(it, tuple):
        return [_shown(one) for one in it]
    return it.hex() if isinstance(it, bytes) else it


def _read(parse: Callable[[bytes], object]) -> Callable[[Fields], Fields]:
    return lambda request: _shown(parse(raw(request["bytes"])))


def _pk(text: str) -> bytes:
    check_pk(raw(text))
    return raw(text)


def _roster(request: Fields) -> Fields:
    roster, refused = Roster(charter.parse(raw(request["charter"]))), []
    for place, entry in enumerate(request["entries"]):
        try:
            roster.take(raw(entry))
        except Refused:
            refused.append(place)
    view = request.get("view")
    members = roster.members(roster.heads() if view is None else tuple(map(raw, view)))
    return {"refused": refused, "heads": _shown(roster.heads()), "members": _shown(members), "rank": list(roster.rank(members))}


def _sign_post(request: Fields) -> Fields:
    post = raw(request["bytes"])
    posts.parse(post)
    digest = posts.hash_of(raw(request["group"]), post)
    return {"hash": digest.hex(), "signature": posts.sign(Identity(raw(request["seed"])), digest).hex()}


def _receipt(request: Fields) -> Fields:
    own, author, member = Identity(raw(request["seed"])), _pk(request["author"]), _pk(request["member"])
    other = author if own.pk == member else member
    return {"receipt": posts.receipt(own, other, raw(request["hash"]), member).hex()}


def _topic(request: Fields) -> Fields:
    owner, secret = request.get("owner"), request.get("secret")
    key = topics.key_of(request["name"], None if owner is None else _pk(owner), None if secret is None else raw(secret))
    return {"key": key.hex(), "id": topics.id_of(key).hex()}


def _topic_proof(request: Fields) -> Fields:
    return {"proof": topics.proof_of(raw(request["key"]), _pk(request["sender"]), _pk(request["recipient"])).hex()}


def _publication(request: Fields) -> Fields:
    return {"hash": topics.verified_hash(raw(request["key"]), raw(request["bytes"])).hex()}


WHAT: dict[str, Callable[[Fields], Fields]] = {
    "charter": _read(charter.parse),
    "roster": _roster,
    "signPost": _sign_post,
    "receipt": _receipt,
    "groupFrame": _read(frames.parse),
    "topic": _topic,
    "topicProof": _topic_proof,
    "publication": _publication,
    "topicFrame": _read(topics.parse_frame),
}
