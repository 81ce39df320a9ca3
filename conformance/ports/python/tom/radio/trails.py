"""Trails, next hops, and the answers that follow them (chapter "Radio": Finding the way, Answers)."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .. import envelope, link
from ..conventions import HOUR, LIFE_MS, same_secret
from ..drops import Drop, Reason
from ..envelope import AckBody, Envelope, NackBody, RespBody
from . import wire
from .air import REPEATS, Item
from .wire import ALL, Routed

if TYPE_CHECKING:
    from .mesh import Mesh

TRAILS = NEXT_HOPS = 128


@dataclass
class Trail:
    item: Routed  # the newest copy
    at: int  # when it came
    sender: bytes | None = None  # none if it came from the node
    link: int | None = None  # over which the node sent it
    attempts: dict[int, int] = field(default_factory=dict)  # when each was taken
    carried: bool = False
    answered: set[int] = field(default_factory=set)  # the kinds that went back for this copy
    secret: bytes | None = None
    left_at: int | None = None
    mark_back: bytes = b""  # the MAIL or STRANGER that came with an answer to this copy


class Trails:
    def __init__(self, mesh: Mesh) -> None:
        self._mesh = mesh
        self.all: dict[bytes, Trail] = {}  # by `ref`, the oldest first
        self.next_hops: dict[bytes, bytes] = {}

    def note(self, now: int, item: Routed, sender: bytes | None) -> Trail:
        """Records a new copy."""
        trail = self.all.pop(item.ref, None) or Trail(item, now)
        if len(self.all) >= TRAILS:  # RAD-38
            queued = {it.ref for it in self._mesh.air.items}
            worth = {ref: (ref in queued, self._awaits(it)) for ref, it in self.all.items()}
            del self.all[min(worth, key=worth.__getitem__)]
        trail.item, trail.at, trail.sender, trail.answered = item, now, sender, set()
        trail.attempts[item.attempt] = now
        trail.mark_back = b""
        self.all[item.ref] = trail
        return trail

    @staticmethod
    def _awaits(trail: Trail) -> bool:
        return trail.carried and trail.secret is None and trail.item.expiry is not None

    def learn(self, handle: bytes, neighbour: bytes) -> None:
        """RAD-24."""
        self.next_hops.pop(handle, None)
        if len(self.next_hops) >= NEXT_HOPS:
            del self.next_hops[next(iter(self.next_hops))]
        self.next_hops[handle] = neighbour

    def tick(self, now: int) -> None:
        self.all = {ref: it for ref, it in self.all.items() if now - it.at < LIFE_MS}  # RAD-35

    # Answers

    @staticmethod
    def _proves(trail: Trail, secret: bytes) -> bool:
        """ENV-21."""
        it = trail.item
        if it.commit is None or it.expiry is None or it.dst is None:
            return False
        return same_secret(envelope.commit_of(it.expiry, it.dst, secret), it.commit)

    def heard(self, now: int, record: bytes, sender: bytes, to: bytes, mark: bytes) -> None:
        """An answer on the air."""
        wire.check_answer(record)
        mesh, ours = self._mesh, to in (self._mesh.name, ALL)
        if to == mesh.name and record[0] not in wire.UNCONFIRMED:
            mesh.air.owe(now, wire.id_of(record))
        asked = (wire.REJOIN,) if record[0] == wire.TIME else wire.ENVELOPES
        named = [it for ref, it in reversed(self.all.items()) if ref[:2] == record[1:3] and it.item.raw[0] in asked]
        if record[0] in (wire.ACK, wire.ACK_AND_GOT):
            trail = next((it for it in named if self._proves(it, record[3:])), None)
            if trail is None and to != mesh.name:
                return
            if trail is None:
                raise Drop(Reason.ACK_UNKNOWN)
            record = bytes([wire.ACK]) + record[1:]
            self._proven(trail, record[3:], sender, ours)
        elif not ours:
            return
        else:
            trail = next((it for it in named if it.carried), None)
            if trail is None:
                raise Drop(Reason.RESP_UNKNOWN)
        trail.mark_back = mark
        mesh.handovers.answered(now, trail.item, record[0])
        if trail.sender is None:
            self._to_node(trail, record)
        elif ours and trail.carried and trail.sender != sender:
            self.pass_back(now, trail, record, relayed=True)

    def _proven(self, trail: Trail, secret: bytes, by: bytes, ours: bool) -> None:
        """RAD-26. An answer to a flood that still waits is no longer needed (RAD-28)."""
        mesh, dst = self._mesh, trail.item.dst
        trail.secret = secret
        mesh.air.remove(lambda it: it.ref == trail.item.ref and (it.routed or it.heard > 0 and not it.left))
        if dst is not None and dst != mesh.me.handle:
            mesh.guests.proven(dst)
            if ours or trail.sender is None:  # RAD-24
                self.learn(dst, by)

    def _to_node(self, trail: Trail, record: bytes) -> None:
        """RAD-32."""
        if record[0] in trail.answered or trail.link is None:
            return
        trail.answered.add(record[0])
        ref = trail.item.ref
        body: envelope.Body = AckBody(((ref, record[3:]),))
        if record[0] == wire.RESP:
            body = RespBody(ref, record[3:7], record[7:])
        elif record[0] == wire.NACK:
            body = NackBody(ref, record[3], envelope.SMALL_ENVELOPE * (record[3] == envelope.NACK_TOO_BIG))
        self._mesh.give(trail.link, link.EnvelopeFrame(envelope.encode(Envelope(body, trail.item.expiry or 0))))

    def pass_back(self, now: int, trail: Trail, record: bytes, delay: int = 0, relayed: bool = False) -> None:
        """RAD-27. An answer with a `delay` gives way to another node's (RAD-28)."""
        mesh, id_ = self._mesh, wire.id_of(trail.item.raw)
        if record[0] in trail.answered or trail.sender is None:
            return
        trail.answered.add(record[0])
        if record[0] == wire.ACK and id_ in mesh.air.gots:
            del mesh.air.gots[id_]
            record = bytes([wire.ACK_AND_GOT]) + record[1:]
        mesh.air.remove(lambda it: it.raw == record and it.to == trail.sender)
        ref, mark = trail.item.ref, trail.mark_back
        due, heard = now + delay, int(delay > 0)
        mesh.queue(Item(record, trail.sender, due, now + HOUR, ref, REPEATS, heard=heard, mark=mark, relayed=relayed))

    def from_node(self, now: int, env: Envelope) -> None:
        """RAD-33."""
        body = env.body
        if isinstance(body, AckBody):
            for ref, secret in body.proofs:
                trail = self.all.get(ref)
                if trail is not None and self._proves(trail, secret):
                    self._proven(trail, secret, self._mesh.name, False)
                    self._mesh.mailbox.all.pop(ref, None)
                    self.pass_back(now, trail, bytes([wire.ACK]) + ref[:2] + secret)
        elif isinstance(body, RespBody) and body.ref in self.all:
            self.pass_back(now, self.all[body.ref], bytes([wire.RESP]) + body.ref[:2] + body.sid + body.noise)
        elif isinstance(body, NackBody) and body.ref in self.all and body.code != envelope.NACK_NO_ROUTE:
            self.pass_back(now, self.all[body.ref], bytes([wire.NACK]) + body.ref[:2] + bytes([body.code]))
