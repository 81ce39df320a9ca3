"""The loops of Python's README: `python.py LOOP FOLDER LISTEN INVITE PORT`. An exception ends the program."""

import asyncio
import json
import sys

from handler import handle
from tom_protocol import Client, Message, attach, blocking

LOOP, FOLDER, LISTEN, INVITE = sys.argv[1:5]
PORT = sys.argv[5] or None
OPEN_PORT = {"do": "open_port", "port": PORT, "public": True}


def save(message: Message) -> None:
    handle(message.sender, message.id.hex(), message.text, message.late)


def announce(address: str) -> None:
    print(json.dumps({"address": address}), flush=True)


async def with_own_node() -> None:
    async with Client(FOLDER, listen=LISTEN, join=INVITE) as node:
        if PORT:
            await node.call(OPEN_PORT)
        announce(node.address)
        if LOOP == "idle":
            await asyncio.Event().wait()
        while LOOP == "hold":
            async with node.hold(port=PORT) as message:
                save(message)
        async for message in node.messages(port=PORT):
            save(message)


async def attached() -> None:
    async with await attach(FOLDER) as node:
        async for message in node.messages(port=PORT):
            save(message)


def without_asyncio() -> None:
    with blocking.Client(FOLDER, listen=LISTEN, join=INVITE) as node:
        if PORT:
            node.call(OPEN_PORT)
        announce(node.address)
        for message in node.messages(port=PORT):
            save(message)


if LOOP == "blocking":
    without_asyncio()
else:
    asyncio.run(attached() if LOOP == "attach" else with_own_node())
