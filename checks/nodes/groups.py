"""The checks of `.ci/steps/groups`. Each node has an address of its own on loopback, so that nftables can split them."""

import argparse
import json
import socket
import subprocess
import time
from collections.abc import Iterable
from contextlib import ExitStack
from itertools import cycle
from pathlib import Path
from typing import Any

from checks.process import Process, expect, wait_for

MEMBERS = 12
POSTS_A_SECOND = 2
PATIENCE = 180

# Like `chat --requests` in C.
PYTHON_MEMBER = """
import json, sys
from tom_protocol.blocking import Client
with Client(sys.argv[1], listen=sys.argv[2]) as node:
    for line in sys.stdin:
        print("reply:", json.dumps(node.call(json.loads(line))), flush=True)
"""


class Node:
    """A process with a store. `tom node` takes requests at its socket, and the others at their input."""

    def __init__(self, stack: ExitStack, args: argparse.Namespace, number: int) -> None:
        self.language = {4: "C", 9: "Python"}.get(number, "Rust")
        self.name, self.ip = f"node {number} ({self.language})", f"127.0.0.{number + 2}"
        self.home, place = args.folder / str(number), f"{self.ip}:4433"
        local = ["--listen", place, "--no-lan", "--no-port-mapping", "--with-parent"]
        self.command = {
            "Rust": [args.tom, "--json", "--data", self.home, "node", *local],
            "C": [args.chat, "--store", self.home, "--listen", place, "--requests"],
            "Python": [args.python, "-c", PYTHON_MEMBER, self.home, place],
        }[self.language]
        self.start()
        stack.callback(self.kill)
        self.address: str = self.ask("status")["address"]

    def start(self) -> None:
        self.ends = ExitStack()
        self.process = self.ends.enter_context(Process(*self.command))
        if self.language == "Rust":
            self.process.ready()
            control = self.ends.enter_context(socket.socket(socket.AF_UNIX))
            control.settimeout(PATIENCE)
            control.connect(str(self.home / "control"))
            self.control = self.ends.enter_context(control.makefile("rw"))

    def kill(self) -> None:
        self.ends.close()

    def exchange(self, request: str) -> str:
        if self.language == "Rust":
            print(request, file=self.control, flush=True)
            return self.control.readline()
        self.process.write_line(request)
        while not (line := self.process.next_line()).startswith("reply: "):
            pass
        return line.removeprefix("reply: ")

    def ask(self, do: str, **fields: object) -> Any:
        reply = json.loads(self.exchange(json.dumps({"do": do, **fields})))
        expect(not isinstance(reply, dict) or "error" not in reply, f"{self.name}: {do}: {reply}")
        return reply

    def standing(self) -> Any:
        """In its only group."""
        return next(iter(self.ask("groups")), {})


def split(one: Iterable[Node], other: Iterable[Node]) -> None:
    a, b = (", ".join(node.ip for node in side) for side in (one, other))
    rules = [f"ip saddr {{ {a} }} ip daddr {{ {b} }} drop", f"ip saddr {{ {b} }} ip daddr {{ {a} }} drop"]
    # The fallback to TCP does not leave from a node's own address.
    chain = "; ".join(["type filter hook input priority 0", *rules, "ip protocol tcp drop"])
    subprocess.run(["nft", f"table ip split {{ chain input {{ {chain}; }}; }}"], check=True)


class Group:
    def __init__(self, owner: Node) -> None:
        self.id: str = owner.ask("create_group", name="twelve")["group"]
        self.members = [owner]
        self.posts: dict[str, Node] = {}

    def add(self, admin: Node, node: Node) -> None:
        admin.ask("invite_member", group=self.id, address=node.address)
        wait_for(f"the invitation of {node.name}", node.standing)
        node.ask("accept_invitation", group=self.id)
        wait_for(f"{node.name} to be added", lambda: node.standing()["state"] == "member")
        self.members.append(node)

    def remove(self, admin: Node, node: Node) -> None:
        admin.ask("remove_member", group=self.id, address=node.address)
        self.members.remove(node)

    def has_one_roster(self) -> bool:
        rosters = [node.ask("members", group=self.id) for node in self.members]
        addresses = sorted(member["address"] for member in rosters[0])
        return rosters.count(rosters[0]) == len(rosters) and addresses == sorted(node.address for node in self.members)

    def post(self, author: Node) -> str:
        post: str = author.ask("post", group=self.id, hex=f"post {len(self.posts)}".encode().hex())["id"]
        self.posts[post] = author
        return post

    def talk(self, seconds: float) -> None:
        end, authors = time.monotonic() + seconds, cycle(node for node in self.members if node.process.is_running)
        while time.monotonic() < end:
            self.post(next(authors))
            time.sleep(1 / POSTS_A_SECOND)

    def proofs(self, post: str) -> dict[str, bool]:
        return {proof["address"]: proof["proven"] for proof in self.posts[post].ask("proofs", group=self.id, post=post)}

    def read(self, node: Node) -> list[str]:
        posts: list[Any] = []
        while page := node.ask("posts", group=self.id, after=posts[-1]["place"] if posts else 0):
            posts += page
        return [post["id"] for post in sorted(posts, key=lambda post: post["order"])]


def play(nodes: list[Node], seconds: float) -> Group:
    founders, newcomers = nodes[:MEMBERS], nodes[MEMBERS:]
    owner, sides = nodes[0], (nodes[::2], nodes[1::2])
    for node in nodes[1:]:
        for host in nodes[:2]:
            if host is not node:
                node.ask("join", invite=host.ask("invite")["invite"])
    group = Group(owner)
    for node in founders[1:]:
        group.add(owner, node)
    admins, removed = nodes[2:4], nodes[10:12]
    for admin in admins:
        owner.ask("set_admin", group=group.id, address=admin.address, admin=True)
    wait_for("one roster", group.has_one_roster)
    group.talk(seconds / 5)

    keepers = [node for node in founders if node.address in owner.standing()["keepers"][:2]]
    expect(len(keepers) == 2, "the group has no hub and shadow")
    print("killing", " and ".join(node.name for node in keepers), flush=True)
    for node in keepers:
        node.kill()
    group.talk(seconds / 5)
    for node in keepers:
        node.start()
    group.talk(seconds / 5)

    print("splitting the network; each side's admin adds one and removes one", flush=True)
    split(*sides)
    first = group.post(owner)
    for admin, newcomer, member in zip(admins, newcomers, removed, strict=True):
        group.remove(admin, member)
        group.add(admin, newcomer)
    group.talk(seconds / 5)
    expect(not any(group.proofs(first).get(node.address) for node in sides[1]), "a post has crossed the split")
    subprocess.run(["nft", "delete table ip split"], check=True)
    group.talk(seconds / 5)
    return group


def check(group: Group, founders: list[Node]) -> None:
    started = time.monotonic()
    wait_for("one roster", group.has_one_roster)
    addresses = {node.address for node in group.members}
    for post, author in group.posts.items():
        if author in group.members:

            def is_proven(post: str = post) -> bool:
                return all(proven for address, proven in group.proofs(post).items() if address in addresses)

            wait_for(f"the proofs of post {post} by {author.name}", is_proven)
    print(f"one roster and all proofs, {time.monotonic() - started:.0f} s after the last post")

    order = group.read(founders[0])
    expect(sorted(order) == sorted(group.posts), "the owner has lost a post, or has one twice")
    for node in group.members:
        # A newcomer reads only the posts whose authors knew of it.
        due = [
            post
            for post in order
            if node in founders
            or group.posts[post] is node
            or (group.posts[post] in group.members and node.address in group.proofs(post))
        ]
        expect(due and group.read(node) == due, f"{node.name} has other posts, or another order")
    print(f"{len(group.members)} members have their share of {len(order)} posts, each once and in one order")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("tom", "chat", "python", "folder"):
        parser.add_argument(name, type=Path)
    parser.add_argument("seconds", type=float)
    args = parser.parse_args()
    with ExitStack() as stack:
        nodes = [Node(stack, args, number) for number in range(MEMBERS + 2)]
        check(play(nodes, args.seconds), nodes[:MEMBERS])


if __name__ == "__main__":
    main()
