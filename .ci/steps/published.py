"""Checks what the readers of a package see: the links in its pages, and the features in a crate's hosted documentation.

A link must stay inside its package. Any other file is named by its path in the checkout, as in
"the rationale (`spec/src/rationale.md`)", and has to exist.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from os.path import normpath
from pathlib import Path
from typing import Any

# The folders that a package has beside its README and its licence, at the same place as in the checkout.
OTHER_PACKAGES = {
    "bindings/c": ("examples", "include"),
    "bindings/firmware": ("cmake", "include"),
    "bindings/js/tom-protocol": (),
    "bindings/js/tom-sdk": (),
    "bindings/python": (),
    "drivers/sim/python": (),
    "examples/vscode": (),
}
# These features are for the project's own tests and builds. Hosted documentation has all others.
NOT_FOR_USERS = {
    "tom-core": {"driver-check", "fuzzing", "sim-suites"},
    "tom-engine": {"driver-check", "router-bus"},
    "tom-flash": {"simulated"},
    "tom-host": {"paused"},
}
CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.DOTALL | re.MULTILINE)
CODE_SPAN = re.compile(r"`[^`\n]*`")
# Inline links and images, definitions of references, and HTML.
LINK = re.compile(r"(?:\]\(|^\[[^]]+\]: +|\b(?:href|src)=\")([^\s)\"]+)", re.MULTILINE)
NAMED_PATH = re.compile(r"\(`((?:[\w.-]+/[\w./-]+|[A-Z]+\.md)(?:#[\w-]+)?)`\)")


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True)


def published_crates() -> list[dict[str, Any]]:
    packages = json.loads(output("cargo", "metadata", "--no-deps", "--format-version=1"))["packages"]
    return [package for package in packages if package["publish"] != []]


def crate_files(crate: dict[str, Any]) -> set[Path]:
    options = ("--quiet", "--list", "--allow-dirty", "--exclude-lockfile")
    names = output("cargo", "package", *options, "--package", crate["name"]).splitlines()
    return {Path(crate["manifest_path"]).parent / name for name in names}


def other_files(folder: str, subfolders: tuple[str, ...]) -> set[Path]:
    paths = [f"{folder}/{name}" for name in ("README.md", "LICENSE", *subfolders)]
    return {Path(name).absolute() for name in output("git", "ls-files", *paths).splitlines()}


def prose(page: Path) -> str:
    return CODE_BLOCK.sub("", page.read_text())


def has_anchor(page: Path, anchor: str) -> bool:
    if not anchor or page.suffix != ".md":
        return True
    headings = re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)
    return anchor in (re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)


def page_faults(page: Path, packaged: set[Path]) -> Iterator[str]:
    text = prose(page)
    for link in LINK.findall(CODE_SPAN.sub("", text)):
        if ":" in link:
            continue
        path, _, anchor = link.partition("#")
        target = Path(normpath(page.parent / path)) if path else page
        if not any(file.is_relative_to(target) for file in packaged):
            yield f"its package lacks {link}; give the path in the checkout instead of a link"
        elif not has_anchor(target, anchor):
            yield f"{link} names no heading"
    for named in NAMED_PATH.findall(text):
        path, _, anchor = named.partition("#")
        if not any(target.exists() and has_anchor(target, anchor) for target in (Path(path), page.parent / path)):
            yield f"the checkout has no {named}"


def documentation_faults(crate: dict[str, Any]) -> Iterator[str]:
    settings = (crate["metadata"] or {}).get("docs", {}).get("rs", {})
    hidden = NOT_FOR_USERS.get(crate["name"], set())
    wanted = sorted(set(crate["features"]) - hidden - {"default"})
    if settings.get("all-features") or settings.get("features") != wanted:
        yield f"[package.metadata.docs.rs] needs `features = {json.dumps(wanted)}`, and no `all-features`"
    for feature, implied in crate["features"].items():
        if feature not in hidden and hidden.intersection(implied):
            yield f"the feature `{feature}` turns on one that is not for users"


def faults() -> Iterator[str]:
    crates = published_crates()
    for crate in crates:
        yield from (f"{crate['name']}: {fault}" for fault in documentation_faults(crate))
    packages = [crate_files(crate) for crate in crates]
    packages += [other_files(folder, subfolders) for folder, subfolders in OTHER_PACKAGES.items()]
    for files in packages:
        for page in sorted(file for file in files if file.suffix == ".md"):
            yield from (f"{page.relative_to(Path.cwd())}: {fault}" for fault in page_faults(page, files))


if __name__ == "__main__":
    sys.exit("\n".join(f"error: {fault}" for fault in faults()) or None)
