"""Sends the long datagrams of one link in rounds (NLK-46, NLK-47, NLK-49). The times are those of the chapter's table."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field

from ...link import MAX_FRAME
from .wire import FRAGMENT_HEAD, MOST_FRAGMENTS, Fragment, Missing

UNFINISHED = 2  # NLK-47
WAITING = 16  # datagrams behind those; the node retries what is refused
FIRST_TIMEOUT, SHORTEST_TIMEOUT, LONGEST_TIMEOUT = 500, 100, 4_000
TIMEOUTS = 8
ROUNDS = 64
SMALLEST_BURST = 4
IDS = 1 << 16


@dataclass
class Unfinished:
    id: int
    parts: list[bytes]  # all of them to the end: a receiver may drop what it had (NLK-47)
    round: int = 0
    asks: int = 0  # the index of the round's last fragment
    sent: list[int] = field(default_factory=list)  # the indices of the round
    began: int = 0  # the round
    timeout: int = 0
    due: int = 0
    timeouts: int = 0  # in a row

    def fragment(self, index: int) -> bytes:
        return Fragment(self.id, self.round, index, len(self.parts), self.parts[index], index == self.asks).encode()


class Sender:
    """`packet` is the longest datagram that one packet holds. `put` sends such a datagram."""

    def __init__(self, packet: int, put: Callable[[bytes], None]) -> None:
        self._size = packet - FRAGMENT_HEAD
        self._put = put
        self._next_id = 0
        self._burst = MOST_FRAGMENTS
        self._timeout = FIRST_TIMEOUT
        self._unfinished: dict[int, Unfinished] = {}
        self._waiting: deque[bytes] = deque()

    @property
    def full(self) -> bool:
        return len(self._unfinished) >= UNFINISHED

    @property
    def held(self) -> int:
        return len(self._unfinished) + len(self._waiting)

    def send(self, now: int, datagram: bytes) -> bool:
        """False if it is too long, or too many wait."""
        if len(datagram) > min(MAX_FRAME, MOST_FRAGMENTS * self._size) or len(self._waiting) >= WAITING:
            return False
        self._waiting.append(datagram)
        self._start_waiting(now)
        return True

    def on_missing(self, now: int, missing: Missing) -> None:
        it = self._unfinished.get(missing.id)
        if it is None:
            return
        named = [index for index in range(len(it.parts)) if missing.bitmap >> index & 1]
        if missing.bitmap and (missing.round != it.round or not named):
            return
        if missing.round == it.round:
            self._timeout = min(max(2 * (now - it.began), SHORTEST_TIMEOUT), LONGEST_TIMEOUT)
            self._adapt_burst(len(it.sent), len(set(named) & set(it.sent)))
        if named and it.round + 1 < ROUNDS:
            it.round += 1
            self._send_round(now, it, named)
        else:
            self._finish(now, it)

    def _adapt_burst(self, sent: int, lost: int) -> None:
        if lost > 2 and 4 * lost > sent:
            self._burst = max(sent - lost, SMALLEST_BURST)
        elif sent >= self._burst:
            self._burst = min(self._burst + 1 + self._burst // 16, MOST_FRAGMENTS)

    def deadline(self) -> int | None:
        return min((it.due for it in self._unfinished.values()), default=None)

    def run(self, now: int) -> None:
        for it in [it for it in self._unfinished.values() if it.due <= now]:
            it.timeouts += 1
            if it.timeouts >= TIMEOUTS:
                self._finish(now, it)
            else:
                it.timeout = min(2 * it.timeout, LONGEST_TIMEOUT)
                it.due = now + it.timeout
                self._put(it.fragment(it.asks))

    def _finish(self, now: int, it: Unfinished) -> None:
        del self._unfinished[it.id]
        self._start_waiting(now)

    def _start_waiting(self, now: int) -> None:
        while self._waiting and not self.full:
            datagram = self._waiting.popleft()
            it = Unfinished(self._next_id, [datagram[at : at + self._size] for at in range(0, len(datagram), self._size)])
            self._unfinished[it.id], self._next_id = it, (it.id + 1) % IDS
            self._send_round(now, it, list(range(len(it.parts))))

    def _send_round(self, now: int, it: Unfinished, indices: list[int]) -> None:
        it.sent = indices[: self._burst]
        it.asks, it.began, it.timeouts = it.sent[-1], now, 0
        it.timeout, it.due = self._timeout, now + self._timeout
        for index in it.sent:
            self._put(it.fragment(index))
