#!/usr/bin/env python3
"""Prints a synthetic contact trace with messages, in the ONE's external event format.

Usage: mobility.py villages|waypoint NODES HOURS SEED

villages  Groups of ten. Each person meets somebody every ten minutes, and one meeting in ten is with another group.
waypoint  People walk between random points of a square, and meet within 30 m. Nobody has a group.

One message is written per node and hour, in the first half of the time, to a random other node.
"""

import itertools
import math
import random
import sys
from collections.abc import Iterator

STEP = 20
GROUP = 10
Pairs = set[tuple[int, int]]


def villages(nodes: int, rng: random.Random) -> Iterator[Pairs]:
    """Yields the pairs that are together, step by step."""
    pairs: Pairs = set()
    while True:
        pairs = {pair for pair in sorted(pairs) if rng.random() < 0.6}
        for a in range(nodes):
            if rng.random() < STEP / 1200:
                home = a - a % GROUP
                b = rng.randrange(nodes) if rng.random() < 0.1 else rng.randrange(home, min(home + GROUP, nodes))
                if a != b:
                    pairs.add((min(a, b), max(a, b)))
        yield pairs


def waypoint(nodes: int, rng: random.Random) -> Iterator[Pairs]:
    """The same for walkers at 1 m/s, with two hectares each."""
    side = math.sqrt(nodes * 20_000)

    def point() -> complex:
        return complex(rng.uniform(0, side), rng.uniform(0, side))

    places, goals = [point() for _ in range(nodes)], [point() for _ in range(nodes)]
    while True:
        for n in range(nodes):
            way = goals[n] - places[n]
            if abs(way) <= STEP:
                places[n], goals[n] = goals[n], point()
            else:
                places[n] += way / abs(way) * STEP
        yield {(a, b) for a, b in itertools.combinations(range(nodes), 2) if abs(places[a] - places[b]) < 30}


def main() -> None:
    model = {"villages": villages, "waypoint": waypoint}[sys.argv[1]]
    nodes, hours, seed = map(int, sys.argv[2:])
    rng = random.Random(seed)
    before: Pairs = set()
    for at, pairs in zip(range(0, hours * 3600, STEP), model(nodes, rng), strict=False):
        for way, changed in (("down", before - pairs), ("up", pairs - before)):
            for a, b in sorted(changed):
                print(at, "CONN", a, b, way)
        before = pairs
        for n in range(nodes if at < hours * 1800 else 0):
            if rng.random() < STEP / 3600:
                print(at, "C", f"M{at}.{n}", n, (n + rng.randrange(1, nodes)) % nodes, 1000)


main()
