"""usage: member_check.py TOM IMAGE. The member among real nodes. `.ci/steps/firmware member` gives it a network namespace."""

import json
import random
import socket
import subprocess
import sys
import time
from typing import Any

from bench import PATIENCE, Bench, open_bench, sizes, wait_for

PORT = 4433
HOST, BOARD = "10.0.2.2", ("10.0.2.15", PORT)
# Each node is a machine of its own. The board has no route to the outsider.
MACHINES = {"seed": "10.0.2.3", "newcomer": "10.0.2.4", "ann": "10.0.2.5", "ben": "10.0.2.6", "outsider": "10.0.3.2"}
ETHERTYPE_ARP = 0x0806
ARP_REQUEST = b"\x00\x01"
# The example of the specification, whose secret no node here has.
ABSENT = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"
# An nRF52840's.
MAX_FLASH, MAX_RAM = 1_000_000, 256_000
# As in member/src/board.rs.
PAGE_AT = 0xFF000


def submit(bench: Bench, name: str, to: str, count: int, life_s: int) -> None:
    request = json.dumps({"do": "submit", "to": to, "hex": "00" * 300, "life_s": life_s}).encode() + b"\n"
    with socket.socket(socket.AF_UNIX) as api:
        api.connect(str(bench.folder / name / "control"))
        answers = api.makefile()
        for _ in range(count):
            api.sendall(request)
            assert "error" not in answers.readline()


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


def switch_on(bench: Bench, name: str, *options: str) -> dict[str, str]:
    ip(f"address add {MACHINES[name]}/24 dev board")
    return bench.start_node(name, "--listen", f"{MACHINES[name]}:{PORT}", *options)


def switch_off(bench: Bench, name: str) -> None:
    """Without its address, the machine does not even answer ARP."""
    bench.kill(name)
    # The next start would take the old log's `ready` for its own.
    (bench.folder / f"{name}.log").unlink()
    ip(f"address delete {MACHINES[name]}/24 dev board")


def wait_until_missed(name: str) -> None:
    """Returns when the board asks for this machine with ARP, and so has a datagram that it cannot send."""
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as wire:
        wire.bind(("board", ETHERTYPE_ARP))
        wire.settimeout(PATIENCE)

        def is_asked_for() -> bool:
            arp = wire.recv(64)
            operation, target = arp[6:8], arp[24:28]
            return operation == ARP_REQUEST and socket.inet_ntoa(target) == MACHINES[name]

        wait_for(f"an ARP request for {name}", is_asked_for)


def check(bench: Bench, image: str) -> None:
    def status() -> Any:
        return json.loads("{" + wait_for("a report", lambda: bench.lines("board", "{"))[-1])

    for command in ("link set lo up", "tuntap add board mode tap", f"address add {HOST}/24 dev board", "link set board up"):
        ip(command)
    seed = switch_on(bench, "seed")
    bench.tom("seed", "provision", "page.bin", "--gateway", seed["address"], "--udp", seed["listen"])
    switch_off(bench, "seed")
    bench.start_board(image, "tap,ifname=board,script=no,downscript=no", PAGE_AT)
    first = status()
    member = f"{first['address']}@{BOARD[0]}:{BOARD[1]}"
    switch_on(bench, "outsider", "--closed", "--link", "noise", "--peer", member)
    wait_until_missed("seed")
    switch_on(bench, "ann", "--closed", "--peer", member)
    bench.tom("ann", "send", "--wait", "120", first["address"], "while the seed is off")

    switch_on(bench, "seed")
    wait_for("its seed", lambda: status()["neighbours"])
    switch_on(bench, "newcomer", "--seed", member)
    wait_for("a place in the ring", lambda: status()["in_ring"] and status()["neighbours"] == 2)

    ben = switch_on(bench, "ben", "--closed", "--peer", member)
    bench.tom("ann", "send", "--wait", "120", ben["address"], "over the board")
    wait_for("its count of relayed copies", lambda: status()["relayed"])

    submit(bench, "seed", ABSENT, 1, life_s=45)
    wait_for("mail in custody", lambda: status()["holds"])
    wait_for("the purge", lambda: not status()["holds"])
    # Without a new anchor, a node's first claim takes up to 20 minutes.
    bench.tom("seed", "anchor", "--set", "01" * 32)
    wait_for("presence", lambda: status()["observes"])

    submit(bench, "seed", ABSENT, 300, life_s=600)
    submit(bench, "newcomer", first["address"], 300, life_s=600)
    noise = random.Random(1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
        for _ in range(10_000):
            stranger.sendto(b"\xa1" + noise.randbytes(noise.choice([116, 1_400])), BOARD)
            time.sleep(0.001)
    wait_for("full custody", lambda: status()["holds"] >= 28)
    bench.tom("ann", "send", "--wait", "120", first["address"], "after the flood")

    switch_off(bench, "newcomer")
    wait_until_missed("newcomer")
    bench.tom("ann", "send", "--wait", "30", first["address"], "while a neighbour is off")
    wait_for("the seed as its only neighbour", lambda: status()["neighbours"] == 1)

    last = status()
    flash, ram = sizes(image)
    print(f"member: {flash} B of flash, {ram + last['stack']} B of RAM with its stack; {json.dumps(last)}")
    assert last["arena"] == first["arena"] and last["role"] != "client"
    assert flash <= MAX_FLASH and ram + last["stack"] <= MAX_RAM


if __name__ == "__main__":
    with open_bench(sys.argv[1]) as running:
        check(running, sys.argv[2])
