"""The table's columns, and how its rows are declared."""

from collections.abc import Callable
from dataclasses import dataclass

from .adapters.command import Command
from .adapters.door import Door
from .adapters.libraries import C, NodeJs, Python, Rust
from .adapters.local_api import LocalApi
from .scene import Scene

DOORS: dict[str, type[Door]] = {
    "command": Command,
    "api": LocalApi,
    "rust": Rust,
    "python": Python,
    "nodejs": NodeJs,
    "c": C,
}
Play = Callable[[Scene], None]


@dataclass(frozen=True)
class Row:
    name: str
    play: Play | None
    # For each door to which the row cannot apply, the reason.
    exempt: dict[str, str]
    # Whether it leaves `door` and `friend` as good as new, so that such rows can use the same two.
    shared: bool = False


ROWS: list[Row] = []


def situation(name: str, *, shared: bool = False, **exempt: str) -> Callable[[Play], Play]:
    assert exempt.keys() <= DOORS.keys(), f"{name} names an unknown door"

    def add(play: Play) -> Play:
        ROWS.append(Row(name, play, exempt, shared))
        return play

    return add
