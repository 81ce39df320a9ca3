"""Types the `console` blocks of the manual into real shells, and compares what they print. `.ci/manual` isolates it.

Each page begins after the blocks of start.md. `INVITE` and `ADDRESS` are the last that a command has printed.
"""

import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

MANUAL = Path("spec/src/manual")
PATIENCE_S = 60


class Reader:
    def __init__(self, ends: ExitStack) -> None:
        self._ends = ends
        self._home = Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="tom-")))
        self._copied: dict[str, str] = {}
        for folder in ["photos", "Pictures"]:
            (self._home / folder).mkdir()
        for name in ["a.jpg", "b.jpg"]:
            (self._home / "photos" / name).write_bytes(os.urandom(100_000))

    def _start(self, person: str, command: str, output: Path) -> subprocess.Popen[bytes]:
        environment = {**os.environ, **self._copied, "TOM_DATA": str(self._home / person), "TOM_PASSPHRASE": "a long passphrase"}
        shell = ["bash", "-c", "exec " + re.sub(r"\b(INVITE|ADDRESS)\b", r'"$\1"', command)]
        with output.open("wb") as file:
            process = subprocess.Popen(shell, cwd=self._home, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self._ends.callback(process.wait)
        self._ends.callback(process.send_signal, signal.SIGKILL)
        return process

    def type(self, person: str, command: str, expected: list[str]) -> None:
        """Tries again for a while, since a script is quicker than a person, and than an invitation on its way."""
        output = Path(tempfile.mkstemp(dir=self._home)[1])
        if command.endswith("&"):
            process = self._start(person, command[:-1], output)
            time.sleep(1)
            if command.startswith("tom node"):
                self.type(person, "tom status", [])
            if process.poll() is not None:
                sys.exit(f"{person}$ {command}\nhas ended:\n{output.read_text()}")
            return
        patterns = [".*".join(map(re.escape, line.split("..."))) for line in expected]
        end = time.monotonic() + PATIENCE_S
        while True:
            code, said = self._start(person, command, output).wait(PATIENCE_S), output.read_text()
            if code == 0 and all(re.search(f"^{pattern}$", said, re.M) for pattern in patterns):
                break
            if time.monotonic() > end:
                sys.exit(f"{person}$ {command}\nends with {code}, and should print {expected}:\n{said}")
            time.sleep(1)
        for name, pattern in [("INVITE", r"^tom://\S+"), ("ADDRESS", r"^tom1\w+$")]:
            if found := re.search(pattern, said, re.M):
                self._copied[name] = found[0]

    def follow(self, page: Path) -> None:
        for block in re.findall(r"^```console\n(.*?)^```", page.read_text(), re.M | re.S):
            for step in re.split(r"^(?=\w+\$ )", block, flags=re.M)[1:]:
                typed, *expected = step.splitlines()
                person, _, command = typed.partition("$ ")
                self.type(person, command, expected)


def main() -> None:
    start = MANUAL / "start.md"
    for page in sorted(MANUAL.glob("*.md")):
        text = page.read_text()
        if "```sh" in text:
            sys.exit(f"{page}: only `console` blocks are run")
        if "```console" in text and page != start:
            with ExitStack() as ends:
                reader = Reader(ends)
                reader.follow(start)
                reader.follow(page)
            print(f"{page}: ok")


if __name__ == "__main__":
    main()
