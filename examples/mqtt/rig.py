"""For the tests: a broker, nodes and the bridge, on loopback in a temporary folder."""

import getpass
import os
import re
import socket
import subprocess
import sys
import tempfile
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

from node import Node

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from checks.process import Process, read_lines, wait_for

PATIENCE_S = 60
BRIDGE = Path(__file__).with_name("bridge.py")

poll_for = partial(wait_for, patience_s=PATIENCE_S, pause_s=0.05)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


class Rig:
    def __init__(self) -> None:
        self.tom = str(Path(os.environ["TOM"]).resolve())
        self.temporary = tempfile.TemporaryDirectory()
        self.folder = Path(self.temporary.name)
        self.processes: dict[str, Process] = {}
        self.port = free_port()
        self.listen = "127.0.0.1:0"
        self.gateway = ""

    def close(self) -> None:
        for name in list(self.processes):
            self.kill(name)
        self.temporary.cleanup()

    def start(self, name: str, *words: str, **variables: str) -> None:
        log = self.folder / f"{name}.log"
        log.unlink(missing_ok=True)
        self.processes[name] = Process(
            *words,
            patience_s=PATIENCE_S,
            log=log,
            errors=log,
            cwd=self.folder,
            env=variables,
        )

    def kill(self, name: str) -> None:
        self.processes.pop(name).kill()

    def lines(self, name: str, part: str = "") -> list[str]:
        lines = read_lines(self.folder / f"{name}.log")
        return [line for line in lines if part in line]

    def await_line(self, name: str, part: str) -> str:
        return self.processes[name].wait_for_line(re.escape(part))

    def logs(self) -> str:
        names = sorted(path.stem for path in self.folder.glob("*.log"))
        tails = [(name, self.lines(name)[-15:]) for name in names]
        return "\n".join(f"{name}: {it[:300]}" for name, tail in tails for it in tail)

    def ask(self, node_name: str, **request: Any) -> Any:
        with closing(Node(self.folder / node_name)) as node:
            return node.ask(**request)

    def start_node(self, name: str, *options: str) -> Any:
        words = [self.tom, "--data", name, "--json", "node", "--no-lan", *options]
        self.start(name, *words)
        return self.processes[name].ready()

    def start_gateway(self) -> None:
        ready = self.start_node("gateway", "--listen", self.listen)
        self.gateway = ready["address"]
        self.listen = ready["listen"]

    def start_sensor(self, name: str) -> str:
        """A node stands for it. The log `NAME-got` has its commands."""
        peer = f"{self.gateway}@{self.listen}"
        ready = self.start_node(name, "--listen", "127.0.0.1:0", "--peer", peer)
        self.start(f"{name}-got", self.tom, "--data", name, "listen")
        return str(ready["address"])

    def address_of(self, name: str) -> str:
        words = [self.tom, "--data", name, "id"]
        return subprocess.check_output(words, cwd=self.folder, text=True).strip()

    def read_inbox(self, count: int) -> list[str]:
        """The texts of so many messages that wait at the gateway."""
        self.start("inbox", self.tom, "--data", "gateway", "listen", "--count", str(count))
        self.processes["inbox"].wait(PATIENCE_S)
        return [line.split()[-1] for line in self.lines("inbox", ": <")]

    def report(self, sensor: str, reading: bytes) -> None:
        self.ask(sensor, do="submit", to=self.gateway, hex=reading.hex())

    def start_broker(self, *settings: str) -> None:
        lines = [f"user {getpass.getuser()}", "allow_anonymous true"]
        lines += ["set_tcp_nodelay true", f"listener {self.port} 127.0.0.1", *settings]
        (self.folder / "broker.conf").write_text("\n".join(lines) + "\n")
        self.start("broker", "mosquitto", "-c", "broker.conf")
        self.await_line("broker", " running")

    def client(self) -> list[str]:
        return ["-h", "127.0.0.1", "-p", str(self.port), "-V", "5", "-q", "1"]

    def publish(self, topic: str, text: str, *options: str) -> None:
        words = ["mosquitto_pub", *self.client(), "-t", topic, "-m", text, *options]
        subprocess.run(words, check=True)

    def watch(self) -> None:
        """Each line of the log `watcher` has a topic, a payload and its labels."""
        words = ["mosquitto_sub", *self.client(), "-t", "#", "-F", "%t\t%p\t%P"]
        self.start("watcher", *words)

        def is_watching() -> list[str]:
            self.publish("homeassistant/probe", "probe")
            return self.published("homeassistant/probe")

        poll_for("the watcher", is_watching)

    def published(self, topic: str) -> list[str]:
        return [line.split("\t")[1] for line in self.lines("watcher", f"{topic}\t")]

    def await_published(self, topic: str, part: str = "") -> str:
        def found() -> list[str]:
            return [it for it in self.published(topic) if part in it]

        return poll_for(f"{part!r} in {topic}", found)[-1]

    def start_bridge(self, sensors: str, *options: str, **variables: str) -> None:
        (self.folder / "sensors.txt").write_text(sensors, encoding="utf-8")
        words = [sys.executable, "-B", str(BRIDGE), "gateway", "sensors.txt"]
        words += ["--broker", "127.0.0.1", "--port", str(self.port), *options]
        self.start("bridge", *words, **variables)
