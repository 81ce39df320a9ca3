"""ToM, The Open Messaging: encrypted peer-to-peer messages with proof of delivery.

`Client` is a complete node for asyncio. `tom_protocol.engine` is the same protocol without I/O.
"""

from ._client import Client, Sending
from ._errors import ClosedError, RefusedError, StartError, TomError, UnprovenError
from ._types import Event, Message, Neighbour, Notice, Priority, Role, Score, State, StateChanged, Status, Unsettled

__all__ = [
    "Client",
    "ClosedError",
    "Event",
    "Message",
    "Neighbour",
    "Notice",
    "Priority",
    "RefusedError",
    "Role",
    "Score",
    "Sending",
    "StartError",
    "State",
    "StateChanged",
    "Status",
    "TomError",
    "UnprovenError",
    "Unsettled",
]
