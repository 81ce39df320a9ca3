"""A `tom node` with default settings, and the commands that its user types."""

import json
import os
import random
import socket
import subprocess
import threading
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from checks.process import Process, wait_for

TOM = os.path.abspath(os.environ["TOM"])
PATIENCE_S = 600
# The only options that differ from a user's.
QUIET = ["--no-lan", "--no-port-mapping"]

# Each poll starts a command.
poll_for = partial(wait_for, patience_s=90, pause_s=0.5)


def make_file(folder: Path, size: int) -> Path:
    """It is the same in each run, and cannot be compressed."""
    path = folder / "file"
    path.write_bytes(random.Random(1).randbytes(size))
    return path


class Node:
    def __init__(self, ends: ExitStack, folder: Path) -> None:
        self._ends = ends
        self.folder = folder
        # What its commands have printed to stderr.
        self.notes = ""
        self.address: str = self.run("id")["address"]

    def _words(self, *words: str) -> list[str]:
        return [TOM, "--json", "--data", str(self.folder), *words]

    def run(self, *words: str, given: str = "") -> Any:
        """Runs a command that must succeed, and returns its last line."""
        done = subprocess.run(self._words(*words), input=given, text=True, capture_output=True, timeout=PATIENCE_S + 30)
        self.notes += done.stderr
        assert done.returncode == 0, f"tom {words[0]} ends with {done.returncode}: {done.stdout[-500:]} {done.stderr}"
        return json.loads(done.stdout.splitlines()[-1])

    def spawn(self, *words: str) -> Process:
        log = self.folder.with_suffix(".log")
        return self._ends.enter_context(Process(*self._words(*words), log=log, errors=log))

    def start(self, *options: str) -> None:
        self._options = options
        self.process = self.spawn("node", *QUIET, *options)
        poll_for("node", lambda: subprocess.run(self._words("status"), capture_output=True).returncode == 0)

    def reset(self) -> None:
        self.process.kill()
        self.start(*self._options)

    def link_age_s(self, other: "Node") -> int | None:
        links = self.run("status")["links"]
        ages = (link["age_s"] for link in links if link["peer"] == other.address and link["transport"] == "carrier")
        return next(ages, None)

    def trouble(self) -> str:
        """Why its carrier is not open."""
        return self.run("status")["carriers"][0]["error"] or ""

    def send(self, to: "Node", size: int) -> Any:
        """Returns the sender's report, once the recipient has read the same bytes."""
        text = os.urandom(size // 2).hex()
        sent = self.run("send", "--wait", str(PATIENCE_S), to.address, "-", given=text)
        assert to.run("listen", "--count", "1")["text"] == text, "another message has arrived"
        return sent

    def call(self, provider: "Node") -> float:
        """Returns the seconds that a call takes, within the default wait."""
        with socket.socket(socket.AF_UNIX) as api, api.makefile("rw") as lines:

            def ask(**request: object) -> Any:
                print(json.dumps(request), file=lines, flush=True)
                return json.loads(lines.readline())

            def answer() -> None:
                call = ask(do="accept", service="upper")
                ask(do="reply", stream=call["stream"], hex=bytes.fromhex(call["request"]).upper().hex())

            api.settimeout(30)
            api.connect(str(provider.folder / "control"))
            ask(do="serve", service="upper", allow=[self.address])
            answering = threading.Thread(target=answer, daemon=True)
            answering.start()
            start = time.monotonic()
            assert self.run("call", f"{provider.address}/upper", "hello")["text"] == "HELLO"
            answering.join()
            return time.monotonic() - start

    def send_file(self, to: "Node", path: Path) -> float:
        """Returns the seconds from the offer to the proof."""
        into = to.folder.with_suffix(".files")
        getting = to.spawn("get", self.address, "--into", str(into))
        start = time.monotonic()
        self.run("send", to.address, "--file", str(path))
        took = time.monotonic() - start
        assert getting.wait(30) == 0, "tom get has failed"
        assert (into / path.name).read_bytes() == path.read_bytes(), "another file has arrived"
        return took
