"""The protocol without I/O: feed an `Engine` packets and time, and carry out what `Engine.poll` returns."""

import json

from . import _native, api
from ._types import (
    Broadcast,
    Carrier,
    Endpoint,
    Forget,
    Message,
    Neighbour,
    Notice,
    Output,
    Packet,
    Reply,
    StateChanged,
    Store,
)

__all__ = [
    "Broadcast",
    "Carrier",
    "Endpoint",
    "Engine",
    "Forget",
    "Message",
    "Neighbour",
    "Notice",
    "Output",
    "Packet",
    "Reply",
    "StateChanged",
    "Store",
]


class Engine(_native.Engine):
    """A node without I/O, on Noise links over UDP or carriers. Use it from one thread at a time.

    `now` is in seconds on a monotonic clock. After each call that takes it, call `poll` until that returns `None`.
    """

    __slots__ = ()

    def call(self, now: float, request: api.Request) -> int:
        """Starts a request. One `Reply` with the returned number follows."""
        return self._call(now, json.dumps(request))
