#!/usr/bin/env python3
"""Writes rendezvous.json, the vectors of the chapters on invites and rendezvous, from the book alone.

Like example.py, it shares no code with the reference. Usage: rendezvous.py [--check]
"""

import hashlib
import json
import sys
from dataclasses import asdict, dataclass
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import quote

from example import H, Identity, P, address, aead, dh, le

Vector = dict[str, object]

DAY = 86_400
NOW = 1_800_000_000
CARD_SIZE = 176
PUNCH = 16
ANN, BEN, CAT, TICKET, OTHER_TICKET = (bytes([it]) * 32 for it in (0x11, 0x22, 0x33, 0x44, 0x55))


def key(seed: bytes) -> bytes:
    return Identity(seed).pk


def pair_secret(own_seed: bytes, other_seed: bytes) -> bytes:
    return H(b"ToM1-meet", dh(Identity(own_seed).x_sk, Identity(other_seed).x))


def ticket_secret(ticket: bytes) -> bytes:
    return H(b"ToM1-ticket", ticket)


def offset(secret: bytes) -> int:
    return int.from_bytes(H(b"ToM1-day", secret)[:4], "little") % DAY


def day(secret: bytes, unix: int) -> bytes:
    return le((unix + offset(secret)) // DAY, 8)


def start_of_next_day(secret: bytes) -> int:
    return NOW + DAY - (NOW + offset(secret)) % DAY


def slot_of(secret: bytes, unix: int, owner: bytes) -> bytes:
    return H(b"ToM1-slot", secret, day(secret, unix), owner)


def seal(slot: bytes, contents: bytes) -> bytes:
    salt = H(b"ToM1-salt", slot, contents)[:16]
    return salt + aead(H(b"ToM1-record", slot, salt), 0, b"", contents)


def packed(place: str) -> bytes:
    host, _, port = place.rpartition(":")
    return ip_address(host.strip("[]")).packed + le(int(port), 2)


def entry(kind: int, value: bytes) -> bytes:
    return bytes([kind, len(value)]) + value


def candidate(place: str) -> bytes:
    return entry(6 if place.startswith("[") else 4, packed(place))


def candidate_list(*entries: bytes) -> bytes:
    return bytes([len(entries)]) + b"".join(entries)


def card_contents(candidates: bytes, saw: bytes = bytes(8)) -> bytes:
    return (saw + bytes([len(candidates)]) + candidates).ljust(CARD_SIZE, b"\0")


@dataclass(frozen=True)
class Card:
    writer_seed: bytes = ANN
    reader_seed: bytes = BEN
    unix: int = NOW
    saw: bytes = bytes(8)
    token: bytes = bytes(range(1, 9))
    stable: bool = True
    varying: bool = False
    search: bool = True
    low: bool = False
    outside: str | None = "203.0.113.7:4433"
    addresses: tuple[str, ...] = ("192.168.1.2:4433",)

    def punch(self) -> bytes:
        flags = self.varying << 5 | self.stable << 4 | self.low << 3 | self.search << 2
        return self.token + bytes([flags]) + le(0, 2) + packed(self.outside or "0.0.0.0:0")

    def vector(self) -> Vector:
        secret = pair_secret(self.writer_seed, self.reader_seed)
        slot = slot_of(secret, self.unix, key(self.writer_seed))
        candidates = candidate_list(*map(candidate, self.addresses), entry(PUNCH, self.punch()))
        return asdict(self) | {
            "secret": secret,
            "slot": slot,
            "check_token": H(b"ToM1-check", secret, day(secret, self.unix))[:8],
            "record": seal(slot, card_contents(candidates, self.saw)),
        }


def cards() -> list[Vector]:
    change = start_of_next_day(pair_secret(ANN, BEN))
    chosen = [
        Card(),
        Card(BEN, ANN, saw=Card.token, token=b"\xb0" * 8, stable=False, varying=True, outside="198.51.100.9:61001"),
        Card(unix=change - 1),
        Card(unix=change),
        # The shortest list, and the longest.
        Card(ANN, CAT, stable=False, search=False, outside=None, addresses=()),
        Card(CAT, ANN, low=True, addresses=tuple(f"[2001:db8::{it}]:{4433 + it}" for it in range(1, 8))),
        # With the offset, this time exceeds a u32.
        Card(BEN, CAT, unix=2**32 - 1, addresses=("10.0.0.2:1", "[2001:db8::2]:65535")),
    ]
    return [it.vector() for it in chosen]


def knock(ticket: bytes, maker: bytes, writer: bytes, nonce: bytes, unix: int) -> Vector:
    slot = slot_of(ticket_secret(ticket), unix, maker)
    record = seal(slot, writer + nonce)
    return dict(ticket=ticket, maker=maker, writer=writer, nonce=nonce, unix=unix, slot=slot, record=record)


def knocks() -> list[Vector]:
    ticket, ann, ben, nonce = key(TICKET), key(ANN), key(BEN), bytes(range(0xA0, 0xA8))
    change = start_of_next_day(ticket_secret(ticket))
    return [
        *(knock(ticket, ann, ben, nonce, unix) for unix in (NOW, change - 1, change)),
        knock(ticket, ann, key(CAT), b"\xff" * 8, NOW),
        # A public node is its own ticket.
        knock(ann, ann, ben, nonce, NOW),
    ]


def unopenable(slot: bytes, contents: bytes) -> dict[str, bytes]:
    good = seal(slot, contents)
    return {
        "it is empty": b"",
        "it is shorter than salt and tag": good[:31],
        "a bit of the salt is flipped": bytes([good[0] ^ 1]) + good[1:],
        "a bit of the tag is flipped": good[:-1] + bytes([good[-1] ^ 1]),
        "it was sealed for another slot": seal(H(slot), contents),
    }


def ignored(kind: str, slot: bytes, good: bytes, bad: dict[str, bytes]) -> list[Vector]:
    records = unopenable(slot, good) | {why: seal(slot, contents) for why, contents in bad.items()}
    return [dict(why=why, kind=kind, slot=slot, record=record) for why, record in records.items()]


def ignored_cards(slot: bytes) -> list[Vector]:
    place, punch = candidate("192.168.1.2:4433"), entry(PUNCH, Card().punch())
    good = card_contents(candidate_list(place, punch))
    lists = {
        "the list has no count": b"",
        "there is no PUNCH entry": candidate_list(place),
        "the PUNCH entry has 16 bytes": candidate_list(place, entry(PUNCH, Card().punch()[:16])),
        "the list has nine entries": candidate_list(*[place] * 8, punch),
        "an IPv4 entry has five bytes": candidate_list(entry(4, bytes(5)), punch),
        "a byte trails within the list": candidate_list(place, punch) + b"\0",
    }
    bad = {why: card_contents(it) for why, it in lists.items()}
    bad["the length runs past the contents"] = good[:8] + b"\xff" + good[9:]
    return ignored("card", slot, good, bad)


def ignored_knocks(slot: bytes) -> list[Vector]:
    bad = {
        "the key is of small order": le(1, 32) + bytes(8),
        "the key is not on the curve": le(2, 32) + bytes(8),
        "the key's y is not reduced": le(P + 3, 32) + bytes(8),
        "the nonce is cut off": key(BEN) + bytes(7),
    }
    return ignored("knock", slot, key(BEN) + bytes(8), bad)


def item(slot: bytes) -> Vector:
    """BEP 44 stores an item without a salt at the SHA-1 of its public key."""
    public = key(H(b"ToM1-dht", slot))
    return dict(slot=slot, key=public, target=hashlib.sha1(public).digest())


def invites() -> list[Vector]:
    ann, ben, ticket, other = (address(key(it)) for it in (ANN, BEN, TICKET, OTHER_TICKET))
    place, relay, name = "192.0.2.1:4433", f"{ben}@relay.example:443", "Zoë & Ann"
    plain = f"tom://{ann}@{place}"

    def valid(text: str, **fields: object) -> Vector:
        usual: Vector = dict(text=text, valid=True, address=ann, places=[place], relays=[], ticket=None, name=None)
        return usual | fields

    accepted = [
        valid(plain),
        valid(f"tom://{ann.upper()}@{place}"),
        valid(f"{plain},[2001:db8::1]:1,ann.example:65535", places=[place, "[2001:db8::1]:1", "ann.example:65535"]),
        valid(f"{plain}?at=%5B2001:db8::1%5D:4433", places=[place, "[2001:db8::1]:4433"]),
        valid(f"{plain}?name={quote(name)}", name=name),
        valid(f"{plain}?name={'a' * 64}", name="a" * 64),
        valid(f"{plain}?name=Ann&via={relay}&via={ticket}@0.0.0.0:1", name="Ann", relays=[relay], ticket=ticket),
        valid(f"{plain}?via={ticket}@0.0.0.0:1&via={other}@0.0.0.0:1", ticket=ticket),
        valid(f"{plain}?opt-colour=red&opt-&opt-x=%zz@a=b&name=Ann", name="Ann"),
    ]
    refused = [
        f"tom://{ann}@192.0.2.1",
        f"tom://{ann}@192.0.2.1:0",
        f"tom://{ann}@192.0.2.1:65536",
        f"tom://{ann[:-1]}@{place}",
        f"tom://{ann.capitalize()}@{place}",
        f"{plain}?colour=red",
        f"{plain}?name=Ann&opt",
        f"{plain}?name=Ann&name=Ben",
        f"{plain}?name=&at={place}",
        f"{plain}?name={'a' * 65}",
        f"{plain}?name=A%0Ann",
        f"{plain}?name=%FF",
        f"{plain}?via={ticket}",
    ]
    return [*accepted, *(dict(text=it, valid=False) for it in refused)]


def main() -> None:
    card_slot = slot_of(pair_secret(ANN, BEN), NOW, key(ANN))
    knock_slot = slot_of(ticket_secret(key(TICKET)), NOW, key(ANN))
    vectors = {
        "cards": cards(),
        "knocks": knocks(),
        "ignored": ignored_cards(card_slot) + ignored_knocks(knock_slot),
        "items": [item(it) for it in (card_slot, knock_slot, bytes(32))],
        "invites": invites(),
    }
    text = json.dumps(vectors, indent=1, default=bytes.hex) + "\n"
    file = Path(__file__).with_suffix(".json")
    if "--check" in sys.argv:
        sys.exit(0 if file.read_text() == text else f"{file.name} differs from what the rules give")
    file.write_text(text)


if __name__ == "__main__":
    main()
