"""The exchange of a pair key through custody (chapter "Letters", LET-1 to LET-4)."""

from __future__ import annotations

from dataclasses import dataclass

from ..conventions import le, un_le
from ..drops import Refused
from . import exchange
from .pads import CIPHERTEXT, FLAGS_AT, ID_AT, KEY, Whole

OFFER = b"kem]"
REPLY = b"kem["
DATA_SIZES = {OFFER: 1184, REPLY: 1088}

PREKEY_SIZE = 4
PREKEY_AT = FLAGS_AT + 1
DATA_AT = PREKEY_AT + PREKEY_SIZE

NO_KEY = 0x01
KEEPS = 0x02
READS_MARK = 0x04


@dataclass(frozen=True)
class Letter:
    """An offer, whose `data` is the key, or a reply, whose `data` is the ciphertext."""

    label: bytes
    id: bytes
    flags: int
    prekey: int
    data: bytes

    @property
    def no_key(self) -> bool:
        return bool(self.flags & NO_KEY)

    @property
    def keeps(self) -> bool:
        return bool(self.flags & KEEPS)

    @property
    def reads_mark(self) -> bool:
        return bool(self.flags & READS_MARK)

    def encode(self) -> bytes:
        return self.label + self.id + bytes([self.flags]) + le(self.prekey, PREKEY_SIZE) + self.data


def parse(label: bytes, body: bytes) -> Letter:
    """A body of another length is an ordinary PAD (LET-1), so it is refused like one with another label."""
    if body[:ID_AT] != label or len(body) != DATA_AT + DATA_SIZES[label]:
        raise Refused("not a letter of this kind")
    prekey = un_le(body[PREKEY_AT:DATA_AT])
    return Letter(label, body[ID_AT:FLAGS_AT], body[FLAGS_AT], prekey, body[DATA_AT:])


def ends_of(offerer: bytes, replier: bytes) -> exchange.Ends:
    """The offerer writes first, but is the answerer of HYB-7, because it makes the key."""
    return exchange.Ends(asker=replier, answerer=offerer)


def make_offer(random: bytes, no_key: bool, prekey: int) -> Letter:
    """`random` is `d ‖ z` (LET-2)."""
    key = exchange.make_key(random, keeps=True)
    flags = KEEPS | READS_MARK
    if no_key:
        flags |= NO_KEY
    return Letter(OFFER, key.id, flags, prekey, key.data)


def make_reply(offer: Letter, random: bytes, prekey: int, ends: exchange.Ends) -> tuple[Letter, bytes]:
    """The reply and its writer's pair key (LET-3)."""
    if not offer.keeps:
        raise Refused("an offer without a promise")
    key = Whole(KEY, offer.id, offer.keeps, offer.data)
    ciphertext, pair_key = exchange.encapsulate(key, random, keeps=True, ends=ends)
    # A reply has no halves to tell apart, so its id names only the key.
    reply = Letter(REPLY, offer.id, KEEPS | READS_MARK, prekey, ciphertext.data)
    return reply, pair_key


def accept_reply(reply: Letter, random: bytes, ends: exchange.Ends) -> bytes:
    """The pair key of the offerer, who made its offer from `random` (LET-4)."""
    key = exchange.make_key(random, keeps=True)
    # `decapsulate` compares only the first half of the id.
    if reply.id != key.id:
        raise Refused("a reply to another offer")
    ciphertext = Whole(CIPHERTEXT, reply.id, reply.keeps, reply.data)
    return exchange.decapsulate(ciphertext, random, ends)
