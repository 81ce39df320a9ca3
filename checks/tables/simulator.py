"""Runs `tom-sim`, and reads what it prints."""

import csv
import functools
import hashlib
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SCENARIOS = ROOT / "drivers/sim/scenarios"

Metrics = dict[str, float]
Row = dict[str, str]


def output(*command: str | Path) -> str:
    """What a command prints. A missed goal is a failure too, so that no table hides one."""
    done = subprocess.run(command, cwd=SCENARIOS, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{' '.join(map(str, command))} ends with {done.returncode}")
    return done.stdout


class Simulator:
    """Plays each run once, and keeps its output in the folder `cache`."""

    def __init__(self, path: Path | None, cache: Path) -> None:
        self._path = path
        self._cache = cache

    @functools.cached_property
    def program(self) -> Path:
        """It is built on first use, since checking the quotes needs none."""
        if self._path:
            return self._path.resolve()
        if subprocess.run(["cargo", "build", "--release", "-p", "tom-sim"], cwd=ROOT, check=False).returncode != 0:
            sys.exit("the simulator does not build")
        return ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "release/tom-sim"

    @functools.cached_property
    def _program_hash(self) -> bytes:
        return hashlib.sha256(self.program.read_bytes()).digest()

    def _output(self, words: list[str], scenario: bytes = b"", plots: bool = False) -> tuple[str, str]:
        """The text and the plot of a run."""
        key = hashlib.sha256(self._program_hash + json.dumps(words).encode() + scenario)
        file = self._cache / f"{key.hexdigest()}.json"
        if not file.exists():
            print("tom-sim", *words, file=sys.stderr)
            with tempfile.NamedTemporaryFile(suffix=".svg") as plot:
                text = output(self.program, *words, *(["--plot", plot.name] if plots else []))
                result = [text, Path(plot.name).read_text()]
            self._cache.mkdir(parents=True, exist_ok=True)
            file.write_text(json.dumps(result))
        text, picture = json.loads(file.read_text())
        return text, picture

    def report(self, command: str) -> str:
        """The JSON of `tom-sim run COMMAND`, whose first word is a scenario."""
        words = command.split()
        scenario = (SCENARIOS / words[0]).read_bytes()
        return self._output(["run", *words, "--seed", "1", "--json"], scenario)[0]

    def run(self, command: str) -> Metrics:
        """The metrics of that run."""
        metrics: Metrics = json.loads(self.report(command))["metrics"]
        return metrics

    def asserted(self, command: str) -> list[float]:
        """The value of each `[[assert]]` in that run. Unlike a metric, it can be of one window or class."""
        values: list[float] = json.loads(self.report(command))["measured"]
        return values

    def rows(self, scenario: str, seed: int, table: str) -> list[Row]:
        """The table `messages` or `nodes` of a run."""
        key = hashlib.sha256(self._program_hash + (SCENARIOS / scenario).read_bytes())
        folder = self._cache.resolve() / f"{key.hexdigest()}-{seed}"
        file = folder / f"{table}.csv"
        if not file.exists():
            print("tom-sim run", scenario, "--seed", seed, file=sys.stderr)
            output(self.program, "run", scenario, "--seed", str(seed), "--tables", folder)
        with file.open(newline="") as lines:
            return list(csv.DictReader(lines))

    def paper(self, command: str) -> Metrics:
        """The medians of `tom-sim paper COMMAND`, by the titles of their rows."""
        return medians(self._output(["paper", *command.split()])[0])

    def plotted_paper(self, command: str) -> tuple[Metrics, str]:
        """The same, and the plot as SVG."""
        text, picture = self._output(["paper", *command.split()], plots=True)
        return medians(text), picture


def cells(line: str) -> list[str]:
    """The cells of one row of a table in Markdown."""
    return [cell.strip() for cell in line.strip()[1:-1].split("|")]


def medians(table: str) -> Metrics:
    rows = [cells(line) for line in table.splitlines()[2:]]
    return {title: float(estimate.split()[0]) for title, _, estimate, *_ in rows}
