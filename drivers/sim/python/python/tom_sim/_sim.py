"""Runs your own application on simulated nodes."""

import json
from collections.abc import Callable, Iterator
from os import PathLike
from typing import Any, Literal

from ._tom_sim import Sim as NativeSim
from ._types import Outcome

NANOSECONDS = 10**9
Event = dict[str, Any]
Row = dict[str, str | float | None]


class Sim:
    """A network of whole nodes, which are numbered from 0. The same seed and the same calls give the same run.

    A call that cannot be carried out raises SimError. If a node breaks a promise of the protocol, it raises Violation.
    """

    def __init__(self, seed: int) -> None:
        self._native = NativeSim(seed)

    @classmethod
    def from_scenario(
        cls, scenario_toml: str, seed: int, *, data: str | PathLike[str] | None = None, name: str = "scenario.toml"
    ) -> "Sim":
        """The nodes of a scenario of whole engines. Its sessions, faults and traffic happen as time passes."""
        sim = cls(seed)
        sim._native = NativeSim.from_scenario(scenario_toml, seed, data, name)
        return sim

    @property
    def now(self) -> float:
        """The simulated time, in seconds."""
        return int(self._native.now_ns()) / NANOSECONDS

    def add_node(self, *, device: Literal["computer", "phone", "server"] = "computer", nat: str = "none") -> int:
        """Start a node with the settings of `tom node`. It knows nobody until it joins."""
        return int(self._native.add_node(device, json.dumps(nat)))

    def address(self, node: int) -> str:
        """What requests call a node."""
        return str(self._native.address(node))

    def join(self, node: int, inviter: int) -> None:
        """Let a node use the invite of another."""
        self._native.join(node, inviter)

    def send(self, sender: int, recipient: int, payload: bytes) -> str:
        """Send a message, and return its id. Its states come as events named "message"."""
        return str(self._native.send(sender, recipient, payload))

    def request(self, node: int, do: str, /, **fields: object) -> int:
        """Start a request of the local API. An event "reply" follows, whose "request" is the returned number."""
        return int(self._native.request(node, json.dumps({"do": do, **fields})))

    def ask(self, node: int, do: str, /, **fields: object) -> Any:
        """Make a request, and let time pass until its reply. Other events wait meanwhile."""
        return json.loads(self._native.wait_for(self.request(node, do, **fields)))

    def inject(self, fault: str, *arguments: object) -> None:
        """Make something happen now, as in `inject("crash", 3)`, `inject("suspend", 3, "1min")` or `inject("heal")`."""
        fields = arguments[0] if len(arguments) == 1 else arguments
        self._native.inject(json.dumps({fault: fields} if arguments else fault))

    def events(self, seconds: float) -> Iterator[tuple[int, Event]]:
        """Let so much time pass, and yield each event with its node."""
        end = self._native.now_ns() + round(seconds * NANOSECONDS)
        while True:
            # In short steps, so that Ctrl-C is heard.
            until = min(end, self._native.now_ns() + NANOSECONDS)
            if found := self._native.next_event(until):
                node, text = found
                event = json.loads(text)
                if "hex" in event:
                    event["payload"] = bytes.fromhex(event.pop("hex"))
                yield node, event
            elif until == end:
                return

    def run_until(self, seconds: float, application: Callable[[int, Event], object] | None = None) -> bool:
        """Give each event to the application, until that returns true or the time is over. Return whether it did."""
        return any(application and application(node, event) for node, event in self.events(seconds))

    def run_for(self, seconds: float) -> None:
        """Let time pass, and drop the events, also those that wait. A large network uses all cores."""
        end = self._native.now_ns() + round(seconds * NANOSECONDS)
        while (left := end - self._native.now_ns()) > 0:
            self._native.run_for(min(left, NANOSECONDS))

    def outcome(self) -> Outcome:
        """The result so far, as `run` returns it."""
        outcome: Outcome = json.loads(self._native.outcome())
        return outcome

    def tables(self) -> dict[Literal["messages", "nodes", "metrics"], list[Row]]:
        """The rows so far, as in `pandas.DataFrame(sim.tables()["messages"])`."""
        return dict(json.loads(self._native.tables()))

    def record(self, limit: int = 200_000) -> None:
        """Record the run from now on, for `view`. Beyond so many entries, early packets make room."""
        self._native.record(limit)

    def view(self) -> str:
        """What has been recorded, as an HTML page."""
        return str(self._native.view())

    def create_file(self, node: int, size: int) -> str:
        """Put a file with made-up contents on a node, and return its path."""
        return str(self._native.create_file(node, size))

    def has_file(self, node: int, path: str) -> bool:
        """Whether a node has all of the file that `create_file` has given this path."""
        return bool(self._native.has_file(node, path))
