"""`tom node` and the port in Python in the open network, as processes that can be killed and started again."""

from __future__ import annotations

import json
import socket
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from typing import Any

from seats import BUILT, HERE, PATIENCE, PORT, expect, spawn, wait_for

Fields = dict[str, Any]

until = partial(wait_for, patience_s=4 * PATIENCE, pause_s=0.25)


class Control:
    """A connection to the local API."""

    def __init__(self, ends: ExitStack, folder: str) -> None:
        connection = ends.enter_context(socket.socket(socket.AF_UNIX))
        connection.settimeout(4 * PATIENCE)
        connection.connect(f"{folder}/control")
        self._lines = ends.enter_context(connection.makefile("r"))
        self._connection = connection

    def tell(self, do: str, **fields: Any) -> None:
        self._connection.sendall(json.dumps({"do": do} | fields).encode() + b"\n")

    def ask(self, do: str, **fields: Any) -> Fields:
        self.tell(do, **fields)
        return self.next()

    def next(self) -> Fields:
        answer: Fields = json.loads(self._lines.readline())
        expect("error" not in answer, str(answer))
        return answer


class Rust:
    def __init__(self, ends: ExitStack, seed: str | None) -> None:
        self._ends = ends
        self.folder = ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))
        self.start(seed)

    def start(self, seed: str | None) -> None:
        options = ["--with-parent", "--no-lan", "--no-port-mapping", *HERE, *(["--seed", seed] if seed else [])]
        self.process = spawn(BUILT / "tom", "--data", self.folder, "--json", "node", *options)
        self._ends.callback(self.process.end)
        self.place: str = self.process.ready()["peer"]
        self.address = self.place.split("@")[0]
        self.api = self.control()
        self._ears = self.control()
        self._ears.ask("listen", confirm=True)

    def control(self) -> Control:
        return Control(self._ends, self.folder)

    def standing(self) -> tuple[str | None, list[str]]:
        """Its position in the ring, and whom it is linked to."""
        status = self.api.ask("status")
        return status["network"]["position"], [link["peer"] for link in status["links"]]

    def say(self, to: str, text: str, is_there: Callable[[Fields], object]) -> None:
        control = self.control()
        report = control.ask("follow", to=to, hex=text.encode().hex(), trace=False)
        while not is_there(report):
            report = control.next()

    def hear(self, text: str) -> Fields:
        while True:
            message: Fields = self._ears.next()["message"]
            self._ears.tell("taken")
            if message["text"] == text:
                return message


class Python:
    """It writes to one recipient, and offers `echo`."""

    def __init__(self, ends: ExitStack, seed: str, to: str) -> None:
        self._ends = ends
        self._to = to
        self.folder = ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))
        self.start(seed)

    def start(self, seed: str, *command: str) -> None:
        files = ["--seed-file", f"{self.folder}/seed", "--store", f"{self.folder}/records"]
        command = command or ("chat", self._to)
        self.process = spawn(sys.executable, PORT, "--json", "--echo", *files, *HERE, "--peer", seed, *command)
        self._ends.callback(self.process.end)
        ready = json.loads(self.process.wait_for_line("ready"))
        self.address: str = ready["address"]
        self.place = f"{self.address}@127.0.0.1:{ready['port']}"

    def said(self, kind: str, **fields: Any) -> list[Fields]:
        lines = map(json.loads, self.process.lines())
        return [it for it in lines if it["is"] == kind and fields.items() <= it.items()]

    def wait(self, kind: str, **fields: Any) -> Fields:
        until(f"{kind} with {fields}", lambda: self.said(kind, **fields))
        return self.said(kind, **fields)[0]

    def standing(self) -> tuple[str | None, list[str]]:
        """Its position in the ring, and its leaf set."""
        reports = self.said("ring")
        return (reports[-1]["position"], reports[-1]["leaves"]) if reports else (None, [])

    def hear(self, text: str) -> Fields:
        return self.wait("message", text=text)
