"""The door Python: `python.py FOLDER LISTEN SECRET`, run by an interpreter that has the wheel."""

import asyncio
import json
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from tom_protocol import Client, CodedError

# A service ends when its object is collected.
services: list[object] = []


async def take_and_stop(node: Client) -> str:
    async with node.hold() as message:
        closing = asyncio.create_task(node.close(timeout=120))
        await asyncio.sleep(0.3)
    await closing
    return str(message.text)


async def move_files(node: Client, source: Path, into: Path) -> object:
    paths = list(source.iterdir())
    async with Client(listen="127.0.0.1:0", join=await node.invite()) as other:

        async def send(path: Path) -> Path:
            return await (await node.send_file(other.address, path)).wait_delivered()

        async def get_all() -> list[Path]:
            offers, accepted = other.offers(), []
            for _ in paths:
                accepted.append(await anext(offers))
                await accepted[-1].accept(into)
            return await asyncio.gather(*(it.wait_delivered() for it in accepted))

        began = time.process_time()
        sent, got = await asyncio.gather(asyncio.gather(*map(send, paths)), get_all())
        return {"sent": len(set(sent)), "got": len(set(got)), "cpu_s": time.process_time() - began}


async def obey(node: Client, order: Any) -> object:
    match order["do"]:
        case "send":
            sending = await node.send(order["to"], order["text"].encode(), timeout=order["wait_ms"] / 1000)
            return {"id": sending.id.hex()}
        case "take":
            return (await node.receive()).text
        case "take_id":
            return (await node.receive()).id.hex()
        case "fail":
            with suppress(ZeroDivisionError):
                async with node.hold():
                    raise ZeroDivisionError
        case "fail_in_loop":
            with suppress(ZeroDivisionError):
                async for _ in node.messages():
                    raise ZeroDivisionError
        case "take_and_stop":
            return await take_and_stop(node)
        case "stop":
            await node.close()
        case "invite":
            return {"invite": await node.invite()}
        case "invites":
            return await node.invites()
        case "cancel_invite":
            await node.cancel_invite(order["invite"])
        case "join":
            await node.join(order["invite"])
        case "serve":
            services.append(await node.serve(order["service"]))
        case "call":
            data, timeout = bytes.fromhex(order["hex"]), order["deadline_ms"] / 1000
            await node.call_service(order["service"], data, to=order["to"], grant=order.get("grant"), timeout=timeout)
        case "send_file":
            return {"id": (await node.send_file(order["to"], order["path"])).id.hex()}
        case "move_files":
            return await move_files(node, Path(order["source"]), Path(order["into"]))
        case _:
            return await node.call(order)
    return None


def say(answer: object) -> None:
    if isinstance(answer, CodedError):
        answer = {"error": str(answer), "code": answer.code, "retry": answer.retry}
    print(json.dumps(answer), flush=True)


async def main(folder: str, listen: str, secret_hex: str) -> None:
    async with Client(folder, listen=listen or None, secret=bytes.fromhex(secret_hex) or None) as node:
        say(None)
        while line := await asyncio.to_thread(sys.stdin.readline):
            try:
                say(await obey(node, json.loads(line)))
            except CodedError as error:
                say(error)


if __name__ == "__main__":
    try:
        asyncio.run(main(*sys.argv[1:]))
    except CodedError as refusal:
        say(refusal)
