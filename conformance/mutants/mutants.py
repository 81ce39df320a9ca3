"""The broken variants of the reference, and how one build holds most of them."""

import re
import tomllib
from dataclasses import dataclass
from functools import cached_property
from os.path import commonprefix
from pathlib import Path

HOME = Path(__file__).resolve().parent
ROOT = HOME.parents[1]
# These patterns rely on rustfmt: a block ends at the indentation of the line that opens it.
FUNCTION = re.compile(
    r"^(?P<indent> *)(?P<head>(?:pub\S* )?(?:const )?fn (?:(?!;\n).)*?)\{(?P<body>\n.*?)^(?P=indent)\}",
    re.MULTILINE | re.DOTALL,
)
BRANCH = re.compile(
    r"^(?P<indent> *)(?:(?:if|for|while|\} else) .*|\S.* (?:=>|else) )\{\n(?=(?P<body>(?s:.*?))^(?P=indent)\})",
    re.MULTILINE,
)


@dataclass(frozen=True)
class Mutant:
    """One change that breaks a rule. `file` is in the core's sources, or with `port` in those of the Rust port."""

    number: int
    name: str
    rule: str
    file: str
    find: str
    replace: str
    port: bool = False

    @property
    def path(self) -> Path:
        return Path("conformance/ports/rust/src" if self.port else "tom-core/src", self.file)

    def source(self) -> str:
        return (ROOT / self.path).read_text("utf-8")

    def applied(self) -> str:
        return self.source().replace(self.find, self.replace)

    def is_within(self, block: re.Match[str]) -> bool:
        """Whether the block's body has all that changes. `find` may have more, which only makes it unique."""
        before = len(commonprefix([self.find, self.replace]))
        after = len(commonprefix([self.find[before:][::-1], self.replace[before:][::-1]]))
        at = block.string.index(self.find)
        return block.start("body") <= at + before and at + len(self.find) - after <= block.end("body")

    @cached_property
    def function(self) -> re.Match[str] | None:
        """The function that it changes, if that can choose its body at run time."""
        for function in FUNCTION.finditer(self.source()):
            # Two bodies would give `impl Trait` two types.
            if self.is_within(function) and not re.search(r"const fn |-> .*\bimpl ", function["head"]):
                return function
        return None


def read_mutants() -> list[Mutant]:
    entries = [entry for path in sorted(HOME.glob("*.toml")) for entry in tomllib.loads(path.read_text("utf-8"))["mutant"]]
    return [Mutant(number, **entry) for number, entry in enumerate(entries, start=1)]


def misfits(mutants: list[Mutant]) -> list[str]:
    names = [mutant.name for mutant in mutants]
    faults = []
    for mutant in mutants:
        if names.count(mutant.name) > 1:
            faults.append(f"{mutant.name}: another mutant has this name")
        if mutant.source().count(mutant.find) != 1:
            faults.append(f"{mutant.name}: {mutant.path} must have this text exactly once: {mutant.find}")
        if mutant.find == mutant.replace:
            faults.append(f"{mutant.name}: it changes nothing")
    return faults


def switched(function: re.Match[str], mutants: list[Mutant]) -> str:
    """A body for the function that runs the chosen mutant's, or else its own. Its own reports the mutants that it reaches."""
    switch = "tom_core::switch" if mutants[0].port else "crate::switch"
    source, (start, end) = function.string, function.span("body")
    arms, marks = [], []
    for mutant in mutants:
        body = mutant.applied()[start : end + len(mutant.replace) - len(mutant.find)]
        arms.append(f"{mutant.number} => {{\n{body}}}\n")
        branches = [it.start("body") for it in BRANCH.finditer(source, start, end) if mutant.is_within(it)]
        marks.append((max([start, *branches]), f"{switch}::reach({mutant.number});\n"))
    own = function["body"]
    for at, mark in sorted(marks, reverse=True):
        own = own[: at - start] + mark + own[at - start :]
    return f"match {switch}::chosen() {{\n{''.join(arms)}_ => {{\n{own}}}\n}}\n"


def with_switches(mutants: list[Mutant]) -> dict[Path, str]:
    """The files that differ in the shared build."""
    functions: dict[tuple[Path, int], tuple[re.Match[str], list[Mutant]]] = {}
    for mutant in mutants:
        if function := mutant.function:
            functions.setdefault((mutant.path, function.start()), (function, []))[1].append(mutant)
    library = Path("tom-core/src/lib.rs")
    files = {
        library: (ROOT / library).read_text("utf-8") + "pub mod switch;\n",
        library.with_name("switch.rs"): (HOME / "switch.rs.in").read_text("utf-8"),
    }
    # From the end of each file, so that the places before stay valid.
    for (path, _), (function, its_mutants) in sorted(functions.items(), reverse=True):
        text = files.get(path, function.string)
        files[path] = text[: function.start("body")] + switched(function, its_mutants) + text[function.end("body") :]
    return files
