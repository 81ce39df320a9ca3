"""Packets, records and items (chapter "Radio": Packets, Parts, Gateways)."""

from __future__ import annotations

from dataclasses import dataclass

from .. import envelope
from ..conventions import HMAC, H, le, un_le
from ..drops import Drop, Reason
from ..identity import handle_of
from .medium import rounded_up

MAGIC, HEAD, ALL = 166, 5, b"\xff\xff"
FRAG, GOT, MISSING = 0x09, 0x0A, 0x0B
SEAL, RESP, DATA, ACK, NACK = 0x11, 0x12, 0x13, 0x14, 0x15
SHORT_SEAL, SHORT_DATA, NEXT_DATA, ACK_AND_GOT = 0x21, 0x23, 0x33, 0x24
CALL, BEACON, JOIN = 0x41, 0x42, 0x43
REJOIN, TIME = 0x44, 0x46  # chapter "Sleep"
COMPACT = (SHORT_SEAL, SHORT_DATA, NEXT_DATA)
UNCONFIRMED = (ACK_AND_GOT, TIME)
ENVELOPES = (SEAL, DATA)
ROUTED = (SEAL, DATA, CALL, BEACON, JOIN, REJOIN)
LENGTHS = {RESP: 60, ACK: 19, ACK_AND_GOT: 19, NACK: 4, CALL: 7, BEACON: 43, JOIN: 55, REJOIN: 64, TIME: 16}
ANSWERS = (RESP, ACK, ACK_AND_GOT, NACK, TIME)
MOST_PARTS = 128
CHANNEL = H(b"tom-channel\x01")  # RAD-34


def short_name(handle: bytes) -> bytes:
    """RAD-3."""
    return b"\xff\xfe" if handle[:2] == ALL else handle[:2]


def with_hop(item: bytes, hop: int) -> bytes:
    return envelope.with_path(item, item[2] >> 4, hop)


def digest(item: bytes) -> bytes:
    """RAD-4."""
    return H(b"tom-item" + (with_hop(item, 0) if item[0] in ROUTED and len(item) > 2 else item))


def id_of(item: bytes) -> bytes:
    return digest(item)[:2]


def split(packet: bytes) -> tuple[bytes, bytes, list[bytes]]:
    """`from`, `to` and the records (RAD-5)."""
    if len(packet) < HEAD:
        raise Drop(Reason.TRUNCATED)
    if packet[0] != MAGIC:
        raise Drop(Reason.BAD_VERSION)
    if packet[1:3] == ALL:
        raise Drop(Reason.BAD_DST)
    records, rest = [], packet[HEAD:]
    while rest:
        if not 0 < rest[0] < len(rest):
            raise Drop(Reason.BAD_LENGTH)
        records.append(rest[1 : 1 + rest[0]])
        rest = rest[1 + rest[0] :]
    return packet[1:3], packet[3:5], records


def joined(sender: bytes, to: bytes, records: list[bytes]) -> bytes:
    return bytes([MAGIC]) + sender + to + b"".join(bytes([len(it)]) + it for it in records)


def shortened(item: bytes, to: bytes) -> bytes:
    """RAD-7."""
    if item[0] in ENVELOPES and short_name(item[7:15]) == to:
        return bytes([item[0] + 0x10]) + item[1:7] + item[15:]
    return item


def full_form(record: bytes, before: bytes, handle: bytes | None) -> bytes:
    """RAD-7 and RAD-8. `handle` is the receiver's, if the packet is for it."""
    if record[0] in (SHORT_SEAL, SHORT_DATA):
        if handle is None or len(record) < 7:
            raise Drop(Reason.TRUNCATED)
        return bytes([record[0] - 0x10]) + record[1:7] + handle + record[7:]
    if record[0] == NEXT_DATA:
        if len(before) < 21 or before[0] != DATA or len(record) < 2:
            raise Drop(Reason.TRUNCATED)
        expiry, n16 = (un_le(before[3:7]) + record[1]) % 2**32, (un_le(before[19:21]) + 1) % 2**16
        return before[:3] + le(expiry, 4) + before[7:19] + le(n16, 2) + record[2:]
    return record


def compact(item: bytes, before: bytes, to: bytes) -> bytes:
    """The shortest record for an item that follows the item `before`."""
    if item[0] == DATA:
        record = bytes([NEXT_DATA, (un_le(item[3:7]) - un_le(before[3:7])) % 256]) + item[21:]
        if before[:1] == item[:1] and full_form(record, before, None) == item:
            return record
    return shortened(item, to)


def check_answer(item: bytes) -> None:
    """RAD-5."""
    if len(item) < 3:
        raise Drop(Reason.TRUNCATED)
    if len(item) != LENGTHS[item[0]] or (item[0] == NACK and not 1 <= item[3] <= 4):
        raise Drop(Reason.BAD_LENGTH)


@dataclass(frozen=True)
class Routed:
    raw: bytes
    ref: bytes
    dst: bytes | None = None
    expiry: int | None = None
    commit: bytes | None = None
    mark: bytes = b""  # the AWAKE that came with it

    @property
    def attempt(self) -> int:
        return self.raw[2] >> 4

    @property
    def hop(self) -> int:
        return self.raw[2] & 15

    @property
    def origin(self) -> bytes | None:
        """The handle of the node that a BEACON or JOIN comes from."""
        at = {BEACON: 11, JOIN: 15}.get(self.raw[0])
        return None if at is None else handle_of(self.raw[at : at + 32])


def routed(item: bytes, mark: bytes = b"") -> Routed:
    """RAD-6."""
    if len(item) < 3:
        raise Drop(Reason.TRUNCATED)
    if item[0] in ENVELOPES:
        env = envelope.parse(item)
        return Routed(item, env.ref, env.dst, env.expiry, env.commit, mark)
    if len(item) != LENGTHS[item[0]] or item[1]:
        raise Drop(Reason.BAD_LENGTH)
    if item[2] & 15 > envelope.MAX_HOP:
        raise Drop(Reason.BAD_HOP)
    return Routed(item, digest(item)[:8], item[7:15] if item[0] in (JOIN, REJOIN) else None, mark=mark)


def join_mac(secret: bytes, guest: bytes, gateway: bytes, unix: bytes) -> bytes:
    """RAD-41."""
    return HMAC(secret, b"tom-join" + guest + gateway + unix)[:8]


def frag(item: bytes, index: int, count: int) -> bytes:
    """RAD-15."""
    size = rounded_up(len(item), count)
    head = bytes([FRAG]) + id_of(item) + le(len(item), 2) + bytes([index, count])
    return head + item[index * size : (index + 1) * size]


def check_frag(record: bytes) -> None:
    """RAD-16."""
    if len(record) < 7:
        raise Drop(Reason.TRUNCATED)
    whole, index, count = un_le(record[3:5]), record[5], record[6]
    if not index < count <= MOST_PARTS:
        raise Drop(Reason.BAD_COUNT)
    size = rounded_up(whole, count)
    if not 0 < len(record) - 7 == min(size, whole - index * size):
        raise Drop(Reason.BAD_LENGTH)
