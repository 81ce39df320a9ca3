"""The commands that read messages without a screen."""

import sys

from ..history import Handled, Message
from ..plan import FRIEND, Fault
from .reader import PROGRAMS, Reader


class Printing(Reader):
    """Into a file a command prints a window of messages at once, and into a pipe one at a time."""

    def prints_into_pipe(self) -> bool:
        return Fault.WINDOW not in self.setting.faults


class Listen(Printing):
    also = (Fault.WINDOW, Fault.PORT)

    def command(self) -> list[str]:
        return self.node.tom("--json", "listen", *self.port_option())


class Chat(Printing):
    also = (Fault.WINDOW,)
    takes = frozenset({FRIEND})

    def command(self) -> list[str]:
        return self.node.tom("--json", "chat", self.setting.friend.address)


class Bot(Reader):
    """A message is handled when the bot's command has had it. That gets no id."""

    also = (Fault.PORT,)
    # It answers each sender 60 times a minute, and a disk takes more than twice that.
    exempt = (Fault.SMALL_DISK,)
    max_messages = 50

    def command(self) -> list[str]:
        is_public = Fault.UNNAMED in self.setting.faults
        whom = ["--anybody"] if is_public else ["--allow", self.setting.friend.address]
        return self.node.tom("bot", *whom, *self.port_option(), "--", "sh", str(PROGRAMS / "bot.sh"))

    def parse(self, line: str) -> Handled | None:
        """The bot's own lines are in the same file."""
        match line.split(" ", 3):
            case ["handled", sender, late, text]:
                return Handled(Message(sender, text), is_late=late == "1")
        return None


class Mcp(Reader):
    also = (Fault.RAISE,)
    # A call takes a quarter of a second, and shows ten messages.
    max_messages = 4_000

    def command(self) -> list[str]:
        # A kill of the client is one of the server too.
        server = ["setpriv", "--pdeathsig", "KILL", *self.node.tom("mcp")]
        return [sys.executable, "-BS", str(PROGRAMS / "mcp_client.py"), *server]
