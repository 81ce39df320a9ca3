"""Starts one run in a sandbox of its own, and collects its result."""

import json
import subprocess
import threading
import time

from . import sandbox
from .rows import ROWS, Story
from .trials import Result

# Building a lab takes the most CPU time, so runs start this many seconds apart.
STAGGER = 0.4
STARTING = threading.Lock()


def run_once(name: str, number: int, arguments: list[str]) -> Result:
    """Runs a row with these arguments of the lab's command line."""
    with STARTING:
        time.sleep(STAGGER)
    command = sandbox.isolated(name, str(number), *arguments)
    # That row takes over an hour, and prints its progress.
    errors = None if ROWS[name].story is Story.ABSENT else subprocess.PIPE
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors, text=True)
    if done.returncode:
        return Result(error=(done.stderr or "").strip() or f"exit code {done.returncode}")
    return Result(**json.loads(done.stdout))
