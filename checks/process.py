"""What the scripts that test real nodes share: a child process, and waiting with a deadline.

Scripts outside `checks/` put the root of the checkout on `sys.path` to import this.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")

# For anything that should happen. A busy machine needs long.
PATIENCE_S = 180
LOG_POLL_S = 0.05


class Failure(Exception):
    """Something has not happened as it should, or not in time."""


def expect(holds: object, otherwise: str) -> None:
    if not holds:
        raise Failure(otherwise)


def wait_for(what: str, condition: Callable[[], T], patience_s: float = PATIENCE_S, pause_s: float = 0.1) -> T:
    """Polls `condition`, and returns its first true value."""
    deadline = time.monotonic() + patience_s
    while not (result := condition()):
        expect(time.monotonic() < deadline, f"waited {patience_s:g} s in vain for {what}")
        time.sleep(pause_s)
    return result


def read_lines(log: Path) -> list[str]:
    """Leaves out a last line that is not yet whole."""
    return log.read_text(errors="replace").split("\n")[:-1]


class Process:
    """A node or another program, and the lines that it prints. Leaving a `with` block kills it.

    Its input is a pipe, so a node with `--with-parent` ends with this script, however that ends.
    A thread collects its output and passes each line to `on_line`, unless the output is appended to the file `log`.
    Its standard error is this script's, unless it is appended to the file `errors`, which may be `log`.
    `env` is added to this script's environment. Each wait raises `Failure` after `patience_s`.
    """

    def __init__(
        self,
        *command: str | Path,
        patience_s: float = PATIENCE_S,
        log: Path | None = None,
        errors: Path | None = None,
        cwd: Path | None = None,
        env: Mapping[str, str] | None = None,
        on_line: Callable[[str], None] | None = None,
    ) -> None:
        self.name = " ".join(map(str, command))
        self.patience_s = patience_s
        self.log = log
        self.errors = errors
        self._on_line = on_line
        self._lines: list[str] = []
        self._lines_taken = 0
        self._has_output_ended = False
        self._news = threading.Event()
        with ExitStack() as files:
            self.popen = subprocess.Popen(
                command,
                stdin=subprocess.PIPE,
                stdout=files.enter_context(log.open("ab")) if log else subprocess.PIPE,
                stderr=files.enter_context(errors.open("ab")) if errors else None,
                cwd=cwd,
                env={**os.environ, **(env or {})},
            )
        if not log:
            threading.Thread(target=self._collect_lines, daemon=True).start()

    def __enter__(self) -> Process:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.kill()

    @property
    def is_running(self) -> bool:
        return self.popen.poll() is None

    def write_line(self, line: str) -> None:
        assert self.popen.stdin
        self.popen.stdin.write(f"{line}\n".encode())
        self.popen.stdin.flush()

    def lines(self) -> list[str]:
        """All that it has printed so far."""
        return read_lines(self.log) if self.log else list(self._lines)

    def next_line(self, patience_s: float | None = None) -> str:
        """Waits for the first line that this method has not yet returned."""
        line = self._wait_for_first("further line", lambda: self.lines()[self._lines_taken :], patience_s)
        self._lines_taken += 1
        return line

    def wait_for_line(self, pattern: str, times: int = 1) -> str:
        """Waits until so many of all its lines match the regular expression, and returns the last of those."""

        def matches() -> list[str]:
            return [line for line in self.lines() if re.search(pattern, line)][times - 1 :]

        return self._wait_for_first(repr(pattern[:200]), matches)

    def ready(self) -> Any:
        """Waits until `tom --json node` has started, and returns its address and places."""
        return json.loads(self.wait_for_line(r'^\{"ready":'))["ready"]

    def memory(self, field: str) -> int:
        """A size in Linux's /proc/PID/status, such as `VmRSS`, in bytes."""
        status = Path(f"/proc/{self.popen.pid}/status").read_text()
        sizes = re.findall(rf"{field}:\s*(\d+) kB", status)
        expect(sizes, f"{self.name} has ended by itself")
        return 1024 * int(sizes[0])

    def wait(self, patience_s: float | None = None) -> int:
        """Waits for its exit code."""
        try:
            return self.popen.wait(patience_s or self.patience_s)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} does not end") from None

    def end(self, grace_s: float = 0) -> None:
        """Closes its input, and kills it if it still runs after `grace_s`."""
        self._close_input()
        self._kill_after(grace_s)

    def terminate(self, grace_s: float = 10) -> None:
        """Sends SIGTERM, and kills it if it still runs after `grace_s`."""
        self.popen.terminate()
        self._kill_after(grace_s)

    def kill(self) -> None:
        self.popen.kill()
        self.popen.wait()
        self._close_input()

    def _kill_after(self, grace_s: float) -> None:
        with suppress(subprocess.TimeoutExpired):
            self.popen.wait(grace_s)
        self.kill()

    def _close_input(self) -> None:
        assert self.popen.stdin
        with suppress(BrokenPipeError):
            self.popen.stdin.close()

    def _collect_lines(self) -> None:
        assert self.popen.stdout
        with self.popen.stdout as output:
            for raw in output:
                line = raw.decode(errors="replace").rstrip("\r\n")
                if self._on_line:
                    self._on_line(line)
                self._lines.append(line)
                self._news.set()
        self._has_output_ended = True
        self._news.set()

    def _wait_for_first(self, what: str, find: Callable[[], list[str]], patience_s: float | None = None) -> str:
        patience_s = patience_s or self.patience_s
        deadline = time.monotonic() + patience_s
        while True:
            # In this order, so that neither a new line nor the last one is missed.
            self._news.clear()
            has_ended = not self.is_running if self.log else self._has_output_ended
            if found := find():
                return found[0]
            if has_ended:
                raise Failure(f"{self.name} has ended with no {what}\n{self._last_output()}")
            if time.monotonic() > deadline:
                raise Failure(f"{self.name} has printed no {what} in {patience_s:g} s\n{self._last_output()}")
            self._news.wait(LOG_POLL_S)

    def _last_output(self) -> str:
        lines = self.lines()[-20:]
        if self.errors and self.errors != self.log:
            lines += read_lines(self.errors)[-5:]
        return "\n".join(line[:200] for line in lines)
