"""Judges a history. It does no I/O, and knows neither readers nor faults."""

from collections.abc import Iterator
from typing import NamedTuple

from .history import PROVEN, History, Message


class Violation(NamedTuple):
    kind: str
    detail: str


def check(history: History) -> list[Violation]:
    rules = (losses, phantoms, wrong_ids, disorder, silent_ends, hangs, breakdowns)
    return [violation for rule in rules for violation in rule(history)]


def places(history: History) -> dict[Message, int]:
    return {message: place for place, message in enumerate(history.written)}


def unhandled(history: History) -> list[Message]:
    """The proven messages that no program has handled."""
    handled = {it.message for it in history.handled}
    return [it for it in history.written if history.outcomes.get(it) in PROVEN and it not in handled]


def lost(history: History) -> list[Message]:
    """In a run that was cut short, the messages beyond the reader's place may still be in its node."""
    if history.is_inbox_empty or not (history.stall or history.breakdown):
        return unhandled(history)
    place = places(history)
    reached: dict[str, int] = {}
    for message in (it.message for it in history.handled if it.message in place):
        reached[message.sender] = max(place[message], reached.get(message.sender, -1))
    return [it for it in unhandled(history) if place[it] < reached.get(it.sender, -1)]


def losses(history: History) -> Iterator[Violation]:
    for message in lost(history):
        yield Violation("lost", f"{message} is proven, and no program has handled it")


def phantoms(history: History) -> Iterator[Violation]:
    written = set(history.written)
    for handled in history.handled:
        if handled.message not in written:
            yield Violation("phantom", f"{handled.message} was handled, and nobody has sent it")


def wrong_ids(history: History) -> Iterator[Violation]:
    known = dict(history.accepted)
    for handled in history.handled:
        if not handled.id:
            continue
        expected = known.setdefault(handled.message, handled.id)
        if not expected.startswith(handled.id):
            yield Violation("wrong-id", f"{handled.message} has the id {expected}, and came with {handled.id}")


def disorder(history: History) -> Iterator[Violation]:
    """Only a message's first handling counts, since a program can tell a repeat by its id."""
    place = places(history)
    seen: set[Message] = set()
    newest: dict[str, Message] = {}
    for handled in history.handled:
        message = handled.message
        if message in seen or message not in place:
            continue
        seen.add(message)
        ahead = newest.setdefault(message.sender, message)
        if place[message] >= place[ahead]:
            newest[message.sender] = message
        elif not handled.is_late:
            yield Violation("disorder", f"{message} came after {ahead}, and is not marked late")


def silent_ends(history: History) -> Iterator[Violation]:
    is_complete = not (history.stall or history.breakdown)
    for message in history.accepted:
        is_under_way = message not in history.outcomes and not is_complete
        if history.outcomes.get(message) is None and not is_under_way:
            yield Violation("no-outcome", f"{message} was accepted, and its sender cannot read how it has ended")


def hangs(history: History) -> Iterator[Violation]:
    """A run that only waited for lost messages has not hung."""
    if not history.stall:
        return
    gone = len(lost(history))
    unread = len(unhandled(history)) - gone
    unsettled = sum(it not in history.outcomes for it in history.accepted)
    if unread or unsettled or not gone:
        counts = f"{unread} proven messages are unread, and {unsettled} accepted ones have no outcome"
        yield Violation("hang", f"waited in vain for {history.stall}: {counts}")


def breakdowns(history: History) -> Iterator[Violation]:
    if history.breakdown:
        yield Violation("breakdown", history.breakdown)
