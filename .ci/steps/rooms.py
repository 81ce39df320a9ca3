#!/usr/bin/env python3
"""Checks that the engine's rooms depend on each other in one direction, and know nothing of what runs them."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "tom-engine/src"
# A room may name those of earlier floors. spec/src/architecture.md shows them.
FLOORS = [["ports"], ["streams"], ["directory"], ["services"], ["guard"], ["files"], ["groups", "topics"]]
# What every room may name. These must name no room, or a cycle could pass through them.
SHARED = {"api", "contacts", "context", "output", "sorted", "store_key", "upgrade", "wire"}
MAX_ENGINE_METHODS = 99


def sources(module: str) -> Iterator[tuple[Path, str]]:
    """The module's files, without comments and tests."""
    for path in [*SOURCE.glob(f"{module}.rs"), *SOURCE.glob(f"{module}/**/*.rs")]:
        if "tests" not in path.with_suffix("").parts[len(SOURCE.parts) :]:
            code = path.read_text("utf-8").partition("#[cfg(test)]\nmod tests {")[0]
            yield path, re.sub(r"//.*", "", code)


def names_from_root(path: Path, code: str) -> set[str]:
    """The first name in each path that starts at the crate's root."""
    depth = len(path.relative_to(SOURCE).parts) - (path.name == "mod.rs")
    root = rf"(?:\bcrate::|(?<!::)\b(?:super::){{{depth}}})"
    names = set(re.findall(root + r"(\w+)", code))
    for listed in re.findall(root + r"\{(.*?)\};", code, re.DOTALL):
        names.update(re.findall(r"(?:^|,)\s*(\w+)", listed))
    return names


def faults() -> Iterator[str]:
    modules = {path.stem for path in SOURCE.iterdir()} - {"lib", "tests", "testing", "planted"}
    allowed = {module: modules - {room for floor in FLOORS for room in floor} for module in SHARED}
    below = set(SHARED)
    for floor in FLOORS:
        allowed.update({room: below | {room} for room in floor})
        below.update(floor)
    for module, may_name in allowed.items():
        for path, code in sources(module):
            for name in sorted(names_from_root(path, code) & ((modules - may_name) | {"Engine"})):
                yield f"{path.relative_to(SOURCE)} must not depend on `{name}`"
    methods = 0
    for module in sorted(modules):
        for path, code in sources(module):
            for block in re.findall(r"^impl<[^{]*> (?:crate::)?Engine<\w+> \{(.*?)^\}", code, re.MULTILINE | re.DOTALL):
                methods += len(re.findall(r"\bfn ", block))
                if module != "engine":
                    yield f"{path.relative_to(SOURCE)} has methods of `Engine`; they belong in engine/"
    print(f"Engine has {methods} methods")
    if methods > MAX_ENGINE_METHODS:
        yield f"Engine may have {MAX_ENGINE_METHODS} methods; give the work to the part that has the state"


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in faults()) or None)
