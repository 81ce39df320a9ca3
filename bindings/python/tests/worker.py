"""A worker that shares a running node: `worker.py FOLDER SERVICE`. It prints each job and each publication."""

import asyncio
import sys

from tom_protocol import Client, Incoming, Topic, attach


def say(kind: str, text: str) -> None:
    sys.stdout.write(f"{kind} {text}\n")
    sys.stdout.flush()


async def work(node: Client) -> None:
    while True:
        async with node.hold() as job:
            await asyncio.sleep(0.002)
            say("job", job.text)


async def read(topic: Topic) -> None:
    async for publication in topic:
        say("news", publication.text)


async def main(folder: str, name: str) -> None:
    async def answer(call: Incoming) -> None:
        await call.reply(name.encode())

    async with await attach(folder) as node:
        topic, service = await node.subscribe("news"), await node.serve(name, public=True)
        say("ready", name)
        await asyncio.gather(work(node), read(topic), service.run(answer))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
