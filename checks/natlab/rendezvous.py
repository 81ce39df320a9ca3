"""What is done in the rows without a seed: b joins by a's invite, and they meet through the DHT."""
# Covers: RDV-8, RDV-10, RDV-11, RDV-15

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from . import dht
from .homes import Home, new_network
from .network import Internet, Nat
from .nodes import Programs
from .rows import Row, Story
from .sandbox import Failure, wait_until
from .trials import Result

# Enough for a second attempt (RDV-13).
LIMIT = 180
# How long a node without --meet is watched.
WATCH = 30
ABSENT_FRIENDS = 10
# So many friends use one invite together, so many seconds apart.
CROWD, CROWD_GAP = 5, 2
# So many friends have just left, and node a is watched for so many seconds.
LEAVERS, AFTERMATH = 4, 300
REPORT_EVERY = 300
LINKED_BY_CHANCE = "the port search has linked two random NATs"


@dataclass(frozen=True)
class Plan:
    """What the command line says about a story. Times are in seconds."""

    # Of the model.
    seed: int
    settle: float
    absent: float
    rest: float
    moves: int
    move_every: float
    old_programs: Path | None


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.monotonic()))


def deliver(sender: Home, recipient: Home) -> None:
    if not sender.node.send(recipient.node, LIMIT):
        names = f"{sender.host.name} to {recipient.host.name}"
        raise Failure(f"no proof for a message from {names} in {LIMIT} s: {sender.standing(recipient)}")


class Meeting:
    def __init__(self, row: Row, internet: Internet, programs: Programs, plan: Plan, result: Result) -> None:
        self.row, self.internet, self.programs, self.plan, self.result = row, internet, programs, plan, result
        logs = programs.logs
        self.dht = dht.of_model(internet, logs, plan.seed) if row.model else dht.of_libtorrent(internet, logs)
        if row.story is Story.NO_DHT:
            self.dht.silence(dht.NODES)
        self.a, self.b = self.home("a", row.a), self.home("b", row.b, old=row.story is Story.OLD_PROGRAM)
        self.a.start()
        self.invite = self.a.invite()
        time.sleep(plan.settle)
        self.started = time.monotonic()
        self.b.start(self.invite, meet=row.story is not Story.NOT_CHOSEN)
        self.running = [self.a, self.b]

    def home(self, name: str, nats: tuple[Nat, ...], old: bool = False) -> Home:
        folder = self.plan.old_programs if old else self.programs.folder
        assert folder
        return Home(name, nats, self.internet, self.dht, replace(self.programs, folder=folder))

    def play(self) -> None:
        match self.row.story:
            case Story.MEET:
                self.meet()
                deliver(self.a, self.b)
            case Story.NEW_ADDRESSES:
                self.meet()
                self.change_addresses()
            case Story.NEED_RELAY:
                self.expect("awaits_relay")
            case Story.NO_DHT:
                self.expect("awaits_dht")
            case Story.AWAY:
                self.meet()
                self.leave(self.a)
                self.expect("awaits_peer")
            case Story.NOT_CHOSEN:
                self.expect_silence()
            case Story.ABSENT:
                self.meet()
                self.make_friends_who_leave(ABSENT_FRIENDS)
                self.count_bytes(self.plan.absent, self.plan.rest)
            case Story.JUST_LEFT:
                self.meet()
                self.make_friends_who_leave(LEAVERS)
                self.count_aftermath()
            case Story.MOVES:
                self.meet()
                self.move_around()
            case Story.FIVE_FRIENDS:
                self.join_together()
            case Story.OLD_PROGRAM:
                self.meet()
                deliver(self.a, self.b)
                self.swap_roles()

    def inspect(self) -> None:
        if not self.dht.process.is_running:
            raise Failure("the DHT has ended; see dht.log")
        for home in self.running:
            home.node.inspect()

    def leave(self, home: Home) -> None:
        self.running.remove(home)
        home.stop()

    def start(self, home: Home, invite: str = "") -> None:
        home.start(invite)
        self.running.append(home)

    def meet(self) -> None:
        deliver(self.b, self.a)
        self.result.first = time.monotonic() - self.started

    def change_addresses(self) -> None:
        """Nobody writes until the link is back, and a never has. So a must seek b only because b was invited."""
        a, b = self.a, self.b
        # The last packets of the first message would make the nodes notice the change sooner.
        time.sleep(10)
        a.router.restart()
        b.router.restart()
        changed = time.monotonic()
        if not wait_until(lambda: f"{a.router.address}:" in b.node.remote(a.node), 2 * LIMIT, pause=1):
            raise Failure(f"not linked again in {2 * LIMIT} s: a has {a.standing(b)}, b has {b.standing(a)}")
        self.result.outcome = time.monotonic() - changed
        deliver(b, a)

    def move_around(self) -> None:
        """Nobody writes until the link is back. A move that takes too long delays the next."""
        moved = time.monotonic()
        for number in range(1, self.plan.moves + 1):
            routers = new_network(f"m{number}", self.row.b, self.internet)
            sleep_until(moved + self.plan.move_every)
            moved = time.monotonic()
            self.b.move(routers)
            is_linked = wait_until(self.has_followed, 2 * LIMIT, pause=0.25)
            self.result.each.append(time.monotonic() - moved if is_linked else None)
            if not is_linked:
                raise Failure(f"not linked in {2 * LIMIT} s after move {number}: b has {self.b.standing(self.a)}")
            deliver(self.b, self.a)

    def has_followed(self) -> bool:
        """Whether a has a link to b's present router."""
        return f"{self.b.router.address}:" in self.a.node.remote(self.b.node)

    def join_together(self) -> None:
        """Each friend's proof is timed from its own start."""

        def first_proof(friend: Home, started: float) -> float | None:
            return time.monotonic() - started if friend.node.send(self.a.node, LIMIT) else None

        with ThreadPoolExecutor(CROWD) as pool:
            proofs = [pool.submit(first_proof, self.b, self.started)]
            for index in range(1, CROWD):
                friend = self.home(f"b{index + 1}", self.row.b)
                sleep_until(self.started + index * CROWD_GAP)
                started = time.monotonic()
                self.start(friend, self.invite)
                proofs.append(pool.submit(first_proof, friend, started))
        self.result.each = [it.result() for it in proofs]
        if missing := self.result.each.count(None):
            raise Failure(f"{missing} of {CROWD} friends have no proof in {LIMIT} s")
        self.result.first = max(filter(None, self.result.each))

    def swap_roles(self) -> None:
        """The old program has joined. Now it invites, in a new pair of homes."""
        self.result.each.append(self.result.first)
        maker, joiner = self.home("c", self.row.a, old=True), self.home("d", self.row.b)
        self.start(maker)
        invite = maker.invite()
        time.sleep(self.plan.settle)
        started = time.monotonic()
        self.start(joiner, invite)
        deliver(joiner, maker)
        self.result.each.append(time.monotonic() - started)
        deliver(maker, joiner)

    def expect(self, code: str) -> None:
        """Waits until b's status and outbox both give this reason why a message to a waits."""
        a, b = self.a, self.b
        expected = {"dht_answers": code != "awaits_dht", "status": [code], "outbox": [code]}
        b.post(a)
        sent = time.monotonic()
        if not wait_until(lambda: b.standing(a) == expected, LIMIT, pause=2):
            if self.row.has_random_ports and b.node.is_direct(a.node):
                raise Failure(LINKED_BY_CHANCE)
            raise Failure(f"b has {b.standing(a)} after {LIMIT} s, and not {code}")
        self.result.outcome = time.monotonic() - sent

    def expect_silence(self) -> None:
        """Node b has every reason to use the DHT, but lacks the option."""
        self.b.invite()
        self.b.post(self.a)
        time.sleep(WATCH)
        if count := self.b.host.counted_bytes("dht"):
            raise Failure(f"b has exchanged {count} bytes with the DHT without --meet")
        if not self.a.host.counted_bytes("dht"):
            raise Failure("the counter has missed a's packets too")

    def make_friends_who_leave(self, count: int) -> None:
        friends = [self.b]
        for number in range(2, count + 1):
            friend = self.home(f"b{number}", self.row.b)
            self.start(friend, self.invite)
            friends.append(friend)
            deliver(friend, self.a)
        for friend in friends:
            deliver(self.a, friend)
        for friend in friends:
            self.leave(friend)
        self.a.host.count("traffic", input="iifname wan", output="oifname wan")

    def count_aftermath(self) -> None:
        counted = self.a.host.counted_bytes
        before = counted("dht")
        time.sleep(AFTERMATH)
        self.result.traffic, self.result.dht_traffic = counted("traffic"), counted("dht") - before

    def count_bytes(self, absent: float, rest: float) -> None:
        print(f"{ABSENT_FRIENDS} friends have left", file=sys.stderr)
        self.watch(0, absent)
        rate = self.watch(absent, absent + rest) / rest
        absence = f"{ABSENT_FRIENDS} friends were absent for {absent:g} s"
        self.result.notes.append(f"{rate:.1f} B/s over {rest:g} s, after {absence}")

    def watch(self, start: float, end: float) -> int:
        """Node a's bytes between these times since its friends left. Prints the rates on the way."""
        counted, total = self.a.host.counted_bytes, 0
        while start < end:
            seconds = min(REPORT_EVERY, end - start)
            before = {name: counted(name) for name in ("traffic", "dht")}
            time.sleep(seconds)
            moved, with_dht = (counted(name) - count for name, count in before.items())
            start, total = start + seconds, total + moved
            sought = len(self.a.type("status")[0]["rendezvous"]["sought"])
            rates = f"{moved / seconds:.1f} B/s, {with_dht / seconds:.1f} of them with the DHT"
            print(f"until {start:g} s: {rates}; {sought} sought", file=sys.stderr)
        return total
