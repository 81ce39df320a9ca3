"""Recalls each command as its life ends.

A life alone is not enough: nodes allow for clocks that differ by five minutes, and
deliver a message for that much longer.
"""

import threading
from contextlib import closing
from pathlib import Path

from node import Node, NodeLost, NodeRefuses
from notices import complain, log

SHORTEST_PAUSE_S = 0.2
LONGEST_PAUSE_S = 60


class Expiry(threading.Thread):
    """A thread, so that a broker that hangs delays no recall.

    It goes by the node's outbox, and so knows the commands from before a restart.
    """

    def __init__(self, data: Path) -> None:
        super().__init__(daemon=True)
        self.data = data
        self.has_news = threading.Event()

    def look_again(self) -> None:
        self.has_news.set()

    def run(self) -> None:
        while True:
            self.has_news.clear()
            self.has_news.wait(self.look())

    def look(self) -> float:
        """Returns the seconds until the next look."""
        try:
            with closing(Node(self.data)) as node:
                return recall_expired(node)
        except NodeLost:
            # The main loop says so. A node that comes back may have overdue commands.
            return SHORTEST_PAUSE_S
        except NodeRefuses as why:
            complain(f"cannot recall an expired command: {why}")
            return SHORTEST_PAUSE_S


def recall_expired(node: Node) -> float:
    pause_s: float = LONGEST_PAUSE_S
    for message in node.ask(do="outbox"):
        if message["left_s"] > 0:
            # The node counts whole seconds, so the last one may be nearly over.
            pause_s = min(pause_s, message["left_s"] - 1)
        else:
            node.ask(do="recall", id=message["id"])
            log.info("recalled %s for %s: it has expired", message["id"], message["to"])
    return max(pause_s, SHORTEST_PAUSE_S)
