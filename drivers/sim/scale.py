#!/usr/bin/env python3
"""Carries the figures of simulated networks on to three million nodes, and prints them as a table.

The ways of first messages are computed at full size, by `examples/ways`. A way grows by a fixed number of relays each
time the network doubles, so delay and traffic are modelled as straight lines over the logarithm of the size. Tables
follow a node's neighbours, whose number levels off, so they keep their last value. The model of the smaller sizes has
to predict the largest, and nearly all first attempts have to arrive, or this exits with 1. The model of all sizes gives
the last column.
"""

import argparse
import json
import math
import statistics
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

SCENARIO = Path(__file__).parent / "scenarios/size.toml"
WAYS = Path(__file__).parent / "examples/ways/main.rs"
MEMBER_SHARE = 0.4
SERVER_SHARE = 0.1
GOAL = 3_000_000
MOST_LOST = 0.01
TOLERANCE = 0.2

Metrics = dict[str, float]
COMPUTED = {
    "relays on the way, mean": "relays_mean",
    "neighbours": "neighbours",
}
GROWING = {
    "delay in ms, median": "latency_p50_ms",
    "delay in ms, P99": "latency_p99_ms",
    "upkeep of a node, B/s": "maintenance",
    "all traffic of a phone, B/s": "bytes_per_s.mobile",
    "all traffic of a server, B/s": "bytes_per_s.server",
    "return routes at a node": "table.returns.mean",
}
LEVEL = {
    "known peers": "table.peers.mean",
    "contacts": "table.contacts.mean",
    "accounts": "table.accounts.mean",
}
FIGURES = COMPUTED | GROWING | LEVEL


def simulate(simulator: str, nodes: int, folder: Path) -> Metrics:
    """Reuses a result that is in the folder, since a large run takes an hour."""
    file = folder / f"size-{nodes}.json"
    if not file.exists():
        command = [simulator, "run", str(SCENARIO), "--nodes", str(nodes), "--seed", "1", "--json"]
        # The scenario's own limits are for 3,000 nodes, so the exit code does not count.
        output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
        if not output or json.loads(output)["verdict"] not in ["passed", "failed"]:
            sys.exit(f"the run with {nodes} nodes broke off: {output[:500]}")
        folder.mkdir(parents=True, exist_ok=True)
        file.write_text(output)
    metrics: Metrics = json.loads(file.read_text())["metrics"]
    return metrics | {f"{name}_ms": metrics[name] * 1000 for name in ["latency_p50", "latency_p99"]}


def fit(runs: dict[int, Metrics]) -> Callable[[int], Metrics]:
    sizes = [math.log(nodes) for nodes in runs]
    lines = {name: statistics.linear_regression(sizes, [run[name] for run in runs.values()]) for name in GROWING.values()}
    return lambda nodes: runs[max(runs)] | {name: line.intercept + line.slope * math.log(nodes) for name, line in lines.items()}


def build_ways(folder: Path) -> Path:
    program = folder.resolve() / "ways"
    subprocess.run(["rustc", "--edition", "2024", "-O", "-o", str(program), str(WAYS)], check=True)
    return program


def compute(ways: Path, nodes: int) -> Metrics:
    """The figures of a settled ring with the scenario's shares of members and servers."""
    sizes = [nodes, round(nodes * MEMBER_SHARE), round(nodes * SERVER_SHARE)]
    output = subprocess.run([str(ways), *map(str, sizes)], stdout=subprocess.PIPE, text=True, check=True).stdout
    metrics: Metrics = json.loads(output)
    return metrics


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("simulator", help="an optimised tom-sim")
    parser.add_argument("folder", type=Path, help="where the results of the runs are kept")
    parser.add_argument("sizes", type=int, nargs="+", help="three or more numbers of nodes")
    args = parser.parse_args()
    if len(set(args.sizes)) < 3:
        parser.error("two sizes make the line, and a third checks it")
    runs = {nodes: simulate(args.simulator, nodes, args.folder) for nodes in sorted(args.sizes)}
    *smaller, largest = runs
    ways = build_ways(args.folder)
    simulated = runs[largest]
    predicted = fit({nodes: runs[nodes] for nodes in smaller})(largest) | compute(ways, largest)
    carried = fit(runs)(GOAL) | compute(ways, GOAL)

    print(f"| | {largest:,}, simulated | {largest:,}, model from up to {smaller[-1]:,} | {GOAL:,}, model |")
    print("|---|---:|---:|---:|")
    for what, name in FIGURES.items():
        cells = [f"{it[name]:,.{int(it[name] < 20)}f}" for it in [simulated, predicted, carried]]
        print(f"| {what} | {' | '.join(cells)} |")
    shares = [1 - simulated["first_try_rate"], predicted["lost"], carried["lost"]]
    print(f"| first attempts that do not arrive | {' | '.join(f'{100 * share:.1f} %' for share in shares)} |")
    without_leaps = [f"{100 * model['lost_without_leaps']:.1f} %" for model in [predicted, carried]]
    print(f"| the same if no relay leaps | | {' | '.join(without_leaps)} |")

    missed = [what for what, name in FIGURES.items() if abs(predicted[name] / simulated[name] - 1) > TOLERANCE]
    if missed:
        print(f"the model is off by over {TOLERANCE:.0%} in: {'; '.join(missed)}", file=sys.stderr)
    loses_too_many = carried["lost"] >= MOST_LOST
    if loses_too_many:
        print(f"among {GOAL:,} nodes, {MOST_LOST:.0%} or more of first attempts do not arrive", file=sys.stderr)
    return int(bool(missed) or loses_too_many)


if __name__ == "__main__":
    sys.exit(main())
