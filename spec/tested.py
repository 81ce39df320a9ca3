#!/usr/bin/env python3
"""Prints the table of what tests each rule, as Markdown. Needs Python 3.11, and compiles nothing.

A test cites its rules in a comment above it: `// Covers: SES-1, SES-2`, or with `#`. Such a comment above anything
else stands for its whole file. The cases of the conformance suite have a field for their rules.
check.py fails on the faults that this module finds.
"""

import argparse
import json
import re
import subprocess
import tomllib
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from tuning import RULE_ID, read_rules

ROOT = Path(__file__).resolve().parent.parent
SUITE = ROOT / "conformance"
LIMITS = "conformance/LIMITS.md"
CITATION = re.compile(r"^[ \t]*(?://|#) Covers:(.*)", re.MULTILINE)
# Comments, attributes and decorators may stand between a citation and its test.
NEXT_TEST = re.compile(
    r"""(?:\n[ \t]*(?://|\#|@).*)*
    \n[ \t]*(?: (?:pub\S*\ )?(?:async\ )?(?:fn|def|func)\ (?P<function>\w+) | (?:test|it)\("(?P<title>[^"]+) )""",
    re.VERBOSE,
)


@dataclass(frozen=True)
class Evidence:
    """A test, a case of the suite or a mutant, with the rules that it cites."""

    name: str
    rules: list[str]


def tests() -> Iterator[Evidence]:
    search = ["git", "grep", "--untracked", "--files-with-matches", "Covers:", "--", ":!*.md"]
    for path in subprocess.check_output(search, cwd=ROOT, text=True).splitlines():
        text = (ROOT / path).read_text("utf-8")
        for citation in CITATION.finditer(text):
            test = NEXT_TEST.match(text, citation.end())
            name = f"{path}: {test['function'] or test['title']}" if test else path
            yield Evidence(name, [rule.strip() for rule in citation[1].split(",")])


def cases() -> Iterator[Evidence]:
    """The cases of the conformance suite, under the names that it gives them."""
    for path in sorted(SUITE.glob("vectors/*.json")):
        for group in json.loads(path.read_bytes())["testGroups"]:
            for vector in group["tests"]:
                yield Evidence(f"{path.stem}:{vector['tcId']}", vector["rules"])
    for path in sorted(SUITE.glob("src/behaviour/*/*.rs")):
        for area, table in re.findall(r'cases! \{ "([\w-]+)"(.*?)\}', path.read_text("utf-8"), re.DOTALL):
            for function, rules in re.findall(r'(\w+):\s+"([^"]*)"', table):
                yield Evidence(f"{area}-{function.replace('_', '-')}", rules.split())
    for path in sorted(SUITE.glob("src/device/cases/*.rs")):
        # A case whose name is a constant goes by its file.
        for name, rules in re.findall(r'\b(?:case|slow)\(\s*(?:"(\S+)"|\w+),\s*"([^"]*)"', path.read_text("utf-8")):
            yield Evidence(f"device:{name or path.stem}", rules.split())


def mutants() -> Iterator[Evidence]:
    for path in sorted(SUITE.glob("mutants/*.toml")):
        for mutant in tomllib.loads(path.read_text("utf-8"))["mutant"]:
            yield Evidence(mutant["name"], [mutant["rule"]])


def reasons() -> Iterator[Evidence]:
    """The rules that no test can observe. The name of each entry is its reason."""
    section = (ROOT / LIMITS).read_text("utf-8").split("## Rules without a test\n")[1].split("\n## ")[0]
    for rules, reason in re.findall(rf"^\| ({RULE_ID}[^|]*) \| (.+) \|$", section, re.MULTILINE):
        yield Evidence(reason, rules.split(", "))


def by_rule(evidence: list[Evidence]) -> defaultdict[str, list[str]]:
    names = defaultdict(list)
    for it in evidence:
        for rule in it.rules:
            names[rule].append(it.name)
    return names


def undetected(all_mutants: list[Evidence], all_cases: list[Evidence]) -> Iterator[str]:
    """A mutant counts as a test of its rule only if a case or a test of the core is on record as detecting it."""
    results = json.loads((SUITE / "mutants/RESULTS.json").read_bytes())
    case_names = {case.name for case in all_cases}
    functions = {name for path in ROOT.glob("tom-core/**/*.rs") for name in re.findall(r"\bfn (\w+)", path.read_text("utf-8"))}

    def exists(result: dict[str, str]) -> bool:
        if result["in"].startswith("tom-core "):
            return result["by"].rpartition("::")[2] in functions
        return result["by"] in case_names

    for mutant in all_mutants:
        result = results.get(mutant.name, {})
        if [result.get("rule")] != mutant.rules or not exists(result):
            yield f"nothing is known to detect {mutant.name}; run `conformance/mutants/run.py --bless --only {mutant.name}`"


def faults() -> Iterator[str]:
    rules = read_rules()
    all_mutants, all_cases = list(mutants()), list(cases())
    yield from undetected(all_mutants, all_cases)
    tested = by_rule([*tests(), *all_cases, *all_mutants])
    excused = by_rule(list(reasons()))
    for rule, names in tested.items():
        if rule not in rules:
            yield f"{names[0]} cites {rule!r}, which is no rule"
    for rule in re.findall(RULE_ID, (ROOT / LIMITS).read_text("utf-8")):
        if rule not in rules:
            yield f"{LIMITS} cites {rule!r}, which is no rule"
    for rule in rules:
        if rule not in tested and rule not in excused:
            yield f"nothing tests {rule}; write `Covers: {rule}` in a comment above its test"
        if rule in tested and rule in excused:
            yield f"{LIMITS} says that {rule} has no test, but {tested[rule][0]} cites it"


def table(rules: list[str], most: int | None) -> Iterator[str]:
    columns = {"mutants": mutants, "cases of the suite": cases, "other tests": tests, "why it has no test": reasons}
    found = [by_rule(list(read())) for read in columns.values()]
    yield f"| rule | {' | '.join(columns)} |"
    yield "|---" * (1 + len(columns)) + "|"
    for rule in rules:
        cells = [cell(column[rule], most) for column in found]
        yield f"| {rule} | {' | '.join(cells)} |"


def cell(names: list[str], most: int | None) -> str:
    shown = names[:most]
    if more := len(names) - len(shown):
        shown.append(f"and {more} more")
    return "; ".join(shown)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rules", nargs="*", metavar="RULE", help="only these rules, with all their tests instead of three")
    asked = parser.parse_args().rules
    known = read_rules()
    if unknown := [rule for rule in asked if rule not in known]:
        parser.error(f"there is no rule {', '.join(unknown)}")
    in_order = sorted(known, key=lambda rule: (rule[:3], int(rule[4:])))
    print("\n".join(table(asked or in_order, None if asked else 3)))


if __name__ == "__main__":
    main()
