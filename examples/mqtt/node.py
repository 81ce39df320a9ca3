"""One connection to the node's local API."""

import json
import select
import socket
from pathlib import Path
from typing import Any

from notices import complain

PATIENCE_S = 10


class NodeLost(Exception):
    """The connection is of no more use."""


class NodeRefuses(Exception):
    """The node has answered with an error."""


class Node:
    def __init__(self, data: Path) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.unread = b""
        try:
            self.socket.connect(str(data / "control"))
        except OSError as why:
            self.close()
            raise NodeLost(f"no node answers in {data}: {why}") from why

    def close(self) -> None:
        self.socket.close()

    def write(self, **request: Any) -> None:
        try:
            self.socket.sendall(json.dumps(request).encode() + b"\n")
        except OSError as why:
            raise NodeLost(f"the node has stopped: {why}") from why

    def has_line(self, wait_s: float = 0) -> bool:
        while b"\n" not in self.unread:
            readable, _, _ = select.select([self.socket], [], [], wait_s)
            if not readable:
                return False
            try:
                received = self.socket.recv(65_536)
            except OSError as why:
                raise NodeLost(f"the node has stopped: {why}") from why
            if not received:
                raise NodeLost("the node has stopped")
            self.unread += received
        return True

    def read(self) -> Any:
        # Hanging up would leave open whether the node has taken a command.
        while not self.has_line(PATIENCE_S):
            complain("the node runs but does not answer; is its disk full?")
        line, _, self.unread = self.unread.partition(b"\n")
        answer = json.loads(line)
        if isinstance(answer, dict) and "error" in answer:
            raise NodeRefuses(answer["error"])
        return answer

    def ask(self, **request: Any) -> Any:
        self.write(**request)
        return self.read()
