"""Compares `tom/tuning.py` with the book's tables, and changes its values by a quarter within their bounds."""

import importlib.util
import math
import re
from collections.abc import Iterator
from enum import Enum
from pathlib import Path
from typing import Any, Protocol

from tom import tuning

SPEC = Path(__file__).resolve().parents[3] / "spec"


class Row(Protocol):
    name: str
    reference: str
    bound: str


class Direction(Enum):
    DOWN = 3 / 4
    UP = 5 / 4

    def other(self) -> "Direction":
        return Direction.UP if self is Direction.DOWN else Direction.DOWN


# The values that the port does not have, by what it lacks.
ABSENT = {
    "sending in stored sessions": ["counter block"],
    "delayed answers": ["taken delay", "ack delay"],
    "a pool of blocks": ["sub-pool reserve"],
    "flow control at a holder": ["burst share", "hand-over burst", "hand-over pace", "refused mail rest"],
    "waiting in the store": ["store limit", "store overdraft"],
    "writes that can hang": ["write timeout"],
    "slowing strangers": ["shortest pause"],
    "recalling a message": ["recall interval"],
    "the directory": ["keeper pause", "keeper wait"],
    "groups": ["here interval", "hub wait", "post offer delay", "refused post pause"],
    "topics": ["mesh renewal", "peer limit", "graft wait", "topic gap wait", "replay wait"],
    "carriers": [
        "opening pause",
        "longest opening pause",
        "receipt timeout",
        "carrier idle time",
        "carrier give-up time",
    ],
    "a sleeper": ["rejoin interval"],
    "devices and guests": ["gateway patience", "announcement interval", "pointer room"],
    "rendezvous": ["knock memory", "rendezvous back-off"],
}

# These bounds are no plain ranges, and allow one direction.
ONE_WAY = {"no-key rate": Direction.DOWN, "search budget": Direction.DOWN, "check budget": Direction.DOWN}

UNITS = {
    "": 1,
    "ms": 1,
    "s": tuning.SECOND,
    "min": tuning.MINUTE,
    "minutes": tuning.MINUTE,
    "h": tuning.HOUR,
}
NUMBER = rf"(\d+(?:\.\d+)?)(?:/(\d+))? ?({'|'.join(UNITS)})"


def read_rows() -> list[Row]:
    # Loaded by its path, because the port's module has the same name.
    spec = importlib.util.spec_from_file_location("book_tuning", SPEC / "tuning.py")
    assert spec is not None and spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return list(module.read_values())


def constant_of(row: Row) -> str:
    return re.sub(r"[ -]", "_", row.name.replace("'", "")).upper()


def plain_number(text: str) -> float | None:
    """The value of a text such as `3`, `1/16` or `about 1 h`. Times are in milliseconds."""
    found = re.fullmatch(rf"(?:about )?{NUMBER}", text)
    if found is None:
        return None
    numerator, denominator, unit = found.groups()
    return float(numerator) / int(denominator or 1) * UNITS[unit]


def plain_range(bound: str) -> tuple[float, float]:
    """The ends that a bound gives as plain numbers. An end in other words is open."""
    clause = bound.partition(", ")[0]
    if clause.startswith("at least "):
        least, most = clause.removeprefix("at least "), ""
    elif clause.startswith("at most "):
        least, most = "", clause.removeprefix("at most ")
    else:
        least, _, most = clause.partition(" to ")
    return plain_number(least) or 0, plain_number(most) or math.inf


def mismatches(rows: list[Row]) -> Iterator[str]:
    absent = {name for names in ABSENT.values() for name in names}
    for row in rows:
        value = getattr(tuning, constant_of(row), None)
        if value is None and row.name not in absent:
            yield f"{row.name} is neither in tom/tuning.py nor listed as absent"
        elif value is not None and row.name in absent:
            yield f"{row.name} is in tom/tuning.py, but listed as absent"
        elif value is not None and plain_number(row.reference) not in (None, value):
            yield f"{row.name} is {value}, but the book has {row.reference}"
    constants = set(filter(str.isupper, vars(tuning))) - {"SECOND", "MINUTE", "HOUR"}
    unknown = constants - set(map(constant_of, rows))
    unknown |= (absent | ONE_WAY.keys()) - {row.name for row in rows}
    for name in sorted(unknown):
        yield f"{name} is not in the book"


def scale(number: float, direction: Direction) -> float:
    """A whole number is rounded away from its default, so that a small one changes too."""
    scaled = number * direction.value
    if isinstance(number, float):
        return scaled
    return math.ceil(scaled) if direction is Direction.UP else math.floor(scaled)


def scale_within(row: Row, number: float, direction: Direction) -> float:
    least, most = plain_range(row.bound)
    for way in (direction, direction.other()):
        scaled = scale(number, way)
        if scaled > 0 and least <= scaled <= most:
            return scaled
    raise ValueError(f"the bound of {row.name} allows no change by a quarter")


def changed(row: Row, direction: Direction) -> Any:
    """The port's value with each of its numbers scaled, in the other direction where the bound forbids this one."""
    value = getattr(tuning, constant_of(row))
    direction = ONE_WAY.get(row.name, direction)
    if isinstance(value, int | float):
        return scale_within(row, value, direction)
    return value._make(scale_within(row, part, direction) for part in value)
