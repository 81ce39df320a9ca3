"""Nodes of the command line over loopback, each a process."""

from __future__ import annotations

import json
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[4]))
from checks.process import Process

NODE = Path(__file__).resolve().parent.parent / "node.py"
PATIENCE = 30  # seconds, for anything to happen


class Node:
    """A node, and the events that it prints."""

    def __init__(self, *arguments: str, listen: str = "127.0.0.1:0") -> None:
        self.process = Process(sys.executable, NODE, "--json", "--listen", listen, *arguments, patience_s=PATIENCE)
        ready = self.wait("ready")
        self.address = str(ready["address"])
        self.place = f"{self.address}@127.0.0.1:{ready['port']}"

    def wait(self, what: str, **fields: Any) -> dict[str, Any]:
        """The next line of this kind with these fields."""
        until = time.monotonic() + PATIENCE
        while True:
            line: dict[str, Any] = json.loads(self.process.next_line(until - time.monotonic()))
            if line["is"] == what and fields.items() <= line.items():
                return line

    def stop(self) -> None:
        """Fails unless SIGTERM ends it."""
        with self.process:
            self.process.popen.terminate()
            self.process.wait()


class Processes(unittest.TestCase):
    """Without tests of its own."""

    def setUp(self) -> None:
        self.dir = tempfile.TemporaryDirectory()
        self.addCleanup(self.dir.cleanup)

    def start(self, name: str, *arguments: str, listen: str = "127.0.0.1:0") -> Node:
        node = Node("--seed-file", f"{self.dir.name}/{name}", *arguments, listen=listen)
        self.addCleanup(node.stop)
        return node

    def send(self, over: Node, to: Node, text: str, *arguments: str) -> int:
        a = self.start("a", "--peer", over.place, *arguments, "send", "--wait", "30", to.address, text)
        return a.process.wait(PATIENCE + 10)
