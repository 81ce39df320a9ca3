"""The phrases in which other pages quote the tables. Comparing them needs no simulator."""

import re

from .simulator import ROOT, cells


def cell(table: str, row: str, column: str) -> str:
    header, _, *rows = map(cells, table.strip().splitlines())
    for found in rows:
        if found[0] == row:
            return found[header.index(column)]
    raise SystemExit(f"MEASUREMENTS.md has no row {row!r}, which another page quotes")


def phrases(tables: dict[str, str]) -> list[tuple[str, str]]:
    """Each page with a phrase that it must have."""
    delivered = cell(tables["everyday"], "of those, delivered", "all")
    median = cell(tables["everyday"], "wait, online: median, s", "all")
    slowest = cell(tables["everyday"], "wait, online: P99, s", "all")
    flood = round(int(cell(tables["attacks"], "`sprinkler`", "result").split()[0].replace(",", "")), -2)
    lost = cell(tables["scale"], "first attempts that do not arrive", "3,000,000, model")
    return [
        ("README.md", f"{delivered} of the messages arrive"),
        ("README.md", f"half arrive within {median} s, and 99 % within {slowest} s"),
        ("README.md", f"about {flood:,} messages"),
        ("spec/src/manual/features.md", f"and {flood:,} in an hour"),
        ("spec/src/manual/features.md", f"{lost} of first attempts"),
    ]


def misquoted(tables: dict[str, str]) -> list[str]:
    faults = []
    for page, phrase in phrases(tables):
        without_links = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", (ROOT / page).read_text())
        if phrase not in without_links:
            faults.append(f'{page} should say "{phrase}"')
    return faults
