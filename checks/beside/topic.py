"""Four publishers and one reader of a topic on loopback, beside core NATS. Run `python3 -m checks.beside.topic`.

It fails if a prompt reader loses a publication or gets one out of order, or if what a reader that pauses has received
and what it is told to have missed do not add up.
"""

import argparse
import json
import socket
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from checks.process import Process, expect, wait_for

from . import programs

PUBLISHERS = 4
SIZE = 50
# Publications are written in batches, so that Python limits neither system.
BATCH = 10
LAST = b"last"
MOST_GROWTH = 30e6
PATIENCE_S = 60


class Connection:
    def __init__(self, stack: ExitStack, family: int, address: Any) -> None:
        self.socket = stack.enter_context(socket.socket(family))
        self.socket.settimeout(PATIENCE_S)
        self.socket.connect(address)
        self.lines = stack.enter_context(self.socket.makefile("rb"))


class Tom(Connection):
    def __init__(self, stack: ExitStack, folder: Path) -> None:
        super().__init__(stack, socket.AF_UNIX, str(folder / "control"))
        self.topic = self.ask({"do": "subscribe", "name": "load"})["topic"]

    def ask(self, request: dict[str, object]) -> Any:
        self.socket.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(self.lines.readline())

    def has_all_peers(self) -> bool:
        return bool(self.ask({"do": "subscriptions"})[0]["peers"] == PUBLISHERS)

    def publish(self, bodies: list[bytes]) -> None:
        for body in bodies:
            while (reply := self.ask({"do": "publish", "topic": self.topic, "hex": body.hex()})).get("retry"):
                time.sleep(0.002)
            expect("error" not in reply, str(reply))

    def read(self) -> Iterator[tuple[bytes, int]]:
        after = 0
        while True:
            for entry in self.ask({"do": "publications", "topic": self.topic, "after": after, "wait": True}):
                after = entry["place"]
                yield bytes.fromhex(entry["hex"]), entry.get("missed", 0)


class Nats(Connection):
    def __init__(self, stack: ExitStack, port: int, first: bytes = b"") -> None:
        super().__init__(stack, socket.AF_INET, ("127.0.0.1", port))
        self.socket.sendall(b'CONNECT {"verbose":false}\r\n' + first)
        self.publish([])

    def publish(self, bodies: list[bytes]) -> None:
        self.socket.sendall(b"".join(b"PUB load %d\r\n%s\r\n" % (len(it), it) for it in bodies) + b"PING\r\n")
        while not (line := self.lines.readline()).startswith(b"PONG"):
            expect(line, "NATS has hung up")

    def read(self) -> Iterator[tuple[bytes, int]]:
        for line in self.lines:
            if line.startswith(b"MSG"):
                yield self.lines.readline()[:-2], 0


@dataclass(frozen=True)
class Load:
    seconds: int
    # Of all publishers together. 0: as many as they can.
    per_second: int = 0
    pause_s: int = 0


@dataclass
class Outcome:
    published: int = 0
    received: int = 0
    missed: int = 0
    out_of_order: int = 0
    seconds: float = 0


def publish_all(publish: Callable[[list[bytes]], None], publisher: int, load: Load) -> int:
    began, count = time.monotonic(), 0
    while time.monotonic() < began + load.seconds:
        publish([(b"%d %d" % (publisher, count + at)).ljust(SIZE) for at in range(BATCH)])
        count += BATCH
        if load.per_second:
            time.sleep(max(0, began + count * PUBLISHERS / load.per_second - time.monotonic()))
    publish([LAST])
    return count


def run(reader: Tom | Nats, publishers: list[Tom] | list[Nats], load: Load) -> Outcome:
    outcome, newest, ended = Outcome(), [-1] * PUBLISHERS, 0
    began = time.monotonic()
    pause_at = began + 1 if load.pause_s else None
    with ThreadPoolExecutor(PUBLISHERS) as threads:
        counts = [threads.submit(publish_all, publishers[at].publish, at, load) for at in range(PUBLISHERS)]
        for body, missed in reader.read():
            outcome.missed += missed
            if body == LAST:
                ended += 1
                if ended == PUBLISHERS:
                    break
                continue
            publisher, count = map(int, body.split())
            outcome.received += 1
            outcome.out_of_order += count <= newest[publisher]
            newest[publisher] = max(newest[publisher], count)
            if pause_at and time.monotonic() > pause_at:
                pause_at = None
                time.sleep(load.pause_s)
        outcome.seconds = time.monotonic() - began
        outcome.published = sum(it.result() for it in counts)
    return outcome


def run_tom(tom: Path, load: Load) -> tuple[Outcome, int]:
    """Also returns by how many bytes the reader's node has grown at most."""
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        local = ["node", "--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping", "--with-parent"]
        folders = [home / str(number) for number in range(1 + PUBLISHERS)]

        def start(folder: Path, *more: str) -> Process:
            return stack.enter_context(Process(tom, "--json", "--data", folder, *local, *more, errors=home / "log"))

        node = start(folders[0])
        for folder in folders[1:]:
            start(folder, "--seed", node.ready()["peer"]).ready()
        reader, *publishers = ends = [Tom(stack, folder) for folder in folders]
        wait_for("the topic's mesh", lambda: all(it.has_all_peers() for it in ends), 2 * PATIENCE_S)
        before = node.memory("VmRSS")
        return run(reader, publishers, load), node.memory("VmHWM") - before


def run_nats(load: Load) -> tuple[Outcome, int]:
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        flags = ["--addr", "127.0.0.1", "--port", "-1", "--ports_file_dir", str(home)]
        server = stack.enter_context(Process(programs.nats_server(), *flags, errors=home / "log"))
        ports = wait_for("NATS's port", lambda: "".join(file.read_text() for file in home.glob("*.ports")))
        port = int(json.loads(ports)["nats"][0].rpartition(":")[2])
        reader = Nats(stack, port, b"SUB load 1\r\n")
        before = server.memory("VmRSS")
        return run(reader, [Nats(stack, port) for _ in range(PUBLISHERS)], load), server.memory("VmHWM") - before


def report(name: str, outcome: Outcome, growth: int) -> None:
    rate = outcome.received / outcome.seconds
    counts = f"{outcome.published:,} | {outcome.received:,} | {outcome.missed:,} | {outcome.out_of_order}"
    print(f"| {name} | {rate:,.0f} | {counts} | {growth / 1e6:.1f} MB |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tom", type=Path, help="the command to measure (default: a release build)")
    parser.add_argument("--seconds", type=int, default=180, help="how long the steady load lasts")
    options = parser.parse_args()
    tom = options.tom or programs.tom()
    print("| load | a second | published | received | told as missed | out of order | growth |")
    print("|---|---:|---:|---:|---:|---:|---:|")
    loads = {
        "steady": Load(options.seconds, 1_000),
        "a pause of 10 s": Load(15, 1_000, 10),
        "a pause of 20 s": Load(25, 1_000, 20),
        "unpaced": Load(20),
    }
    for name, load in loads.items():
        outcome, growth = run_tom(tom, load)
        report(f"ToM, {name}", outcome, growth)
        expect(outcome.received + outcome.missed == outcome.published, "a loss is not reported")
        expect(growth < MOST_GROWTH, "the reader's node has grown too much")
        if name == "steady":
            expect(outcome.missed == outcome.out_of_order == 0, "a prompt reader has not got all in order")
    report("NATS, unpaced", *run_nats(loads["unpaced"]))


if __name__ == "__main__":
    main()
