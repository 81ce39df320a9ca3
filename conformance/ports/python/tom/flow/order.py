"""Handing messages over in the order of writing (chapter "Order": Receiving, Gap notices)."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .. import tuning
from ..content import PAD
from ..conventions import earliest
from ..memory import remember
from .notices import GAP
from .numbers import NUMBERS, Numbers, ahead, number_of

if TYPE_CHECKING:
    from ..inbox import Waiting
    from ..node import Node

NEAR = 2**20  # ORD-6
FEW_SKIPS = 2**42
FAR = 2**50
LANES = 2_048
RUNS = 16
GAPS = 16  # ORD-7
NOTICE_LIFE = 5
UNKNOWN = 255


@dataclass
class Held:
    message: Waiting
    since: int
    notice_at: int | None


@dataclass
class Lane:
    """One port of one sender (PRT-9)."""

    lasts: deque[int]  # the last number of each run
    forced: deque[tuple[int, int]] = field(default_factory=lambda: deque(maxlen=RUNS))  # number and expiry
    held: dict[int, Held] = field(default_factory=dict)
    handed_at: int = 0

    def in_order(self) -> list[int]:
        origin = next(iter(self.held), 0) - NUMBERS // 2
        return sorted(self.held, key=lambda number: ahead(number, origin))

    def is_late(self, number: int, expiry: int) -> bool:
        """ORD-6."""
        if any(0 < ahead(last, number) < NEAR for last in self.lasts):
            return True
        return any(0 < ahead(other, number) < FEW_SKIPS and its >= expiry - 1 for other, its in self.forced)

    def patient_until(self) -> int:
        oldest = next(iter(self.held.values()))
        return max(oldest.since, self.handed_at) + tuning.GAP_WAIT


class Order:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.numbers = Numbers(node)
        self._lanes: dict[tuple[bytes, str | None], Lane] = {}

    def _lane(self, message: Waiting) -> Lane:
        name = (message.sender, message.port)
        lane = self._lanes.get(name)
        if lane is None:
            confirmed = self._node.inbox.delivered.newest_of(message.sender)  # they outlast a restart
            lane = Lane(deque((number_of(id_) for id_, _ in confirmed), RUNS))
        holding = {other for other, it in self._lanes.items() if it.held}
        remember(self._lanes, name, lane, LANES + len(holding), holding)
        return lane

    def arrive(self, message: Waiting) -> None:
        node = self._node
        lane = self._lane(message)
        number = number_of(message.id)
        if lane.is_late(number, message.expiry):
            node.inbox.hand_over(message, late=True)
        elif not message.follows:
            self._force(lane, [it for it in lane.in_order() if ahead(it, number) > FAR])  # ORD-4
            self._hand_over(lane, message)
        elif ahead(number, 1) in lane.lasts:
            self._hand_over(lane, message)
        else:
            notice_at = None if node.config.durable else node.now + tuning.GAP_NOTICE_DELAY
            lane.held[number] = Held(message, node.now, notice_at)  # ORD-3

    def _hand_over(self, lane: Lane, message: Waiting) -> None:
        """With all that were held back for it."""
        number = number_of(message.id)
        if ahead(number, 1) in lane.lasts:
            lane.lasts.remove(ahead(number, 1))
        self._node.inbox.hand_over(message)
        while behind := lane.held.pop((number + 1) % NUMBERS, None):
            self._node.inbox.hand_over(behind.message)
            number = number_of(behind.message.id)
        lane.lasts.append(number)
        lane.handed_at = self._node.now

    def _force(self, lane: Lane, numbers: list[int]) -> None:
        for number in numbers:
            if held := lane.held.pop(number, None):
                lane.forced.append((number, held.message.expiry))
                self._hand_over(lane, held.message)

    # Gap notices (ORD-7)

    @staticmethod
    def _gaps(lane: Lane) -> list[Held]:
        """The message behind each."""
        return [lane.held[it] for it in lane.in_order() if ahead(it, 1) not in lane.held][:GAPS]

    def _may_notify(self, pk: bytes) -> bool:
        node = self._node
        if any(link.speed for link in node.links.values()):
            return False
        if sum(it.content.type == PAD for it in node.outbox.to_peer(pk)) >= tuning.NOTICE_LIMIT:
            return False
        return node.contacts.is_friend(pk) or 4 * len(node.outbox.messages) < node.config.room("outbox")

    def _notify(self, lane: Lane, held: Held) -> None:
        message = held.message
        held.notice_at = 2 * self._node.now - held.since
        before = number_of(message.id) - 1
        missing = min(UNKNOWN, *(ahead(before, known) for known in (*lane.lasts, *lane.held)))
        if self._may_notify(message.sender):
            self._node.outbox.notice(message.sender, GAP + message.id + bytes([missing]), NOTICE_LIFE)

    # Time

    def _holding(self) -> list[Lane]:
        return [lane for lane in self._lanes.values() if lane.held]

    def deadline(self) -> int | None:
        lanes = self._holding()
        notices = [held.notice_at for lane in lanes for held in self._gaps(lane)]
        return earliest([*notices, *(lane.patient_until() for lane in lanes)])

    def run(self) -> None:
        now = self._node.now
        for lane in self._holding():
            if lane.patient_until() <= now:  # ORD-5
                numbers = lane.in_order()
                last = max(at for at, number in enumerate(numbers) if now - lane.held[number].since >= tuning.GAP_WAIT)
                self._force(lane, numbers[: last + 1])
            for held in self._gaps(lane):
                if held.notice_at is not None and held.notice_at <= now:
                    self._notify(lane, held)
