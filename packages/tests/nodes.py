"""Runs a router's binary beside another node, on loopback.

usage: nodes.py OTHER BINARY [EMULATOR...]

OTHER is a `tom` for this machine. Without an emulator the test also fills the node and measures its memory.
"""

import json
import socket
import struct
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from checks.process import Process, expect, wait_for

MAX_SIZE = 2_460_000
# The compiler has no compact instructions for MIPS.
MAX_MIPS_SIZE = 3_296_000
MAX_RESIDENT = 8_000_000
KEPT = 512
SENDERS = 16
PATIENCE = 300


class Node:
    """A `tom node` with a data directory that outlives its process."""

    def __init__(self, stack: ExitStack, *command: str) -> None:
        self.dir = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="tom-")))
        self.command = [*command, "--json", "--data", str(self.dir)]
        self.stack = stack
        self.listen = "127.0.0.1:0"
        self.address = self.run("id")["address"]

    def run(self, *words: str) -> Any:
        done = subprocess.run([*self.command, *words], capture_output=True, text=True, timeout=2 * PATIENCE)
        expect(done.returncode == 0, f"tom {' '.join(words)}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout.splitlines()[-1])

    def start(self, *options: str) -> None:
        words = [*self.command, "node", "--no-lan", "--listen", self.listen, *options]
        self.process = self.stack.enter_context(Process(*words, patience_s=PATIENCE))
        ready = json.loads(self.process.next_line())["ready"]
        self.listen, self.noise = ready["listen"], ready["noise"]

    def send(self, to: "Node", text: str) -> None:
        self.run("send", "--wait", str(PATIENCE), to.address, text)
        expect(to.run("listen", "--count", "1")["text"] == text, f"{text!r} arrived changed")

    def post(self, to: str, count: int, size: int = 1_000) -> None:
        """Hands over messages without waiting for their proofs."""
        with socket.socket(socket.AF_UNIX) as api:
            api.settimeout(PATIENCE)
            api.connect(str(self.dir / "control"))
            lines = api.makefile()
            for n in range(count):
                request = {"do": "send", "to": to, "hex": n.to_bytes(2).ljust(size).hex(), "wait_ms": 0}
                api.sendall(json.dumps(request).encode() + b"\n")
                answers = lines.readline() + lines.readline()
                expect("error" not in answers, f"message {n}: {answers}")

    def outbox(self) -> int:
        done = subprocess.run([*self.command, "outbox"], capture_output=True, check=True, timeout=PATIENCE)
        return len(done.stdout.splitlines())


def is_static(elf: bytes) -> bool:
    """Whether no program header names an interpreter or dynamic sections."""
    order = "<" if elf[5] == 1 else ">"
    start, size, count = struct.unpack_from(order + ("28xI10xHH" if elf[4] == 1 else "32xQ14xHH"), elf)
    return not {struct.unpack_from(order + "I", elf, start + n * size)[0] for n in range(count)} & {2, 3}


def sends_and_keeps_its_store(router: Node, other: Node, count: int) -> list[int]:
    """Returns the peak memory of both of the router's processes."""
    other.start("--link", "noise", "--closed")
    router.start("--link", "noise", "--peer", other.noise)
    router.send(other, "from the router")
    other.send(router, "to the router")

    unread = count // 8
    other.post(router.address, unread)
    wait_for("unread messages", lambda: router.run("status")["waiting"] == unread, PATIENCE)
    other.process.kill()
    router.post(other.address, count)
    peaks = [router.process.memory("VmHWM")]
    router.process.kill()

    router.start("--link", "noise", "--peer", other.noise)
    expect(router.outbox() == count, "the outbox did not survive a kill")
    expect(router.run("status")["waiting"] == unread, "the inbox did not survive a kill")
    other.start("--link", "noise", "--closed")
    wait_for("all proofs", lambda: router.outbox() == 0, PATIENCE)
    expect(other.run("status")["waiting"] == count, "proven messages are missing")
    return [*peaks, router.process.memory("VmHWM")]


def holds_messages_for_others(router: Node, new: Callable[[], Node]) -> int:
    """Returns the router's peak memory. It takes many senders, because each has a rate limit."""
    router.start("--link", "noise")
    for _ in range(SENDERS):
        sender = new()
        sender.start("--link", "noise", "--advertise", "none", "--seed", router.noise)
        for _ in range(KEPT // SENDERS // 4):
            sender.post(new().address, 4, 350)
    wait_for("a full custody", lambda: router.run("status")["network"]["kept"] == KEPT, PATIENCE)
    return router.process.memory("VmHWM")


def main(other: str, binary: str, *emulator: str) -> None:
    elf = Path(binary).read_bytes()
    expect(is_static(elf), "the binary is not static")
    small = "quic" not in Path(binary).name
    most = MAX_MIPS_SIZE if "mips" in Path(binary).name else MAX_SIZE
    expect(len(elf) <= most or not small, f"{len(elf):,} bytes are more than {most:,}")
    said = f"{Path(binary).name}: {len(elf):,} B, proven both ways, store survives a kill"
    with ExitStack() as stack:
        peaks = sends_and_keeps_its_store(Node(stack, *emulator, binary), Node(stack, other), 8 if emulator else KEPT)
        if not small:
            router, peer = Node(stack, *emulator, binary), Node(stack, binary)
            peer.start("--closed")
            router.start("--peer", f"{peer.address}@{peer.listen}")
            router.send(peer, "over QUIC")
        if not emulator:
            held = holds_messages_for_others(Node(stack, binary), lambda: Node(stack, binary))
            said += f"; peak memory {max(peaks):,} B with {KEPT} messages in the outbox, {held:,} B with {KEPT} in custody"
            expect(max(*peaks, held) <= MAX_RESIDENT, said)
    print(said)


if __name__ == "__main__":
    main(*sys.argv[1:])
