"""What was observed in one run. A text occurs once for each sender, so the two name a message."""

from dataclasses import dataclass, field
from typing import NamedTuple

PROVEN = ("delivered", "read")
FINAL = (*PROVEN, "expired")


class Message(NamedTuple):
    sender: str
    text: str

    def __str__(self) -> str:
        return f"{self.sender}'s {self.text[:24].rstrip('.')!r}"


@dataclass(frozen=True)
class Handled:
    """A program has finished with a message."""

    message: Message
    # As many digits as the reader shows, which may be none.
    id: str = ""
    is_late: bool = False


@dataclass
class History:
    # All that was given to a sender's node, in that order. The node may have died before it answered.
    written: list[Message] = field(default_factory=list)
    # The id of each message that its node has accepted.
    accepted: dict[Message, str] = field(default_factory=dict)
    # The final state that the sender has read, or None if its node knew the message no more.
    outcomes: dict[Message, str | None] = field(default_factory=dict)
    handled: list[Handled] = field(default_factory=list)
    # What the run was waiting for when it ran out of patience.
    stall: str | None = None
    # Whether the recipient's node said at that time that nothing is unread.
    is_inbox_empty: bool = False
    # What has ended the run otherwise, such as a node that died by itself.
    breakdown: str | None = None
