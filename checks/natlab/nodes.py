"""The programs under test, behind one interface."""

import json
import socket
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from checks.process import Process

from .network import SEED_NETWORKS, Host
from .sandbox import FILES, PATIENCE, Failure


@dataclass(frozen=True)
class Programs:
    folder: Path
    logs: Path
    log_level: str
    # More flags for `tom node`.
    home_flags: str
    seed_flags: str


class Node(ABC):
    address: str

    def __init__(self, host: Host, programs: Programs, command: str, low_ports: bool = False) -> None:
        self.host = host
        # When each peer was first reached directly.
        self.direct_at: dict[str, float] = {}
        name, *arguments = command.split()
        drop = "-net_admin,-net_raw" + ("" if low_ports else ",-net_bind_service")
        wrapper = f"{host.prefix} setpriv --bounding-set={drop} --inh-caps=-all".split()
        self.log = programs.logs / f"{host.name}.log"
        self.log.unlink(missing_ok=True)
        words = [*wrapper, str(programs.folder / name), *arguments]
        self.process = Process(*words, patience_s=PATIENCE, errors=self.log, on_line=self.on_line)

    def on_line(self, line: str) -> None:  # noqa: B027
        """Sees each line as soon as it is printed."""

    def is_answer(self, line: str) -> bool:
        return True

    def next_answer(self, limit: float = PATIENCE) -> str:
        deadline = time.monotonic() + limit
        while not self.is_answer(line := self.process.next_line(deadline - time.monotonic())):
            pass
        return line

    def tell(self, line: str, limit: float = PATIENCE) -> str:
        self.process.write_line(line)
        return self.next_answer(limit)

    def ping(self, peer: "Node", limit: float) -> float | None:
        """Seconds from sending a message to its proof. None if that takes longer than `limit`."""
        started = time.monotonic()
        return time.monotonic() - started if self.send(peer, limit) else None

    def has_joined(self) -> bool:
        return True

    def inspect(self) -> None:
        """Fails if the node has ended."""
        if not self.process.is_running:
            raise Failure(f"node {self.host.name} has ended")

    @abstractmethod
    def send(self, peer: "Node", limit: float) -> bool: ...

    @abstractmethod
    def is_direct(self, peer: "Node") -> bool: ...


class Tom(Node):
    """`tom node`, driven through its control socket."""

    def __init__(self, host: Host, programs: Programs, flags: str, low_ports: bool) -> None:
        self.data = FILES / host.name
        command = f"tom --json --log {programs.log_level} --data {self.data} node --no-lan {flags}"
        super().__init__(host, programs, command, low_ports)
        self.address = self.process.ready()["address"]
        for answers in self.ask(None, do="events"), self.ask(None, do="listen", confirm=True):
            next(answers)
            threading.Thread(target=self.follow, args=[answers], daemon=True).start()

    def ask(self, limit: float | None = PATIENCE, /, **request: object) -> Iterator[Any]:
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(str(self.data / "control"))
            control.settimeout(limit)
            control.sendall(json.dumps(request).encode() + b"\n")
            for answer in map(json.loads, control.makefile()):
                if answer and "error" in answer:
                    raise Failure(f"node {self.host.name}: {answer['error']}")
                if answer and "message" in answer:
                    control.sendall(b'{"do":"taken"}\n')
                yield answer
        raise Failure(f"node {self.host.name} has ended: {self.log.read_text()[-500:]}")

    def follow(self, events: Iterator[Any]) -> None:
        # A node may be stopped on purpose. `inspect` finds one that was not.
        with suppress(Failure, ConnectionError):
            for event in events:
                if event.get("event") == "neighbour_up":
                    self.direct_at.setdefault(event["peer"], time.monotonic())

    def status(self) -> Any:
        return next(self.ask(do="status"))

    def inspect(self) -> None:
        """Also saves the status beside the log, and fails if the node has counted a bug."""
        super().inspect()
        status = self.status()
        self.log.with_suffix(".json").write_text(json.dumps(status))
        if status["counters"]["bugs"]:
            raise Failure(f"node {self.host.name} counted a bug")

    def remote(self, peer: Node) -> str:
        """The far end of the link to `peer`, if there is one."""
        return next((link["remote"] for link in self.status()["links"] if link["peer"] == peer.address), "")

    def has_joined(self) -> bool:
        return bool(self.status()["links"])

    def send(self, peer: Node, limit: float) -> bool:
        answers = self.ask(limit + PATIENCE, do="send", to=peer.address, hex="00" * 32, wait_ms=int(limit * 1000))
        self.last_message = next(answers)["id"]
        return bool(next(answers)["delivered"])

    def is_direct(self, peer: Node) -> bool:
        return bool(self.remote(peer))

    def sent_directly(self) -> bool:
        """Whether the last message used no relay."""
        path = next(self.ask(do="path", id=self.last_message))
        return bool(path and path["attempts"] and all(attempt["direct"] for attempt in path["attempts"]))


class Smol(Node):
    """`tom-smol chat`. It does not show its links, so its host counts the messages that come from no seed."""

    def __init__(self, host: Host, programs: Programs, flags: str, low_ports: bool, to: str = "") -> None:
        seeds = ", ".join(f"{network}.0/24" for network in SEED_NETWORKS)
        host.count("direct", input=f"ip saddr != {{ {seeds} }} udp length 700-1000")
        super().__init__(host, programs, f"tom-smol {flags} chat {to}", low_ports)
        self.address = self.next_answer().partition("@")[0]

    def is_answer(self, line: str) -> bool:
        return ": " not in line

    def send(self, peer: Node, limit: float) -> bool:
        return self.tell("x" * 700, limit) == "delivered"

    def is_direct(self, peer: Node) -> bool:
        self.send(peer, PATIENCE)
        return peer.host.counted_bytes("direct") > 0


class Iroh(Node):
    """The program in the folder `iroh`."""

    def __init__(self, host: Host, programs: Programs, arguments: str, low_ports: bool) -> None:
        super().__init__(host, programs, f"iroh-node {arguments}", low_ports)
        self.address, _, self.relay = self.next_answer().partition(" ")

    def on_line(self, line: str) -> None:
        if line.startswith("direct "):
            self.direct_at.setdefault(line.split()[1], time.monotonic())

    def is_answer(self, line: str) -> bool:
        return not line.startswith("direct ")

    def send(self, peer: Node, limit: float) -> bool:
        assert isinstance(peer, Iroh)
        return self.tell(f"{peer.address} {peer.relay}", limit) == "delivered"

    def is_direct(self, peer: Node) -> bool:
        return peer.address in self.direct_at
