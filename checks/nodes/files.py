"""The checks of `.ci/steps/files`: two ends that can reach each other only through two relays, one of the previous release."""

import argparse
import hashlib
import json
import os
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from checks.process import Process, expect, wait_for

MB = 1_000_000
MOST_WHEN_IDLE = 40 * MB
MOST_RESIDENT = 80 * MB
# How long nothing may happen, in seconds. A stream gives up after 120.
PATIENCE = 180


class Node:
    def __init__(self, stack: ExitStack, tom: Path, home: Path, *flags: str) -> None:
        self.tom: list[str | Path] = [tom, "--json", "--data", home]
        self.name, self.flags = home.name, flags
        self.most_resident = 0
        self.start()
        stack.callback(self.kill)

    def start(self) -> None:
        local = ["--listen", "127.0.0.1:0", "--no-lan", "--no-port-mapping", "--with-parent"]
        self.process = Process(*self.tom, "node", *local, *self.flags)
        ready = json.loads(self.process.next_line())["ready"]
        self.address: str = ready["address"]
        self.peer: str = ready["peer"]

    def kill(self) -> None:
        if self.process.popen.returncode is None:
            with self.process:
                self.most_resident = max(self.most_resident, self.process.memory("VmHWM"))

    def run(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        command = [*self.tom, *words]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)

    def ask(self, *words: str | Path) -> Any:
        """The last line that a command prints."""
        result = self.run(*words)
        expect(result.returncode == 0, f"{self.name}: {words}: {result.stdout}{result.stderr}")
        return json.loads(result.stdout.splitlines()[-1])

    def transfer(self, name: str) -> Any:
        transfers = map(json.loads, self.run("get").stdout.splitlines())
        return next((transfer for transfer in transfers if transfer["name"] == name), {})

    def count(self, counter: str) -> int:
        return int(self.ask("status")["counters"][counter])


def make_file(path: Path, megabytes: int) -> str:
    digest = hashlib.sha256()
    with path.open("wb") as file:
        for _ in range(megabytes):
            file.write(block := os.urandom(MB))
            digest.update(block)
    return digest.hexdigest()


def expect_hash(path: Path, digest: str) -> None:
    with path.open("rb") as file:
        expect(hashlib.file_digest(file, "sha256").hexdigest() == digest, f"{path} is not what was sent")


class Network:
    def __init__(self, stack: ExitStack, tom: Path, old: Path, folder: Path) -> None:
        new = Node(stack, tom, folder / "new relay")
        self.relays = [new, Node(stack, old, folder / "old relay", "--seed", new.peer)]
        flags = ["--advertise", "none", *(word for relay in self.relays for word in ("--seed", relay.peer))]
        self.sender = Node(stack, tom, folder / "sender", *flags)
        self.recipient = Node(stack, tom, folder / "recipient", *flags)
        self.ends = (self.sender, self.recipient)
        wait_for("links to both relays", lambda: all(len(end.ask("status")["links"]) == 2 for end in self.ends))
        self.folder = folder

    def offer(self, source: Path) -> str:
        """Gives the recipient's id for it."""
        self.sender.ask("send", self.recipient.address, "--file", source, "--no-wait")
        wait_for("the offer", lambda: self.recipient.transfer(source.name))
        return str(self.recipient.transfer(source.name)["id"])

    def wait_until_arrived(self, name: str, size: float) -> None:
        done, moved = 0, time.monotonic()
        while done < size:
            time.sleep(0.2)
            transfer = self.recipient.transfer(name)
            expect(transfer["state"] in ("offered", "moving", "done"), f"it has stopped: {transfer}")
            if transfer["done"] != done:
                done, moved = transfer["done"], time.monotonic()
            expect(time.monotonic() < moved + PATIENCE, f"it is stuck: {transfer}")
        expect(self.recipient.address not in json.dumps(self.sender.ask("status")["links"]), "the ends have a link")


def crashes(network: Network, megabytes: int) -> None:
    source, into, size = network.folder / "large", network.folder / "in", megabytes * MB
    digest = make_file(source, megabytes)
    into.mkdir()
    idle = network.recipient.process.memory("VmRSS")
    print(f"an idle node has {idle / MB:.0f} MB resident")
    expect(idle < MOST_WHEN_IDLE, f"the limit is {MOST_WHEN_IDLE // MB} MB")
    transfer, started = network.offer(source), time.monotonic()

    def reach(share: float, then: str) -> None:
        network.wait_until_arrived(source.name, share * size)
        print(f"{time.monotonic() - started:5.0f} s  {share:4.0%}  {then}", flush=True)

    with Process(*network.recipient.tom, "get", transfer, "--into", into):
        reach(0.25, "the busier relay dies")
    # From here on, nothing but the nodes keeps the transfer going.
    forwarded = {relay: relay.count("bytes_out") for relay in network.relays}
    survivor, victim = sorted(network.relays, key=forwarded.__getitem__)
    victim.kill()
    for share, end in ((0.5, network.sender), (0.75, network.recipient)):
        reach(share, f"the {end.name} is killed")
        expect(not (into / source.name).exists(), "the file has its name before it is whole")
        end.kill()
        end.start()
    reach(1, "all has arrived")
    wait_for("delivery", lambda: network.sender.transfer(source.name)["state"] == "done")
    expect_hash(into / source.name, digest)
    expect(os.listdir(into) == [source.name], f"something is left in {into}")

    forwarded[survivor] = survivor.count("bytes_out")
    for relay, count in forwarded.items():
        print(f"the {relay.name} has forwarded {count / MB:.0f} MB{' and died' if relay is victim else ''}")
        expect(count > size / 10, "that is less than a tenth of the file")
    expect(sum(forwarded.values()) > size, "some of the file has gone past the relays")
    expect(sum(forwarded.values()) < 1.5 * size, "much of the file has moved twice")
    for end in network.ends:
        end.kill()
        print(f"the {end.name} had at most {end.most_resident / MB:.0f} MB resident")
        expect(end.most_resident < MOST_RESIDENT, f"the limit is {MOST_RESIDENT // MB} MB")


def full_disk(network: Network) -> None:
    megabytes, room = 160, 128
    source, into, recipient = network.folder / "too large", network.folder / "small", network.recipient
    digest = make_file(source, megabytes)
    into.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={2 * room * MB}", "none", into], check=True)
    make_file(into / "ballast", room)
    transfer = network.offer(source)

    result = recipient.run("get", transfer, "--into", into)
    print(said := result.stderr.strip() or result.stdout.splitlines()[-1])
    expect(result.returncode == 1, f"the exit code is {result.returncode}")
    expect("No space left" in said and f"tom get {transfer}" in said, "that does not say what is wrong and what to do")
    expect(not (into / source.name).exists(), "the file has its name before it is whole")

    (into / "ballast").unlink()
    before = recipient.count("bytes_in")
    recipient.ask("get", transfer)
    came = (recipient.count("bytes_in") - before) / MB
    expect_hash(into / source.name, digest)
    print(f"with {megabytes - room} of {megabytes} MB missing, {came:.0f} MB came over the links")
    # Envelopes count too, and what was written since the last sync comes again.
    expect(megabytes - room < came < megabytes / 2, "it has not resumed where it was")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("tom", "old", "folder"):
        parser.add_argument(name, type=Path)
    parser.add_argument("megabytes", type=int)
    parser.add_argument("--full-disk", action="store_true", help="needs a mount namespace")
    args = parser.parse_args()
    with ExitStack() as stack:
        crashes(Network(stack, args.tom, args.old, args.folder / "crashes"), args.megabytes)
    if args.full_disk:
        with ExitStack() as stack:
            full_disk(Network(stack, args.tom, args.old, args.folder / "full"))


if __name__ == "__main__":
    main()
