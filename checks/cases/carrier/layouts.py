"""The layouts of the chapters Carriers, Gateways and Guests, written from the book alone."""

import re
import struct
from collections.abc import Iterable
from hashlib import sha256
from typing import Any

from tom import stream
from tom.beat import read_beat
from tom.drops import Drop, Reason, Refused
from tom.identity import check_pk
from tom.reader import Reader

Fields = dict[str, Any]

LONGEST_CELL = 1232
KNOCK = b"\xa7ToM"
PIECE, PING, RECEIPT, TERMS, CLOSED = 0xC0, 0xC3, 0xC4, 0xC5, 0xC6
PLACE = re.compile(r"(?:(tom1[0-9a-z]+)@)?(\[[^][@,\s]+\]|[^][@,:/?&\s]+):([0-9]{1,5})")


class Ignored(Exception):
    """An input that the book refuses without naming a drop reason."""


def on_stream(cell: bytes) -> bytes:
    """A cell after a pause (CAR-2)."""
    return b"\0" + stream.encode(cell) + b"\0"


def read_stream(data: bytes) -> list[bytes]:
    """CAR-1, CAR-2."""
    return [cell for cell in stream.split(data) if len(cell) <= LONGEST_CELL]


def cut(cell: bytes, size: int, first: int) -> list[bytes]:
    """Packets of at most `size` bytes, numbered from `first` (CAR-3)."""
    parts = [cell[at : at + size - 1] for at in range(0, len(cell), size - 1)]
    last = len(parts) - 1
    return [bytes([(i == 0) << 7 | (i == last) << 6 | (first + i) % 64]) + part for i, part in enumerate(parts)]


def join(packets: Iterable[bytes]) -> list[bytes]:
    """The cells that these packets complete (CAR-3)."""
    stored: dict[int, bytes] = {}
    cells = []
    for packet in packets:
        number = packet[0] % 64
        stored = {n: it for n, it in stored.items() if not 17 <= (n - number) % 64 <= 32}
        stored[number] = packet
        for first in list(stored):
            parts = [stored.pop(n)[1:] for n in _numbers_of_cell(stored, first)]
            cells.append(b"".join(parts))
    return [cell for cell in cells if 0 < len(cell) <= LONGEST_CELL]


def _numbers_of_cell(stored: dict[int, bytes], first: int) -> list[int]:
    """Empty unless a whole cell begins at `first`."""
    numbers = [(first + i) % 64 for i in range(32)]
    for i, number in enumerate(numbers):
        if number not in stored or bool(stored[number][0] & 0x80) != (i == 0):
            break
        if stored[number][0] & 0x40:
            return numbers[: i + 1]
    return []


def read_knock(cell: bytes) -> Fields:
    if not cell.startswith(KNOCK) or len(cell) not in (4, 36):
        raise Ignored
    return {"pk": cell[4:]}


def piece(lane: int, offset: int, data: bytes) -> bytes:
    return struct.pack("<BI", PIECE + lane, offset) + data


def receipt(newest: int, bitmap: int) -> bytes:
    return struct.pack("<BII", RECEIPT, newest, bitmap)


def terms(link: int, speed: int = 0, round_trip: int = 0, metered: bool = False) -> bytes:
    return struct.pack("<BQIIB", TERMS, link, speed, round_trip, metered)


def read_records(plain: bytes) -> list[Fields]:
    """Up to the first one that is unknown or too short (CAR-9)."""
    reader = Reader(plain)
    records = []
    try:
        while reader.at < len(plain):
            records.append(_read_record(reader))
    except (Drop, Ignored):
        pass
    return records


def _read_record(reader: Reader) -> Fields:
    kind = reader.number(1)
    if kind < PIECE:
        return {"record": "frames", "frames": bytes([kind]) + _rest(reader)}
    if kind < PING:
        return {"record": "PIECE", "lane": kind - PIECE, "offset": reader.number(4), "data": _rest(reader)}
    if kind == PING:
        return {"record": "PING"}
    if kind == RECEIPT:
        return {"record": "RECEIPT", "newest": reader.number(4), "bitmap": reader.number(4)}
    if kind == TERMS:
        link, speed, round_trip, flags = struct.unpack("<QIIB", reader.take(17))
        _rest(reader)
        return {"record": "TERMS", "link": link, "speed": speed, "round_trip": round_trip, "metered": bool(flags & 1)}
    if kind == CLOSED:
        return {"record": "CLOSED"}
    raise Ignored


def _rest(reader: Reader) -> bytes:
    return reader.take(len(reader.data) - reader.at)


def frame(ftype: int, body: bytes) -> bytes:
    return struct.pack("<BH", ftype, len(body)) + body


def on_bus(packet: bytes) -> bytes:
    """CAR-28."""
    return on_stream(packet + sha256(packet).digest()[:4])


def read_bus(data: bytes) -> Fields:
    """One frame (CAR-28, CAR-30)."""
    checked = next(stream.split(data), b"")
    packet = checked[:-4]
    if sha256(packet).digest()[:4] != checked[-4:]:
        raise Ignored
    if len(packet) < 9 or packet[0] & 0xFC != 0xA8:
        return {"radio": packet}
    flags = {"more": bool(packet[0] & 1), "gateway": bool(packet[0] & 2)}
    return flags | {"from": packet[1:5], "to": packet[5:9], "rest": packet[9:]}


def read_whereabouts(body: bytes) -> Fields:
    """The body of the frame of type 0 (CAR-29)."""
    address, _, places = body.decode().partition("@")
    if len(body) > 1024 or not all(PLACE.fullmatch(place) for place in places.split(",")):
        raise Ignored
    return {"address": address, "places": places.split(",")}


def read_guest(body: bytes) -> Fields:
    """Only the form of the peer record is checked (GST-1)."""
    reader = Reader(body)
    fields = {"guest": reader.take(8), "beat": read_beat(reader)}
    reader.done()
    return fields


def read_gateway(body: bytes) -> Fields:
    """GWY-1."""
    services = Reader(body).number(1)
    flags = {"holds": 4, "locates": 8, "only_way": 16, "only_link": 32, "visited": 64}
    return {"depth": services & 3} | {name: bool(services & bit) for name, bit in flags.items()}


def read_behind(body: bytes) -> Fields:
    """GWY-1."""
    if len(body) % 8:
        raise Drop(Reason.BAD_LENGTH)
    if len(body) > 64 * 8:
        raise Drop(Reason.BAD_COUNT)
    return {"handles": [body[at : at + 8] for at in range(0, len(body), 8)]}


def read_lookup(data: bytes) -> Fields:
    """LOCATE or KEEPERS, with its type (SRV-11)."""
    reader = Reader(data)
    try:
        kind = reader.one_of((4, 5))
        fields: Fields = {"nonce": reader.take(8)}
        if kind == 4:
            fields["service"] = reader.take(8)
            fields["owner"] = _read_key(reader) if reader.at < len(data) else b""
        else:
            fields["points"] = [reader.several(4, _read_key) for _ in range(2)]
        reader.done()
    except (Drop, Refused):
        raise Ignored from None
    return fields


def _read_key(reader: Reader) -> bytes:
    pk = reader.take(32)
    check_pk(pk)
    return pk
