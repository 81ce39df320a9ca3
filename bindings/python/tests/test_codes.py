"""The codes that take a full table or two requests at once, which the table of `checks/doors` cannot provoke."""

import asyncio
import signal
import time
from collections.abc import Awaitable, Callable

from running import SCALE, RunningNodes, eventually
from test_client import ABSENT, PATIENCE
from test_services import MOMENT
from tom_protocol import Client, CodedError
from tom_protocol.engine import Engine, Reply, Store


class Provoking(RunningNodes):
    async def client(self, join: Client | None = None) -> Client:
        return await self.node(join=await join.invite() if join else ())

    async def assert_code(self, work: Awaitable[object], code: str, *, retry: bool) -> None:
        with self.assertRaises(CodedError) as caught:
            await asyncio.wait_for(work, PATIENCE * SCALE)
        self.assertEqual((caught.exception.code, caught.exception.retry), (code, retry), caught.exception)

    async def repeat(self, action: Callable[[int], Awaitable[object]], at_most: int) -> None:
        for number in range(at_most):
            await action(number)


class Codes(Provoking):
    async def test_busy(self) -> None:
        node = await self.client()
        await node.call({"do": "serve", "service": "echo"})
        accepts = [asyncio.ensure_future(node.call({"do": "accept", "service": "echo"})) for _ in range(300)]
        await self.assert_code(accepts[-1], "busy", retry=True)
        await node.close()
        await asyncio.gather(*accepts, return_exceptions=True)

    async def test_outbox_full_and_not_accepted(self) -> None:
        node = await self.client()
        filling = self.repeat(lambda _: node.call({"do": "submit", "to": ABSENT, "hex": ""}), 2_000)
        await self.assert_code(filling, "outbox_full", retry=True)
        await self.assert_code(node.send(ABSENT, b"", timeout=0.1), "not_accepted", retry=False)

    async def test_expired(self) -> None:
        node = await self.client()
        sending = await node.submit(ABSENT, b"")
        await node.recall(sending.id)
        await self.assert_code(sending.wait_delivered(), "expired", retry=True)

    async def test_failed(self) -> None:
        group = await (await self.client()).create_group("club")
        await self.assert_code(group.wait_delivered(await group.post(b"for nobody")), "failed", retry=False)

    async def test_posts_full(self) -> None:
        group = await (await self.client()).create_group("club")
        await self.assert_code(self.repeat(lambda _: group.post(bytes(16_000)), 5_000), "posts_full", retry=True)

    async def test_group_full(self) -> None:
        group = await (await self.client()).create_group("club")
        filling = self.repeat(lambda number: group.invite(Engine(number.to_bytes(32, "big"), 0).address), 600)
        await self.assert_code(filling, "group_full", retry=False)

    async def test_stream_closed(self) -> None:
        node = await self.client()
        async with await node.serve("echo"):
            stream = (await node.call({"do": "connect", "service": "echo", "to": [node.address]}))["stream"]
            reading = asyncio.ensure_future(node.call({"do": "stream_read", "stream": stream}))
            await asyncio.sleep(MOMENT)
            await node.call({"do": "stream_close", "stream": stream})
            await self.assert_code(reading, "stream_closed", retry=False)

    async def test_no_clock(self) -> None:
        with self.assertRaises(CodedError) as caught:
            Engine(bytes(32), 0).send(0, Engine(b"1" * 32, 0).address, b"hi")
        self.assertEqual((caught.exception.code, caught.exception.retry), ("no_clock", False))

    async def test_not_stored(self) -> None:
        engine, replies = Engine(b"1" * 32, 0, durable=True), list[Reply]()
        engine.clock(0, time.time())
        engine.call(0, {"do": "block", "address": ABSENT})
        while not replies and (output := engine.poll()):
            if isinstance(output, Store):
                engine.stored(0, output.key, output.version, ok=False)
            elif isinstance(output, Reply):
                replies.append(output)
        with self.assertRaises(CodedError) as caught:
            replies[0].result()
        self.assertEqual((caught.exception.code, caught.exception.retry), ("not_stored", False))

    async def test_busy_if_no_subscriber_takes_publications(self) -> None:
        running = await self.tom_node()
        reader = await self.attached(running)
        async with await reader.subscribe("news"), await (await self.client(reader)).subscribe("news") as topic:
            await topic.wait_for_peer(timeout=PATIENCE)
            running.send_signal(signal.SIGSTOP)
            filling = self.repeat(lambda _: topic.publish(bytes(16_000), timeout=MOMENT), 5_000)
            await self.assert_code(filling, "busy", retry=True)
            # The sender's retry timers make room for a few at any moment, but not for so many.
            waiting = asyncio.gather(*(topic.publish(bytes(16_000), timeout=PATIENCE) for _ in range(64)))
            await asyncio.sleep(MOMENT)
            self.assertFalse(waiting.done())
            running.send_signal(signal.SIGCONT)
            await waiting

    async def test_awaits_room_and_awaits_turn(self) -> None:
        reader = await self.node()
        node = await self.node(data=self.data, join=await reader.invite())
        await asyncio.gather(node.send(reader.address, b"", timeout=PATIENCE), reader.receive())
        await asyncio.gather(*(node.submit(reader.address, b"unread") for _ in range(1_500)))

        async def has_both() -> bool:
            codes = {it["code"] for it in await node.call({"do": "outbox"})}
            return codes >= {"awaits_room", "awaits_turn"}

        await eventually(has_both)
