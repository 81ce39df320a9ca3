"""The cases of the suite and the tests of the core, and what becomes of each with and without a mutant."""

import json
import os
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from enum import IntEnum
from pathlib import Path

from builds import CORE_TESTS, PORT, Builds
from mutants import ROOT, Mutant

sys.path.insert(0, str(ROOT / "spec"))
import tested  # noqa: E402

SUITE = ROOT / "conformance"
PROFILES = ["sensor", "client", "member"]
# Limits count CPU time, so that a busy machine fails nothing. A mutant gets ten times what the reference took, and these.
SPARE_SECONDS = 10
REFERENCE_SECONDS = 1800
MEMORY = 8 << 30


class Kind(IntEnum):
    """The better detector first."""

    VECTORS = 0
    DIALOGUE = 1
    CORE_TEST = 2
    FLOOD_OR_NETWORK = 3


@dataclass(frozen=True)
class Detector:
    """A test, a case, or the vectors of one file. `place` is its profile, its add-on or its test program."""

    kind: Kind
    place: str
    name: str
    rules: frozenset[str]
    cases: frozenset[str]


@dataclass(frozen=True)
class Outcome:
    passed: list[str]
    failed: list[str]
    reached: list[int]
    seconds: float


def suite_detectors() -> Iterator[Detector]:
    for path in sorted(SUITE.glob("vectors/*.json")):
        groups = json.loads(path.read_bytes())["testGroups"]
        vectors = [vector for group in groups for vector in group["tests"]]
        rules = frozenset(rule for vector in vectors for rule in vector["rules"])
        cases = frozenset(f"{path.stem}:{vector['tcId']}" for vector in vectors)
        # The last one is `member` or an add-on, and has all vectors of the file.
        yield Detector(Kind.VECTORS, groups[0]["profiles"][-1], path.stem, rules, cases)
    for case in tested.cases():
        rules, cases = frozenset(case.rules), frozenset([case.name])
        if ":" not in case.name:
            kind = Kind.FLOOD_OR_NETWORK if case.name.startswith(("flood-", "network-")) else Kind.DIALOGUE
            # In a profile that it does not belong to, it passes nothing and so detects nothing.
            yield from (Detector(kind, profile, case.name, rules, cases) for profile in PROFILES)


class Bench:
    """Runs detectors. It saves each outcome at once, so an interrupted run goes on where it was."""

    def __init__(self, builds: Builds, suite: Path) -> None:
        self.builds = builds
        self.suite = suite
        self.journal = builds.kept / "outcomes.jsonl"
        self.journal.touch()
        lines = map(json.loads, self.journal.read_text().splitlines())
        self.outcomes = {key: Outcome(**outcome) for key, outcome in lines}

    def core_detectors(self) -> Iterator[Detector]:
        cited = {it.name.rpartition(": ")[2]: it.rules for it in tested.tests() if it.name.startswith("tom-core/")}
        for program in CORE_TESTS:
            listing = subprocess.check_output([self.builds.program(program, None), "--list", "--format=terse"], text=True)
            for line in listing.splitlines():
                name = line.removesuffix(": test")
                rules = frozenset(cited.get(name.rpartition("::")[2], []))
                # Those tests start programs that have no mutant.
                if not name.startswith("examples::"):
                    yield Detector(Kind.CORE_TEST, program, name, rules, frozenset([name]))

    def detects(self, detector: Detector, mutant: Mutant) -> str | None:
        """A case that passes without the mutant, and fails with it."""
        reference = self.outcome(detector, None)
        if reference.failed or not reference.passed or (mutant.function and mutant.number not in reference.reached):
            return None
        return next((case for case in self.outcome(detector, mutant).failed if case in reference.passed), None)

    def outcome(self, detector: Detector, mutant: Mutant | None) -> Outcome:
        key = f"{detector.kind.name} {detector.place} {detector.name} {mutant.name if mutant else ''}"
        if key not in self.outcomes:
            with tempfile.TemporaryDirectory() as scratch:
                self.outcomes[key] = self.run(detector, mutant, Path(scratch))
            with self.journal.open("a") as journal:
                journal.write(json.dumps([key, asdict(self.outcomes[key])]) + "\n")
        return self.outcomes[key]

    def run(self, detector: Detector, mutant: Mutant | None, scratch: Path) -> Outcome:
        most_seconds = SPARE_SECONDS + int(10 * self.outcome(detector, None).seconds) if mutant else REFERENCE_SECONDS
        is_test = detector.kind == Kind.CORE_TEST
        program = self.builds.program(detector.place if is_test else PORT, mutant)
        command = [str(program), "--exact", detector.name] if is_test else self.suite_command(detector, program, scratch)
        reached = scratch / "reached"
        reached.touch()
        settings = {
            "TOM_MUTANT": str(mutant.number if mutant else 0),
            "TOM_REACHED": str(reached),
            "PROPTEST_RNG_SEED": "1",
            "PROPTEST_MAX_SHRINK_ITERS": "0",
            "PROPTEST_DISABLE_FAILURE_PERSISTENCE": "1",
        }

        def limit() -> None:
            resource.setrlimit(resource.RLIMIT_CPU, (most_seconds, most_seconds))
            resource.setrlimit(resource.RLIMIT_AS, (MEMORY, MEMORY))

        before = seconds_of_children()
        folder = self.builds.sources / "tom-core"
        done = subprocess.run(command, cwd=folder, env=os.environ | settings, preexec_fn=limit, capture_output=True, check=False)
        seconds = round(seconds_of_children() - before, 3)
        if is_test:
            passed = [detector.name] if b"ok. 1 passed" in done.stdout else []
            failed = [detector.name] if done.returncode != 0 else []
        # A dialogue of another profile matches no case, which also gives that code, but with a report.
        elif done.returncode == 2 and not (scratch / "results.json").exists():
            raise SystemExit(done.stderr.decode())
        else:
            passed, failed = verdicts(scratch / "results.json")
        return Outcome(passed, failed, sorted(set(map(int, reached.read_text().split()))), seconds)

    def suite_command(self, detector: Detector, port: Path, scratch: Path) -> list[str]:
        """The suite gets a folder with only what it is to run. Reading all cases would take longer than running one."""
        vectors = scratch / "vectors"
        vectors.mkdir()
        if detector.kind == Kind.VECTORS:
            only = f"{detector.name}:"
            shutil.copy(SUITE / f"vectors/{detector.name}.json", vectors)
        else:
            only = detector.name
            # The suite refuses a folder without vectors, and this file is small.
            shutil.copy(SUITE / "vectors/prekeys.json", vectors)
        options = {
            "port": shlex.quote(str(port)),
            "profile": detector.place,
            "only": only,
            "vectors": vectors,
            "out": scratch,
            "patience": 24 * 3_600_000,
        }
        return [str(self.suite), "run", "--fail-fast", *(f"--{name}={value}" for name, value in options.items())]


def verdicts(report: Path) -> tuple[list[str], list[str]]:
    """The cases that passed, and those that failed. A run that gave no report has neither."""
    cases = json.loads(report.read_bytes())["cases"] if report.exists() else []
    return [it["case"] for it in cases if it["status"] == "PASS"], [it["case"] for it in cases if it["status"] == "FAIL"]


def seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
