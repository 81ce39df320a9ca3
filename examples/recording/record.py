"""Records `tom ui` between real nodes on loopback, and fails unless the screen shows what it should. It needs tmux.

python3 examples/recording/record.py target/debug/tom examples/recording/ui.svg
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import svg

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from checks.process import Process

PATIENCE_S = 60


class Person:
    def __init__(self, ends: ExitStack, tom: str, name: str) -> None:
        self._ends, self._name = ends, name
        self.command = [tom, "--data", ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-"))]

    def start(self, *options: str) -> None:
        local = ["--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping"]
        command = [*self.command, "--json", "node", "--name", self._name, *local, *options]
        node = Process(*command, patience_s=PATIENCE_S, errors=Path(os.devnull))
        self._ends.callback(node.terminate)
        node.ready()

    def run(self, *arguments: str) -> str:
        return subprocess.run([*self.command, *arguments], capture_output=True, text=True, check=True).stdout


class Terminal:
    def __init__(self, ends: ExitStack, command: list[str]) -> None:
        self._socket = ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-")) + "/tmux"
        self.frames: list[tuple[float, str]] = []
        self._tmux("new-session", "-d", "-x", str(svg.COLUMNS), "-y", str(svg.ROWS), *command)
        ends.callback(self._tmux, "kill-server")
        self._begun = time.monotonic()

    def _tmux(self, *arguments: str) -> str:
        command = ["tmux", "-S", self._socket, "-f", "/dev/null", *arguments]
        return subprocess.check_output(command, encoding="utf-8", env={**os.environ, "LC_ALL": "C.UTF-8"})

    def watch(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(0.05)
            self.frames.append((time.monotonic() - self._begun, self._tmux("capture-pane", "-p", "-e", "-N")))

    def expect(self, pattern: str, linger_s: float = 1.2) -> None:
        end = time.monotonic() + PATIENCE_S
        while not re.search(pattern, screen := self._tmux("capture-pane", "-p")):
            if time.monotonic() > end:
                sys.exit(f"the screen does not show {pattern}:\n{screen}")
            self.watch(0.05)
        self.watch(linger_s)

    def press(self, key: str) -> None:
        self._tmux("send-keys", key)

    def say(self, line: str) -> None:
        for word in re.findall(r"\S+ ?", line):
            self._tmux("send-keys", "-l", word)
            self.watch(0.15)
        self.press("Enter")


def play(ends: ExitStack, tom: str) -> list[tuple[float, str]]:
    ann, ben = Person(ends, tom, "Ann"), Person(ends, tom, "Ben")
    ann.start()
    ben.start("--join", json.loads(ann.run("--json", "invite"))["invite"])
    ann.run("name", "Ben", json.loads(ben.run("--json", "id"))["address"])
    ben.run("send", "Ann", "Does this go through a server?", "--wait", str(PATIENCE_S))
    screen = Terminal(ends, [*ann.command, "ui"])
    screen.expect(r"Ben +\(1\)", 2)
    screen.press("Tab")
    screen.say("No. And your node proves what it gets.")
    screen.expect("✓ delivered")
    ben.run("listen", "--count", "1", "--read")
    screen.expect("✓✓ read")
    ben.run("stop")
    screen.say("Now you are offline, so this one waits.")
    screen.expect("no proof yet", 2.5)
    ben.start()
    screen.expect("✓ delivered")
    screen.press("C-p")
    screen.expect("has proven", 4)
    return screen.frames


if __name__ == "__main__":
    with ExitStack() as stack:
        Path(sys.argv[2]).write_text(svg.animate(play(stack, str(Path(sys.argv[1]).resolve()))), encoding="utf-8")
