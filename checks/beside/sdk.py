"""A or B with Python's `Client` inside the program: `sdk.py FOLDER [stored] sink`, or `… source SINK`.

FOLDER has the package. `nodes.py` says what is asked of the program.
"""

import asyncio
import os
import sys
from collections.abc import AsyncIterator, Iterator
from importlib import import_module
from typing import Any

MESSAGE_LEN = 200
PATIENCE_S = 60


async def requests() -> AsyncIterator[bytes]:
    reader = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    async for line in reader:
        yield line


async def sink(node: Any) -> None:
    seen: set[bytes] = set()

    async def read() -> None:
        async for message in node.messages():
            if message.data in seen:
                sys.exit("a message came twice")
            seen.add(message.data)

    reader = asyncio.create_task(read())
    print(await node.invite(), flush=True)
    async for _ in requests():
        print(len(seen), flush=True)
    reader.cancel()


async def source(node: Any, invite: str) -> None:
    async def send_all(numbers: Iterator[int]) -> None:
        for number in numbers:
            await node.send(to, number.to_bytes(MESSAGE_LEN, "little"), timeout=PATIENCE_S)

    to = await node.join(invite)
    print("ready", flush=True)
    sent = 0
    async for request in requests():
        window, count = map(int, request.split())
        numbers = iter(range(sent, sent + count))
        await asyncio.gather(*(send_all(numbers) for _ in range(window)))
        sent += count
        print(count, flush=True)


async def main(folder: str, *words: str) -> None:
    sys.path.insert(0, folder)
    data = f"{os.environ['BESIDE']}/{os.getpid()}" if "stored" in words else None
    async with import_module("tom_protocol").Client(data, listen="127.0.0.1:0") as node:
        await (sink(node) if "sink" in words else source(node, words[-1]))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
