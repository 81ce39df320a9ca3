#!/usr/bin/env python3
"""Checks that each folder of the command `tom` uses only those below it, and that none uses main.rs.

Also that nothing which plays a scenario uses the simulator's hunt, reports or command line.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "drivers/node/src/bin/tom"
# From the bottom. Above `shared`, each folder is a group of `tom --help`.
FLOORS = [["shared"], ["tools", "messages"], ["conversations"], ["start", "services"], ["people"], ["own_node"]]
ROOF = {"main.rs", "help.rs"}

SIMULATOR = SOURCE.parents[3] / "sim/src"
# All other modules play scenarios, and only their tests may use these.
SIMULATOR_TOOLS = {"cli", "hunt", "load", "oracle", "paper", "report", "repro", "shrink", "study", "tape", "travel"}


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


def simulator_faults() -> Iterator[str]:
    for path in sorted(SIMULATOR.rglob("*.rs")):
        name = path.relative_to(SIMULATOR)
        is_test = re.search(r"test|bench|agreement", str(name))
        if is_test or name.parts[0].removesuffix(".rs") in SIMULATOR_TOOLS:
            continue
        code = re.split(r"(?m)^#\[(?:test\]|cfg\(test\)\]\nmod \w+ \{)", path.read_text("utf-8"))[0]
        for used in sorted(set(re.findall(r"\bcrate::(\w+)", re.sub(r"//.*", "", code))) & SIMULATOR_TOOLS):
            yield f"the simulator's {name} must not use `crate::{used}`"


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in [*faults(), *simulator_faults()]) or None)
