"""What is done in the rows without a seed: b joins by a's invite, and they meet through the DHT."""

import sys
import time

from . import dht
from .homes import Home
from .network import Internet
from .nodes import Programs
from .rows import Row, Story
from .sandbox import Failure, wait_until
from .trials import Result

# Enough for a second attempt (RDV-13).
LIMIT = 180
# How long a node without --meet is watched.
WATCH = 30
FRIENDS = 10
REPORT_EVERY = 300
LINKED_BY_CHANCE = "the port search has linked two random NATs"


def deliver(sender: Home, recipient: Home) -> None:
    if not sender.node.send(recipient.node, LIMIT):
        names = f"{sender.host.name} to {recipient.host.name}"
        raise Failure(f"no proof for a message from {names} in {LIMIT} s: {sender.standing(recipient)}")


class Meeting:
    def __init__(self, row: Row, internet: Internet, programs: Programs, settle: float, result: Result) -> None:
        self.row, self.internet, self.programs, self.result = row, internet, programs, result
        self.dht = dht.Dht(internet, programs.logs)
        if row.story is Story.NO_DHT:
            self.dht.silence(dht.NODES)
        self.a, self.b = Home("a", row.a, internet, programs), Home("b", row.b, internet, programs)
        self.a.start()
        self.invite = self.a.invite()
        time.sleep(settle)
        self.started = time.monotonic()
        self.b.start(self.invite, meet=row.story is not Story.NOT_CHOSEN)
        self.running = [self.a, self.b]

    def play(self, absent: float, rest: float) -> None:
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
                self.make_friends_who_leave()
                self.count_bytes(absent, rest)

    def inspect(self) -> None:
        for home in self.running:
            home.node.inspect()

    def leave(self, home: Home) -> None:
        self.running.remove(home)
        home.stop()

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

    def make_friends_who_leave(self) -> None:
        friends = [self.b]
        for number in range(2, FRIENDS + 1):
            friend = Home(f"b{number}", self.row.b, self.internet, self.programs)
            friend.start(self.invite)
            friends.append(friend)
            self.running.append(friend)
            deliver(friend, self.a)
        for friend in friends:
            deliver(self.a, friend)
        for friend in friends:
            self.leave(friend)

    def count_bytes(self, absent: float, rest: float) -> None:
        self.a.host.count("traffic", input="iifname wan", output="oifname wan")
        print(f"{FRIENDS} friends have left", file=sys.stderr)
        self.watch(0, absent)
        rate = self.watch(absent, absent + rest) / rest
        self.result.notes.append(f"{rate:.1f} B/s over {rest:g} s, after {FRIENDS} friends were absent for {absent:g} s")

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
