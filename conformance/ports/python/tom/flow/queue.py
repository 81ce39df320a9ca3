"""The unsettled messages to one recipient (chapter "Shares and flow control": The window, Waits)."""

from __future__ import annotations

from ..message import Message, Waits
from .windows import LiveWindow, Window

BUSY = 8
WITHOUT_SESSION = 16  # FLW-8
AHEAD = 512  # FLW-7
AHEAD_OF_SMALL = 64
SMALL_SESSION = 128
MANY_COPIES = 10
PER_BLOCK = 80  # FLW-12


def waits(message: Message) -> bool:
    return message.waits in (Waits.WINDOW, Waits.RETRY)


def flies(message: Message) -> bool:
    return message.flight.admitted and not message.flight.aside


class Queue:
    def __init__(self, is_live: bool) -> None:
        self.is_live = is_live
        self.messages: list[Message] = []
        self.window = LiveWindow() if is_live else Window()
        self.proven_at: int | None = None
        self.per_block: float = PER_BLOCK
        self.refused = False  # NACK FULL has come, and neither a proof nor a return notice since

    def flying(self) -> list[Message]:
        return [it for it in self.messages if flies(it)]

    def in_flight(self) -> int:
        return sum(it.blocks for it in self.flying())

    def has_waiting(self) -> bool:
        return any(map(waits, self.messages))

    def is_busy(self) -> bool:
        return len(self.messages) > (1 if self.is_live else BUSY) or self.has_waiting()

    def is_limited(self) -> bool:
        """FLW-9, PRT-11."""
        return 2 * self.in_flight() >= self.window.size if self.is_live else self.has_waiting()

    def before(self, message: Message) -> list[Message]:
        """All, for one that is being accepted."""
        return self.messages[: self.messages.index(message)] if message in self.messages else self.messages

    def has_room(self, message: Message, has_session: bool) -> bool:
        """FLW-7, FLW-8."""
        earlier = self.before(message)
        if any(map(waits, earlier)) or self._is_too_far(earlier):
            return False
        count = len(self.flying())
        if self.refused and count:
            return False  # else each NACK would make room for the copy that it refuses
        if not has_session and count >= WITHOUT_SESSION:
            return False
        if self.is_live and not message.sends:
            return True  # PRT-11
        return count < 2 or self.in_flight() < self.window.size

    @staticmethod
    def _is_too_far(earlier: list[Message]) -> bool:
        if not earlier or earlier[0].sends >= MANY_COPIES:
            return False
        oldest = earlier[0]
        places = earlier[-1].flight.place + 1 - oldest.flight.place
        session = None if oldest.now is None else oldest.now.session
        if session is not None and session.traits.window == SMALL_SESSION:
            return places >= AHEAD_OF_SMALL
        return flies(oldest) and places >= AHEAD

    def long_blocks(self) -> int:
        return sum(it.blocks for it in self.messages if it.is_long and flies(it))

    def transfer_time(self, message: Message) -> int:
        """FLW-12."""
        if message.is_long:
            return int(self.per_block * max(self.long_blocks(), message.blocks))
        return 0 if message.flight.overtaken else int(self.per_block * message.flight.long_blocks)

    def sample_transfer(self, message: Message, trip: int) -> None:
        sample = 3 * trip / max(message.flight.long_blocks, message.blocks)
        self.per_block = max(sample, (3 * self.per_block + sample) / 4)
