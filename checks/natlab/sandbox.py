"""Gives each run its own network, mounts and process ids.

Nothing inside has a route out, and names cannot clash with those of another run.
When the run's first process ends, however it ends, the kernel removes all the rest.
"""

import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from checks.process import Failure

ROOT = Path(__file__).resolve().parents[2]
FILES = Path("/run")
PATIENCE = 60.0


def isolated(*arguments: str) -> list[str]:
    """The command that runs this program in a new sandbox."""
    return python("-S", "-m", "checks.natlab", "--inside", *arguments)


def python(*arguments: str) -> list[str]:
    """The command that runs Python in a new sandbox."""
    user = ["--map-root-user"] if os.geteuid() else []
    unshare = "setpriv --pdeathsig KILL unshare --net --mount --pid --mount-proc --kill-child".split()
    return [*unshare, *user, "env", f"PYTHONPATH={ROOT}", sys.executable, *arguments]


def prepare(resolvers: tuple[str, ...]) -> None:
    """Hides the machine's namespaces and its resolver."""
    if os.getpid() != 1 or Path("/proc/net/route").read_text().count("\n") > 1:
        raise Failure("this is not a fresh sandbox")
    # The file may be a link into /run.
    original = Path("/etc/resolv.conf").resolve()
    run(f"mount -n -t tmpfs natlab {FILES}")
    if original.is_relative_to(FILES):
        original.parent.mkdir(parents=True, exist_ok=True)
        original.touch()
    (FILES / "resolver").write_text("".join(f"nameserver {it}\n" for it in resolvers))
    run(f"mount -n --bind {FILES}/resolver {original}")


def run(command: str, stdin: str = "") -> str:
    done = subprocess.run(command.split(), input=stdin, capture_output=True, text=True)
    if done.returncode:
        raise Failure(f"{command}: {done.stderr.strip()}")
    return done.stdout


def wait_until(condition: Callable[[], object], limit: float = PATIENCE, pause: float = 0) -> bool:
    started = time.monotonic()
    while not condition():
        waited = time.monotonic() - started
        if waited > limit:
            return False
        time.sleep(pause or min(0.25, 0.005 + waited / 10))
    return True


def has_interface(name: str) -> bool:
    return any(name == found for _, found in socket.if_nameindex())
