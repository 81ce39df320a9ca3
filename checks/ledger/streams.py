"""Lines that are read and written without waiting, so that one thread can watch a whole run."""

import json
import os
import socket
from contextlib import suppress
from pathlib import Path
from typing import Any

CHUNK_BYTES = 1 << 20


class Lines:
    """Reads from a descriptor that does not block. A line that its writer has not finished is never returned."""

    def __init__(self, descriptor: int) -> None:
        self.descriptor = descriptor
        self._rest = b""

    def read(self) -> list[str]:
        chunks = [self._rest]
        with suppress(BlockingIOError, ConnectionResetError):
            while chunk := os.read(self.descriptor, CHUNK_BYTES):
                chunks.append(chunk)
        *lines, self._rest = b"".join(chunks).split(b"\n")
        return [line.decode(errors="replace") for line in lines]


class Output(Lines):
    """A new file or named pipe for a program's output. What is written there outlasts the program."""

    def __init__(self, path: Path, is_pipe: bool = False) -> None:
        path.unlink(missing_ok=True)
        if is_pipe:
            os.mkfifo(path)
        else:
            path.touch()
        super().__init__(os.open(path, os.O_RDONLY | os.O_NONBLOCK))
        self.path = path
        self.is_pipe = is_pipe

    def close(self) -> None:
        os.close(self.descriptor)


class Connection:
    """A connection to the local API."""

    def __init__(self, folder: Path) -> None:
        self._socket = socket.socket(socket.AF_UNIX)
        self._socket.connect(str(folder / "control"))
        self._socket.setblocking(False)
        self._lines = Lines(self._socket.fileno())
        self._unsent = bytearray()

    def write(self, **request: object) -> None:
        self._unsent += json.dumps(request).encode() + b"\n"

    def exchange(self) -> list[Any]:
        """Sends what the node takes, and returns the answers that have come."""
        with suppress(BlockingIOError, ConnectionError):
            while self._unsent:
                del self._unsent[: self._socket.send(self._unsent)]
        return [json.loads(line) for line in self._lines.read()]

    def close(self) -> None:
        self._socket.close()
