#!/usr/bin/env python3
"""Writes retirement.json, the vectors of the chapter on retiring a key, from the book alone.

Like example.py, it shares no code with the reference. Usage: retirement.py [--check]
"""

import json
import sys
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from example import Identity, P, le

Vector = dict[str, object]

ANN, BEN = bytes([1]) * 32, bytes([2]) * 32
LABEL = b"ToM1-retire"
PREFIX = "tom-retired:"
DIGITS = "ybndrfg8ejkmcpqxot1uwisza345h769"
ORDER = 2**252 + 27742317777372353535851937790883648493


def statement(seed: bytes, signer: bytes | None = None, label: bytes = LABEL) -> bytes:
    key: bytes = Identity(seed).pk
    return key + Ed25519PrivateKey.from_private_bytes(signer or seed).sign(label + key)


def text_of(body: bytes, padding: int = 0) -> str:
    bits = int.from_bytes(body, "big") << 2 | padding
    return PREFIX + "".join(DIGITS[bits >> shift & 31] for shift in range(765, -1, -5))


def statements() -> list[Vector]:
    good = statement(ANN)
    neutral = le(1, 32)
    ignored = {
        "signed by another key": statement(ANN, signer=BEN),
        "signed without the label": statement(ANN, label=b""),
        "cut short": good[:-1],
        "a byte too long": good + b"\0",
        "S is not canonical": good[:64] + le(int.from_bytes(good[64:], "little") + ORDER, 32),
        "a key of small order, for which the equation holds": neutral + neutral + bytes(32),
        "a key that does not decompress": le(P + 1, 32) + good[32:],
    }
    accepted: list[Vector] = [
        dict(seed=seed, bytes=statement(seed), text=text_of(statement(seed)), key=Identity(seed).pk)
        for seed in (ANN, BEN)
    ]
    return [*accepted, *(dict(comment=why, bytes=it, key=None) for why, it in ignored.items())]


def texts() -> list[Vector]:
    text = text_of(statement(ANN))
    start, end = text[:60], text[60:]
    found = [
        f"My laptop is gone: {text}. Sorry",
        f"[{start}\u2026]({text})",
        f"> {start}\r\n> {end}\r\n",
        f"<p>{start}\u200b-{end}</p>".upper(),
        text_of(statement(ANN), padding=3),
    ]
    missed = [text[:-1], text.removeprefix(PREFIX), f"{start}0{end}", text_of(statement(ANN, signer=BEN))]
    return [*(dict(text=it, key=Identity(ANN).pk) for it in found), *(dict(text=it, key=None) for it in missed)]


def main() -> None:
    text = json.dumps({"statements": statements(), "texts": texts()}, indent=1, default=bytes.hex) + "\n"
    file = Path(__file__).with_suffix(".json")
    if "--check" in sys.argv:
        sys.exit(0 if file.read_text() == text else f"{file.name} differs from what the rules give")
    file.write_text(text)


if __name__ == "__main__":
    main()
