"""Bounds how long a command has waited at the broker, which MQTT does not tell.

The bridge publishes marks to itself. The broker keeps one queue for the session, so a
command that comes after a mark was published after that mark was sent. This counts
every wait: for a bridge that is down or hangs, for the network, and behind others.
"""

import math
import secrets
import time

from connection import Message
from sensors import Sensors

LEAF = "mark"
MARKS_IN_A_LIFE = 10
SHORTEST_PAUSE_S = 0.5
LONGEST_PAUSE_S = 10
# On Linux, the monotonic clock stops while the machine is suspended.
CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def clock() -> float:
    return time.clock_gettime(CLOCK)


def pause_for(sensors: Sensors) -> float | None:
    """The seconds between marks, or None if no sensor needs them."""
    lives = [it.command_life for it in sensors.values() if it.command_life]
    if not lives:
        return None
    return min(max(min(lives) / MARKS_IN_A_LIFE, SHORTEST_PAUSE_S), LONGEST_PAUSE_S)


class Marks:
    """Those of one connection. A new one may repeat commands from before any mark."""

    def __init__(self, node_address: str, pause_s: float | None) -> None:
        self.topic = f"tom/{node_address}/{LEAF}"
        self.pause_s = pause_s or math.inf
        self.token = secrets.token_hex(8).encode()
        self.due_at = clock() if pause_s else math.inf
        self.is_subscribed = False
        # When the newest mark that has come back was sent.
        self.newest: float | None = None

    def due_in_s(self) -> float:
        return max(self.due_at - clock(), 0)

    def make(self) -> Message:
        now = clock()
        self.due_at = now + self.pause_s
        return Message(self.topic, b"%s %r" % (self.token, now), is_retained=False)

    def take(self, payload: bytes) -> None:
        token, _, number = payload.partition(b" ")
        try:
            sent_at = float(number)
        except ValueError:
            return
        if token == self.token and 0 <= sent_at <= clock():
            self.newest = sent_at
