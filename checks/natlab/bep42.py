"""BEP 42 ties the first 21 bits of a node's id to its IPv4 address. This goes both ways.

Those bits are a checksum of a *source*: 20 bits of the address, and three that the node chooses and ends its id with.
"""

from functools import cache

PREFIX_BITS = 21
ADDRESS_MASK = 0x030F3FFF
CHOICE_MASK, CHOICE_SHIFT = 0b111, 29
CASTAGNOLI = 0x82F63B78


def prefix(source: int) -> int:
    """The first bits of its CRC32C."""
    state = 0xFFFFFFFF ^ int.from_bytes(source.to_bytes(4, "big"), "little")
    for _ in range(32):
        state = (state >> 1) ^ (CASTAGNOLI if state & 1 else 0)
    return (state ^ 0xFFFFFFFF) >> (32 - PREFIX_BITS)


def is_valid(node_id: bytes, address: int) -> bool:
    source = (address & ADDRESS_MASK) | (node_id[-1] & CHOICE_MASK) << CHOICE_SHIFT
    return prefix(source) == int.from_bytes(node_id[:4], "big") >> (32 - PREFIX_BITS)


@cache
def echelon() -> list[int]:
    """Gaussian elimination, which works because a CRC is affine.

    A row's low 32 bits are a change of the source, and those above are the change of the prefix that it causes.
    The rows descend, and no two have the same highest bit. The last two leave the prefix as it is.
    """
    rows: list[int] = []
    for bit in (1 << place for place in range(32)):
        if bit & (ADDRESS_MASK | CHOICE_MASK << CHOICE_SHIFT):
            row = (prefix(bit) ^ prefix(0)) << 32 | bit
            rows = sorted([*rows, eliminate(row, rows)], reverse=True)
    return rows


def eliminate(row: int, rows: list[int]) -> int:
    for other in rows:
        row = min(row, row ^ other)
    return row


def sources(wanted: int) -> list[int]:
    """The four sources that have this prefix."""
    *rows, first, second = echelon()
    source = eliminate((wanted ^ prefix(0)) << 32, rows)
    return [source, source ^ first, source ^ second, source ^ first ^ second]
