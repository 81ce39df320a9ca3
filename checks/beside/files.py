"""One large file, or folders of small files, over a direct link on loopback.

`python3 -m checks.beside` runs this in a network namespace, for `--only files` and `--only folders`.
A turn counts the CPU time of all its processes, from their start to their end.
"""

import json
import os
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from checks.process import Failure

from .nodes import HOMES, spawn

MEGABYTES = 1_000
FILE_COUNTS = (10_000, 100_000)
SMALL_FILE_BYTES = 100
ROUNDS = 3
TURN = HOMES / "turn"
INTO = TURN / "in"
MAILBOX_PORT = 4000
# For a whole transfer, in seconds.
PATIENCE = 180

# Has a program move a source into INTO.
Transfer = Callable[[str, Path], None]
# `cpu` and `wall` in seconds, or a `fault`.
Outcome = dict[str, float | str]


def run(*command: str | Path) -> None:
    result = subprocess.run(command, cwd=INTO, capture_output=True, text=True, timeout=PATIENCE)
    if result.returncode:
        raise ChildProcessError(" ".join((result.stderr or result.stdout).split())[-200:])


def with_tom(tom: str, source: Path) -> None:
    a, b = ([tom, "--json", "--data", str(TURN / name)] for name in "ab")
    node = ["node", "--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping"]
    with ExitStack() as stack:
        sender = json.loads(stack.enter_context(spawn(*a, *node)).next_line())["ready"]
        recipient = json.loads(stack.enter_context(spawn(*b, *node, "--peer", sender["peer"])).next_line())["ready"]
        send = stack.enter_context(spawn(*a, "send", recipient["address"], "--file", source))
        run(*b, "get", sender["address"])
        send.wait(PATIENCE)


def with_sendme(sendme: str, source: Path) -> None:
    local = ["--relay", "disabled", "--no-progress", "--magic-ipv4-addr", "127.0.0.1:0"]
    with spawn(sendme, "send", "--ticket-type", "addresses", *local, source) as send:
        while not (line := send.next_line()).startswith("sendme receive "):
            pass
        run(sendme, "receive", *local, line.split()[-1])


def with_wormhole(wormhole: str, source: Path) -> None:
    local = [wormhole, "--relay-url", f"ws://127.0.0.1:{MAILBOX_PORT}/v1", "--transit-helper", ""]
    code = "1-large-file"
    with spawn(*local, "send", "--hide-progress", "--no-qr", "--code", code, source) as send:
        run(*local, "receive", "--hide-progress", "--accept-file", code)
        send.wait(PATIENCE)


def with_rsync(rsync: str, source: Path) -> None:
    run(rsync, "-r", source, INTO)
    run("sync", "--file-system", INTO)


def cpu_of_ended_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def turn(transfer: Transfer, program: str, source: Path) -> Outcome:
    INTO.mkdir(parents=True)
    # So that no sync of this turn waits for what came before.
    run("sync", "--file-system", INTO)
    # `sendme send` keeps its store in the current folder.
    os.chdir(TURN)
    try:
        cpu, wall = cpu_of_ended_children(), time.monotonic()
        transfer(program, source)
        cpu, wall = cpu_of_ended_children() - cpu, time.monotonic() - wall
        run("diff", "--recursive", "--brief", source, INTO / source.name)
        return {"cpu": cpu, "wall": wall}
    except (Failure, OSError, ValueError, subprocess.TimeoutExpired) as error:
        return {"fault": f"{type(error).__name__}: {error}"}
    finally:
        os.chdir(HOMES)
        shutil.rmtree(TURN)


def large_file(sendme: str, tom: str, wormhole: str) -> list[list[Outcome]]:
    """Each round has a turn of each program, in the order of the arguments."""
    source = HOMES / "large"
    contenders: list[tuple[Transfer, str]] = [(with_sendme, sendme), (with_tom, tom), (with_wormhole, wormhole)]
    port = f"--port=tcp:{MAILBOX_PORT}:interface=127.0.0.1"
    mailbox = [f"--log-file={HOMES}/mailbox.log", "wormhole-mailbox", port, f"--channel-db={HOMES}/mailbox.sqlite"]
    # The mailbox server ends after the last turn, so its time counts for none.
    with spawn(Path(wormhole).with_name("twist"), *mailbox):
        try:
            with source.open("wb") as file:
                file.writelines(os.urandom(1_000_000) for _ in range(MEGABYTES))
            return [[turn(transfer, program, source) for transfer, program in contenders] for _ in range(ROUNDS)]
        finally:
            source.unlink()


def folders(rsync: str, tom: str) -> list[list[Outcome]]:
    """Each round has a turn of each program, in the order of the arguments, for one of FILE_COUNTS after the other."""
    sources = {count: HOMES / f"folder{count}" for count in FILE_COUNTS}
    try:
        for count, source in sources.items():
            source.mkdir()
            for number in range(count):
                (source / str(number)).write_bytes(os.urandom(SMALL_FILE_BYTES))
        rounds: list[list[Outcome]] = []
        for _ in range(ROUNDS):
            turns: list[Outcome] = []
            for source in sources.values():
                turns += [turn(with_rsync, rsync, source), turn(with_tom, tom, source)]
            rounds.append(turns)
        return rounds
    finally:
        for source in sources.values():
            shutil.rmtree(source, ignore_errors=True)


def main(part: str, *programs: str) -> None:
    """Prints a list for each place in a round, with its turns of all rounds."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    rounds = large_file(*programs) if part == "files" else folders(*programs)
    print(json.dumps(list(zip(*rounds, strict=True))))


if __name__ == "__main__":
    main(*sys.argv[1:])
