"""Compares binaries of `tom` in what passes through the command itself, which `cargo install` does not optimise.

`python3 -m checks.beside.command TOM TOM...` runs two nodes of each on loopback, and the same commands in turns.
A figure is the CPU time of both nodes and all commands, as the median of the turns.
"""

import filecmp
import json
import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from checks.process import Process

from .files import cpu_of_ended_children
from .nodes import HOMES, cpu_seconds, spawn

ROUNDS = 5
MESSAGES = 10_000
MEGABYTES = 50
# For one command, in seconds.
PATIENCE = 300


class Pair:
    """Ann's node and Ben's, which offers `cat` as a service."""

    def __init__(self, tom: Path, stack: ExitStack) -> None:
        self.home = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=HOMES)))
        self.ann = [str(tom), "--data", str(self.home / "ann")]
        self.ben = [str(tom), "--data", str(self.home / "ben")]
        self.stack = stack
        self.processes: list[Process] = []
        node = ["--json", "node", "--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping"]
        ann = json.loads(self.start(*self.ann, *node))["ready"]
        ben = json.loads(self.start(*self.ben, *node, "--peer", ann["peer"]))["ready"]
        self.ann_address: str = ann["address"]
        self.ben_address: str = ben["address"]
        # A stranger's messages would be slowed.
        self.run(*self.ben, "name", "Ann", self.ann_address)
        self.start(*self.ben, "--json", "expose", "--as", "cat", "--allow", "Ann", "--", "cat")
        self.service = f"{self.ben_address}/cat"
        listening = json.loads(self.start(*self.ann, "--json", "connect", self.service, "--listen", "0"))["listening"]
        self.tunnel_port = int(listening.rpartition(":")[2])

    def start(self, *command: str) -> str:
        """Returns the first line of a command that keeps running."""
        self.processes.append(self.stack.enter_context(spawn(*command)))
        return self.processes[-1].next_line()

    def run(self, *command: str, source: Path = Path(os.devnull)) -> Path:
        """Returns a file with the command's output."""
        out = self.home / "out"
        with source.open("rb") as stdin, out.open("wb") as stdout:
            subprocess.run(command, stdin=stdin, stdout=stdout, cwd=self.home, check=True, timeout=PATIENCE)
        return out

    def cpu(self) -> float:
        return cpu_of_ended_children() + sum(map(cpu_seconds, self.processes))


def expect(is_right: bool) -> None:
    if not is_right:
        raise ValueError("what arrived is not what was sent")


def messages(pair: Pair, *flags: str) -> None:
    heard = pair.home / "heard"
    with heard.open("wb") as stdout:
        listener = subprocess.Popen([*pair.ben, *flags, "listen", "--count", str(MESSAGES)], stdout=stdout)
        pair.stack.callback(listener.kill)
        pair.run(*pair.ann, "chat", pair.ben_address, "--wait", "60", source=HOMES / "lines")
        listener.wait(PATIENCE)
    expect(len(set(heard.read_text().splitlines())) == MESSAGES)


def stress(pair: Pair) -> None:
    pair.run(*pair.ann, "stress", pair.ben_address, "--pings", "0", "--burst", str(MESSAGES // 5))


def file(pair: Pair) -> None:
    with spawn(*pair.ann, "--json", "send", pair.ben_address, "--file", HOMES / "large") as sender:
        pair.run(*pair.ben, "--json", "get", pair.ann_address)
        sender.wait(PATIENCE)
    expect(filecmp.cmp(HOMES / "large", pair.home / "large", shallow=False))
    (pair.home / "large").unlink()


def pipe(pair: Pair) -> None:
    echoed = pair.run(*pair.ann, "connect", pair.service, source=HOMES / "large")
    expect(filecmp.cmp(HOMES / "large", echoed, shallow=False))


def tunnel(pair: Pair) -> None:
    sent = (HOMES / "large").read_bytes()
    with socket.create_connection(("127.0.0.1", pair.tunnel_port), PATIENCE) as connection:
        threading.Thread(target=connection.sendall, args=[sent], daemon=True).start()
        expect(connection.makefile("rb").read(len(sent)) == sent)


def starts(pair: Pair) -> None:
    for _ in range(20):
        pair.run(*pair.ann, "status")


WORKLOADS: dict[str, Callable[[Pair], None]] = {
    f"{MESSAGES:,} lines of 200 B from `tom chat` to `tom listen`": messages,
    "the same to `tom listen --json`": lambda pair: messages(pair, "--json"),
    f"{MESSAGES // 5:,} messages of `tom stress`": stress,
    f"a file of {MEGABYTES} MB": file,
    f"{MEGABYTES} MB there and back through `tom connect`": pipe,
    "the same with `--listen`": tunnel,
    "20 times `tom status`": starts,
}


def cpu_of_turn(workload: Callable[[Pair], None], pair: Pair) -> float:
    before = pair.cpu()
    workload(pair)
    return pair.cpu() - before


def main(toms: list[Path]) -> None:
    shutil.rmtree(HOMES, ignore_errors=True)
    HOMES.mkdir(parents=True)
    (HOMES / "lines").write_text("".join(f"{number:0200}\n" for number in range(MESSAGES)))
    (HOMES / "large").write_bytes(os.urandom(MEGABYTES * 1_000_000))
    print(f"| CPU-seconds (times the first) | {' | '.join(map(str, toms))} |\n|---|{'---:|' * len(toms)}")
    with ExitStack() as stack:
        pairs = [Pair(tom.resolve(), stack) for tom in toms]
        for name, workload in WORKLOADS.items():
            rounds = [[cpu_of_turn(workload, pair) for pair in pairs] for _ in range(ROUNDS)]
            medians = [statistics.median(turns) for turns in zip(*rounds, strict=True)]
            cells = [f"{seconds:.2f} ({seconds / medians[0]:.2f})" for seconds in medians]
            print(f"| {name} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main([Path(word) for word in sys.argv[1:]])
