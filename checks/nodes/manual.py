"""Types the `console` blocks of the manual into real shells, and compares what they print. `.ci/steps/manual` isolates it.

Each page begins after the blocks of start.md. `INVITE`, `ADDRESS`, `GRANT` and `ID` are the last that a command has printed.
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
PATIENCE_S = 150
COPIED = {"INVITE": r"^tom://\S+", "ADDRESS": r"^tom1\w+$", "GRANT": r"^[0-9a-f]{100,}$", "ID": r"^[0-9a-f]{16}\b"}
# These show or take what another node sends, and cannot wait for it. A script may ask before it has come.
POLLED = ("tom peers", "tom get", "tom group accept club")
# It prints nothing when it is ready.
SILENT = "tom sub "
# The pages with `sh` blocks, which build or install, and the step that runs those.
OTHER_STEPS = {"c": "c", "javascript": "web", "routers": "routers", "sensors": "sensor"}


def read(page: Path) -> str:
    """The text of a page, or of the one that it embeds."""
    text = page.read_text()
    embedded = re.search(r"^This page is \[.*\]\((.*)\)\.$", text, re.M)
    return (page.parent / embedded[1]).read_text() if embedded else text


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
        environment["PYTHONUNBUFFERED"] = "1"
        environment["HOME"] = str(self._home)
        shell = ["bash", "-c", re.sub(rf"\b({'|'.join(COPIED)})\b", r'"$\1"', command)]
        with output.open("wb") as file:
            process = subprocess.Popen(shell, cwd=self._home, env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self._ends.callback(process.wait)
        self._ends.callback(process.send_signal, signal.SIGKILL)
        return process

    def _leave_running(self, person: str, command: str, output: Path) -> None:
        """Starts a command, and waits for its first words, with which it says that it is ready."""
        process = self._start(person, command, output)
        end = time.monotonic() + PATIENCE_S
        while not command.startswith(SILENT) and output.stat().st_size == 0 and process.poll() is None:
            if time.monotonic() > end:
                sys.exit(f"{person}$ {command}&\nsays nothing")
            time.sleep(0.05)
        # Those words may be an error, after which it ends.
        time.sleep(1)
        if process.poll() is not None:
            sys.exit(f"{person}$ {command}&\nhas ended:\n{output.read_text()}")

    def type(self, person: str, command: str, expected: list[str]) -> None:
        """Runs a command, which must print what is expected. Only those of POLLED are repeated until they do."""
        output = Path(tempfile.mkstemp(dir=self._home)[1])
        if command.endswith("&"):
            self._leave_running(person, command[:-1], output)
            return
        patterns = [".*".join(map(re.escape, line.split("..."))) for line in expected]
        end = time.monotonic() + PATIENCE_S
        while True:
            code, said = self._start(person, command, output).wait(PATIENCE_S), output.read_text()
            if code == 0 and all(re.search(f"^{pattern}$", said, re.M) for pattern in patterns):
                break
            if time.monotonic() > end or command not in POLLED or (code != 0 and expected):
                sys.exit(f"{person}$ {command}\nends with {code}, and should print {expected}:\n{said}")
            time.sleep(1)
        for name, pattern in COPIED.items():
            if found := re.search(pattern, said, re.M):
                self._copied[name] = found[0]

    def follow(self, page: Path) -> None:
        for block in re.findall(r"^```console\n(.*?)^```", read(page), re.M | re.S):
            for step in re.split(r"^(?=\w+\$ )", block, flags=re.M)[1:]:
                typed, *expected = step.splitlines()
                person, _, command = typed.partition("$ ")
                self.type(person, command, expected)


def main() -> None:
    start = MANUAL / "start.md"
    for page in sorted(MANUAL.glob("*.md")):
        text = read(page)
        if "```sh" in text and page.stem not in OTHER_STEPS:
            sys.exit(f"{page}: only `console` blocks are run")
        if "```console" in text and page != start:
            with ExitStack() as ends:
                reader = Reader(ends)
                reader.follow(start)
                reader.follow(page)
            print(f"{page}: ok")


if __name__ == "__main__":
    main()
