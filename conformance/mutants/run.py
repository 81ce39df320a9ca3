#!/usr/bin/env python3
"""Checks that a case of the suite or a test of the core detects each mutant. README.md says how. Needs Python 3.11."""

import argparse
import json
import sys
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

from builds import Builds
from detectors import Bench, Detector, Kind, suite_detectors
from mutants import HOME, ROOT, Mutant, misfits, read_mutants

RESULTS = HOME / "RESULTS.json"
Result = dict[str, str]


def read_results() -> dict[str, Result]:
    return json.loads(RESULTS.read_bytes())


def write_results(results: dict[str, Result]) -> None:
    lines = [f'"{name}": {json.dumps(result, separators=(",", ":"))}' for name, result in sorted(results.items())]
    RESULTS.write_text("{\n" + ",\n".join(lines) + "\n}\n")


def in_order(bench: Bench, detectors: list[Detector], mutant: Mutant, first: Result) -> Iterator[Detector]:
    """The detector of the result `first`, and then all, by how likely and how cheap they are."""
    yield from (it for it in detectors if it.place == first.get("in") and first["by"] in it.cases)

    def rank(detector: Detector) -> tuple[Kind, bool, Kind]:
        # Among the quick kinds, citing the rule counts for more than the kind.
        return max(detector.kind, Kind.CORE_TEST), mutant.rule not in detector.rules, detector.kind

    for _, equals in groupby(sorted(detectors, key=rank), key=rank):
        yield from sorted(equals, key=lambda it: bench.outcome(it, None).seconds)


def search(bench: Bench, detectors: list[Detector], mutant: Mutant, first: Result) -> Result | None:
    for detector in in_order(bench, detectors, mutant, first):
        if case := bench.detects(detector, mutant):
            return {"rule": mutant.rule, "by": case, "in": detector.place}
    return None


def part(text: str) -> tuple[int, int]:
    k, n = map(int, text.split("/"))
    if not 1 <= k <= n:
        raise ValueError(text)
    return k, n


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="only check that each mutant fits the sources; builds nothing")
    parser.add_argument("--only", default="", metavar="TEXT", help="only mutants with this in their name, or of this rule")
    parser.add_argument("--missing", action="store_true", help="only mutants without a recorded result")
    parser.add_argument(
        "--part", type=part, default="1/1", metavar="K/N", help="every N-th mutant, and those without a recorded result"
    )
    parser.add_argument("--bless", action="store_true", help="record the detectors")
    parser.add_argument("--suite", type=Path, default=ROOT / "target/debug/tom-conformance", help="the unchanged suite")
    parser.add_argument("--folder", type=Path, default=ROOT / "target/mutants", help="for the builds and the outcomes")
    return parser.parse_args()


def is_wanted(mutant: Mutant, is_recorded: bool, asked: argparse.Namespace) -> bool:
    k, n = asked.part
    is_named = asked.only in mutant.name or asked.only == mutant.rule
    return is_named and (not is_recorded or (not asked.missing and mutant.number % n == k % n))


def main() -> None:
    asked = arguments()
    mutants = read_mutants()
    if faults := misfits(mutants):
        sys.exit("\n".join(faults))
    if asked.check:
        return
    recorded = read_results()
    results = {mutant.name: recorded[mutant.name] for mutant in mutants if mutant.name in recorded}
    wanted = [mutant for mutant in mutants if is_wanted(mutant, mutant.name in results, asked)]
    bench = Bench(Builds(asked.folder.resolve(), mutants), asked.suite.resolve())
    detectors = [*suite_detectors(), *bench.core_detectors()]
    detected = 0
    for mutant in wanted:
        known = results.pop(mutant.name, {})
        result = search(bench, detectors, mutant, known)
        if result:
            results[mutant.name] = result
            detected += 1
        print(f"{mutant.name} ({mutant.rule}):", f"{result['by']} in {result['in']}" if result else "SURVIVES", flush=True)
        if asked.bless:
            write_results(results)
    print(f"{detected} of {len(wanted)} detected")
    sys.exit(detected < len(wanted))


if __name__ == "__main__":
    main()
