#!/usr/bin/env python3
"""Checks the tables of the part "Tuning" against the rules. Needs Python 3.11.

Each value has one name, a rule that uses it, the reference's choice and a bound. Each rule of that part has a bound too.
"""

import re
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

PAGES = Path(__file__).resolve().parent / "src"
RULE_ID = r"[A-Z]{3}-\d+"


@dataclass(frozen=True)
class Value:
    name: str
    rules: tuple[str, ...]
    reference: str
    bound: str


def read_values() -> Iterator[Value]:
    for page in sorted(PAGES.glob("tuning-*.md")):
        for table in re.findall(
            r"^\| value \| rule \| reference \| bound \|\n.*\n((?:\|.*\n)+)", page.read_text(), re.MULTILINE
        ):
            for row in table.splitlines():
                name, rules, reference, bound = (cell.strip() for cell in row.strip("|").split(" | "))
                yield Value(name, tuple(re.findall(RULE_ID, rules)), reference, bound)


def read_rules() -> dict[str, str]:
    """The text of each rule, with the lines that are indented below it."""
    book = "\n".join(page.read_text() for page in sorted(PAGES.glob("*.md")))
    return dict(re.findall(rf"^- \*\*({RULE_ID})\*\* (.*(?:\n+  .*)*)", book, re.MULTILINE))


def faults(values: list[Value], rules: dict[str, str]) -> Iterator[str]:
    for name, count in Counter(value.name for value in values).items():
        if count > 1:
            yield f"{count} values are named {name}"
    for value in values:
        if not (value.reference and value.bound):
            yield f"{value.name} lacks the reference's value or a bound"
        if not any(value.name.lower() in rules.get(rule, "").lower() for rule in value.rules):
            yield f"{value.name} is not used by {', '.join(value.rules)}"
    with_values = {rule for value in values for rule in value.rules}
    for rule, text in rules.items():
        if text.startswith("*(tuning") and "Bound:" not in text and rule not in with_values:
            yield f"{rule} states no bound"


def main() -> int:
    values = list(read_values())
    found = list(faults(values, read_rules()))
    for fault in found:
        print(f"spec/src/tuning-*.md: {fault}")
    print(f"{len(values)} values of tuning")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
