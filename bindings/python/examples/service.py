"""A service and its client. The service is a tool too: `tom mcp` lists those that have a description."""

import asyncio
import json

from tom_protocol import Client, Incoming

SCHEMA = {"type": "object", "properties": {"text": {"type": "string"}}, "required": ["text"]}


async def shout(call: Incoming) -> None:
    text = json.loads(call.request)["text"]
    await call.reply(json.dumps({"loud": text.upper()}).encode())


async def main() -> None:
    async with Client(listen="127.0.0.1:0") as bob, Client(listen="127.0.0.1:0", join=await bob.invite()) as alice:
        service = await bob.serve("org.example.shout", allow=alice.address, description="Shouts.", input_schema=SCHEMA)
        async with service:
            running = asyncio.create_task(service.run(shout))
            # It raises RefusedError if the call has not run, and UnknownOutcomeError if it may have.
            reply = await alice.call_service("org.example.shout", b'{"text": "hello"}', to=bob.address, timeout=60)
            print(json.loads(reply)["loud"])
        await running


if __name__ == "__main__":
    asyncio.run(main())
