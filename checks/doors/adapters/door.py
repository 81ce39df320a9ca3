"""What every door can be told to do."""

import json
import os
import socket
import subprocess
from abc import ABC, abstractmethod
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from ..verdicts import PATIENCE_MS, PATIENCE_S, Coded, Failure, Json

# The address that a column's network namespace has.
HOST = "192.168.77.1"


def program(name: str) -> str:
    """A path that `.ci/steps/doors` has put into the environment."""
    return os.environ[f"DOOR_{name}"]


def checked(answer: Json) -> Json:
    """Raises an error or a failed call. The code of a transfer or a post is only its state."""
    if isinstance(answer, dict) and answer.get("code") and answer.keys().isdisjoint({"state", "proofs"}):
        raise Coded(answer)
    return answer


class Lines:
    """A socket with a value of JSON in each line."""

    def __init__(self, connected: socket.socket) -> None:
        # Longer than the node's own limit, whose error says more.
        connected.settimeout(PATIENCE_S + 30)
        self._socket = connected
        self._reader = connected.makefile("rb")

    def write(self, do: str, **fields: Json) -> None:
        self._socket.sendall(json.dumps({"do": do, **fields}, separators=(",", ":")).encode() + b"\n")

    def read(self) -> Json:
        if not (line := self._reader.readline()):
            raise Failure("the door has hung up")
        return checked(json.loads(line))

    def ask(self, do: str, **fields: Json) -> Json:
        self.write(do, **fields)
        return self.read()

    def close(self) -> None:
        self._reader.close()
        self._socket.close()


@dataclass
class Door(ABC):
    """A node in a folder, and one way to use it. A method raises `Coded` if the door reports an error."""

    folder: Path
    log: Path
    cleanup: ExitStack
    listen: str = ""
    secret_hex: str = ""
    proof_wait_ms: int = PATIENCE_MS

    @abstractmethod
    def start(self) -> None:
        """Returns once the node runs."""

    @abstractmethod
    def stop(self) -> None:
        """Stops the node cleanly. Later orders still go to the door."""

    @abstractmethod
    def ask(self, do: str, **fields: Json) -> Json:
        """Carries out a request of the engine, with the door's own method if it has one."""

    @abstractmethod
    def send(self, to: str, text: str) -> bool:
        """Whether the message was proven. A door that has a code for a missing proof raises that."""

    @abstractmethod
    def take(self) -> str:
        """Handles the next message, and returns its text."""

    @abstractmethod
    def send_for_id(self, to: str, text: str) -> str:
        """Sends a message, and returns its id as the door's own call gives it, in hexadecimal."""

    @abstractmethod
    def take_id(self) -> str:
        """Handles the next message, and returns its id in hexadecimal."""

    @abstractmethod
    def fail(self) -> None:
        """Gives the next message to a handler that fails."""

    def fail_in_loop(self) -> None:
        """The same within the door's plain loop over messages, if that is another way of reading."""
        self.fail()

    def take_and_stop(self) -> str:
        """Stops as early as the door allows: during the job if it waits for handlers, and else right after it."""
        text = self.take()
        self.stop()
        return text

    def call(self, to: str, service: str, **fields: Json) -> Json:
        return self.ask("call", **{"to": [to], "service": service, "hex": "", "deadline_ms": PATIENCE_MS, **fields})

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    @cached_property
    def address(self) -> str:
        return str(self.ask("status")["address"])

    @cached_property
    def invite(self) -> str:
        """The first invite, also after a restart."""
        return str(self.ask("invite")["invite"])

    def _spawn(self, words: list[str]) -> tuple[subprocess.Popen[bytes], Lines]:
        ours, theirs = socket.socketpair()
        with theirs, self.log.open("ab") as log:
            process = subprocess.Popen(words, stdin=theirs.fileno(), stdout=theirs.fileno(), stderr=log)
        lines = Lines(ours)
        self.cleanup.callback(lines.close)
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)
        return process, lines

    def _spawn_node(self, words: list[str]) -> None:
        self.process, self._lines = self._spawn(words)
