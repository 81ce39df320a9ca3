"""Checks that no package has the simulator's fake ciphers, or a feature of the core that is for tests.

It reads from the packaging scripts which crates they build. Cargo says what those can need, with any of their features
and on any machine. What this reading misses, the core catches: with TOM_PACKAGING set, it refuses those features.
"""

import json
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

from published import NOT_FOR_USERS, output, published_crates

FOR_TESTS = {"tom-sim", *(f"tom-core/{feature}" for feature in NOT_FOR_USERS["tom-core"])}
COMPILES = re.compile(r"\bcargo(-zigbuild)? +(build|rustc|zigbuild|c?install|cbuild)\b|\bmaturin +build\b")
GUARD = re.compile(r"^export TOM_PACKAGING=1$", re.MULTILINE)
WHEEL_GUARD = re.compile(r"^ *TOM_PACKAGING=1 .*\.ci/steps/wheel ", re.MULTILINE)


def compiling_scripts() -> dict[str, str]:
    """The shell scripts that compile for a package, without their comments."""
    names = output("git", "grep", "--untracked", "-lE", "^#!.*sh$", "--", "packages", "bindings").splitlines()
    texts = {name: re.sub(r"(?m)^ *#.*", "", Path(name).read_text()) for name in names}
    return {name: text for name, text in texts.items() if COMPILES.search(text)}


def selection(script: str, members: set[str]) -> list[str]:
    """All that a script says to choose crates, or features of other crates."""
    words = re.findall(r"--workspace\b|--all(?![\w-])", script)
    words += [f"--manifest-path={path}" for path in re.findall(r"--manifest-path[ =](\S+)", script)]
    words += [f"--package={name}" for name in re.findall(r"(?:-p|--package)[ =]([\w-]+)", script) if name in members]
    features = re.findall(r"(?<![\w/-])([\w-]+)/([\w-]+)(?![\w/.-])", script)
    return words + [f"--features={name}/{feature}" for name, feature in features if name in members]


def test_code(*arguments: str) -> set[str]:
    options = ("--locked", "--target=all", "--edges=normal,build", "--prefix=none", "--format={p}|{f}")
    found = set()
    for line in output("cargo", "tree", "--quiet", *options, *arguments).splitlines():
        name, features = line.partition(" ")[0], line.rpartition("|")[2].removesuffix(" (*)")
        found |= {name, *(f"{name}/{feature}" for feature in features.split(","))}
    return found & FOR_TESTS


def wheel_selection() -> list[str]:
    maturin = tomllib.loads(Path("bindings/python/pyproject.toml").read_text())["tool"]["maturin"]
    features = (f"--features={feature}" for feature in maturin.get("features", []))
    return ["--manifest-path=bindings/python/Cargo.toml", *features]


def crates_selection() -> list[str]:
    """The published crates but the simulator, with their features for users."""
    words = []
    for crate in published_crates():
        name = crate["name"]
        if name != "tom-sim":
            features = set(crate["features"]) - NOT_FOR_USERS.get(name, set())
            words += [f"--package={name}", *(f"--features={name}/{feature}" for feature in features)]
    return words


def faults() -> Iterator[str]:
    if not test_code("--package=tom-sim") >= {"tom-sim", "tom-core/sim-suites"}:
        yield "this check does not even find the fake ciphers in the simulator"
    if not WHEEL_GUARD.search(Path("packages/release").read_text()):
        yield "packages/release builds the wheel without TOM_PACKAGING=1"
    workspace = json.loads(output("cargo", "metadata", "--no-deps", "--format-version=1"))
    members = {package["name"] for package in workspace["packages"]}
    builds = {"the wheel": [*wheel_selection(), "--all-features"], "a published crate": crates_selection()}
    for name, script in compiling_scripts().items():
        if not GUARD.search(script):
            yield f"{name} compiles without `export TOM_PACKAGING=1`"
        words = selection(script, members)
        if not words:
            yield f"{name} does not name the crate that it compiles"
        builds[f"what {name} builds"] = [*words, "--all-features"]
    for what, arguments in builds.items():
        for name in sorted(test_code(*arguments)):
            yield f"{what} has {name}, which is for tests"
