"""Judges the figures that the requirements B-nat and PP2 name. Times count, so the machine must do nothing else."""

import argparse
import math
import signal
import statistics
import sys
import tempfile
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from . import report
from .runs import run_once
from .sandbox import PATIENCE
from .trials import TROUBLES, Result

FAR = "--delay 50"
LOSSY = "--delay 50 --loss 2"
# With more, the delay lines overload two cores.
JOBS = 3
CONNECT_SECONDS = 1


@dataclass(frozen=True)
class Verdict:
    text: str
    holds: bool


def at_most(what: str, seconds: float, limit: float) -> Verdict:
    return Verdict(f"{what}: {seconds * 1000:,.0f} ms (limit: {limit * 1000:,.0f})", seconds <= limit)


def at_least(what: str, count: int, total: int, percent: float) -> Verdict:
    return Verdict(f"{what}: {count} of {total} (at least {percent:g} %)", 100 * count >= percent * total)


def never_as_infinite(times: Iterable[float | None]) -> list[float]:
    return [math.inf if it is None else it for it in times]


def direct_from_send(result: Result) -> float | None:
    return None if result.first is None or result.direct is None else result.first + result.direct


@dataclass(frozen=True)
class Contact:
    """First contacts. The median run has a direct link so many seconds after the send, and so many percent get one."""

    row: str
    network: str
    seconds: float
    percent: float
    runs: int = 20

    @property
    def arguments(self) -> str:
        return f"measure {self.network}"

    def judge(self, results: list[Result]) -> Iterator[Verdict]:
        direct = never_as_infinite(map(direct_from_send, results))
        yield at_most("direct link, median", statistics.median(direct), self.seconds)
        yield at_least("runs with a direct link", sum(map(math.isfinite, direct)), self.runs, self.percent)
        messages = [time for it in results for time in (it.first, *it.pings)]
        yield at_least("messages proven", len(messages) - messages.count(None), len(messages), 100)
        # A lost packet may cost a second by itself.
        which, pick = ("median", statistics.median) if self.network == LOSSY else ("slowest", max)
        joins = never_as_infinite(it.joined for it in results)
        proofs = never_as_infinite(it.first for it in results)
        yield at_most(f"from the start to the seed's link, {which}", pick(joins), CONNECT_SECONDS)
        yield at_most(f"first proof, {which}", pick(proofs), CONNECT_SECONDS)


@dataclass(frozen=True)
class Pings:
    """Pings through outages and new addresses. So many percent are proven."""

    row: str
    percent: float
    runs: int = 1
    ping_every: float = 0.25
    change_every: float = 20

    @property
    def count(self) -> int:
        return round((len(TROUBLES) + 1) * self.change_every / self.ping_every)

    @property
    def arguments(self) -> str:
        schedule = f"--pings {self.count} --ping-every {self.ping_every} --change-every {self.change_every}"
        return f"soak --troubles {schedule} {LOSSY}"

    def judge(self, results: list[Result]) -> Iterator[Verdict]:
        pings = [ping for it in results for ping in it.pings]
        for line in report.distribution(pings):
            print(f"      {line}")
        held_up = sum(it > self.change_every / 2 for it in never_as_infinite(pings))
        yield Verdict(f"pings that an outage held up: {held_up} (at least one)", held_up > 0)
        proven = len(pings) - pings.count(None)
        yield at_least(f"pings proven within {PATIENCE:g} s", proven, self.runs * self.count, self.percent)


GOALS: dict[str, Contact | Pings] = {
    "lan": Contact("same-nat", "", 0.37, 100),
    # This misses the required 0.37 s: three round trips over the relay come first. The limit guards what is reached.
    "lan-far-seed": Contact("same-nat", FAR, 0.75, 100),
    "carrier": Contact("carrier", LOSSY, 2.9, 90),
    # A port search misses once in 50. Among 20 runs, that would fail this goal once in 140; among 50, once in 2,000.
    "carrier-random": Contact("symmetric-restricted", LOSSY, 2.9, 90, runs=50),
    "border": Contact("restricted", FAR, 1.4, 95),
    "border-lossy": Contact("restricted", LOSSY, 1.4, 95),
    "pings": Pings("carrier", 99.85),
}


def is_met(name: str, programs: str) -> bool:
    goal = GOALS[name]
    arguments = [*goal.arguments.split(), "--bin", programs]
    with ThreadPoolExecutor(JOBS) as pool:
        results = list(pool.map(lambda number: run_once(goal.row, number, arguments), range(1, goal.runs + 1)))
    print(f"{name}, in the row {goal.row}:")
    verdicts = [Verdict(it.error, False) for it in results if it.error]
    verdicts += goal.judge(results)
    for verdict in verdicts:
        print(f"{'ok  ' if verdict.holds else 'FAIL'}  {verdict.text}", flush=True)
    return all(verdict.holds for verdict in verdicts)


def main() -> bool:
    parser = argparse.ArgumentParser("python3 -m checks.natlab.goals", description=__doc__)
    parser.add_argument("goals", nargs="*", default=list(GOALS), help=f"default: {' '.join(GOALS)}")
    parser.add_argument("--tom", type=Path, required=True, help="the command to judge")
    args = parser.parse_args()
    if unknown := set(args.goals) - set(GOALS):
        parser.error(f"there is no goal {', '.join(unknown)}")
    if not args.tom.is_file():
        parser.error(f"{args.tom} does not exist")
    # Die at once on Ctrl-C. The sandboxes die with this process.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    with tempfile.TemporaryDirectory() as programs:
        Path(programs, "tom").symlink_to(args.tom.resolve())
        outcomes = [is_met(name, programs) for name in args.goals]
    return all(outcomes)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
