"""Full nodes on a small network."""

from __future__ import annotations

import random
import unittest
from typing import Any

from network import Host, Net


class Whole(unittest.TestCase):
    """Without tests of its own."""

    def setUp(self) -> None:
        self.net = Net()

    def host(self, name: str, **config: Any) -> Host:
        return self.net.host(name, "full", **config)

    def pair(self, **config: Any) -> tuple[Host, Host]:
        ann, ben = self.host("ann", **config), self.host("ben", **config)
        self.net.join(ann, ben)
        return ann, ben

    def say(self, sender: Host, to: Host, text: str = "hello", wait: int = 1_000, **more: Any) -> str:
        """The state that the message has reached by then."""
        id_ = sender.send(to, text, **more)
        self.net.run(wait)
        return sender.states.get(id_, ["pending"])[-1]

    def lose(self, share: float, seed: int = 1) -> None:
        dice = random.Random(seed)
        self.net.loses = lambda _a, _b, _data: dice.random() < share

    def restart(self, host: Host, beside: Host, blob: str | None = None) -> None:
        host.restart(blob=blob)
        self.net.run(10)
        self.net.join(host, beside)
