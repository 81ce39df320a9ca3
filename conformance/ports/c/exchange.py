#!/usr/bin/env python3
"""The C leaf and `tom node` send each other numbered messages over a lossy Noise link.

Fails unless every message arrived exactly once and was proven. Everything stays on loopback.
"""

import argparse
import asyncio
import contextlib
import json
import sys
import tempfile
import time
from collections import Counter
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

# Requests that wait for their answer at one time: more than the node's outbox takes.
OPEN_REQUESTS = 2000


@contextlib.asynccontextmanager
async def running(*command: object) -> AsyncIterator[asyncio.subprocess.Process]:
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(*map(str, command), stdin=pipe, stdout=pipe)
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


class Api:
    """One connection to the node's local API."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer

    @classmethod
    async def connect(cls, data: Path, node: asyncio.subprocess.Process) -> "Api":
        while node.returncode is None:
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
                return cls(*await asyncio.open_unix_connection(data / "control"))
            await asyncio.sleep(0.05)
        raise RuntimeError("the node has ended")

    def ask(self, **request: object) -> None:
        self.writer.write(json.dumps(request).encode() + b"\n")

    async def answer(self) -> dict[str, Any]:
        answer: dict[str, Any] = json.loads(await self.reader.readline())
        if "error" in answer:
            raise RuntimeError(f"the node answered: {answer}")
        return answer


class Direction:
    """What one end has sent, as both ends saw it."""

    def __init__(self, name: str, count: int) -> None:
        self.name = name
        self.count = count
        self.arrived: Counter[str] = Counter()
        self.proven: set[object] = set()
        self.started = time.monotonic()
        self.seconds = 0.0

    def prove(self, message: object) -> None:
        self.proven.add(message)
        self.seconds = time.monotonic() - self.started

    def complete(self) -> bool:
        return len(self.proven) == self.count and len(self.arrived) >= self.count

    def exact(self) -> bool:
        return self.complete() and self.arrived == Counter(payload(number) for number in range(self.count))

    def __str__(self) -> str:
        repeats = self.arrived.total() - len(self.arrived)
        return (
            f"{self.name}: of {self.count}, {len(self.arrived)} arrived, {repeats} arrived again, "
            f"{len(self.proven)} were proven in {self.seconds:.1f} s"
        )


def payload(number: int) -> str:
    return str(number).encode().hex()


async def read_leaf(output: asyncio.StreamReader, up: Direction, down: Direction) -> None:
    accepted = set()
    sessions = 0
    async for line in output:
        event, _, detail = line.decode().strip().partition(" ")
        if event == "accepted":
            accepted.add(detail)
        elif event == "proven":
            accepted.remove(detail)
            up.prove(detail)
        elif event == "received":
            down.arrived[detail] += 1
        elif event == "session":
            sessions += 1
        else:
            print("leaf:", detail)
    print("leaf: sessions:", sessions)
    if not (up.complete() and down.complete()):
        raise RuntimeError("the leaf has ended early")


async def listen(api: Api, up: Direction) -> None:
    api.ask(do="listen", confirm=True, window=256)
    await api.answer()
    while True:
        up.arrived[(await api.answer())["message"]["hex"]] += 1
        api.ask(do="taken")


async def send(api: Api, address: str, down: Direction, limit_s: float) -> None:
    sent = 0
    while len(down.proven) < down.count:
        while sent < min(len(down.proven) + OPEN_REQUESTS, down.count):
            api.ask(do="send", to=address, hex=payload(sent), wait_ms=int(limit_s * 1000), tag=sent)
            sent += 1
        answer = await api.answer()
        if answer["delivered"]:
            down.prove(answer["tag"])


async def exchange(options: argparse.Namespace, data: Path, up: Direction, down: Direction) -> None:
    # Even a message that is lost ten times in a row is proven within this time.
    limit_s = 900 + options.count / 10
    tom_node = [options.tom, "node", "--data", data, "--listen", "127.0.0.1:0", "--link", "noise"]
    tom_node += ["--closed", "--no-lan", "--no-port-mapping", "--advertise", "none", "--tcp-fallback", "off"]
    async with asyncio.timeout(limit_s), running(*tom_node) as node:
        listener = await Api.connect(data, node)
        sender = await Api.connect(data, node)
        sender.ask(do="status")
        status = await sender.answer()
        port = status["listen"].rpartition(":")[2]
        leaf_udp = [options.leaf, status["address"], "127.0.0.1", port, options.count, options.loss, options.seed]
        async with running(*leaf_udp) as leaf, asyncio.TaskGroup() as tasks:
            assert leaf.stdin and leaf.stdout
            address = (await leaf.stdout.readline()).split()[1].decode()
            reading = tasks.create_task(read_leaf(leaf.stdout, up, down))
            listening = tasks.create_task(listen(listener, up))
            await send(sender, address, down, limit_s)
            while not (up.complete() and down.complete()):
                await asyncio.sleep(0.05)
            leaf.stdin.close()
            await reading
            listening.cancel()
            if await leaf.wait() != 0:
                raise RuntimeError("the leaf has failed")


def main() -> int:
    built = Path(__file__).resolve().parents[3] / "target/c-leaf/leaf-udp"
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tom", help="the command `tom`")
    parser.add_argument("count", type=int, help="how many messages each end sends")
    parser.add_argument("--leaf", default=built, help="the program leaf-udp")
    parser.add_argument("--loss", type=int, default=5, help="percent of the packets, in each direction")
    parser.add_argument("--seed", default="1", help="decides which packets are lost")
    options = parser.parse_args()
    up = Direction("leaf to node", options.count)
    down = Direction("node to leaf", options.count)
    try:
        with tempfile.TemporaryDirectory() as data:
            asyncio.run(exchange(options, Path(data), up, down))
    finally:
        print(up, down, sep="\n")
    return 0 if up.exact() and down.exact() else 1


if __name__ == "__main__":
    sys.exit(main())
