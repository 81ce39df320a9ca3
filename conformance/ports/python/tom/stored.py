"""Records as plain values, in a form of this implementation's own (chapter "The node and its driver": Records)."""

from __future__ import annotations

from typing import Any

from .content import Content, Traits
from .conventions import MS
from .envelope import parse
from .identity import handle_of
from .inbox import OneShot, Waiting
from .keeping import Kept, Proven
from .memory import ANY
from .message import HELD, Message, Sealed, Waits
from .prekeys import Own
from .presence.entry import Entry
from .presence.wire import Claim
from .sessions import Session
from .window import ReceiveWindow

Fields = dict[str, Any]


def session_out(s: Session, made_unix: int, known: list[tuple[bytes, bool]]) -> Fields:
    """`known`: ids of the newest messages delivered from its peer, the oldest first (DLV-20)."""
    w = s.window
    return {
        "peer": s.peer.hex(),
        "initiator": s.initiator,
        "sids": [s.sid_in.hex(), s.sid_out.hex()],
        "ack_root": s.ack_root.hex(),
        "traits": [s.traits.persists, s.traits.window, s.traits.max_env],
        "made": made_unix,
        "order": s.order,
        "hybrid": s.hybrid,
        "heard": s.heard,
        "seal_ref": s.seal_ref.hex() if s.heard else "",  # answered no more (SES-14); before that the RESP is not kept
        "top": w.top,
        "newest": w.newest,
        "keys": {str(e): k.hex() for e, k in w.keys.items()},
        "bits": {str(e): b for e, b in w.bits.items()},
        "complete": sorted(w.complete),
        "known": [id_.hex() for id_, _ in known],
        "silent": [id_.hex() for id_, acknowledged in known if not acknowledged],
    }


def session_in(f: Fields, made: int, now: int, parked: int) -> Session:
    """It only receives: the record may have been put back unnoticed, so its counters may be spent (HRD-14)."""
    keys = {int(e): bytes.fromhex(k) for e, k in f["keys"].items()}
    window = ReceiveWindow(b"", parked)
    window.top, window.newest, window.keys = f["top"], f["newest"], keys
    window.bits = {int(e): b for e, b in f["bits"].items()}
    window.complete = set(f["complete"])
    window.left = {e: now for e in keys if e < window.newest}
    return Session(
        bytes.fromhex(f["peer"]),
        f["initiator"],
        bytes.fromhex(f["sids"][0]),
        bytes.fromhex(f["sids"][1]),
        bytes.fromhex(f["ack_root"]),
        b"",
        window,
        Traits(*f["traits"]),
        made,
        f["order"],
        dead=True,
        hybrid=f.get("hybrid", False),
        heard=f["heard"],
        seal_ref=bytes.fromhex(f["seal_ref"]),
    )


def message_out(m: Message) -> Fields:
    return {
        "to": m.to.hex(),
        "type": m.content.type,
        "body": m.content.body.hex(),
        "class": m.class_,
        "expiry": m.expiry,
        "visible": m.visible,
        "session_only": m.session_only,
        "id": m.id.hex(),
        "held": m.waits in HELD,
        "waits": m.waits.name,
        "policy": m.policy,
        "had_classical": m.had_classical,
        "deposit_under": m.deposit.under.hex() if m.deposit and m.deposit.under else "",
        "wants_session": m.wants_session,
        "state": m.state,
        "sends": m.sends,
        "deposit": None if m.deposit is None else [m.deposit.env.raw.hex(), m.deposit.secret.hex()],
        "sealed": [[s.env.raw.hex(), s.secret.hex(), s.session.sid_in.hex() if s.session else None, s.n] for s in m.sealed],
    }


def message_in(f: Fields, sessions: dict[bytes, Session]) -> Message:
    to = bytes.fromhex(f["to"])
    m = Message(
        to,
        handle_of(to),
        Content(f["type"], body=bytes.fromhex(f["body"])),
        f["class"],
        f["expiry"],
        f["visible"],
        f["session_only"],
        id=bytes.fromhex(f["id"]),
        state=f["state"],
        sends=f["sends"],
        wants_session=f.get("wants_session", False),
        waits=Waits[f.get("waits", "SESSION")] if f["held"] else Waits.LINK,
        policy=f.get("policy", ANY),
        had_classical=f.get("had_classical", True),
    )
    for raw, secret, sid, n in f["sealed"]:
        env = parse(bytes.fromhex(raw))
        session = sessions.get(bytes.fromhex(sid)) if sid is not None else None
        m.sealed.append(Sealed(env, env.ref, bytes.fromhex(secret), session, n))
    if f["deposit"] is not None:
        env = parse(bytes.fromhex(f["deposit"][0]))
        m.deposit = Sealed(env, env.ref, bytes.fromhex(f["deposit"][1]), kept=True)
        m.deposit.under = bytes.fromhex(f.get("deposit_under", "")) or None
    if m.now is not None and m.now.session is not None:
        m.now.session.unsettled.add(m.now.n)
    return m


def waiting_out(w: Waiting) -> Fields:
    return {
        "sender": w.sender.hex(),
        "id": w.id.hex(),
        "body": w.body.hex(),
        "session": w.in_session,
        "direct": w.direct,
        "silent": w.silent,
        "above": [w.hybrid, w.port, w.follows, w.expiry],
        "spent": [[sid.hex(), n] for sid, n in w.spent],
    }


def waiting_in(f: Fields) -> Waiting:
    """Its record is durable, so it is safe: a copy is acknowledged again."""
    sender, id_, body = (bytes.fromhex(f[name]) for name in ("sender", "id", "body"))
    spent = [(bytes.fromhex(sid), int(n)) for sid, n in f["spent"]]
    return Waiting(sender, id_, body, f["session"], f["direct"], [], True, f.get("silent", False), spent, *f.get("above", []))


def opened_out(o: OneShot, now: int, unix: int | None) -> Fields:
    since = None if unix is None or not o.stepped else unix - (now - o.opened_at) // MS
    out = {"sender": o.sender.hex(), "secret": o.secret.hex(), "expiry": o.expiry, "useful": o.useful, "id": o.id.hex()}
    return out | {"since": since}


def opened_in(f: Fields, now: int, unix: int | None) -> OneShot:
    sender, secret, id_ = (bytes.fromhex(f[name]) for name in ("sender", "secret", "id"))
    since = f.get("since")
    at = now if since is None or unix is None else now - max(0, unix - since) * MS
    return OneShot(sender, secret, f["expiry"], at, f["useful"], f["useful"], id_, since is not None)


def kept_out(it: Kept | Proven) -> Fields:
    if isinstance(it, Proven):
        return {"place": it.place.hex(), "secret": it.secret.hex(), "expiry": it.expiry, "recall": it.is_recall}
    return {"envelope": it.env.raw.hex(), "giver": it.giver.hex()}


def kept_in(f: Fields, now: int) -> Kept | Proven:
    if "secret" in f:
        return Proven(bytes.fromhex(f["place"]), bytes.fromhex(f["secret"]), f["expiry"], is_recall=f.get("recall", False))
    return Kept(parse(bytes.fromhex(f["envelope"])), bytes.fromhex(f["giver"]), now)


def presence_out(it: Entry) -> Fields:
    claims = [[c.day, c.version, c.state.hex(), c.signature.hex()] for c in (it.claim, *it.evidence)]
    return {"pk": it.pk.hex(), "first": it.first, "days": it.days, "counted": it.counted, "claims": claims}


def presence_in(f: Fields, now: int) -> Entry:
    claim, *evidence = (Claim(int(c[0]), int(c[1]), bytes.fromhex(c[2]), bytes.fromhex(c[3])) for c in f["claims"])
    return Entry(bytes.fromhex(f["pk"]), claim, int(f["first"]), now, int(f["days"]), int(f["counted"]), tuple(evidence))


def prekey_out(it: Own) -> Fields:
    return {"created": it.created, "secret": it.secret.hex()}


def prekey_in(kid: int, f: Fields, now: int) -> Own:
    return Own(kid, int(f["created"]), bytes.fromhex(f["secret"]), now, durable=True)
