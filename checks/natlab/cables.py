"""Checks with pings between two sites that the lab's lines have the delay and the loss that a row states."""

import json
import math
import statistics
import sys
from collections.abc import Iterator

from .network import Internet
from .pinger import PATTERNS, SIZES, Ping

# A round trip crosses the cables of both sites twice.
CROSSINGS = 4
# In standard deviations of the binomial distribution.
BOUND = 5
# In ms. Each crossing may round its time down by one, and the machine adds some.
EARLY, LATE = CROSSINGS, 10

Finding = tuple[str, bool]


def judge_loss(what: str, pings: list[Ping], loss: float) -> Finding:
    chance = 1 - (1 - loss / 200) ** CROSSINGS
    expected = len(pings) * chance
    # Rare losses have a longer tail than their deviation suggests.
    margin = BOUND * (math.sqrt(expected * (1 - chance)) + 1) if loss else 0
    least, most = max(0, math.ceil(expected - margin)), math.floor(expected + margin)
    lost = sum(it.round_trip is None for it in pings)
    text = f"{what}: {lost} of {len(pings)} lost, {100 * lost / len(pings):.2f} % (allowed: {least} to {most})"
    return text, least <= lost <= most


def judge_delay(pings: list[Ping], delay: float, timed: bool) -> Finding:
    """A busy machine holds up many pings, but not the fastest."""
    trips = [1000 * it.round_trip for it in pings if it.round_trip is not None]
    if not trips:
        return "no ping has come back", False
    fastest, median = min(trips), statistics.median(trips)
    holds = 2 * delay - EARLY <= fastest and (median if timed else fastest) <= 2 * delay + LATE
    return f"round trip: at least {fastest:.1f} ms, median {median:.1f} (stated: {2 * delay:g})", holds


def judge(pings: list[Ping], internet: Internet, timed: bool) -> Iterator[Finding]:
    for pattern in PATTERNS:
        for size in SIZES:
            some = [it for it in pings if (it.pattern, it.size) == (pattern, size)]
            yield judge_loss(f"{pattern}, {size} bytes", some, internet.loss)
    yield judge_loss("all", pings, internet.loss)
    yield judge_delay(pings, internet.delay, timed)


def are_as_stated(internet: Internet, timed: bool) -> bool:
    near, far = internet.seed(0), internet.seed(1)
    lines = near.run(f"{sys.executable} -BS -m checks.natlab.pinger {far.address}").splitlines()
    findings = list(judge([Ping(**json.loads(it)) for it in lines], internet, timed))
    print(f"cables with {internet.delay:g} ms of delay and {internet.loss:g} % loss each way:")
    for text, holds in findings:
        print(f"{'ok  ' if holds else 'FAIL'}  {text}")
    return all(holds for _, holds in findings)
