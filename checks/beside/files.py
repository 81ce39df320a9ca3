"""One large file over a direct link on loopback. `python3 -m checks.beside --only files` runs this in a network namespace.

A turn counts the CPU time of all its processes, from their start to their end.
"""

import filecmp
import json
import os
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .nodes import HOMES, Process

MEGABYTES = 1_000
ROUNDS = 3
SOURCE, TURN = HOMES / "large", HOMES / "turn"
INTO = TURN / "in"
MAILBOX_PORT = 4000
# For a whole transfer, in seconds.
PATIENCE = 180


@contextmanager
def running(*command: str | Path) -> Iterator[Process]:
    process = Process(*command)
    try:
        yield process
    finally:
        process.child.kill()
        process.child.communicate()


def run(*command: str | Path) -> None:
    result = subprocess.run(command, cwd=INTO, capture_output=True, text=True, timeout=PATIENCE)
    if result.returncode:
        raise ChildProcessError(" ".join(result.stderr.split())[-200:])


def with_tom(tom: str) -> None:
    a, b = ([tom, "--json", "--data", str(TURN / name)] for name in "ab")
    node = ["node", "--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping"]
    with ExitStack() as stack:
        sender = json.loads(stack.enter_context(running(*a, *node)).hear())["ready"]
        recipient = json.loads(stack.enter_context(running(*b, *node, "--peer", sender["peer"])).hear())["ready"]
        send = stack.enter_context(running(*a, "send", recipient["address"], "--file", SOURCE))
        run(*b, "get", sender["address"])
        send.child.wait(PATIENCE)


def with_sendme(sendme: str) -> None:
    local = ["--relay", "disabled", "--no-progress", "--magic-ipv4-addr", "127.0.0.1:0"]
    with running(sendme, "send", "--ticket-type", "addresses", *local, SOURCE) as send:
        while not (line := send.hear()).startswith("sendme receive "):
            pass
        run(sendme, "receive", *local, line.split()[-1])


def with_wormhole(wormhole: str) -> None:
    local = [wormhole, "--relay-url", f"ws://127.0.0.1:{MAILBOX_PORT}/v1", "--transit-helper", ""]
    code = "1-large-file"
    with running(*local, "send", "--hide-progress", "--no-qr", "--code", code, SOURCE) as send:
        run(*local, "receive", "--hide-progress", "--accept-file", code)
        send.child.wait(PATIENCE)


def cpu_of_ended_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def turn(transfer: Callable[[str], None], program: str) -> dict[str, float | str]:
    INTO.mkdir(parents=True)
    # `sendme send` keeps its store in the current folder.
    os.chdir(TURN)
    try:
        cpu, wall = cpu_of_ended_children(), time.monotonic()
        transfer(program)
        cpu, wall = cpu_of_ended_children() - cpu, time.monotonic() - wall
        filecmp.clear_cache()
        if not filecmp.cmp(SOURCE, INTO / SOURCE.name, shallow=False):
            raise ValueError("the file is not what was sent")
        return {"cpu": cpu, "wall": wall}
    except (OSError, ValueError, subprocess.TimeoutExpired) as error:
        return {"fault": f"{type(error).__name__}: {error}"}
    finally:
        os.chdir(HOMES)
        shutil.rmtree(TURN)


def main(sendme: str, tom: str, wormhole: str) -> None:
    """Prints the turns of each program, in the order of the arguments."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    contenders = ((with_sendme, sendme), (with_tom, tom), (with_wormhole, wormhole))
    port = f"--port=tcp:{MAILBOX_PORT}:interface=127.0.0.1"
    mailbox = [f"--log-file={HOMES}/mailbox.log", "wormhole-mailbox", port, f"--channel-db={HOMES}/mailbox.sqlite"]
    # The mailbox server ends after the last turn, so its time counts for none.
    with running(Path(wormhole).with_name("twist"), *mailbox):
        try:
            with SOURCE.open("wb") as file:
                file.writelines(os.urandom(1_000_000) for _ in range(MEGABYTES))
                os.fsync(file)
            rounds = [[turn(*contender) for contender in contenders] for _ in range(ROUNDS)]
        finally:
            SOURCE.unlink()
    print(json.dumps(list(zip(*rounds, strict=True))))


if __name__ == "__main__":
    main(*sys.argv[1:])
