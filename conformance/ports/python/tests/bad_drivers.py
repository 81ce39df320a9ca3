"""Drivers that break one duty each, so that a check of drivers can show that it finds it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any, TypeVar
from unittest.mock import patch

import helpers  # noqa: F401  puts the packages on the path

from net.clock import Moment
from net.driver import Driver
from tom.drops import Drop, Refused
from tom.node import Node
from tom.noiselink import events
from tom.outputs import Deliver, Dial, Output, Persist, StateIs, Transmit

T = TypeVar("T")


class CountsLinksAnew(Driver):
    def _up(self, now: int, event: events.Up) -> None:
        self._links = 0
        super()._up(now, event)


class StumblesInTime(Driver):
    behind = 0

    def _feed(self, now: int, command: Callable[[Node], T]) -> T:
        self.behind = 5 - self.behind
        return super()._feed(now - self.behind, command)


class TakesFirst(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, Deliver):
            self._feed(now, lambda node: node.taken(output.sender, output.message))
            self._application.message(output)
        else:
            super()._on_output(now, output)


class TakesTwice(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        super()._on_output(now, output)
        if isinstance(output, Deliver):
            try:
                self._feed(now, lambda node: node.taken(output.sender, output.message))
            except Refused:
                pass


class BelievesAnAddress(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, Dial):
            self._up(now, events.Up(output.pk, (output.candidates[0].text(), output.candidates[0].port), True))
        else:
            super()._on_output(now, output)


class HasOneSeed(Driver):
    def __init__(self, me: Any, config: Any, seed: bytes, *others: Any) -> None:
        super().__init__(me, config, me.pk, *others)


class BeginsWithoutRecords(Driver):
    began = False

    def _feed(self, now: int, command: Callable[[Node], T]) -> T:
        if not self.began:
            self.began = True
            self._feed(now, lambda node: node.candidates(()))
        return super()._feed(now, command)


class ForgetsRecords(Driver):
    def __init__(self, *given: Any) -> None:
        storage = given[6]
        with patch.object(storage, "read", return_value=[]):
            super().__init__(*given)


class WritesTheLastFirst(Driver):
    def _write(self, now: int) -> None:
        self._storage.write(self.node.records.newest()[-1:])  # type: ignore[union-attr]
        super()._write(now)


class RemovesOnlyOnce(Driver):
    def _write(self, now: int) -> None:
        super()._write(now)
        self._write_at = None


class PutsOff(Driver):
    later: tuple[Output, ...] = ()

    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, StateIs):
            self.later = *self.later, output
        else:
            super()._on_output(now, output)

    def tick(self, at: Moment) -> None:
        later, self.later = self.later, ()
        for output in later:
            super()._on_output(at.now, output)
        super().tick(at)


class FeedsNoTick(Driver):
    def tick(self, at: Moment) -> None:
        with patch.object(self.node, "deadline", return_value=None):
            super().tick(at)


class AsksForADeadlineOnce(Driver):
    until: int | None = None

    def deadline(self, now: int) -> int | None:
        if self.until is None or self.until <= now:
            self.until = super().deadline(now)
        return self.until


class HearsTheDead(Driver):
    def _on_event(self, now: int, event: events.Event) -> None:
        number = None if isinstance(event, events.Packet) else self._numbers.get(event.pk)
        super()._on_event(now, event)
        if isinstance(event, events.Down) and number is not None:
            try:
                self._feed(now, lambda node: node.datagram(number, b""))
            except Drop:
                pass


class DialsInSilence(Driver):
    def _on_event(self, now: int, event: events.Event) -> None:
        if isinstance(event, events.DialFailed):
            self._kept.lost(now, event.pk)
        else:
            super()._on_event(now, event)


class ForgetsWhomItDialled(Driver):
    def _up(self, now: int, event: events.Up) -> None:
        super()._up(now, replace(event, dialled=False))


class CutsBytesOff(Driver):
    def _transmit(self, now: int, output: Transmit) -> None:
        super()._transmit(now, replace(output, data=output.data[:-1]))


class SaysNothingOfLoss(Driver):
    def _transmit(self, now: int, output: Transmit) -> None:
        self.end.send(now, self._peers[output.link], output.data)


class MixesTicketsUp(Driver):
    def _transmit(self, now: int, output: Transmit) -> None:
        super()._transmit(now, replace(output, ticket=0))


class KeepsItsFirstClock(Driver):
    def _clock(self, at: Moment) -> None:
        pass


class HandsNothingOver(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        if not isinstance(output, Deliver):
            super()._on_output(now, output)


class HandsOverTwice(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, Deliver):
            self._application.message(output)
        super()._on_output(now, output)


class TakesNothing(Driver):
    def _on_output(self, now: int, output: Output) -> None:
        if isinstance(output, Deliver):
            self._application.message(output)
        else:
            super()._on_output(now, output)


class AnswersBeforeItWrites(Driver):
    def _write(self, now: int) -> None:
        asked, self._unwritten = self._unwritten, []
        for it in asked:
            if isinstance(it, Persist):
                self._feed(now, lambda node, it=it: node.records.persisted(it.kind, it.key, it.version, True))  # type: ignore[misc]
        super()._write(now)


class WritesInSilence(Driver):
    def _write(self, now: int) -> None:
        self._unwritten = []
        super()._write(now)


class AcceptsBeforeItWrites(Driver):
    def _settle(self, now: int) -> None:
        self._accepted()
        super()._settle(now)


BAD: tuple[tuple[int, type[Driver]], ...] = (
    (11, CountsLinksAnew),
    (11, StumblesInTime),
    (12, TakesFirst),
    (12, TakesTwice),
    (13, BelievesAnAddress),
    (16, HasOneSeed),
    (16, BeginsWithoutRecords),
    (16, ForgetsRecords),
    (18, WritesTheLastFirst),
    (18, RemovesOnlyOnce),
    (20, PutsOff),
    (21, FeedsNoTick),
    (21, AsksForADeadlineOnce),
    (23, HearsTheDead),
    (24, DialsInSilence),
    (24, ForgetsWhomItDialled),
    (25, CutsBytesOff),
    (25, SaysNothingOfLoss),
    (25, MixesTicketsUp),
    (26, KeepsItsFirstClock),
    (27, HandsNothingOver),
    (27, HandsOverTwice),
    (27, TakesNothing),
    (28, AnswersBeforeItWrites),
    (28, WritesInSilence),
    (30, AcceptsBeforeItWrites),
)
