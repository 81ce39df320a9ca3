"""Checks that the commands for trying and testing share one build, and that no package gets its features.

It also checks what could break `cargo build --release --workspace` or `cargo doc --workspace`, and no other build.

It only asks Cargo for its plans, and compiles nothing.
"""

import json
import os
import re
import subprocess
import sys
import tomllib
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import packaged

ALIASES = tomllib.loads(Path(".cargo/config.toml").read_text())["alias"]
# Cargo shows no plan for `run`, so these ask for the same build without it.
BUILDS = {name: re.sub(r"^run (.*?)( --( .*)?)?$", r"build \1", command) for name, command in ALIASES.items()}
DEMO = BUILDS["demo"]
SUITE = BUILDS["suite"]
FIRMWARE_DOOR = re.findall(r"cargo (build .*)", Path("examples/firmware/run").read_text())[0]
SHARING = (
    DEMO,
    SUITE,
    FIRMWARE_DOOR,
    BUILDS["example"] + " own_transport",
    "test-protocol",
    "test-part -p tom-core",
    "test-part -p tom-engine",
    "test-part -p tom",
)
SHARED_PACKAGES = {"tom-core", "tom-engine"}
# For each command, the packages and the features that it must do without.
SPARED = {
    DEMO: {"tom/cli", "ratatui", "rmcp", "tom-sim"},
    SUITE: {"tom-conformance/generators", "tom-sim/tools"},
    "build --release": packaged.FOR_TESTS,
}


class Unit:
    """One run of the compiler. Two are equal if Cargo would make only one of them."""

    def __init__(self, units: list[dict[str, Any]], made: dict[int, "Unit"], at: int) -> None:
        unit = units[at]
        made[at] = self
        # An id ends in `NAME@VERSION`, or in `NAME#VERSION` if the package is named like its folder.
        self.package = re.findall(r"([\w-]+)[#@][^#@]*$", unit["pkg_id"])[0]
        self.features = set(unit["features"])
        indexes = [it["index"] for it in unit["dependencies"]]
        self.needs = [made.get(index) or Unit(units, made, index) for index in indexes]
        self.target, self.mode = unit["target"]["name"], unit["mode"]
        self.what = (unit["pkg_id"], self.target, self.mode)
        self.kind = unit["target"]["kind"][0]
        self.panic = unit["profile"]["panic"]
        how = (unit["features"], {**unit["profile"], "name": ""}, sorted(it.key for it in self.needs))
        self.key: int = hash(str((self.what, how)))


def plan(command: str) -> list[Unit]:
    words = ["cargo", *command.split(), "--locked", "--unit-graph", "-Zunstable-options"]
    units = json.loads(subprocess.check_output(words, env={**os.environ, "RUSTC_BOOTSTRAP": "1"}))["units"]
    made: dict[int, Unit] = {}
    return [made.get(at) or Unit(units, made, at) for at in range(len(units))]


def causes(unit: Unit, workspace: list[Unit]) -> set[str]:
    """The lowest crates below this one that the workspace compiles otherwise."""
    if any(it.key == unit.key for it in workspace):
        return set()
    below = {cause for needed in unit.needs for cause in causes(needed, workspace)}
    differences = [sorted(it.features ^ unit.features) for it in workspace if it.what == unit.what]
    return below or {f"{unit.package} differs in the features {min(differences, key=len, default=[])}"}


def sharing_faults() -> Iterator[str]:
    workspace = plan("test --workspace")
    for command in SHARING:
        shared = [unit for unit in plan(command) if unit.package in SHARED_PACKAGES]
        if not shared:
            yield f"`cargo {command}` does not compile the core"
        for cause in sorted({cause for unit in shared for cause in causes(unit, workspace)}):
            yield f"`cargo {command}` compiles the core or the engine again: {cause}; see checks/workspace-hack"
    for command, spared in SPARED.items():
        units = plan(command)
        compiled = {unit.package for unit in units}
        compiled |= {f"{unit.package}/{feature}" for unit in units for feature in unit.features}
        for name in sorted(spared & compiled):
            yield f"`cargo {command}` compiles {name}"


def repeated(names: Iterable[str]) -> list[str]:
    return [name for name, count in Counter(names).items() if count > 1]


def usual_command_faults() -> Iterator[str]:
    release = plan("build --release --workspace")
    programs = (unit.target for unit in release if unit.kind == "bin")
    for name in repeated(programs):
        yield f"`cargo build --release --workspace` writes two programs named {name}"
    documented = (unit.target.replace("-", "_") for unit in plan("doc --workspace") if unit.mode == "doc")
    for name in repeated(documented):
        yield f"`cargo doc --workspace` writes two folders named {name}; set `doc = false` for one"
    if any(unit.panic == "abort" for unit in release):
        yield "`cargo build --release --workspace` aborts on a panic, so bindings/firmware has a second panic handler"
    search = ["git", "grep", "--files-with-matches", "debug_assertions", "--", "*.rs"]
    for file in subprocess.run(search, stdout=subprocess.PIPE, text=True, check=False).stdout.splitlines():
        yield f"{file} depends on `debug_assertions`, so a release build has code that the gate does not compile"


def faults() -> Iterator[str]:
    yield from sharing_faults()
    yield from usual_command_faults()
    yield from packaged.faults()


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in faults()) or None)
