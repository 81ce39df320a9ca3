"""Processes in a temporary folder: nodes, an emulated board, and whatever else a run needs."""

import json
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

# Seconds for anything that should happen. A busy machine needs many.
PATIENCE = 180
PAGE_AT = 0x7F000


def wait_for(what: str, condition: Callable[[], Any]) -> Any:
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > end:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(0.1)
    return result


def sizes(image: str) -> tuple[int, int]:
    """The bytes of flash, and of static RAM."""
    row = subprocess.check_output(["arm-none-eabi-size", image], text=True).splitlines()[1]
    text, data, bss = (int(word) for word in row.split()[:3])
    return text + data, data + bss


class Bench:
    def __init__(self, folder: Path, tom: str):
        self.folder = folder
        self.binary = tom
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *words: str) -> None:
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def lines(self, name: str, prefix: str = "") -> list[str]:
        """The rest of each whole line that starts with `prefix`."""
        if self.processes[name].poll() is not None:
            raise RuntimeError(f"{name} has ended")
        lines = (self.folder / f"{name}.log").read_text(errors="replace").split("\n")[:-1]
        return [line.removeprefix(prefix) for line in lines if line.startswith(prefix)]

    def tom(self, name: str, *words: str) -> None:
        subprocess.run([self.binary, "--data", name, *words], cwd=self.folder, check=True, capture_output=True)

    def start_node(self, name: str, *options: str) -> dict[str, str]:
        self.start(name, self.binary, "--data", name, "--json", "node", *options)
        ready = wait_for(name, lambda: [line for line in self.lines(name) if line.startswith('{"ready"')])
        return json.loads(ready[0])["ready"]

    def start_board(self, image: str, nic: str) -> None:
        """It has page.bin in its flash."""
        board = "qemu-system-arm -M mps2-an386 -display none -monitor none -serial none -semihosting".split()
        self.start("board", *board, "-nic", nic, "-device", f"loader,file=page.bin,addr={PAGE_AT}", "-kernel", image)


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
