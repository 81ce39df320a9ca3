"""Processes in a temporary folder: nodes, an emulated board, and whatever else a run needs."""

import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from checks.process import Process, read_lines, wait_for

# Seconds for anything that should happen. A busy machine needs many.
PATIENCE = 180
PAGE_AT = 0x7F000
# As in c/board/board.h.
SECTOR = 4096
SLOT_AT = 4 * SECTOR
SLOT_LEN = 64 * SECTOR
IMAGE_AT = SLOT_AT + SECTOR


def sizes(image: str) -> tuple[int, int]:
    """The bytes of flash, and of static RAM."""
    row = subprocess.check_output(["arm-none-eabi-size", image], text=True).splitlines()[1]
    text, data, bss = (int(word) for word in row.split()[:3])
    return text + data, data + bss


def through_nat(listen: str) -> str:
    """QEMU's user network is a NAT, in which 10.0.2.2 is this machine's loopback."""
    return listen.replace("127.0.0.1", "10.0.2.2")


class Bench:
    def __init__(self, folder: Path, tom: str):
        self.folder = folder
        self.binary = tom
        self.processes: dict[str, Process] = {}

    def start(self, name: str, *words: str) -> None:
        log = self.folder / f"{name}.log"
        self.processes[name] = Process(*words, log=log, errors=log, cwd=self.folder)

    def kill(self, name: str) -> None:
        self.processes.pop(name).kill()

    def lines(self, name: str, prefix: str = "") -> list[str]:
        """The rest of each whole line that starts with `prefix`."""
        if not self.processes[name].is_running:
            raise RuntimeError(f"{name} has ended")
        return self.logged(name, prefix)

    def logged(self, name: str, prefix: str = "") -> list[str]:
        """As `lines`, for a process that may have ended."""
        lines = read_lines(self.folder / f"{name}.log")
        return [line.removeprefix(prefix) for line in lines if line.startswith(prefix)]

    def tom(self, name: str, *words: str, stdin: bytes = b"") -> bytes:
        command = [self.binary, "--data", name, *words]
        return subprocess.run(command, cwd=self.folder, input=stdin, check=True, capture_output=True).stdout

    def start_node(self, name: str, *options: str, environment: Sequence[str] = ()) -> dict[str, str]:
        (self.folder / f"{name}.log").unlink(missing_ok=True)
        node = [self.binary, "--data", name, "--json", "node", "--no-lan", "--no-port-mapping", *options]
        self.start(name, "env", *environment, *node)
        ready: dict[str, str] = self.processes[name].ready()
        return ready

    def provision(self, node: str, gateway: dict[str, str], udp: str, *options: str, file: str = "page.bin") -> bytes:
        self.tom(node, "provision", file, "--gateway", gateway["address"], "--udp", udp, *options)
        return (self.folder / file).read_bytes()

    def erase_flash(self) -> None:
        (self.folder / "flash.bin").write_bytes(b"\xff" * (SLOT_AT + SLOT_LEN))

    def read_flash(self, at: int, length: int) -> bytes:
        return (self.folder / "flash.bin").read_bytes()[at : at + length]

    def change_flash(self, at: int, content: bytes) -> None:
        """As a bootloader would, behind the program's back."""
        with (self.folder / "flash.bin").open("r+b") as flash:
            flash.seek(at)
            flash.write(content)

    def board_address(self) -> str:
        address: str = wait_for("the device's address", lambda: self.lines("board", "address "))[0]
        return address

    def start_board(self, image: str, nic: str, page_at: int = PAGE_AT) -> None:
        """It has page.bin in its flash."""
        board = "qemu-system-arm -M mps2-an386 -display none -monitor none -serial none -semihosting".split()
        self.start("board", *board, "-nic", nic, "-device", f"loader,file=page.bin,addr={page_at}", "-kernel", image)


class Owner:
    """The running node that gets a device's messages, and commands it."""

    def __init__(self, bench: Bench, node: str, device: str):
        self.bench = bench
        self.node = node
        self.device = device
        self.expected: list[str] = []
        bench.start("inbox", bench.binary, "--data", node, "--json", "listen")

    def messages(self) -> list[Any]:
        found = (json.loads("{" + line) for line in self.bench.lines("inbox", "{"))
        return [message for message in found if message.get("from") == self.device]

    def reports(self) -> list[str]:
        """A device tries a new page with an empty message."""
        return [message["text"] for message in self.messages() if message["text"]]

    def expect(self, *reports: str) -> None:
        """Exactly these come next."""
        self.expected += reports
        wait_for(f"the reports {reports}", lambda: len(self.reports()) >= len(self.expected))
        assert self.reports() == self.expected, self.reports()

    def submit(self, command: bytes) -> None:
        self.bench.tom(self.node, "send", "--no-wait", self.device, "-", stdin=command)

    def send(self, command: bytes) -> None:
        """Returns with the proof."""
        self.bench.tom(self.node, "send", "--wait", str(PATIENCE), self.device, "-", stdin=command)


@contextmanager
def open_bench(tom: str) -> Iterator[Bench]:
    with tempfile.TemporaryDirectory() as folder:
        bench = Bench(Path(folder), str(Path(tom).resolve()))
        try:
            yield bench
        except Exception:
            for log in sorted(bench.folder.glob("*.log")):
                print(f"-- {log.name}", *log.read_text(errors="replace").splitlines()[-12:], sep="\n")
            raise
        finally:
            for name in list(bench.processes):
                bench.kill(name)
