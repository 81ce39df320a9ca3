"""Turns results into text."""

import math
from collections import Counter
from collections.abc import Iterable, Iterator

from . import model_goals
from .rows import ROWS, Story
from .trials import Result

HEADER = """Times are in ms: median (maximum).

| row | joined | first proof | direct, from the send | from the proof | runs direct | within the goal | messages lost |
|---|---:|---:|---:|---:|---:|---:|---:|"""
MEETING_HEADER = """Times are in ms: median (maximum).

| row | from the joiner's start to the proof | within the goal | link back, or reason given | within the goal | runs failed |
|---|---:|---:|---:|---:|---:|"""
# Seconds to the first proof through the DHT, and to a new link after both addresses have changed.
MEETING_GOAL = 30
RETURN_GOAL = 120


def percentile(times: list[float], percent: float) -> str:
    return f"{sorted(times)[math.ceil(len(times) * percent / 100) - 1] * 1000:,.0f}"


def spread(times: Iterable[float | None]) -> str:
    known = [it for it in times if it is not None]
    return f"{percentile(known, 50)} ({percentile(known, 100)})" if known else "never"


def header(name: str) -> str:
    return MEETING_HEADER if ROWS[name].story else HEADER


def within(times: list[float | None], goal: float) -> str:
    return f"{sum(it is not None and it <= goal for it in times)} in {goal:g} s"


def meeting_row(name: str, results: list[Result]) -> str:
    proofs, outcomes = [it.first for it in results], [it.outcome for it in results]
    goal = model_goals.PROOF if ROWS[name].model else MEETING_GOAL
    cells = [
        name,
        spread(proofs),
        within(proofs, goal) if any(proofs) else "",
        spread(outcomes) if any(outcomes) else "",
        within(outcomes, RETURN_GOAL) if ROWS[name].story is Story.NEW_ADDRESSES else "",
        f"{sum(bool(it.error) for it in results)} of {len(results)}",
    ]
    return f"| {' | '.join(cells)} |"


def table_row(name: str, results: list[Result]) -> str:
    if ROWS[name].story:
        return meeting_row(name, results)
    goal = ROWS[name].goal
    direct = [it.direct for it in results if it.direct is not None]
    messages = [time for it in results for time in (it.first, *it.pings, *it.next_message)]
    cells = [
        name,
        spread(it.joined for it in results),
        spread(it.first for it in results),
        spread(it.first + it.direct for it in results if it.first and it.direct is not None),
        spread(max(0, it) for it in direct),
        f"{len(direct)} of {len(results)}",
        f"{sum(it <= goal for it in direct)} in {goal:g} s" if goal else "",
        f"{messages.count(None)} of {len(messages)}",
    ]
    return f"| {' | '.join(cells)} |"


def details(result: Result) -> str:
    """What a run of a story has measured beyond the table."""
    if result.traffic is not None:
        return f"{result.traffic:,} bytes, {result.dht_traffic:,} of them with the DHT"
    return ", ".join("never" if it is None else f"{it:.1f} s" for it in result.each)


def remarks(name: str, results: list[Result]) -> Iterator[str]:
    for number, result in enumerate(results, 1):
        if text := details(result):
            yield f"{name}, run {number}: {text}"
    if ROWS[name].model:
        for text, holds in model_goals.judge(ROWS[name], results):
            yield f"{name}, goal {'met' if holds else 'MISSED'}: {text}"
    complete = [it for it in results if not it.error and it.direct_again]
    for index, (home, change) in enumerate(ROWS[name].changes):
        again = [it.direct_again[index] for it in complete]
        yield (
            f"{name}, {home}: {change.value}: next proof {spread(it.next_message[index] for it in complete)}, "
            f"direct {spread(again)} in {len(again) - again.count(None)} of {len(results)} runs"
        )
    for text, count in Counter(text for it in results for text in (it.error, *it.notes) if text).items():
        yield f"{name}, {count} of {len(results)} runs: {text}"


def distribution(pings: list[float | None]) -> Iterator[str]:
    proven = [it for it in pings if it is not None]
    if not proven:
        return
    yield ", ".join(f"P{percent} {percentile(proven, percent)} ms" for percent in (50, 90, 99, 99.9, 100))
    for deadline in (1, 2, 5, 10, 30, 60):
        count = sum(it <= deadline for it in proven)
        yield f"proven within {deadline} s: {count} of {len(pings)}, {100 * count / len(pings):.2f} %"
