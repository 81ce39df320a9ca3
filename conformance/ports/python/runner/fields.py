"""The structures of the protocol as JSON fields (chapter "Requests for a member": Fields)."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from tom import candidates, codec, content, custody, envelope, gossip, link, overlay
from tom.beat import Beat, Prekey
from tom.candidates import Candidate
from tom.content import Content, RespPayload, SealPayload, Traits
from tom.drops import Drop, Refused
from tom.envelope import AckBody, Body, DataBody, Envelope, RespBody, SealBody
from tom.reader import Contact
from tom.ring import wire

from . import encounters, ring, roles

Fields = dict[str, Any]


def _hex(value: bytes | None) -> str | None:
    return None if value is None else value.hex()


def _bytes(fields: Fields, name: str) -> bytes:
    return bytes.fromhex(fields[name])


def _sized(fields: Fields, name: str, size: int) -> bytes:
    value = _bytes(fields, name)
    if len(value) != size:
        raise Refused(f"{name} has {size} bytes")
    return value


def _maybe(fields: Fields, name: str, size: int) -> bytes | None:
    return None if fields.get(name) is None else _sized(fields, name, size)


# Envelope


def envelope_out(env: Envelope) -> Fields:
    fields: Fields = {
        "kind": envelope.KIND_NAMES[env.kind],
        "class": env.class_,
        "trace": env.trace,
        "attempt": env.attempt,
        "hop": env.hop,
        "expiry": env.expiry,
        "dst": env.dst.hex(),
        "msgId": env.msg_id.hex(),
    }
    return fields | _body_out(env.body)


def _body_out(body: Body) -> Fields:
    if isinstance(body, SealBody):
        return {"kid": body.kid, "commit": _hex(body.commit), "noise": body.noise.hex()}
    if isinstance(body, RespBody):
        return {"ref": body.ref.hex(), "sid": body.sid.hex(), "noise": body.noise.hex()}
    if isinstance(body, DataBody):
        return {"sid": body.sid.hex(), "n16": body.n16, "commit": _hex(body.commit), "sealed": body.sealed.hex()}
    if isinstance(body, AckBody):
        return {"proofs": [{"ref": ref.hex(), "secret": secret.hex()} for ref, secret in body.proofs]}
    return {"ref": body.ref.hex(), "code": body.code, "arg": body.arg}


# Content and payloads


def _candidates_out(items: tuple[Candidate, ...]) -> list[Fields]:
    return [{"ip": item.text(), "port": item.port} for item in items]


def _candidates_in(items: list[Fields]) -> tuple[Candidate, ...]:
    return tuple(candidates.from_text(item["ip"], item["port"]) for item in items)


def content_out(c: Content) -> Fields:
    fields: Fields = {"type": c.type, "asksAck": c.asks_ack, "orig": _hex(c.orig)}
    if c.type == content.READ:
        fields["refs"] = [ref.hex() for ref in c.refs]
    elif c.type == content.CANDIDATES:
        fields["candidates"] = _candidates_out(c.candidates)
    else:
        fields["bytes"] = c.body.hex()
    return fields


def _traits_out(traits: Traits) -> Fields:
    return {"persists": traits.persists, "window": traits.window, "maxEnvelope": traits.max_env}


def _traits_in(fields: Fields) -> Traits:
    return Traits(fields["persists"], fields["window"], fields["maxEnvelope"])


def seal_payload_out(payload: SealPayload) -> Fields:
    head: Fields = {"sign": payload.sign, "sid": _hex(payload.sid), "content": payload.content.hex()}
    return head | _traits_out(payload.traits)


def seal_payload_of(fields: Fields, sign: bool) -> SealPayload:
    return SealPayload(sign, _maybe(fields, "sid", 4), _traits_in(fields), _bytes(fields, "content"))


def resp_payload_out(payload: RespPayload) -> Fields:
    return {"sid": payload.sid.hex()} | _traits_out(payload.traits)


def resp_payload_of(fields: Fields) -> RespPayload:
    return RespPayload(_sized(fields, "sid", 4), _traits_in(fields))


# Datagrams


def datagram_out(data: bytes, parse: Callable[[int, bytes], codec.AnyFrame] = link.parse) -> Fields:
    frames: list[Fields] = []
    for item in link.split(data):
        try:
            if isinstance(item, Drop):
                raise item
            frames.append({"ftype": item[0]} | _frame_out(parse(*item)))
        except Drop as drop:
            frames.append({"drop": int(drop.reason)})
    return {"frames": frames}


def _frame_out(frame: codec.AnyFrame) -> Fields:
    if isinstance(frame, link.Hello):
        return {
            "version": frame.version,
            "profile": frame.profile,
            "maxFrame": frame.max_frame,
            "unix": frame.unix,
            "features": frame.features,
        }
    if isinstance(frame, link.EnvelopeFrame):
        trace = None if frame.trace is None else [{"handle": h.hex(), "ms": ms} for h, ms in frame.trace]
        return {"envelope": frame.envelope.hex(), "trace": trace, "stamp": _hex(frame.stamp)}
    if isinstance(frame, link.Taken):
        return {"refs": [ref.hex() for ref in frame.refs]}
    if isinstance(frame, link.Passed):
        return {"ref": frame.ref.hex()}
    if isinstance(frame, link.ReachQuestion):
        return {"handle": frame.handle.hex(), "nonce": frame.nonce, "ttl": frame.ttl}
    if isinstance(frame, link.ReachAnswer):
        return {"handle": frame.handle.hex(), "nonce": frame.nonce, "distance": frame.distance}
    if isinstance(frame, link.Candidates):
        return {"candidates": _candidates_out(frame.candidates)}
    if isinstance(frame, link.Ping):
        return {"nonce": frame.nonce, "reply": frame.reply}
    if isinstance(frame, wire.Frame):
        return ring.frame_out(frame)
    if isinstance(frame, roles.Frame):
        return roles.frame_out(frame)
    if isinstance(frame, encounters.Frame):
        return encounters.frame_out(frame)
    if isinstance(frame, custody.Frame):
        return _custody_frame_out(frame)
    return _gossip_frame_out(frame) if isinstance(frame, gossip.Frame) else _open_frame_out(frame)


# The open network


def _open_frame_out(frame: overlay.Frame) -> Fields:
    if isinstance(frame, overlay.Neighbour):
        return {"what": frame.what}
    if isinstance(frame, overlay.Peers):
        return {"answer": frame.answer, "beats": [beat.hex() for beat in frame.beats]}
    if isinstance(frame, overlay.Meet):
        return {"by": frame.by.hex(), "beat": frame.beat.hex()}
    if isinstance(frame, overlay.Find):
        return {"nonce": frame.nonce, "handle": frame.handle.hex()}
    if isinstance(frame, overlay.Found):
        beats = [beat.hex() for beat in frame.beats]
        return {"nonce": frame.nonce, "beats": beats, "contacts": _contacts_out(frame.contacts)}
    return {"beat": frame.beat.hex()}


def _gossip_frame_out(frame: gossip.Frame) -> Fields:
    if isinstance(frame, gossip.Gossip):
        return {"round": frame.round, "expiry": frame.expiry, "payload": frame.payload.hex()}
    if isinstance(frame, gossip.Ihave):
        return {"had": [{"id": id_.hex(), "round": round_} for id_, round_ in frame.had]}
    return {"id": frame.id.hex()} if isinstance(frame, gossip.Graft) else {}


def _custody_frame_out(frame: custody.Frame) -> Fields:
    if isinstance(frame, custody.Check):
        return {"nonce": frame.nonce, "refs": [ref.hex() for ref in frame.refs]}
    if isinstance(frame, custody.Store):
        return {"nonce": frame.nonce, "envelope": frame.envelope.hex()}
    return {"nonce": frame.nonce, "ref": frame.ref.hex(), "proof": frame.proof.hex()}


def _contacts_out(items: tuple[Contact, ...]) -> list[Fields]:
    return [{"pk": it.pk.hex(), "candidates": _candidates_out(it.candidates)} for it in items]


def _contacts_in(items: list[Fields]) -> tuple[Contact, ...]:
    return tuple(Contact(_sized(it, "pk", 32), _candidates_in(it["candidates"])) for it in items)


def beat_out(beat: Beat) -> Fields:
    return {
        "pk": beat.pk.hex(),
        "time": beat.time,
        "service": beat.service,
        "serves": beat.serves,
        "addresses": None if beat.addresses is None else _candidates_out(beat.addresses),
        "name": beat.name,
        "prekey": None if beat.prekey is None else _prekey_out(beat.prekey),
        "relays": None if beat.relays is None else _contacts_out(beat.relays),
        "signature": beat.signature.hex(),
    }


def _prekey_out(prekey: Prekey) -> Fields:
    return {"kid": prekey.kid, "created": prekey.created, "spk": prekey.spk.hex()}


def prekey_in(fields: Fields | None) -> Prekey | None:
    """Without `created` where only the key counts."""
    return None if fields is None else Prekey(fields["kid"], fields.get("created", 0), _sized(fields, "spk", 32))


def beat_in(fields: Fields) -> Beat:
    addresses, relays = fields["addresses"], fields["relays"]
    return Beat(
        b"",
        fields["time"],
        fields["service"],
        fields["serves"],
        None if addresses is None else _candidates_in(addresses),
        fields["name"],
        prekey_in(fields.get("prekey")),
        None if relays is None else _contacts_in(relays),
        routes=fields.get("routes", False),
    )
