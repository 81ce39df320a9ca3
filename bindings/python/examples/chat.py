"""A chat that prints its invite. Each line goes to TO, or else to whoever wrote last or made the invite.

python chat.py --listen 127.0.0.1:4711
python chat.py --listen 127.0.0.1:0 --join tom://tom1...@127.0.0.1:4711
"""

import argparse
import asyncio
import sys

from tom_protocol import Client, UnprovenError


class Chat:
    def __init__(self, node: Client, to: str | None) -> None:
        self.node = node
        self.to = to
        self.last = ""

    async def show_messages(self) -> None:
        async for message in self.node.messages():
            self.last = message.sender
            text = "".join(char if char.isprintable() else "?" for char in message.text)
            print(f"{message.sender}: {text}", flush=True)

    async def show_links(self) -> None:
        known: set[str] = set()
        while True:
            before, known = known, set((await self.node.status()).neighbours)
            for address in known - before:
                print("linked to", address, flush=True)
            await asyncio.sleep(0.1)

    async def send_lines(self) -> None:
        while line := await asyncio.to_thread(sys.stdin.readline):
            try:
                await self.node.send(self.to or self.last, line.rstrip("\n").encode(), timeout=60)
                print("delivered", flush=True)
            except (UnprovenError, ValueError) as error:
                print(error, flush=True)


async def main(arguments: argparse.Namespace) -> None:
    async with Client(listen=arguments.listen, peers=arguments.peer, open=not arguments.closed) as node:
        print(f"{node.address}@{(await node.status()).listen}", await node.invite(), sep="\n", flush=True)
        chat = Chat(node, arguments.to)
        if arguments.join:
            chat.last = await node.join(arguments.join)
        tasks = [asyncio.create_task(chat.show_messages()), asyncio.create_task(chat.show_links())]
        await chat.send_lines()
        for task in tasks:
            task.cancel()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--listen", required=True, metavar="IP:PORT")
    parser.add_argument("--join", metavar="INVITE")
    parser.add_argument("--closed", action="store_true", help="stay out of the open network")
    parser.add_argument("--peer", action="append", default=[], metavar="ADDRESS@HOST:PORT")
    parser.add_argument("to", nargs="?", metavar="TO")
    asyncio.run(main(parser.parse_args()))
