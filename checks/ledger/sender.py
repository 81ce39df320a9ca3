"""A program that sends through the local API, and notes all that its node tells it."""

from collections import deque
from typing import Any

from checks.process import expect

from .history import FINAL, History, Message
from .node import Node
from .streams import Connection

LIFE_MS = 86_100_000


class Sender:
    def __init__(self, name: str, node: Node, history: History) -> None:
        self.name = name
        self.node = node
        self._history = history
        self._connection: Connection | None = None
        # The sends that have no outcome yet, by their tags.
        self._open: dict[int, Message] = {}
        # What an earlier run of the node has accepted and not settled, oldest first.
        self._inherited: deque[Message] = deque()

    @property
    def has_all_accepted(self) -> bool:
        return all(message in self._history.accepted for message in self._open.values())

    @property
    def is_settled(self) -> bool:
        return not self._open and not self._inherited

    def start(self, *wrapper: str) -> None:
        self.node.start(*wrapper)
        self._connection = Connection(self.node.folder)

    def stop(self, is_sudden: bool = True) -> None:
        self.node.stop(is_sudden)
        if not self._connection:
            return
        for answer in self._connection.exchange():
            # A node that stops may end its sends with an error. Its next run has to know their outcomes.
            if "error" not in answer:
                self._note(answer)
        self._connection.close()
        self._connection = None
        self._inherited.extend(it for it in self._open.values() if it in self._history.accepted)
        self._open.clear()

    def write(self, to: str, port: str | None, texts: list[str]) -> None:
        assert self._connection
        for text in texts:
            tag = len(self._history.written)
            self._open[tag] = Message(self.name, text)
            self._history.written.append(self._open[tag])
            self._connection.write(do="send", to=to, port=port, hex=text.encode().hex(), wait_ms=LIFE_MS, tag=tag)
        self.poll()

    def poll(self) -> None:
        if not self._connection:
            return
        for answer in self._connection.exchange():
            self.node.expect_alive()
            expect("error" not in answer, f"a send of {self.name} has failed: {answer}")
            self._note(answer)
        self.node.expect_alive()

    def ask_for_outcomes(self) -> None:
        """Stops at the first message that is under way, since the later ones mostly are too."""
        while self._connection and self._inherited:
            path = self.node.ask("path", id=self._history.accepted[self._inherited[0]])
            if path and path["state"] not in FINAL:
                return
            self._history.outcomes[self._inherited.popleft()] = path["state"] if path else None

    def _note(self, answer: Any) -> None:
        """A node that stops gives a send its last answer with any state, so only a final state closes it."""
        message = self._history.written[answer["tag"]]
        self._history.accepted.setdefault(message, answer["id"])
        if answer["state"] in FINAL:
            self._history.outcomes[message] = answer["state"]
            self._open.pop(answer["tag"], None)
