"""Runs jobs in queues, side by side, and reports what each has cost."""

import contextlib
import enum
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import IO

# A log is read from its end, so this much of each failure is repeated there.
REPEATED_LINES = 60


class Queue(enum.Enum):
    # Only these jobs print as they go. The others print once they have ended.
    MAIN = enum.auto()
    # Jobs that mostly wait for nodes.
    WAITING = enum.auto()
    # Jobs that take the CPU time that the others leave. They may starve, so they must have no time limit.
    BACKGROUND = enum.auto()


WIDTHS = {Queue.MAIN: 1, Queue.WAITING: 6, Queue.BACKGROUND: 2}


@dataclass(frozen=True)
class Job:
    # A step, followed by its arguments.
    name: str
    queue: Queue = Queue.MAIN
    # The job starts once no job of these steps is left.
    after: tuple[str, ...] = ()
    # It starts once all jobs before it have ended.
    is_alone: bool = False

    @property
    def step(self) -> str:
        return self.name.split()[0]


@dataclass(frozen=True)
class Running:
    job: Job
    process: subprocess.Popen[bytes]
    started: float
    log: IO[bytes] | None


@dataclass(frozen=True)
class Result:
    job: Job
    passed: bool
    seconds: float
    cpu_seconds: float
    output: str


class Schedule:
    """Each queue starts its jobs in the given order, but passes over those that are not ready."""

    def __init__(self, command: Sequence[str], jobs: Sequence[Job]) -> None:
        self.command = command
        self.pending = list(jobs)
        self.running: dict[int, Running] = {}
        self.results: list[Result] = []
        self.started = time.monotonic()

    def run(self, keep_going: bool, on_result: Callable[[Result], None] = lambda _: None) -> bool:
        """Returns whether all jobs have run and passed."""
        try:
            self.start_ready()
            while self.running:
                result = self.wait_for_one()
                on_result(result)
                if not result.passed and not keep_going:
                    return False
                self.start_ready()
        finally:
            self.stop_running()
        return not self.pending and all(result.passed for result in self.results)

    def is_ready(self, job: Job) -> bool:
        running = [it.job for it in self.running.values()]
        if job.is_alone and (running or job != self.pending[0]):
            return False
        has_room = sum(other.queue == job.queue for other in running) < WIDTHS[job.queue]
        return has_room and not any(other.step in job.after for other in running + self.pending)

    def start_ready(self) -> None:
        for job in self.pending.copy():
            if self.is_ready(job):
                self.pending.remove(job)
                self.start(job)

    def start(self, job: Job) -> None:
        command = [*self.command, *job.name.split()]
        if job.queue == Queue.BACKGROUND:
            # At 19, a job that holds one of cargo's locks would keep the others waiting for minutes.
            command = ["nice", "-n", "10", *command]
        now = time.monotonic()
        log = None
        if job.queue == Queue.MAIN:
            self.print_heading(job, now)
        else:
            log = tempfile.TemporaryFile()
        # In a process group of its own, so that its compilers and nodes can be stopped with it.
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        self.running[process.pid] = Running(job, process, now, log)

    def wait_for_one(self) -> Result:
        pid, status, usage = os.wait4(-1, 0)
        ended = self.running.pop(pid)
        ended.process.returncode = os.waitstatus_to_exitcode(status)
        seconds = time.monotonic() - ended.started
        result = Result(ended.job, status == 0, seconds, usage.ru_utime + usage.ru_stime, self.print_log(ended))
        self.results.append(result)
        return result

    def stop_running(self) -> None:
        for pid, stopped in self.running.items():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(pid, signal.SIGTERM)
            if stopped.log:
                stopped.log.close()
        for stopped in self.running.values():
            try:
                stopped.process.wait(timeout=10)
            except subprocess.TimeoutExpired:
                os.killpg(stopped.process.pid, signal.SIGKILL)

    def print_heading(self, job: Job, started: float) -> None:
        print(f"\n==> {job.name} (at {started - self.started:.0f} s)", flush=True)

    def print_log(self, ended: Running) -> str:
        if not ended.log:
            return ""
        with ended.log as log:
            log.seek(0)
            output = log.read().decode(errors="replace")
        self.print_heading(ended.job, ended.started)
        print(output, end="", flush=True)
        return output

    def print_summary(self) -> None:
        print(f"{'wall':>7} {'CPU':>7}")
        for result in self.results:
            verdict = "ok" if result.passed else "FAILED"
            print(f"{result.seconds:5.0f} s {result.cpu_seconds:5.0f} s  {verdict:7} {result.job.name}")
        for stopped in self.running.values():
            print(f"{'':15}  stopped {stopped.job.name}")
        cpu_seconds = sum(result.cpu_seconds for result in self.results)
        print(f"{time.monotonic() - self.started:5.0f} s {cpu_seconds:5.0f} s  total")
        if self.pending:
            print(f"{len(self.pending)} jobs were not started")
        for result in self.results:
            if not result.passed:
                print(f"\nerror: {result.job.name} failed", *result.output.splitlines()[-REPEATED_LINES:], sep="\n")


def exit_on_signals() -> None:
    """Lets a schedule stop its jobs. They also inherit no ignored SIGINT, which some of them send to their nodes."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM):
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))
