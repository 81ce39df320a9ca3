"""An emulator, and the processes that use it."""

import json
import os
import socket
import subprocess
import sys
import time
from functools import partial
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[4]))
from checks.process import Process, wait_for

EMULATOR = Path(__file__).parents[2] / "rnode_emulator.py"
FAST = ["--sf", "7", "--bandwidth", "500"]
# Seconds for anything that should happen. A busy machine needs many.
PATIENCE = 120

poll_for = partial(wait_for, patience_s=PATIENCE, pause_s=0.25)


class Node:
    """A `tom node` on loopback."""

    def __init__(self, lab: "Lab", name: str, *options: Any):
        self.tom = [os.environ["TOM"], "--data", str(lab.folder / name)]
        self._errors = lab.folder / f"{name}.err"
        self.process = lab.start(name, *self.tom, "--json", "node", "--listen", "127.0.0.1:0", *options)
        ready = json.loads(self.process.next_line())["ready"]
        self.address, self.peer = ready["address"], ready["peer"]

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.tom, *words], capture_output=True, text=True, timeout=2 * PATIENCE)

    def ask(self, *words: str) -> Any:
        done = self.run("--json", *words)
        assert done.returncode == 0, done
        return json.loads(done.stdout)

    def request(self, request: Any) -> Any:
        with socket.socket(socket.AF_UNIX) as api:
            api.settimeout(PATIENCE)
            api.connect(f"{self.tom[-1]}/control")
            api.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(api.makefile().readline())

    def errors(self) -> str:
        return self._errors.read_text()

    def radio(self) -> Any:
        return self.ask("status")["radio"]

    def guests(self) -> list[str]:
        return self.radio()["guests"]

    def prove(self, to: "Node", text: str) -> None:
        self.ask("send", "--wait", str(PATIENCE), to.address, text)
        assert to.ask("listen", "--count", "1")["text"] == text


class Lab:
    def __init__(self, folder: Path):
        self.folder = folder
        self.processes: list[Process] = []

    def emulate(self, modems: int, loss: int = 0) -> list[Path]:
        folder = self.folder / "ports"
        self.emulator = self.start("air", sys.executable, EMULATOR, folder, "--modems", modems, "--loss", loss)
        ports = [folder / str(number) for number in range(modems)]
        poll_for("the ports", ports[-1].exists)
        return ports

    def start(self, name: str, *words: Any) -> Process:
        out, err = self.folder / f"{name}.out", self.folder / f"{name}.err"
        for log in (out, err):
            log.unlink(missing_ok=True)
        self.processes.append(Process(*map(str, words), patience_s=PATIENCE, log=out, errors=err))
        return self.processes[-1]

    def packets(self) -> list[Any]:
        return [json.loads(line) for line in self.emulator.lines()]

    def airtime(self, modem: int) -> float:
        """In milliseconds. No test takes an hour."""
        return sum(it["airtime_ms"] for it in self.packets() if it["modem"] == modem)

    def wait_for_silence(self, seconds: int) -> None:
        poll_for("silence", lambda: time.time() - (self.folder / "air.out").stat().st_mtime > seconds)

    def story(self) -> str:
        logs = sorted(it for it in self.folder.iterdir() if it.suffix in (".out", ".err") and it.stat().st_size)
        return "".join(f"-- {log.name}\n" + "".join(f"{it[:200]}\n" for it in log.read_text().splitlines()) for log in logs)

    def end(self) -> None:
        for process in reversed(self.processes):
            process.terminate()
