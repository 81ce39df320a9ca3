"""Two homes meet from one invite, with README's commands and no flag but the data folder."""

import subprocess
import time
from pathlib import Path

from checks.process import Process

from .network import Host, Internet, Nat, Router
from .rows import Row
from .sandbox import FILES, PATIENCE, Failure
from .trials import Result

# Neither miniupnpd nor an invite takes the ranges for documentation for the internet. The lab has no route out.
NETWORKS = ("11.0.0", "11.0.1", "11.0.2")


class Person:
    def __init__(self, name: str, host: Host, programs: Path, logs: Path) -> None:
        self.name, self.log = name, logs / f"{name}.log"
        self.tom = [*host.prefix.split(), str(programs / "tom"), "--data", str(FILES / name)]

    def start(self, *flags: str) -> None:
        self.log.unlink(missing_ok=True)
        words = [*self.tom, "node", "--name", self.name, *flags]
        self.process = Process(*words, patience_s=PATIENCE, log=self.log, errors=self.log)
        self.process.wait_for_line("joined" if flags else "tom invite")

    def type(self, *words: str) -> subprocess.CompletedProcess[str]:
        try:
            done = subprocess.run([*self.tom, *words], capture_output=True, text=True, timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name}: tom {words[0]} did not end") from None
        if done.returncode:
            raise Failure(f"{self.name}: tom {words[0]}: {done.stdout}{done.stderr}")
        return done

    def invite(self) -> list[str]:
        """The flags with which another node joins this one."""
        return ["--join", self.type("invite").stdout.strip()]


def home(internet: Internet, index: int, nat: Nat) -> Host:
    router, host = Router(f"r{index}", index + 1, nat), Host(f"h{index}")
    internet.connect(router, NETWORKS[index], 0)
    router.attach(host)
    if nat.maps:
        router.grant_mappings()
    return host


def meet(row: Row, internet: Internet, programs: Path, logs: Path, result: Result) -> None:
    """Times the way from Ann's `tom invite` to the proof of Ben's first message.

    Her router grants mappings, or else she has joined a public node. Ben has neither.
    """
    ann = Person("Ann", home(internet, 0, row.a[0]), programs, logs)
    ben = Person("Ben", home(internet, 1, row.b[0]), programs, logs)
    if row.a[0].maps:
        ann.start()
    else:
        host = Host("s")
        internet.connect(host, NETWORKS[2], 0)
        public = Person("Public", host, programs, logs)
        public.start()
        ann.start(*public.invite())
    ben.start()
    if "use the other side's invite" not in ben.type("invite").stderr:
        raise Failure("Ben was not told that his invite cannot work")
    ben.type("stop")
    started = time.monotonic()
    ben.start(*ann.invite())
    result.joined = time.monotonic() - started
    ben.type("send", "Ann", "hello")
    result.first = time.monotonic() - started
    if not ann.type("listen", "--count", "1").stdout.endswith(": hello\n"):
        raise Failure("Ann did not read the message")
