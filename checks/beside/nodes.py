"""A, a relay and B as processes on loopback. A program is told what to do in lines:

relay                 says where it is, ends with its input
sink RELAY            says who it is; for each line: how many different messages came
source RELAY SINK     says "ready"; for each "WINDOW COUNT": sends so many, says COUNT when all are proven

Without RELAY, the source links to the sink directly.
"""

import json
import re
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from checks.process import Process

from . import programs

HOMES = programs.OWN / "homes"
# How long a program may think before it is given up.
PATIENCE = 60


def spawn(*command: str | Path) -> Process:
    # The library would otherwise run with the user's own identity, and link to the other nodes of that folder.
    own = tempfile.mkdtemp(dir=HOMES)
    return Process(*command, patience_s=PATIENCE, env={"BESIDE": str(HOMES), "XDG_DATA_HOME": own})


def cpu_seconds(process: Process) -> float:
    """User and system time so far. The number is the clock of another process."""
    return time.clock_gettime((~process.popen.pid << 3) | 2)


def bytes_written(process: Process) -> int:
    return int(re.findall(r"(?m)^write_bytes: (\d+)", Path(f"/proc/{process.popen.pid}/io").read_text())[0])


def ask(process: Process, line: str = "") -> str:
    process.write_line(line)
    return process.next_line()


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
        self.processes.append(spawn(*command))
        return self.processes[-1]

    def start_ends(self, command: Sequence[str | Path], *relay: str) -> None:
        self.sink = self.start(*command, "sink", *relay)
        self.source = self.start(*command, "source", *relay, self.sink.next_line())
        self.source.next_line()

    def start_three(self, *command: str | Path) -> None:
        self.start_ends(command, self.start(*command, "relay").next_line())

    def start_toms(self, tom: Path, *flags: str, relayed: bool = True) -> None:
        """Nodes of the open network. Those that join advertise no address, which keeps messages on the relay."""
        client = programs.peer("local_api")
        local = ["--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping", *flags]
        home = Path(tempfile.mkdtemp(dir=HOMES))

        def start_node(name: str, *joins: str) -> dict[str, str]:
            node = self.start(tom, "--json", "--data", home / name, "node", *local, *joins)
            return dict(json.loads(node.next_line())["ready"])

        first = start_node("r" if relayed else "b")
        joins = ["--seed", first["peer"], "--advertise", "none"]
        start_node("a", *joins)
        b = start_node("b", *joins) if relayed else first
        self.sink = self.start(client, "sink", home / "b/control")
        self.source = self.start(client, "source", home / "a/control", b["address"])
        self.sink.next_line()
        self.source.next_line()
        self.turn(1, 100)
        if len(json.loads(programs.output(tom, "--json", "--data", home / "a", "status"))["links"]) != 1:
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
        before = [bytes_written(process) for process in self.processes]
        cpu, wall = sum(map(cpu_seconds, self.processes)), time.monotonic()
        ask(self.source, f"{window} {count}")
        self.sent += count
        # A store answers before the recipient's program has the message.
        while (came := int(ask(self.sink))) < self.sent and time.monotonic() - wall < PATIENCE:
            time.sleep(0.005)
        wall, cpu = time.monotonic() - wall, sum(map(cpu_seconds, self.processes)) - cpu
        if came != self.sent:
            raise ValueError(f"{self.sent} messages were proven, {came} came")
        most = max(bytes_written(process) - old for process, old in zip(self.processes, before, strict=True))
        return Turn(count / wall, count / cpu, most / count)

    def end(self) -> None:
        for process in reversed(self.processes):
            process.kill()
