"""The process `tom node`, which is behind the command and the local API."""

import json
import subprocess

from ..verdicts import PATIENCE_S, Failure, expect
from .door import Door, Lines, checked, program


def raise_error_in(stderr: str) -> None:
    """Notes and the log are there too."""
    for line in reversed(stderr.splitlines()):
        if line.startswith("{"):
            checked(json.loads(line))


class TomNode(Door):
    def _words(self, *words: str) -> list[str]:
        return [program("TOM"), "--json", "--data", str(self.folder), *words]

    def start(self) -> None:
        listen = ["--listen", self.listen] if self.listen else []
        # Nodes must find each other only by what a situation tells them.
        self._spawn_node(self._words("node", "--no-lan", *listen))
        self._await_first_line(self.process, self._lines)

    def _await_first_line(self, process: subprocess.Popen[bytes], lines: Lines) -> None:
        try:
            lines.read()
        except Failure:
            if process.wait(PATIENCE_S) != 0:
                raise_error_in(self.log.read_text())
            raise

    def stop(self) -> None:
        self.ask("shutdown")
        expect("the node's exit code", self.process.wait(PATIENCE_S), 0)
