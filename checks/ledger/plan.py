"""Draws from a seed what is written and what goes wrong."""

from dataclasses import dataclass
from enum import StrEnum
from random import Random


class Fault(StrEnum):
    KILL_SENDER = "kill-sender"
    KILL_NODE = "kill-node"
    KILL_READER = "kill-reader"
    FIRST_CONTACT = "first-contact"
    RAISE = "raise"
    SLOW = "slow"
    BACKLOG = "backlog"
    SMALL_DISK = "small-disk"
    WINDOW = "window"
    PORT = "port"
    UNNAMED = "unnamed"
    WEEKEND = "weekend"


KILLS = (Fault.KILL_SENDER, Fault.KILL_NODE, Fault.KILL_READER)
# The share of the runs that have a fault, unless the faults are given.
CHANCE = 2 / 3

FRIEND, STRANGER = "ann", "stranger"
USUAL_BYTES = (20, 20, 20, 200, 2_000)
# Enough of these fill the buffers of a socket.
BACKLOG_BYTES = 2_000
MAX_BACKLOG = 3_000
LARGE_BYTES = 16_000
DISK_BYTES = 4_000_000
# A store keeps more than half of its disk free.
OVERFLOW = DISK_BYTES // 2 // LARGE_BYTES
# More than `tom bot` answers in a minute and than `tom ui` keeps of strangers, but too few to be slowed.
OF_STRANGER = 70
BATCH = 200
MIN_BATCH = 5


@dataclass(frozen=True)
class Write:
    sender: str
    texts: list[str]
    # Whether the reader is away meanwhile.
    is_unread: bool = False


@dataclass(frozen=True)
class Kill:
    fault: Fault
    is_sudden: bool
    after_s: float
    down_s: float
    # A node's peers go on writing while it is down.
    meanwhile: list[str]


@dataclass(frozen=True)
class Pause:
    seconds: float


Step = Write | Kill | Pause


def draw_faults(random: Random, allowed: set[Fault]) -> set[Fault]:
    """Draws for every fault, so that leaving one out changes no other."""
    return {fault for fault in Fault if random.random() < CHANCE} & allowed


class Planner:
    def __init__(self, random: Random, faults: set[Fault]) -> None:
        self._random = random
        self._faults = faults
        self._count = 0

    def text(self, deed: str = "plain", size: int = 0) -> str:
        """The deed tells a handler to be slow, or to raise once. The last character shows that the text is whole."""
        self._count += 1
        return f"{self._count} {deed} ".ljust(size, ".") + "!"

    def steps(self, messages: int, kills: int) -> list[Step]:
        victims = [fault for fault in KILLS if fault in self._faults]
        kills = kills if victims else 0
        backlog = min(2 * messages // 3, MAX_BACKLOG) if Fault.BACKLOG in self._faults else 0
        rounds = max(kills, (messages - backlog) // BATCH, 2)
        batch = max((messages - backlog) // rounds, MIN_BATCH)
        # Each other fault falls into one round.
        round_of = {fault: self._random.randrange(rounds) for fault in Fault}
        self._random.shuffle(victims)
        steps: list[Step] = []
        for number in range(rounds):
            due = {fault for fault in self._faults if round_of[fault] == number}
            if Fault.BACKLOG in due:
                steps.append(Write(FRIEND, self._plain(backlog, BACKLOG_BYTES), is_unread=True))
            if Fault.SMALL_DISK in due:
                steps.append(Write(FRIEND, self._plain(OVERFLOW, LARGE_BYTES), is_unread=True))
            if Fault.UNNAMED in due:
                steps.append(Write(STRANGER, self._plain(OF_STRANGER, LARGE_BYTES)))
            steps.append(Write(FRIEND, self._batch(batch, may_raise=Fault.RAISE in due or number % 4 == 1)))
            if Fault.SLOW in due:
                steps.append(Pause(self._random.uniform(0.5, 3)))
            if number < kills:
                steps.append(self._kill(victims[number % len(victims)]))
        # No fault meets these, so a reader that has passed over a message shows that it has.
        steps.append(Write(FRIEND, self._plain(MIN_BATCH, 0)))
        return steps

    def _plain(self, count: int, size: int) -> list[str]:
        return [self.text(size=size) for _ in range(count)]

    def _batch(self, count: int, may_raise: bool) -> list[str]:
        deeds = ["plain"] * count
        if Fault.SLOW in self._faults:
            for place in self._random.sample(range(count), 3):
                deeds[place] = "slow"
        if Fault.RAISE in self._faults and may_raise:
            deeds[self._random.randrange(count)] = "raise"
        return [self.text(deed, self._random.choice(USUAL_BYTES)) for deed in deeds]

    def _kill(self, fault: Fault) -> Kill:
        return Kill(
            fault,
            is_sudden=self._random.random() < 2 / 3,
            after_s=self._random.expovariate(1 / 0.02),
            down_s=self._random.uniform(0, 1),
            meanwhile=[] if fault == Fault.KILL_SENDER else self._plain(2, 0),
        )
