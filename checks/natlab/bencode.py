"""BitTorrent's encoding (BEP 3). The keys of a dictionary are text here, and all other strings are bytes."""

from typing import Any


def encode(value: Any) -> bytes:
    match value:
        case int():
            return b"i%de" % value
        case bytes():
            return b"%d:%s" % (len(value), value)
        case list():
            return b"l" + b"".join(map(encode, value)) + b"e"
        case dict():
            return b"d" + b"".join(encode(key.encode("latin-1")) + encode(value[key]) for key in sorted(value)) + b"e"
    raise TypeError(f"cannot encode {value!r}")


def decode(data: bytes) -> Any:
    """Raises `ValueError` unless the data is one value in its only valid encoding."""
    value, _ = take_value(data)
    if encode(value) != data:
        raise ValueError("not the canonical encoding of one value")
    return value


def take_value(data: bytes) -> tuple[Any, bytes]:
    """The first value, and what follows it."""
    if data.startswith(b"i"):
        digits, _, rest = data[1:].partition(b"e")
        return int(digits), rest
    if data.startswith(b"l"):
        return take_list(data[1:])
    if data.startswith(b"d"):
        values, rest = take_list(data[1:])
        return as_dictionary(values), rest
    digits, _, rest = data.partition(b":")
    return rest[: int(digits)], rest[int(digits) :]


def take_list(data: bytes) -> tuple[list[Any], bytes]:
    values = []
    while not data.startswith(b"e"):
        value, data = take_value(data)
        values.append(value)
    return values, data[1:]


def as_dictionary(values: list[Any]) -> dict[str, Any]:
    if not all(isinstance(key, bytes) for key in values[::2]):
        raise ValueError("a key is no string")
    return {key.decode("latin-1"): value for key, value in zip(values[::2], values[1::2], strict=True)}
