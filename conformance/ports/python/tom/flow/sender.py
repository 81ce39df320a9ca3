"""Which messages are in flight, and when they are repeated (chapter "Shares and flow control": The window, Waits)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..conventions import earliest
from ..message import PASSED, SENT, Message, Waits
from ..outputs import NotKept
from .handshakes import Handshakes
from .pauses import Pauses
from .queue import MANY_COPIES, PER_BLOCK, Queue, waits
from .shares import Shares
from .windows import FIRST

if TYPE_CHECKING:
    from ..node import Node

IDLE = 5_000  # FLW-7, FLW-15, FLW-28
STUCK = 10_000  # FLW-16, FLW-28
QUIET = 700  # FLW-11
OVERTAKES = 64  # FLW-13
MARGIN = 10
NOT_KEPT = 8_000  # FLW-27


class Flow:
    def __init__(self, node: Node) -> None:
        self._node = node
        self.shares = Shares(node)
        self.handshakes = Handshakes(node)
        self.pauses = Pauses(node)
        self._queues: dict[tuple[bytes, bool], Queue] = {}  # by recipient, and whether live
        self._delay = 0
        self._delay_at = 0

    def queue(self, pk: bytes, is_live: bool) -> Queue:
        queue = self._queues.get((pk, is_live))
        if queue is None or self._is_spent(queue):
            queue = self._queues[pk, is_live] = Queue(is_live)
        return queue

    def _of(self, message: Message) -> Queue:
        return self.queue(message.to, message.is_live)

    def _is_spent(self, queue: Queue) -> bool:
        if queue.messages:
            return False
        is_crowded = len(self._queues) > self._node.config.room("outbox")
        return is_crowded or queue.proven_at is None or self._node.now - queue.proven_at > IDLE

    def _usual_delay(self) -> int:
        return self._delay if self._node.now - self._delay_at < IDLE else 0

    def _went_slowly(self, message: Message) -> bool:
        link = None if message.last_link is None else self._node.links.get(message.last_link)
        return link is not None and bool(link.speed)

    # Coming and going

    def admits(self, message: Message) -> bool:
        if not message.flight.admitted:
            has_session = self._node.outbox.sealer.carrier(message) is not None
            message.flight.admitted = self._of(message).has_room(message, has_session)
        return message.flight.admitted

    def add(self, message: Message) -> None:
        now = self._node.now
        queue = self._of(message)
        if queue.messages:
            message.flight.place = queue.messages[-1].flight.place + 1
        queue.messages.append(message)
        if message.visible:
            message.flight.report_at = now + NOT_KEPT
        oldest = queue.messages[0]
        if waits(message) and oldest.sends and now - oldest.left_at > STUCK and self._patient_until(queue, oldest) <= now:
            self._node.outbox.schedule.hasten(oldest)  # FLW-16

    def remove(self, message: Message) -> None:
        self._of(message).messages.remove(message)

    def left(self, message: Message) -> None:
        flight = message.flight
        flight.overtaken = False
        flight.nacked = False
        flight.long_blocks = self._of(message).long_blocks()
        if flight.quick_wait and message.sends < MANY_COPIES and not self._went_slowly(message):  # FLW-13
            message.due = self._node.now + flight.quick_wait * (2 if message.sends >= 5 else 1)
            message.hastened = True
            flight.overtaken = True

    # Answers

    def proven(self, message: Message) -> None:
        now = self._node.now
        queue = self._of(message)
        queue.proven_at = now
        queue.refused = False
        trip = now - message.left_at
        is_first = message.sends == 1
        if not queue.is_busy():
            usual = self._usual_delay()
            self._delay = usual + (min(trip, STUCK) - usual) // 8  # FLW-28
            self._delay_at = now
        elif is_first:
            self._overtake(queue, message, trip)
        if self._went_slowly(message):
            return
        is_measured = is_first and not message.flight.behind_gap
        if is_measured:
            queue.window.measure(trip, not message.is_long)
        if is_measured and message.is_long:
            queue.sample_transfer(message, trip)
        queue.window.proven(message.blocks, trip if is_measured else None, queue.is_limited())

    def _overtake(self, queue: Queue, proven: Message, trip: int) -> None:
        """FLW-13."""
        wait = 2 * trip + MARGIN
        for it in queue.before(proven)[-OVERTAKES:]:
            if not it.is_out or it.left_at > proven.left_at or (it.is_long and self._recipient_took(it)):
                continue
            self._repeat_after(it, wait << min(it.sends - 1, 6))
            if not it.is_long:
                it.flight.quick_wait = min(wait, queue.window.target)

    @staticmethod
    def _repeat_after(message: Message, wait: int) -> None:
        message.flight.overtaken = True
        message.due = earliest([message.due, message.left_at + wait])

    def _recipient_took(self, message: Message) -> bool:
        link = self._node.routes.direct_link(message.to)
        if link is None or message.now is None or link.number != message.last_link:
            return False
        copy = message.now.copies.get(link.number)
        return copy is not None and copy.taken

    def on_full(self, message: Message) -> None:
        """FLW-10."""
        queue = self._of(message)
        message.flight.quick_wait = 0
        if message.is_for_named_port:
            message.flight.aside = True  # an unread port holds up no other (PRT-9)
        elif queue.is_busy() and message.is_out:
            message.flight.aside = False
            queue.refused = True
            queue.window.lost(message.blocks, queue.in_flight(), is_mild=False)
            if len(queue.flying()) > 1:
                message.hastened = True
                self._park(message)

    def on_return(self, pk: bytes) -> None:
        """FLW-5, PAC-9."""
        queue = self.queue(pk, is_live=False)
        starts_over = pk in self.pauses.slowed_by() and queue.is_busy()
        self.pauses.end(pk)
        queue.refused = False
        queue.window.size = max(queue.window.size, FIRST)
        for message in [it for it in queue.messages if it.is_out]:
            if not (message.flight.nacked or starts_over):
                self._node.outbox.schedule.hasten(message)
                continue
            message.hastened = True
            self._park(message)

    def on_gap(self, pk: bytes, id_: bytes, missing: int) -> None:
        """ORD-8."""
        queue = self.queue(pk, is_live=False)
        named = next((it for it in queue.messages if it.id[:8] == id_), None)
        if named is None or not missing:
            return
        earlier = queue.before(named)
        for it in queue.messages[len(earlier) :]:
            it.flight.behind_gap |= bool(it.sends)
        for it in [it for it in earlier if it.port == named.port][-missing:]:
            if it.is_out and not it.is_long:
                self._repeat_after(it, (queue.window.base or 0) + MARGIN)

    # A wait ends

    def _patient_until(self, queue: Queue, message: Message) -> int:
        transfer = queue.transfer_time(message)
        times = [message.left_at + transfer]  # FLW-12
        if not message.flight.overtaken:
            times.append(message.left_at + 3 * self._usual_delay())  # FLW-28
            if queue.is_busy():
                times.append(max(queue.proven_at or 0, message.left_at) + max(QUIET, transfer))  # FLW-11
        return max(times)

    def defers(self, message: Message) -> bool:
        """Whether the retry that is due has to wait."""
        queue, flight = self._of(message), message.flight
        if not message.begun:
            return False
        if not (message.hastened or flight.nacked):
            until = self._patient_until(queue, message)
            if until > self._node.now:
                message.due = until
                return True
            if message.is_long:
                queue.per_block = PER_BLOCK
        flight.aside |= self._is_set_aside(message)
        if flight.aside or message.is_for_named_port:
            return False
        is_mild = flight.overtaken and not message.is_long
        if queue.is_limited():
            queue.window.lost(message.blocks, queue.in_flight(), is_mild)
        if is_mild or not queue.is_busy() or (flight.nacked and len(queue.flying()) == 1):
            return False
        self._park(message)
        return True

    def _is_set_aside(self, message: Message) -> bool:
        """FLW-14, PRT-10."""
        if message.is_for_named_port and message.sends >= 2:
            return True
        if message.flight.nacked:
            return False
        return self._recipient_took(message) or (message.state == PASSED and not message.flight.overtaken)

    @staticmethod
    def _park(message: Message) -> None:
        message.waits = Waits.RETRY
        message.due = None
        message.flight.admitted = False

    def custody_from(self, message: Message) -> int:
        """FLW-15, FLW-28, PAC-8."""
        if self._node.flow_of(message) is None:  # a read receipt is in no queue
            return self.pauses.custody_from(message.to)
        queue = self._of(message)
        oldest = queue.messages[0]
        delayed = min(oldest.since + 10 * self._usual_delay(), self._delay_at + IDLE)
        times = [delayed, self.pauses.custody_from(message.to)]
        if queue.proven_at is not None and queue.is_busy():
            times.append(queue.proven_at + IDLE)
        if oldest.sends == 1 and oldest.state == SENT:
            times.append(oldest.left_at + queue.transfer_time(oldest))
        return max(times)

    # Time

    def deadline(self) -> int | None:
        return earliest(it.flight.report_at for it in self._node.outbox.messages.values())

    def run(self) -> None:
        for name, queue in list(self._queues.items()):
            if self._is_spent(queue):
                del self._queues[name]
            self._release(queue)
        for message in self._node.outbox.messages.values():
            if message.flight.report_at is not None and message.flight.report_at <= self._node.now:
                message.flight.report_at = None
                if not message.holders:
                    self._node.emit(NotKept(message.id))  # FLW-27

    def _release(self, queue: Queue) -> None:
        """The oldest that waits goes next (FLW-7)."""
        for message in filter(waits, list(queue.messages)):
            if not self.admits(message):
                return
            if message.waits is Waits.WINDOW:
                self._node.outbox.seal_again(message)
            else:
                message.waits = Waits.NOTHING
                self._node.outbox.schedule.retry(message)
