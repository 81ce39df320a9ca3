#!/usr/bin/env python3
"""Prints the largest files, functions and types of each crate, as advice. A type's size is its number of methods.

A function is measured from `fn` to its closing brace, with comments and blank lines. Tests are not counted.
It fails only on a test file that its tests/main.rs does not list, because that file would never run.
"""

import argparse
import re
import subprocess
import sys
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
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
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.rs", ":!checks/compat"]
    paths = map(Path, subprocess.check_output(command, cwd=ROOT, text=True).splitlines())
    return {path: (ROOT / path).read_text("utf-8") for path in paths if (ROOT / path).exists()}


def type_name(head: str) -> str:
    """The type that an `impl` is for, given the text between that word and its brace."""
    head, found = head.split("where")[0], 1
    while found:
        head, found = re.subn(r"<[^<>]*>", "", head)
    return re.split(r"\s|::", head.strip())[-1]


def crate_of(path: Path) -> Path:
    return next(folder for folder in path.parents if (ROOT / folder / "Cargo.toml").exists())


def is_test(path: Path) -> bool:
    return any(re.search(r"(^|_)test", part) for part in path.parts)


def methods(crate: Path, sources: dict[Path, str]) -> Counter[str]:
    """The methods of each type, in all its files. Types that share a name are told apart by the folder that declares them."""
    declared: dict[str, list[Path]] = defaultdict(list)
    for path, source in sources.items():
        for name in re.findall(r"\b(?:struct|enum) (\w+)", source):
            declared[name].append(path.parent)
    counts: Counter[str] = Counter()
    for path, source in sources.items():
        for block in IMPL.finditer(source):
            if " for " in block["head"]:
                continue
            name = type_name(block["head"])
            if len(declared[name]) != 1:
                around = [folder for folder in declared[name] if path.is_relative_to(folder)]
                name += f" in {max(around, default=path.parent).relative_to(crate)}"
            counts[name] += len(list(functions(block["body"])))
    return counts


def report(crate: Path, sources: dict[Path, str], most: int) -> None:
    files = Counter({str(path.relative_to(crate)): source.count("\n") for path, source in sources.items()})
    bodies: Counter[str] = Counter()
    for path, source in sources.items():
        for name, lines in functions(source):
            place = f"{path.relative_to(crate)}: {name}"
            bodies[place] = max(bodies[place], lines)
    print(f"{crate}: {files.total()} lines")
    for kind, sizes in [("files", files), ("functions", bodies), ("types", methods(crate, sources))]:
        if sizes:
            print(f"  {kind:<10}" + ", ".join(f"{name} {size}" for name, size in sizes.most_common(most)))


def unlisted_tests(sources: dict[Path, str]) -> Iterator[Path]:
    for path in sources:
        main = path.with_name("main.rs")
        if path.parent.name == "tests" and main in sources and path != main:
            manifest = (ROOT / path.parents[1] / "Cargo.toml").read_text("utf-8")
            if f"mod {path.stem};" not in sources[main] and f'[[test]]\nname = "{path.stem}"' not in manifest:
                yield path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--most", type=int, default=3, help="how many of each kind to show")
    args = parser.parse_args()
    sources = read_sources()
    crates: dict[Path, dict[Path, str]] = defaultdict(dict)
    for path, source in sources.items():
        if not is_test(path):
            crates[crate_of(path)][path] = source
    for crate, own in sorted(crates.items()):
        report(crate, own, args.most)
    errors = [f"{path} never runs: add `mod {path.stem};` to main.rs beside it" for path in unlisted_tests(sources)]
    if errors:
        sys.exit("\n".join(f"error: {error}" for error in errors))


if __name__ == "__main__":
    main()
