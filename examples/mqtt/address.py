"""Tells an address from a mistyped one, by its bech32m checksum (BIP 350)."""

import re

DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
SHAPE = re.compile(f"tom1[{DIGITS}]{{59}}")
GENERATOR = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)
BECH32M = 0x2BC830A3


def has_shape(text: str) -> bool:
    return SHAPE.fullmatch(text) is not None


def has_checksum(address: str) -> bool:
    high = [byte >> 5 for byte in b"tom"]
    low = [byte & 31 for byte in b"tom"]
    digits = [DIGITS.index(digit) for digit in address.removeprefix("tom1")]
    remainder = 1
    for value in [*high, 0, *low, *digits]:
        top = remainder >> 25
        remainder = ((remainder & 0x1FFFFFF) << 5) ^ value
        for bit, term in enumerate(GENERATOR):
            if (top >> bit) & 1:
                remainder ^= term
    return remainder == BECH32M
