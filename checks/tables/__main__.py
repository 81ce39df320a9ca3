"""Runs the simulator, and writes the simulated tables of MEASUREMENTS.md and their plots.

It also fails if README or the manual misquotes a table. `--only quotes` checks just that, without the simulator.
"""

import argparse
import difflib
import re
import sys
import tempfile
from pathlib import Path

from .quotes import misquoted
from .simulator import ROOT, Simulator
from .tables import TABLES

PAGE = ROOT / "MEASUREMENTS.md"
GENERATED = re.compile(r"(?P<begin><!-- generated: (?P<name>[\w-]+) begin -->\n)(?P<table>.*?)(?=<!-- generated: (?P=name) end -->)", re.S)


def read_tables() -> dict[str, str]:
    return {found["name"]: found["table"] for found in GENERATED.finditer(PAGE.read_text())}


def page_with(name: str, table: str) -> str:
    def replace(found: re.Match[str]) -> str:
        return f"{found['begin']}\n{table.strip()}\n\n" if found["name"] == name else found[0]

    return GENERATED.sub(replace, PAGE.read_text())


def update(name: str, simulator: Simulator, check: bool) -> list[str]:
    """Writes a table and its plots, or with `check` says what is stale."""
    table = TABLES[name](simulator)
    faults = []
    for path, text in {PAGE: page_with(name, table.text), **table.plots}.items():
        old = path.read_text() if path.exists() else ""
        if text == old:
            continue
        if check:
            changes = difflib.unified_diff(old.splitlines(), text.splitlines(), "written", "simulated", lineterm="", n=0)
            shown = list(changes) if path == PAGE else []
            faults.append("\n".join([f"{path.relative_to(ROOT)}: {name} is stale", *shown]))
        else:
            path.write_text(text)
    return faults


def main() -> int:
    names = [*TABLES, "quotes"]
    parser = argparse.ArgumentParser(prog="python3 -m checks.tables", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=names, default=names, metavar="NAME", help=f"any of: {', '.join(names)}")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a table is stale")
    parser.add_argument("--sim", type=Path, metavar="PATH", help="an optimised tom-sim (default: build it)")
    parser.add_argument("--cache", type=Path, metavar="DIR", help="keep results here, and reuse those of the same simulator and scenario")
    args = parser.parse_args()
    if args.sim and not args.sim.is_file():
        parser.error(f"{args.sim} is no file")
    if unmatched := read_tables().keys() ^ TABLES.keys():
        sys.exit(f"{PAGE.name} and checks/tables/tables.py do not both have: {', '.join(sorted(unmatched))}")

    faults = []
    with tempfile.TemporaryDirectory() as scratch:
        simulator = Simulator(args.sim, args.cache or Path(scratch))
        for name in TABLES:
            if name in args.only:
                faults += update(name, simulator, args.check)
    if "quotes" in args.only:
        faults += misquoted(read_tables())
    for fault in faults:
        print(fault, file=sys.stderr)
    return int(bool(faults))


if __name__ == "__main__":
    sys.exit(main())
