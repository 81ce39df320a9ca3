#!/usr/bin/env python3
"""Counts Rust functions over 70 lines and Rust files over 400. Fails if a count exceeds that in .ci/sizes.json.

Also counts the hooks in the core's door, and the methods of each type in the core that has over 40.
The door may have 25 hooks, and no such type may have more methods than .ci/sizes.json records.

A function is measured from `fn` to its closing brace, with comments and blank lines.
Also fails on a test file that its tests/main.rs does not list, because that file would never run.
"""

import argparse
import json
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
ALLOWED = ROOT / ".ci/sizes.json"
FUNCTION_LINES = 70
FILE_LINES = 400
CORE = Path("tom-core/src")
DOOR = CORE / "dispatch/door.rs"
HOOKS = 25
METHODS = 40
LARGE_TYPES = f"types with over {METHODS} methods"
# rustfmt puts the ends of a block that is not nested in the first column.
IMPL = re.compile(r"^impl\b(?P<head>[^{]*)\{\n(?P<body>.*?)^\}", re.MULTILINE | re.DOTALL)
# Comments and literals are matched so that the brackets in them are skipped.
TOKEN = re.compile(
    r"""//[^\n]* | /\*.*?\*/ | \b[bc]?r(?P<hashes>\#*)".*?"(?P=hashes) | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])'
    | \bfn\s+(?P<name>[\w$]+) | [][{}();]""",
    re.VERBOSE | re.DOTALL,
)


def functions(source: str) -> Iterator[tuple[str, int]]:
    """The name and the length of each function."""
    depth = 0
    unfinished: list[tuple[int, re.Match[str]]] = []
    for token in TOKEN.finditer(source):
        if token["name"]:
            unfinished.append((depth, token))
        depth += (token[0] in "{[(") - (token[0] in "}])")
        if token[0] in "};" and unfinished and depth <= unfinished[-1][0]:
            _, start = unfinished.pop()
            yield start["name"], source.count("\n", start.start(), token.end()) + 1


def read_sources() -> dict[Path, str]:
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.rs", ":!compat"]
    paths = map(Path, subprocess.check_output(command, cwd=ROOT, text=True).splitlines())
    return {path: (ROOT / path).read_text("utf-8") for path in paths if (ROOT / path).exists()}


def too_long(sources: dict[Path, str]) -> dict[str, list[tuple[int, str]]]:
    files = [(source.count("\n"), str(path)) for path, source in sources.items()]
    bodies = [(lines, f"{path}: {name}") for path, source in sources.items() for name, lines in functions(source)]
    return {
        f"functions over {FUNCTION_LINES} lines": [it for it in bodies if it[0] > FUNCTION_LINES],
        f"files over {FILE_LINES} lines": [it for it in files if it[0] > FILE_LINES],
    }


def type_name(head: str) -> str:
    """The type that an `impl` is for, given the text between that word and its brace."""
    head, found = head.split("where")[0], 1
    while found:
        head, found = re.subn(r"<[^<>]*>", "", head)
    return re.split(r"\s|::", head.strip())[-1]


def large_types(sources: dict[Path, str]) -> dict[str, int]:
    """The methods of each large type of the core, in all its files. Each concern has a `Tables` of its own."""
    methods: Counter[str] = Counter()
    for path, source in sources.items():
        if not path.is_relative_to(CORE) or any(part.startswith("test") for part in path.parts):
            continue
        parts = path.relative_to(CORE).with_suffix("").parts
        module = "::".join(parts[:2] if parts[0] == "open" else parts[:1])
        for block in IMPL.finditer(source):
            if " for " not in block["head"]:
                methods[f"{module}::{type_name(block['head'])}"] += len(list(functions(block["body"])))
    return {name: count for name, count in sorted(methods.items()) if count > METHODS}


def hub_errors(hooks: int, types: dict[str, int], allowed: dict[str, int]) -> Iterator[str]:
    print(f"hooks in {DOOR.name}: {hooks}, {HOOKS} allowed")
    if hooks > HOOKS:
        yield f"too many hooks in {DOOR}: one that only notifies belongs in `Inputs`"
    for name, count in types.items():
        most = allowed.get(name, METHODS)
        print(f"methods of {name}: {count}, {most} allowed")
        if count > most:
            yield f"{name} has more methods than before: give some of its state a type of its own"


def unlisted_tests(sources: dict[Path, str]) -> Iterator[Path]:
    for path in sources:
        main = path.with_name("main.rs")
        if path.parent.name == "tests" and main in sources and path != main:
            manifest = (ROOT / path.parents[1] / "Cargo.toml").read_text("utf-8")
            if f"mod {path.stem};" not in sources[main] and f'[[test]]\nname = "{path.stem}"' not in manifest:
                yield path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--list", action="store_true", help="show what is too long")
    parser.add_argument("--update", action="store_true", help="record today's counts")
    args = parser.parse_args()
    sources = read_sources()
    found = too_long(sources)
    types = large_types(sources)
    if args.update:
        counts = {kind: len(items) for kind, items in found.items()}
        ALLOWED.write_text(json.dumps({**counts, LARGE_TYPES: types}, indent=2) + "\n")
    allowed = json.loads(ALLOWED.read_text())
    errors = [f"{path} never runs: add `mod {path.stem};` to main.rs beside it" for path in unlisted_tests(sources)]
    for kind, items in found.items():
        print(f"{kind}: {len(items)}, {allowed[kind]} allowed")
        if args.list or len(items) > allowed[kind]:
            for lines, name in sorted(items, reverse=True):
                print(f"{lines:6}  {name}")
        if len(items) > allowed[kind]:
            errors.append(f"more {kind} than before: split the one that grew")
        elif len(items) < allowed[kind]:
            print("note: lower the limit with `.ci/sizes.py --update`")
    errors += hub_errors(len(list(functions(sources[DOOR]))), types, allowed[LARGE_TYPES])
    if errors:
        sys.exit("\n".join(f"error: {error}" for error in errors))


if __name__ == "__main__":
    main()
