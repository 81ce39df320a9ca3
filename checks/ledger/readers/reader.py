"""What a run can ask of a reader, and the part that all adapters share."""

import json
import math
import signal
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from checks.process import Process

from ..history import Handled, Message
from ..node import Node, stop
from ..plan import FRIEND, STRANGER, Fault
from ..streams import Output

ROOT = Path(__file__).resolve().parents[3]
PROGRAMS = ROOT / "checks/ledger/programs"
RESTART_S = 0.5


@dataclass(frozen=True)
class Setting:
    # The recipient's. A reader with a node of its own takes only its folder, its place and the invite.
    node: Node
    friend: Node
    faults: set[Fault]
    port: str | None
    spare_tcp_port: int
    cleanup: ExitStack


class Reader(ABC):
    """A program that is started again whenever it ends, as by a service manager."""

    has_own_node = False
    # Those of the faults raise, window and port that apply to it.
    also: tuple[Fault, ...] = ()
    # Those of the others that do not.
    exempt: tuple[Fault, ...] = ()
    # Whose messages it is meant to handle. It has to leave all others in the node.
    takes = frozenset({FRIEND, STRANGER})
    max_messages = math.inf

    def __init__(self, setting: Setting) -> None:
        self.setting = setting
        self.node = setting.node
        self.folder = setting.node.folder.parent
        # That of its own node, once it has printed it.
        self.address = ""
        self._process: Process | None = None
        self._output: Output | None = None
        self._command: list[str] = []
        self._started_at = 0.0
        self._handled: list[Handled] = []

    @classmethod
    def faults(cls) -> set[Fault]:
        special = {Fault.RAISE, Fault.WINDOW, Fault.PORT}
        # To kill a reader with a node in it is to kill a node.
        exempt = {*cls.exempt, Fault.KILL_READER} if cls.has_own_node else set(cls.exempt)
        return (set(Fault) - special - exempt) | set(cls.also)

    @abstractmethod
    def command(self) -> list[str]:
        """The words that start it."""

    def idle_command(self) -> list[str]:
        """The words that run its own node while nothing is read. Without any, a backlog waits elsewhere."""
        return []

    def port_option(self) -> list[str]:
        return ["--port", self.setting.port] if self.setting.port else []

    def prints_into_pipe(self) -> bool:
        return False

    def parse(self, line: str) -> Handled | None:
        """Reads a line of its output. Most print each message as `tom --json listen` does."""
        fields = json.loads(line)
        self.address = fields.get("address", self.address)
        if "from" not in fields or "text" not in fields:
            return None
        return Handled(Message(fields["from"], fields["text"]), fields["id"], bool(fields.get("late")))

    def start(self) -> None:
        self._spawn(self.command())

    def start_idle(self) -> None:
        if command := self.idle_command():
            self._spawn(command)

    def stop(self, is_sudden: bool = True) -> None:
        if not (self._process and self._output):
            return
        stop(self._process, is_sudden)
        self._read_output()
        self._output.close()
        self._process = self._output = None

    def keep_running(self) -> None:
        if self._process and not self._process.is_running and time.monotonic() > self._started_at + RESTART_S:
            self.stop()
            self._spawn(self._command)

    @contextmanager
    def paused(self) -> Iterator[None]:
        assert self._process
        self._process.popen.send_signal(signal.SIGSTOP)
        yield
        self._process.popen.send_signal(signal.SIGCONT)

    def pipes(self) -> list[int]:
        """Where the program waits until its output is read."""
        is_waiting = self._process and self._process.is_running
        return [self._output.descriptor] if is_waiting and self._output and self._output.is_pipe else []

    def poll(self) -> list[Handled]:
        """What it has handled since the last call. Each sender is still an address."""
        self._read_output()
        handled, self._handled = self._handled, []
        return handled

    def _spawn(self, command: list[str]) -> None:
        self._command = command
        self._output = Output(self.folder / "output", self.prints_into_pipe())
        self._process = Process(*command, log=self._output.path, errors=self.folder / "reader.log", cwd=self.folder)
        self._started_at = time.monotonic()

    def _read_output(self) -> None:
        if self._output:
            self._handled += filter(None, map(self.parse, self._output.read()))
