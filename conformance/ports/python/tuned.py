#!/usr/bin/env python3
"""Checks the suite with each tuning value of this port changed by a quarter: the port has to stay green as a member."""

import argparse
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from bounds import Direction, Row, changed, constant_of, mismatches, read_rows
from tom import tuning

HERE = Path(__file__).resolve().parent
SETS = ("down", "up", "drawn")


def assignments(rows: list[Row], name: str, seed: int) -> str:
    """The lines that turn `tom/tuning.py` into that set of values."""
    generator = random.Random(seed)
    lines = []
    for row in rows:
        if hasattr(tuning, constant_of(row)):
            direction = generator.choice(list(Direction)) if name == "drawn" else Direction[name.upper()]
            lines.append(f"{constant_of(row)} = {changed(row, direction)!r}\n")
    return "".join(lines)


def passes(suite: str, values: str, flags: list[str]) -> bool:
    """Runs the suite against a copy of the port that has these values."""
    with tempfile.TemporaryDirectory() as folder:
        port = shutil.copytree(HERE, Path(folder) / "port")
        with (port / "tom" / "tuning.py").open("a", encoding="utf-8") as module:
            module.write(values)
        command = [suite, "run", "--port", shlex.join([sys.executable, str(port / "port.py")])]
        command += ["--patience", "60000", "--show", "100", "--profile", "member", *flags]
        return subprocess.run(command, check=False).returncode == 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", help="the program tom-conformance")
    parser.add_argument("--quick", action="store_true", help="only the drawn set, without networks and soak tests")
    parser.add_argument("--set", choices=SETS, help="only this set: all values down, all up, or drawn directions")
    parser.add_argument("--seed", type=int, default=0, help="decides the drawn directions")
    parser.add_argument("--only", help="only cases with this in their name")
    parser.add_argument("--values", action="store_true", help="print the values instead of running the suite")
    return parser.parse_args()


def suite_flags(options: argparse.Namespace) -> list[str]:
    flags = ["--no-soak"] if options.quick else []
    if options.only:
        flags += ["--only", options.only]
    return flags


def main() -> None:
    options = parse_options()
    rows = read_rows()
    if found := list(mismatches(rows)):
        sys.exit("\n".join(found))
    usual = ["drawn"] if options.quick else SETS
    failed = []
    for name in [options.set] if options.set else usual:
        flags = f"--set drawn --seed {options.seed}" if name == "drawn" else f"--set {name}"
        print(f"# {flags}", flush=True)
        values = assignments(rows, name, options.seed)
        if options.values:
            print(values)
        elif not passes(options.suite, values, suite_flags(options)):
            failed.append(flags)
    if failed:
        sys.exit(f"The port fails with {', and with '.join(failed)}")


if __name__ == "__main__":
    main()
