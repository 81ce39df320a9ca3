"""Plays a plan with one reader, and returns the history."""

import select
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random

from checks.natlab.sandbox import run as run_command
from checks.process import Failure, wait_for

from .history import PROVEN, History, Message
from .node import Node, program
from .plan import DISK_BYTES, FRIEND, STRANGER, Fault, Kill, Pause, Planner, Write
from .readers import READERS, Listen
from .readers.reader import Reader, Setting
from .sender import Sender

PORT = "org.example.ledger"
POLL_S = 0.05
ASK_AGAIN_S = 0.5
# After so long without news, a backlog is taken to be as large as it gets. This decides no verdict.
QUIET_S = 2
WEEKEND_S = 2 * 86_400


class Stall(Exception):
    """Nothing new has happened for too long."""


@dataclass(frozen=True)
class Job:
    reader: str
    seed: int
    faults: set[Fault]
    messages: int
    kills: int
    patience_s: float
    folder: Path
    # The first of the UDP and TCP ports that are this job's alone.
    first_port: int


def play(job: Job) -> History:
    history = History()
    with ExitStack() as cleanup:
        try:
            Run(job, history, cleanup).play()
        except Stall as stall:
            history.stall = str(stall)
        except (Failure, OSError) as failure:
            history.breakdown = str(failure)
    return history


class Run:
    def __init__(self, job: Job, history: History, cleanup: ExitStack) -> None:
        self.job = job
        self.history = history
        self.cleanup = cleanup
        self.senders: dict[str, Sender] = {}
        self.handled: set[Message] = set()
        self.news_at = time.monotonic()
        self.asked_at = 0.0
        self.news_count = 0
        # The friend's last two batches.
        self.recent: list[list[Message]] = [[], []]

        self.friend = self._add_sender(FRIEND, job.first_port)
        invite = self.friend.node.ask("invite")["invite"]
        if Fault.UNNAMED in job.faults:
            self._add_sender(STRANGER, job.first_port + 1, invite)
        self.node = Node(self._make_folder(), f"127.0.0.1:{job.first_port + 2}", invite)
        cleanup.callback(self.node.stop)
        self.port = PORT if Fault.PORT in job.faults else None
        self.setting = Setting(self.node, self.friend.node, job.faults, self.port, job.first_port + 3, cleanup)
        self.reader: Reader = READERS[job.reader](self.setting)
        cleanup.callback(lambda: self.reader.stop())
        self.address = ""

    def _add_sender(self, name: str, port: int, invite: str = "") -> Sender:
        sender = Sender(name, Node(self.job.folder / name, f"127.0.0.1:{port}", invite), self.history)
        self.senders[name] = sender
        self.cleanup.callback(sender.stop)
        sender.start()
        return sender

    def _make_folder(self) -> Path:
        folder = self.job.folder / "recipient"
        folder.mkdir(mode=0o700)
        if Fault.SMALL_DISK in self.job.faults:
            run_command(f"mount -n -t tmpfs -o size={DISK_BYTES},mode=700 none {folder}")
        return folder

    def play(self) -> None:
        planner = Planner(Random(f"{self.job.seed} {self.job.reader} steps"), self.job.faults)
        self._start_recipient()
        if Fault.FIRST_CONTACT not in self.job.faults:
            self._greet(planner.text())
        for step in planner.steps(self.job.messages, self.job.kills):
            match step:
                case Write(is_unread=True):
                    self._pile_up(step)
                case Write():
                    self._write(step)
                case Kill():
                    self._kill(step)
                case Pause():
                    # The nodes go on with what they have been given.
                    with self.reader.paused():
                        time.sleep(step.seconds)
        self._settle()
        if Fault.WEEKEND in self.job.faults:
            self._weekend([planner.text() for _ in range(3)])

    def _start_recipient(self) -> None:
        if not self.reader.has_own_node:
            self.node.start()
            if self.port:
                self.node.ask("open_port", port=self.port, public=True)
        self.reader.start()
        self._wait("the reader's address", lambda: self.node.address or self.reader.address)
        self.address = self.node.address or self.reader.address

    def _greet(self, text: str) -> None:
        for sender in self.senders.values():
            sender.write(self.address, self.port, [text])
        self._wait("the first proofs", lambda: all(it.is_settled for it in self.senders.values()))
        self._catch_up([Message(FRIEND, text)])

    def _write(self, step: Write) -> None:
        """Stays at most two batches ahead of the reader, so that faults meet it at work."""
        self._catch_up(self.recent[0])
        self.senders[step.sender].write(self.address, self.port, step.texts)
        if step.sender == FRIEND:
            self.recent = [self.recent[1], [Message(FRIEND, text) for text in step.texts]]

    def _catch_up(self, batch: list[Message]) -> None:
        """Waits until the reader has begun with a batch, or has nothing to expect of it."""

        def has_begun() -> bool:
            is_over = self.friend.is_settled and self._has_all(batch)
            return is_over or any(it in self.handled for it in batch)

        if batch:
            self._wait("the reader", has_begun)

    def _has_all(self, messages: list[Message]) -> bool:
        due = (it for it in messages if it.sender in self.reader.takes)
        return all(it in self.handled or self.history.outcomes.get(it) not in PROVEN for it in due)

    def _pile_up(self, step: Write) -> None:
        self._catch_up(self.recent[1])
        self.reader.stop(is_sudden=False)
        self.reader.start_idle()
        self.friend.write(self.address, self.port, step.texts)
        self.news_at = time.monotonic()
        while not self.friend.is_settled and time.monotonic() < self.news_at + QUIET_S:
            self._turn(POLL_S)
        self.reader.stop(is_sudden=False)
        self.reader.start()
        self.recent = [[Message(FRIEND, text) for text in step.texts], []]

    def _kill(self, step: Kill) -> None:
        self._pass(step.after_s)
        if step.fault == Fault.KILL_SENDER:
            busy = [it for it in self.senders.values() if not it.is_settled] or [self.friend]
            busy[-1].stop(step.is_sudden)
            self._pass(step.down_s)
            busy[-1].start()
            return
        is_reader = step.fault == Fault.KILL_READER or self.reader.has_own_node
        (self.reader if is_reader else self.node).stop(step.is_sudden)
        self.friend.write(self.address, self.port, step.meanwhile)
        self._pass(step.down_s)
        if is_reader:
            self.reader.start()
        else:
            self._restart_node()
        self._catch_up(self.recent[1])

    def _restart_node(self) -> None:
        try:
            self.node.start()
        except Failure:
            # A command that was just starting has found no node, and runs its own in this folder.
            self.reader.stop(is_sudden=False)
            self.node.stop()
            wait_for("the reader's node to end", lambda: not self.node.is_folder_in_use())
            self.node.start()
            self.reader.start()

    def _settle(self) -> None:
        self._wait_for_all("the reader")
        if not self.reader.takes >= self.senders.keys():
            # What is not for this reader has to be in the node still.
            self.reader.stop(is_sudden=False)
            self.reader = Listen(replace(self.setting, faults={Fault.WINDOW}))
            self.reader.start()
            self._wait_for_all("what the reader has left")

    def _wait_for_all(self, what: str) -> None:
        """Only for the reader's own senders: a small disk takes no more of a stranger until some are read."""
        senders = [it for name, it in self.senders.items() if name in self.reader.takes]
        self._wait("the outcomes", lambda: all(it.is_settled for it in senders))
        self._wait(what, lambda: self._has_all(self.history.written))

    def _weekend(self, texts: list[str]) -> None:
        """This comes last, since no clock goes back. The sender is alone, or its neighbours would correct its time."""
        self.reader.stop()
        self.node.stop()
        if STRANGER in self.senders:
            self.senders[STRANGER].stop()
        self.friend.write(self.address, self.port, texts)
        self._wait("the last messages to be accepted", lambda: self.friend.has_all_accepted)
        self.friend.stop(is_sudden=False)
        clocks = f"unshare --time --boottime {WEEKEND_S} --monotonic {WEEKEND_S} --kill-child".split()
        self.friend.start(*clocks, "env", f"LD_PRELOAD={program('CLOCK')}", f"CLOCK_OFF={WEEKEND_S}")
        self._wait("the outcomes after the weekend", lambda: self.friend.is_settled)

    def _pass(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while (left_s := end - time.monotonic()) > 0:
            self._turn(min(left_s, POLL_S))

    def _wait(self, what: str, is_done: Callable[[], object]) -> None:
        """Patience begins anew with all news, so a slow machine is no hang. A repeat is no news."""
        self.news_at = time.monotonic()
        while not is_done():
            if time.monotonic() > self.news_at + self.job.patience_s:
                if self.node.process:
                    self.history.is_inbox_empty = self.node.ask("status")["waiting"] == 0
                raise Stall(what)
            self._turn(POLL_S)

    def _turn(self, wait_s: float) -> None:
        select.select(self.reader.pipes(), [], [], wait_s)
        self.node.expect_alive()
        if self.reader.has_own_node or self.node.process:
            self.reader.keep_running()
        for sender in self.senders.values():
            sender.poll()
        if time.monotonic() > self.asked_at + ASK_AGAIN_S:
            for sender in self.senders.values():
                sender.ask_for_outcomes()
            self.asked_at = time.monotonic()
        self._note_handled()
        news_count = len(self.history.accepted) + len(self.history.outcomes) + len(self.handled)
        if news_count > self.news_count:
            self.news_count = news_count
            self.news_at = time.monotonic()

    def _note_handled(self) -> None:
        names = {sender.node.address: name for name, sender in self.senders.items()}
        for handled in self.reader.poll():
            address, text = handled.message
            message = Message(names.get(address, address), text)
            self.history.handled.append(replace(handled, message=message))
            self.handled.add(message)
