"""A serial line between two pseudo-terminals."""

import os
import random
import select
import threading
import time
import tty
from contextlib import suppress
from pathlib import Path

BAUD = 9_600
BYTES_PER_S = BAUD // 10
# As deep as the buffers of a socket or a modem, so that a sender gets no backpressure.
QUEUE = 100_000
TICK_S = 0.01


class Direction:
    """Carries bytes from one terminal to the other, at the line's speed."""

    def __init__(self, source: int, sink: int, error_rate: float, seed: int) -> None:
        self._source = source
        self._sink = sink
        self._error_rate = error_rate
        self._random = random.Random(seed)
        self._queue = bytearray()
        # When the last byte that has left the queue was through.
        self._sent_until = 0.0
        self._next_error = self._good_bits()
        self.carried = 0

    def _good_bits(self) -> float:
        return self._random.expovariate(self._error_rate) if self._error_rate else float("inf")

    def work(self, now: float) -> None:
        if self._queue:
            self._deliver(now)
        else:
            self._sent_until = now
        if len(self._queue) < QUEUE:
            with suppress(BlockingIOError):
                self._queue += os.read(self._source, QUEUE - len(self._queue))

    def _deliver(self, now: float) -> None:
        due = self._queue[: int((now - self._sent_until) * BYTES_PER_S)]
        del self._queue[: len(due)]
        self._sent_until += len(due) / BYTES_PER_S
        while self._next_error < 8 * (self.carried + len(due)):
            at, bit = divmod(int(self._next_error), 8)
            due[at - self.carried] ^= 1 << bit
            self._next_error += 1 + self._good_bits()
        self.carried += len(due)
        # A receiver that does not read loses bytes, as behind a UART.
        with suppress(BlockingIOError):
            os.write(self._sink, due)

    def is_idle(self) -> bool:
        return not self._queue


class Line:
    """`ends` are the paths of its two devices. `error_rate` is the share of the bits that it flips."""

    def __init__(self, folder: Path, error_rate: float = 0) -> None:
        self.ends = (folder / "ttyA", folder / "ttyB")
        self._error_rate = error_rate
        self.plug()

    def plug(self) -> None:
        terminals = [os.openpty() for _ in self.ends]
        for end, (master, slave) in zip(self.ends, terminals, strict=True):
            tty.setraw(slave)
            os.set_blocking(master, False)
            end.symlink_to(os.ttyname(slave))
        # The slaves stay open, since a master without one only reports errors.
        self._files = [file for terminal in terminals for file in terminal]
        a, b = (master for master, _ in terminals)
        self._directions = (Direction(a, b, self._error_rate, 1), Direction(b, a, self._error_rate, 2))
        self._unplugged = threading.Event()
        self._thread = threading.Thread(target=self._run, args=([a, b],), daemon=True)
        self._thread.start()

    def unplug(self) -> None:
        self._unplugged.set()
        self._thread.join()
        for end in self.ends:
            end.unlink()
        for file in self._files:
            os.close(file)

    def _run(self, masters: list[int]) -> None:
        while not self._unplugged.is_set():
            if all(direction.is_idle() for direction in self._directions):
                select.select(masters, [], [], 0.2)
            else:
                time.sleep(TICK_S)
            for direction in self._directions:
                direction.work(time.monotonic())

    def carried(self) -> int:
        """The bytes of both directions since it was plugged in."""
        return sum(direction.carried for direction in self._directions)

    def settle(self) -> int:
        """The same, once nothing has crossed for a second."""
        for _ in range(120):
            before = self.carried()
            time.sleep(1)
            if self.carried() == before:
                return before
        raise AssertionError("the line never rests")
