"""ToM, The Open Messaging: encrypted peer-to-peer messages with proof of delivery.

`Client` is a complete node for asyncio, and `attach` uses one that runs already. `tom_protocol.blocking` has both for
scripts. `tom_protocol.engine` is the protocol without I/O. `tom_protocol.api` has the types of requests, their answers
and events.
"""

from ._carriers import Attachment
from ._client import Client, Sending, attach
from ._errors import ClosedError, CodedError, RefusedError, StartError, TomError, UnknownOutcomeError, UnprovenError
from ._files import Transfer
from ._groups import Group, Member, Post
from ._services import Incoming, Service
from ._streams import StreamWriter
from ._topics import Publication, Topic
from ._types import (
    Broadcast,
    Carrier,
    Event,
    Message,
    Neighbour,
    Notice,
    Priority,
    Role,
    Score,
    State,
    StateChanged,
    Status,
    Unsettled,
)
from .api import Code

__all__ = [
    "Attachment",
    "Broadcast",
    "Carrier",
    "Client",
    "ClosedError",
    "Code",
    "CodedError",
    "Event",
    "Group",
    "Incoming",
    "Member",
    "Message",
    "Neighbour",
    "Notice",
    "Post",
    "Priority",
    "Publication",
    "RefusedError",
    "Role",
    "Score",
    "Sending",
    "Service",
    "StartError",
    "State",
    "StateChanged",
    "Status",
    "StreamWriter",
    "TomError",
    "Topic",
    "Transfer",
    "UnknownOutcomeError",
    "UnprovenError",
    "Unsettled",
    "attach",
]
