#!/usr/bin/env python3
"""Checks the table of ports in the suite's README against what each port claims."""

import argparse
import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "conformance/README.md"
TABLE = re.compile(r"(?<=<!-- generated: ports begin -->\n).*(?=<!-- generated: ports end -->)", re.DOTALL)


def profiles() -> list[str]:
    """The profiles and add-ons, in the order of the book."""
    chapter = (ROOT / "spec/src/conformance.md").read_text("utf-8")
    section = chapter.partition("\n## Profiles\n")[2].partition("\n#")[0]
    return re.findall(r"^\| `([a-z-]+)` \|", section, re.MULTILINE)


def claims(command: str) -> tuple[str, set[str]]:
    said = subprocess.check_output(shlex.split(command), input='{"id":1,"do":"hello"}\n', text=True, timeout=60)
    hello = json.loads(said)
    return hello["language"].capitalize(), set(hello["profiles"])


def table(commands: list[str]) -> str:
    ports = dict(map(claims, commands))
    alike: dict[tuple[str, ...], list[str]] = {}
    for name in profiles():
        cells = tuple("yes" if name in claimed else "no" for claimed in ports.values())
        alike.setdefault(cells, []).append(f"`{name}`")
    rows = [["profile or add-on", *ports], ["---"] * (len(ports) + 1)]
    rows += [[", ".join(names), *cells] for cells, names in alike.items()]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ports", nargs="+", metavar="COMMAND", help="starts a port")
    parser.add_argument("--bless", action="store_true", help="rewrite the table")
    options = parser.parse_args()
    old = README.read_text("utf-8")
    new = TABLE.sub(f"\n{table(options.ports)}\n", old)
    if options.bless:
        README.write_text(new, "utf-8")
    elif new != old:
        sys.exit(f"error: the table of ports differs; this rewrites it: {shlex.join(sys.argv)} --bless")


if __name__ == "__main__":
    main()
