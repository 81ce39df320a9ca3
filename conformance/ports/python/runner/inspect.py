"""`inspect`: the functions of the protocol without a node. Each is a function of its request alone."""

from __future__ import annotations

from collections.abc import Callable
from importlib.util import find_spec
from typing import Any

from tom import binding, codec, content, custody, envelope, gossip, handshake, stream, transport
from tom.beat import check_beat, sign_beat
from tom.drops import Drop, Reason, Refused
from tom.envelope import DataBody, Envelope, RespBody, SealBody
from tom.identity import Identity, address_of, check_pk, handle_of, pk_of_address, x_pk_of

from . import above, fields, groups, invite, radio, ring, roles, traversal

Request = dict[str, Any]
Fields = dict[str, Any]

LONGEST_CHAIN = 2**17  # epochs a key is chained on for one request: seconds, not minutes
HAS_ML_KEM = find_spec("kyber_py") is not None  # only a member needs that package


class Unsupported(Exception):
    """What this port cannot do (CNF-2)."""


def _bytes(request: Request, name: str, size: int | None = None) -> bytes:
    value = bytes.fromhex(request[name])
    if size is not None and len(value) != size:
        raise ValueError(f"{name} has {size} bytes")
    return value


def _pk(request: Request, name: str) -> bytes:
    pk = _bytes(request, name)
    check_pk(pk)
    return pk


def _identity(request: Request) -> Identity:
    return Identity(_bytes(request, "seed", 32))


def _header(request: Request) -> dict[str, Any]:
    """The header fields that the sender chooses, as `seal` and `seal_data` name them."""
    names = {"class": "class_", "trace": "trace", "prove": "prove", "hop": "hop", "attempt": "attempt"}
    return {mine: request[theirs] for theirs, mine in names.items()} | {"expiry": request["expiry"]}


# Layouts


def _envelope(request: Request) -> Fields:
    return fields.envelope_out(envelope.parse(_bytes(request, "bytes")))


def _content(request: Request) -> Fields:
    return fields.content_out(content.parse(_bytes(request, "bytes")))


def _seal_payload(request: Request) -> Fields:
    return fields.seal_payload_out(content.parse_seal_payload(_bytes(request, "bytes")))


def _resp_payload(request: Request) -> Fields:
    return fields.resp_payload_out(content.parse_resp_payload(_bytes(request, "bytes")))


def _datagram(request: Request) -> Fields:
    return fields.datagram_out(_bytes(request, "bytes"))


def _open_datagram(request: Request) -> Fields:
    return fields.datagram_out(_bytes(request, "bytes"), codec.parse)


def _beat(request: Request) -> Fields:
    return fields.beat_out(check_beat(_bytes(request, "bytes"), request["unix"], request["skew"]))


def _sign_beat(request: Request) -> Fields:
    return {"bytes": sign_beat(_identity(request), fields.beat_in(request["fields"])).hex()}


def _broadcast(request: Request) -> Fields:
    return {"id": gossip.id_of(request["expiry"], _bytes(request, "payload")).hex()}


def _custody_place(request: Request) -> Fields:
    return {"place": custody.place_of(_bytes(request, "dst", 8), request["expiry"]).hex()}


def _custody_proof(request: Request) -> Fields:
    return {"proof": custody.proof_of(request["nonce"], _bytes(request, "bytes")).hex()}


def _stream(request: Request) -> Fields:
    return {"packets": [packet.hex() for packet in stream.split(_bytes(request, "bytes"))]}


def _encode(request: Request) -> Fields:
    if request["as"] != "stream":
        raise Unsupported(f"encode as {request['as']!r}")
    return {"bytes": stream.join(bytes.fromhex(packet) for packet in request["fields"]["packets"]).hex()}


# Identity


def _identity_of(request: Request) -> Fields:
    me = _identity(request)
    return {"pk": me.pk.hex(), "xPk": me.x_pk.hex(), "handle": me.handle.hex(), "address": address_of(me.pk)}


def _address(request: Request) -> Fields:
    pk = pk_of_address(request["text"])
    return {"pk": pk.hex(), "handle": handle_of(pk).hex()}


def _key(request: Request) -> Fields:
    pk = _pk(request, "pk")
    return {"xPk": x_pk_of(pk).hex(), "handle": handle_of(pk).hex()}


def _commit(request: Request) -> Fields:
    commit = envelope.commit_of(request["expiry"], _bytes(request, "dst", 8), _bytes(request, "secret", 16))
    return {"commit": commit.hex()}


# Session


def _seal(request: Request) -> Fields:
    me = _identity(request)
    payload = fields.seal_payload_of(request["fields"], me.sign_bit)
    ephemeral, prekey = _bytes(request, "ephemeral", 32), fields.prekey_in(request.get("prekey"))
    pair_key = None if request.get("pairKey") is None else _bytes(request, "pairKey", 32)
    sealed = handshake.seal(me, _pk(request, "to"), ephemeral, payload, prekey=prekey, pair_key=pair_key, **_header(request))
    return _sealed(sealed.env, sealed.ack_secret)


def _sealed(env: Envelope, secret: bytes) -> Fields:
    return {"bytes": env.raw.hex(), "ackSecret": secret.hex(), "msgId": env.msg_id.hex()}


def _kind(request: Request, name: str, body: type) -> Envelope:
    env = envelope.parse(_bytes(request, name))
    if not isinstance(env.body, body):
        raise Refused("an envelope of another kind")
    return env


def _pair_keys(request: Request) -> list[bytes]:
    return [bytes.fromhex(key) for key in request.get("pairKeys") or []]


def _open(request: Request) -> Fields:
    prekey = None if request.get("prekey") is None else _bytes(request, "prekey", 32)
    opened = handshake.open_seal(_identity(request), _kind(request, "bytes", SealBody), prekey, _pair_keys(request))
    payload = fields.seal_payload_out(opened.payload())
    reply: Fields = {"from": opened.sender.hex(), "payload": payload, "ackSecret": opened.ack_secret.hex()}
    if request.get("pairKeys") is not None:
        reply["under"] = opened.under
    return reply


def _keys(keys: handshake.Keys) -> Fields:
    return {"kI2r": keys.i2r.hex(), "kR2i": keys.r2i.hex(), "ackRoot": keys.ack_root.hex(), "hash": keys.h.hex()}


def _answer(request: Request) -> Fields:
    opened = handshake.open_seal(_identity(request), _kind(request, "bytes", SealBody), pair_keys=_pair_keys(request))
    payload = fields.resp_payload_of(request["fields"])
    env, keys = handshake.answer(opened, _bytes(request, "ephemeral", 32), payload)
    return {"bytes": env.raw.hex()} | _keys(keys)


def _answered(request: Request) -> Fields:
    me, ephemeral = _identity(request), _bytes(request, "ephemeral", 32)
    seal = _kind(request, "seal", SealBody)
    state, offered = handshake.resume(me, _pk(request, "to"), ephemeral, seal)
    resp = _kind(request, "bytes", RespBody)
    body = resp.body
    assert isinstance(body, RespBody)
    if body.ref != seal.ref:
        raise Drop(Reason.RESP_UNKNOWN)
    if body.sid != offered.sid or resp.expiry != seal.expiry:
        raise Drop(Reason.RESP_MISMATCH)
    payload, keys = handshake.read_resp(me, ephemeral, state, body.noise)
    return {"payload": fields.resp_payload_out(payload)} | _keys(keys)


def _chained(key: bytes, epoch: int) -> bytes:
    if epoch > LONGEST_CHAIN:
        raise Unsupported("a counter this far on takes minutes of rekeying")
    return transport.epoch_key(key, epoch)


def _data(request: Request) -> Fields:
    n = request["n"]
    sealed = transport.seal_data(
        _chained(_bytes(request, "key", 32), n // transport.EPOCH),
        _bytes(request, "ackRoot", 32),
        request["dir"],
        n,
        _pk(request, "to"),
        _bytes(request, "sid", 4),
        _bytes(request, "content"),
        **_header(request),
    )
    return _sealed(sealed.env, sealed.ack_secret)


def _open_data(request: Request) -> Fields:
    key, top = _bytes(request, "key", 32), request.get("top")
    env = _kind(request, "bytes", DataBody)
    body = env.body
    assert isinstance(body, DataBody)
    n = transport.rebuild_n(body.n16, top)
    epoch = n // transport.EPOCH
    if epoch > (top or 0) // transport.EPOCH + transport.AHEAD:
        raise Drop(Reason.TOO_FAR_AHEAD)
    plain = transport.open_data(env, body, _chained(key, epoch), n, _pk(request, "to"))
    secret = binding.data_secret(_bytes(request, "ackRoot", 32), request["dir"], n, body.sealed)
    transport.check_commit(env, body, secret)
    return {"n": n, "content": plain.hex(), "ackSecret": secret.hex()}


# Hardening


def _binding_ids(request: Request) -> Fields:
    opened = handshake.open_seal(_identity(request), _kind(request, "bytes", SealBody))
    opened.payload()  # the checks are those of `open`
    ends = {"initiator": binding.INITIATOR, "responder": binding.RESPONDER}
    return {name: [sid.hex() for sid in binding.binding_ids(opened.state.ck, end)] for name, end in ends.items()}


def _hedge(request: Request) -> Fields:
    secret = binding.hedge(_bytes(request, "random", 32), _bytes(request, "prologue"), _bytes(request, "payload"))
    return {"ephemeral": secret.hex()}


_WHAT: dict[str, Callable[[Request], Fields]] = {
    "envelope": _envelope,
    "content": _content,
    "sealPayload": _seal_payload,
    "respPayload": _resp_payload,
    "datagram": _datagram,
    "openDatagram": _open_datagram,
    "beat": _beat,
    "signBeat": _sign_beat,
    "broadcast": _broadcast,
    "custodyPlace": _custody_place,
    "custodyProof": _custody_proof,
    "position": ring.position,
    "beatRoutes": ring.beat_routes,
    "signClaim": roles.sign_claim,
    "claim": roles.claim,
    "signOrder": roles.sign_order,
    "order": roles.order,
    "punch": traversal.punch,
    "check": traversal.check,
    "isCheck": traversal.is_check,
    "airtime": radio.airtime,
    "channel": radio.channel,
    "mesh": radio.play,
    "stream": _stream,
    "encode": _encode,
    "identity": _identity_of,
    "address": _address,
    "key": _key,
    "invite": lambda request: invite.read(request["text"]),
    "commit": _commit,
    "seal": _seal,
    "open": _open,
    "answer": _answer,
    "answered": _answered,
    "data": _data,
    "openData": _open_data,
    "bindingIds": _binding_ids,
    "hedge": _hedge,
    **above.WHAT,
    **groups.WHAT,
}

if HAS_ML_KEM:
    from . import hybrid, letters

    _WHAT |= hybrid.WHAT
    _WHAT |= letters.WHAT


def inspect(request: Request) -> Fields:
    """The reply to an `inspect`, without its id."""
    function = _WHAT.get(request["what"])
    if function is None:
        raise Unsupported(f"inspect {request['what']!r}")
    try:
        return {"is": function(request)}
    except Drop as drop:
        return {"drop": int(drop.reason)}
    except Refused:
        return {"refused": True}
