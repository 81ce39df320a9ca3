"""A `tom node` that keeps its folder and its port through restarts."""

import os
from contextlib import closing
from pathlib import Path
from typing import Any

from checks.process import Process, expect, wait_for

from .streams import Connection


def program(name: str) -> str:
    """The path of something that `.ci/steps/ledger` has built."""
    return os.environ[f"LEDGER_{name}"]


def stop(process: Process, is_sudden: bool) -> None:
    if is_sudden:
        process.kill()
    else:
        process.terminate()


class Node:
    def __init__(self, folder: Path, listen: str, invite: str = "") -> None:
        self.folder = folder
        self.listen = listen
        self.invite = invite
        self.address = ""
        self.process: Process | None = None

    def tom(self, *words: str) -> list[str]:
        return [program("TOM"), "--data", str(self.folder), *words]

    def start(self, *wrapper: str) -> None:
        join = ["--join", self.invite] if self.invite else []
        words = self.tom("--json", "node", "--no-lan", "--no-port-mapping", "--listen", self.listen, *join)
        self.process = Process(*wrapper, *words, errors=self.folder.with_suffix(".log"))
        self.address = self.process.ready()["address"]

    def stop(self, is_sudden: bool = True) -> None:
        if self.process:
            stop(self.process, is_sudden)
            self.process = None

    def expect_alive(self) -> None:
        expect(not self.process or self.process.is_running, f"the node of {self.folder.name} has ended by itself")

    def is_folder_in_use(self) -> bool:
        try:
            Connection(self.folder).close()
        except OSError:
            return False
        return True

    def ask(self, do: str, **fields: object) -> Any:
        with closing(Connection(self.folder)) as connection:
            connection.write(do=do, **fields)
            [answer] = wait_for(f"the answer to `{do}`", connection.exchange, pause_s=0.005)
        expect(not (isinstance(answer, dict) and "error" in answer), f"`{do}` has failed: {answer}")
        return answer
