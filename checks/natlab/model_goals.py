"""The goals of the rows on the model of the DHT. Times are in seconds."""

import math
import statistics
from collections.abc import Iterator

from .rows import Row, Story
from .trials import Result

# From a joiner's start to its first proof: in the slowest run that has one, and in the median.
PROOF, MEDIAN_PROOF = 60, 20
PROVEN_PERCENT = 95
# From a move to the new link.
LINK_BACK = 40
# In the five minutes after four friends have left.
BYTES = 500_000

Finding = tuple[str, bool]


def at_most(what: str, seconds: float, limit: float) -> Finding:
    return f"{what}: {'never' if math.isinf(seconds) else f'{seconds:.1f} s'} (limit: {limit} s)", seconds <= limit


def judge_slowest(row: Row, results: list[Result]) -> Finding:
    """The part of a row's goal that holds for a single run too."""
    if row.story is Story.MEET:
        return at_most("slowest proof", max((it.first for it in results if it.first), default=math.inf), PROOF)
    slowest = max(time or math.inf for it in results for time in it.each or [None])
    if row.story is Story.MOVES:
        return at_most("slowest move", slowest, LINK_BACK)
    return at_most("slowest friend", slowest, PROOF)


def judge_traffic(results: list[Result]) -> Finding:
    most = max(math.inf if it.traffic is None else it.traffic for it in results)
    return f"most bytes: {'not counted' if math.isinf(most) else f'{most:,}'} (limit: {BYTES:,})", most < BYTES


def judge(row: Row, results: list[Result]) -> Iterator[Finding]:
    if row.story is Story.MEET:
        proven, runs = sum(it.first is not None for it in results), len(results)
        yield f"proven: {proven} of {runs} (at least {PROVEN_PERCENT} %)", 100 * proven >= PROVEN_PERCENT * runs
        yield at_most("median proof", statistics.median(it.first or math.inf for it in results), MEDIAN_PROOF)
    yield judge_traffic(results) if row.story is Story.JUST_LEFT else judge_slowest(row, results)
