#!/usr/bin/env python3
"""Checks that each folder of the command `tom` uses only those below it, and that none uses main.rs."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "drivers/node/src/bin/tom"
# From the bottom. Above `shared`, each folder is a group of `tom --help`.
FLOORS = [["shared"], ["tools", "messages"], ["conversations"], ["start", "services"], ["people"], ["own_node"]]
ROOF = {"main.rs", "help.rs"}


def names_from_root(path: Path) -> set[str]:
    """The first name in each path that starts at the crate's root."""
    code = re.sub(r"//.*", "", path.read_text("utf-8")).replace("use super::*", "")
    depth = len(path.relative_to(SOURCE).parts) - (path.name == "mod.rs")
    return set(re.findall(rf"(?:\bcrate::|(?<!::)\b(?:super::){{{depth}}})(\w+|\{{)", code))


def faults() -> Iterator[str]:
    below: set[str] = set()
    for floor in FLOORS:
        for folder in floor:
            for path in sorted((SOURCE / folder).rglob("*.rs")):
                for name in sorted(names_from_root(path) - below - {folder}):
                    yield f"{path.relative_to(SOURCE)} must not use `crate::{name}`"
        below.update(floor)
    for name in sorted({path.name for path in SOURCE.iterdir()} - below - ROOF):
        yield f"{name} lies on no floor"


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in faults()) or None)
