"""Checks that the commands for trying and testing share one build, and that a release gets none of its features.

It only asks Cargo for its plans, and compiles nothing.
"""

import json
import os
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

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
    "build --release": {"tom-core/sim-suites", "tom-core/named-draws", "tom-core/driver-check"},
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
        self.what = (unit["pkg_id"], unit["target"]["name"], unit["mode"])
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


def faults() -> Iterator[str]:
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


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in faults()) or None)
