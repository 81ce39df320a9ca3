"""usage: run.py TOM COMMAND... The command runs sensor.c, whose packets this carries to a real node on loopback."""

import json
import os
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from checks.process import Process

PACKET, ADDRESS, COMMAND, PROOF, FAILURE, TURN_ENDS = b"PACOF."
MAX_PACKET = 1305
TURN_S = 0.05
# Seconds for anything that should happen. A busy machine needs many.
PATIENCE = 60


class Sensor:
    """The other end of the sensor's line."""

    def __init__(self, line: socket.socket, udp: socket.socket, page: bytes):
        self.line = line
        self.frames = line.makefile("rb")
        self.udp = udp
        self.started = time.monotonic()
        self.told: dict[int, list[bytes]] = defaultdict(list)
        secret, entropy = os.urandom(32), os.urandom(32)
        line.sendall(secret + entropy + page)

    def take_turn(self) -> None:
        packet = b""
        with suppress(TimeoutError):
            packet = self.udp.recv(MAX_PACKET)
        now_ms = int(1000 * (time.monotonic() - self.started))
        self.line.sendall(struct.pack("<QH", now_ms, len(packet)) + packet)
        while True:
            kind, length = struct.unpack("<BH", self.frames.read(3))
            body = self.frames.read(length)
            if kind == TURN_ENDS:
                return
            if kind == FAILURE:
                raise RuntimeError(f"the library failed with {int.from_bytes(body, 'little', signed=True) or 'a panic'}")
            if kind == PACKET:
                self.udp.send(body)
            else:
                self.told[kind].append(body)

    def run_until(self, what: str, condition: Callable[[], object]) -> None:
        end = time.monotonic() + PATIENCE
        while not condition():
            if time.monotonic() > end:
                raise TimeoutError(f"waited in vain for {what}")
            self.take_turn()


def exchange(tom: list[str], sensor: Sensor) -> None:
    sensor.run_until("the reading's proof", lambda: sensor.told[PROOF])
    assert sensor.told[PROOF] == [b"\x01"]
    address = sensor.told[ADDRESS][0].decode()
    reading = json.loads(subprocess.check_output([*tom, "listen", "--count", "1"], timeout=PATIENCE))
    assert reading["from"] == address, reading
    assert reading["text"] == "21.5", reading

    with Process(*tom, "send", "--wait", str(PATIENCE), address, "heat on") as sender:
        sensor.run_until("the command's proof at the node", lambda: not sender.is_running)
    assert sender.wait() == 0
    assert sensor.told[COMMAND] == [b"heat on"]


def check(binary: str, command: list[str]) -> None:
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        tom = [binary, "--data", str(folder / "node"), "--json"]
        node = stack.enter_context(Process(*tom, "node", "--listen", "127.0.0.1:0"))
        ready = json.loads(node.next_line())["ready"]
        page = folder / "page.bin"
        provision = [*tom, "provision", str(page), "--gateway", ready["address"], "--udp", ready["listen"]]
        subprocess.run(provision, check=True, capture_output=True)

        udp = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        host, port = ready["listen"].split(":")
        udp.connect((host, int(port)))
        udp.settimeout(TURN_S)
        line, far_end = socket.socketpair()
        stack.enter_context(line)
        line.settimeout(PATIENCE)
        with far_end:
            firmware = stack.enter_context(subprocess.Popen(command, stdin=far_end.fileno(), stdout=far_end.fileno()))
        stack.callback(firmware.kill)
        exchange(tom, Sensor(line, udp, page.read_bytes()))


if __name__ == "__main__":
    check(sys.argv[1], sys.argv[2:])
