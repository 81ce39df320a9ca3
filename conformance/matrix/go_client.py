"""Among 30 real nodes the Go client gets every stranger's message and its held mail, also behind a NAT.

    PYTHONPATH=. python3 conformance/matrix/go_client.py TOM CHAT

CHAT is the example of conformance/ports/go. Everything runs in the NAT lab's sandbox, which has no route out.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack

from checks.natlab import sandbox
from checks.natlab.network import RESOLVERS, Host, Internet, Nat
from durable import Fields, Rust, expect, until
from seats import PATIENCE, Failure, spawn
from twenty import is_one_ring

NODES = 30
STRANGERS = 5  # to whom each client writes
SENDERS = 3  # of held mail


class Node(Rust):
    """`tom node` in a /24 of its own. The block counts as public, so it decides the node's position."""

    def __init__(self, ends: ExitStack, tom: str, internet: Internet, number: int, *join: str) -> None:
        host = Host(f"n{number}")
        internet.connect(host, f"11.0.{number}", 0)
        self._ends, self.name, self.folder = ends, host.name, str(sandbox.FILES / host.name)
        options = ["--with-parent", "--no-lan", "--no-port-mapping", *join]
        # This keeps each node's notes out of the figures. A failed start still shows them.
        quiet = ["sh", "-c", 'exec "$@" 2>&1', "sh", *host.prefix.split()]
        self.process = spawn(*quiet, tom, "--data", self.folder, "--json", "node", *options)
        ends.callback(self.process.end)
        self.address = self.process.ready()["address"]
        self.api, self._ears = self.control(), self.control()
        self._ears.ask("listen", confirm=True)


class Client:
    def __init__(self, ends: ExitStack, chat: str, host: Host, invite: str, port: int) -> None:
        self.name = f"the {host.name} client"
        options = ["-seed", f"{sandbox.FILES}/{host.name}.seed", "-join", invite, "-listen", f":{port}"]
        self.process = spawn(*host.prefix.split(), chat, *options)
        ends.callback(self.process.end)
        self.address = self.process.wait_for_line("^address ").split()[1]


def write_to_clients(nodes: list[Node], clients: list[Client], text: str, is_done: Callable[[Fields], bool]) -> None:
    """All write at once. Waits until each sender's report says that it is done."""
    messages = [(node, client, node.control()) for node in nodes for client in clients]
    body = text.encode().hex()
    reports = [control.ask("follow", to=client.address, hex=body, trace=False) for _, client, control in messages]
    for (node, client, control), report in zip(messages, reports, strict=True):
        try:
            while not is_done(report):
                report = control.next()
        except TimeoutError:
            raise Failure(f"{text!r} from {node.name} to {client.name} is stuck: {report}") from None


def expect_shown(nodes: list[Node], clients: list[Client], text: str) -> int:
    return len([client.process.wait_for_line(f'^got {node.address} "{text}"$') for client in clients for node in nodes])


def strangers(nodes: list[Node], clients: list[Client], count: int) -> list[Node]:
    """So many nodes that have no link to a client."""
    found = [node for node in nodes if {it.address for it in clients}.isdisjoint(node.standing()[1])]
    expect(len(found) >= count, f"only {len(found)} nodes have no link to a client")
    return found[:count]


def write_to_strangers(nodes: list[Node], clients: list[Client], subject: str) -> int:
    pairs = [(client, node) for node in strangers(nodes, clients, STRANGERS) for client in clients]
    for client, node in pairs:
        text = f"{subject} from {client.name} to {node.name}"
        client.process.write_line(f"{node.address} {text}")
        client.process.wait_for_line(f"^proven {text}$")
        try:
            expect(node.hear(text)["from"] == client.address, f"{text!r} names another sender")
        except TimeoutError:
            raise Failure(f"{text!r} is proven, but not shown") from None
    return len(pairs)


def play(ends: ExitStack, tom: str, chat: str) -> None:
    began = time.monotonic()

    def passed(what: str) -> None:
        print(f"go client: {what} ({time.monotonic() - began:.0f} s)", flush=True)

    internet = Internet()
    inviter = Node(ends, tom, internet, 0)
    invite = inviter.api.ask("invite")["invite"]
    nodes = [inviter, *(Node(ends, tom, internet, number, "--join", invite) for number in range(1, NODES))]
    until(f"ring of all {NODES} nodes", lambda: is_one_ring([*nodes]))
    passed(f"{len(nodes)} nodes form one ring")

    public, private = Host("public"), Host("private")
    internet.connect(public, "11.1.0", 0)
    [router] = internet.home("nat", (Nat(),), "11.1.1")
    router.attach(private)
    clients = [Client(ends, chat, public, invite, 4000), Client(ends, chat, private, invite, 4000)]
    for client in clients:
        client.process.wait_for_line("^home ")
    passed(f"{len(clients)} clients have a home, one of them from behind a NAT")

    write_to_clients(nodes, clients, "hello", lambda report: report["delivered"])
    passed(f"{expect_shown(nodes, clients, 'hello')} messages to the clients are shown and proven")
    passed(f"{write_to_strangers(nodes, clients, 'answer')} messages from the clients are shown and proven")

    senders = strangers(nodes[1:], clients, SENDERS)
    for client in clients:
        client.process.kill()
    # The member nearest to a client holds its mail. It had a link to the client, so it is no sender and stays.
    write_to_clients(senders, clients, "held", lambda report: report["holders"] > 0)
    for node in senders:
        node.process.end(PATIENCE)
        nodes.remove(node)
    passed(f"{len(senders) * len(clients)} messages are held, and their {len(senders)} senders have stopped")

    # The NAT preserves ports, so the outside port is new too.
    clients = [Client(ends, chat, public, invite, 4000), Client(ends, chat, private, invite, 4001)]
    passed(f"{expect_shown(senders, clients, 'held')} held messages are shown after a restart")
    # A restarted client has no session and no route, so these are first messages.
    passed(f"{write_to_strangers(nodes, clients, 'news')} first messages from the clients are shown and proven")


def main(tom: str, chat: str) -> None:
    if os.getpid() != 1:
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        command = sandbox.python(__file__, tom, chat)
        os.execvp(command[0], command)
    try:
        sandbox.prepare(RESOLVERS)
        with ExitStack() as ends:
            play(ends, tom, chat)
    except Failure as why:
        sys.exit(f"error: {why}")


if __name__ == "__main__":
    main(*sys.argv[1:])
