"""A, a relay and B as processes on loopback. A program is told what to do in lines:

relay                 says where it is, ends with its input
sink RELAY            says who it is; for each line: how many different messages came
source RELAY SINK     says "ready"; for each "WINDOW COUNT": sends so many, says COUNT when all are proven
"""

import json
import os
import re
import select
import subprocess
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from . import programs

HOMES = programs.OWN / "homes"
# How long a program may think before it is given up.
PATIENCE = 60


class Process:
    def __init__(self, *command: str | Path) -> None:
        environment = os.environ | {"BESIDE": str(HOMES)}
        self.child = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, env=environment
        )

    def hear(self) -> str:
        assert self.child.stdout
        if not select.select([self.child.stdout], [], [], PATIENCE)[0]:
            raise TimeoutError(f"no answer for {PATIENCE} s")
        if not (line := self.child.stdout.readline().decode().strip()):
            raise ChildProcessError("a program has ended")
        return str(line)

    def ask(self, line: str = "") -> str:
        assert self.child.stdin
        self.child.stdin.write(f"{line}\n".encode())
        return self.hear()

    def cpu(self) -> float:
        """User and system time so far, in seconds. The number is the clock of another process."""
        return time.clock_gettime((~self.child.pid << 3) | 2)

    def written(self) -> int:
        return int(re.findall(r"(?m)^write_bytes: (\d+)", Path(f"/proc/{self.child.pid}/io").read_text())[0])


@dataclass(frozen=True)
class Turn:
    per_second: float
    per_cpu_second: float
    # For each message, at the process that writes most.
    disk_bytes: float


class Network:
    """The processes of one contender."""

    source: Process
    sink: Process

    def __init__(self) -> None:
        self.processes: list[Process] = []
        self.sent = 0

    def start(self, *command: str | Path) -> Process:
        self.processes.append(Process(*command))
        return self.processes[-1]

    def start_ends(self, command: Sequence[str | Path], relay: str) -> None:
        self.sink = self.start(*command, "sink", relay)
        self.source = self.start(*command, "source", relay, self.sink.hear())
        self.source.hear()

    def start_three(self, *command: str | Path) -> None:
        self.start_ends(command, self.start(*command, "relay").hear())

    def start_toms(self, tom: Path, *flags: str) -> None:
        """Three nodes of the open network. The ends advertise no address, which keeps their messages on the relay."""
        client = programs.peer("local_api")
        local = ["--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping", *flags]
        home = Path(tempfile.mkdtemp(dir=HOMES))
        folders = [home / name for name in "rab"]
        relay = json.loads(self.start(tom, "--json", "--data", folders[0], "node", *local).hear())["ready"]
        joins = ["--seed", relay["peer"], "--advertise", "none"]
        ends = [self.start(tom, "--json", "--data", folder, "node", *local, *joins) for folder in folders[1:]]
        _, b = (json.loads(end.hear())["ready"]["address"] for end in ends)
        self.sink = self.start(client, "sink", folders[2] / "control")
        self.source = self.start(client, "source", folders[1] / "control", b)
        self.sink.hear()
        self.source.hear()
        self.turn(1, 100)
        if len(json.loads(programs.output(tom, "--json", "--data", folders[1], "status"))["links"]) != 1:
            raise ValueError("there is a way past the relay")

    def start_nats(self, server: str, setting: str) -> None:
        config = HOMES / "nats.conf"
        config.write_text(
            f'listen: "127.0.0.1:-1"\nports_file_dir: "{HOMES}"\nlog_file: "{HOMES}/nats.log"\n'
            f'jetstream {{ store_dir: "{HOMES}"\n{setting}\n}}\n'
        )
        self.start(server, "-c", config)
        time.sleep(2)
        ports = json.loads("".join(file.read_text() for file in HOMES.glob("*.ports")))
        self.start_ends([programs.peer("nats")], ports["nats"][0].removeprefix("nats://"))

    def turn(self, window: int, count: int) -> Turn:
        """Fails unless each message comes once."""
        before = [process.written() for process in self.processes]
        cpu, wall = sum(process.cpu() for process in self.processes), time.monotonic()
        self.source.ask(f"{window} {count}")
        self.sent += count
        # A store answers before the recipient's program has the message.
        while (came := int(self.sink.ask())) < self.sent and time.monotonic() - wall < PATIENCE:
            time.sleep(0.005)
        wall, cpu = time.monotonic() - wall, sum(process.cpu() for process in self.processes) - cpu
        if came != self.sent:
            raise ValueError(f"{self.sent} messages were proven, {came} came")
        most = max(process.written() - old for process, old in zip(self.processes, before, strict=True))
        return Turn(count / wall, count / cpu, most / count)

    def end(self) -> None:
        for process in reversed(self.processes):
            process.child.kill()
            process.child.communicate()
