"""What a loop confirms, by the way in which it is left."""

# Covers: DRV-50

import asyncio
import gc
from collections.abc import AsyncIterator, Iterator
from contextlib import suppress

from running import RunningNodes
from test_client import HERE, PATIENCE, Nodes
from test_services import MOMENT, soon
from tom_protocol import Client, Message, Post, attach, blocking


async def first(messages: AsyncIterator[Message]) -> bytes:
    async for message in messages:
        return message.data
    raise AssertionError("the loop has ended")


async def fail(messages: AsyncIterator[Message]) -> None:
    async for message in messages:
        raise KeyError(message.data)


class OwnNode(RunningNodes):
    """Each test begins with the proven messages `a`, `b` and `c`."""

    async def open(self) -> Client:
        return await self.node(data=self.data)

    def open_blocking(self) -> blocking.Client:
        return blocking.Client(self.data, listen=HERE)

    async def with_mail(self) -> Client:
        node = await self.open()
        async with Client(listen=HERE, join=await node.invite()) as sender:
            for data in b"a", b"b", b"c":
                await sender.send(node.address, data, timeout=PATIENCE)
        return node

    async def assert_next_run_gets(self, data: bytes) -> None:
        self.assertEqual((await (await self.open()).receive(timeout=PATIENCE)).data, data)

    async def test_after_an_exception_the_message_comes_first_and_a_clean_stop_leaves_it(self) -> None:
        node = await self.with_mail()
        messages = node.messages()
        for loop in messages, messages, node.messages():
            with self.assertRaisesRegex(KeyError, "b'a'"):
                await fail(loop)
        await node.close()
        await self.assert_next_run_gets(b"a")

    async def test_after_a_return_the_next_reader_or_a_clean_stop_confirms(self) -> None:
        node = await self.with_mail()
        self.assertEqual([await first(node.messages()), await first(node.messages())], [b"a", b"b"])
        await node.close()
        await self.assert_next_run_gets(b"c")

    async def test_a_stop_from_within_the_loop_confirms(self) -> None:
        node = await self.with_mail()
        async for _ in node.messages():
            await node.close(timeout=PATIENCE)
        await self.assert_next_run_gets(b"b")

    async def test_a_stop_during_an_exception_confirms_nothing(self) -> None:
        node = await self.with_mail()
        with suppress(KeyError):
            try:
                raise KeyError(await first(node.messages()))
            finally:
                await node.close()
        await self.assert_next_run_gets(b"a")

    async def test_a_task_that_fails_or_is_cancelled_leaves_its_message_to_another(self) -> None:
        node = await self.with_mail()
        messages, begun = node.messages(), asyncio.Event()

        async def fail_without_for() -> None:
            raise KeyError(await anext(messages))

        async def hang() -> None:
            async for _ in messages:
                begun.set()
                await asyncio.Event().wait()

        with self.assertRaises(KeyError):
            await asyncio.create_task(fail_without_for())
        hanging = asyncio.create_task(hang())
        await soon(begun.wait())
        self.assertEqual([(await soon(anext(messages))).data for _ in range(2)], [b"b", b"c"])
        waiting = asyncio.ensure_future(anext(messages))
        await asyncio.sleep(0)
        hanging.cancel()
        self.assertEqual((await soon(waiting)).data, b"a")

    async def test_a_stop_waits_for_the_loop_of_another_task_and_confirms_only_if_that_finishes(self) -> None:
        node = await self.with_mail()

        async def work(node: Client, begun: asyncio.Event, seconds: float) -> None:
            async for _ in node.messages():
                begun.set()
                await asyncio.sleep(seconds)

        for seconds, timeout in (MOMENT, PATIENCE), (PATIENCE, 0):
            working = asyncio.create_task(work(node, begun := asyncio.Event(), seconds))
            self.addCleanup(working.cancel)
            await soon(begun.wait())
            await node.close(timeout=timeout)
            node = await self.open()
        self.assertEqual((await node.receive(timeout=PATIENCE)).data, b"b")

    async def test_a_blocking_loop_does_the_same(self) -> None:
        await (await self.with_mail()).close()
        seen: list[bytes] = []

        def read_one(messages: Iterator[Message], error: type[BaseException] | None = None) -> None:
            for message in messages:
                seen.append(message.data)
                if error:
                    raise error
                break

        def work() -> None:
            with self.open_blocking() as node:
                for error in KeyError, KeyboardInterrupt:
                    with suppress(error):
                        read_one(node.messages(), error)
            with suppress(KeyError), self.open_blocking() as node:
                raise KeyError(next(node.messages()))
            with self.open_blocking() as node:
                read_one(node.messages())
                read_one(node.messages())

        await asyncio.to_thread(work)
        self.assertEqual(seen, [b"a", b"a", b"a", b"b"])
        await self.assert_next_run_gets(b"c")

    async def test_a_loop_over_a_group_begins_with_the_post_that_the_last_has_failed_at(self) -> None:
        group = await (await self.open()).create_group("club")
        posts = [await group.post(data) for data in (b"a", b"b")]

        async def first_post() -> Post:
            async for post in group:
                return post
            raise AssertionError("the loop has ended")

        with suppress(KeyError):
            async for _ in group:
                raise KeyError
        self.assertEqual([await soon(first_post()) for _ in posts], posts)

    async def test_a_post_is_unread_until_its_loop_has_handled_it(self) -> None:
        node = await self.open()
        author = await self.node(join=await node.invite())
        hers = await author.create_group("club")
        await hers.invite(node.address)
        group = await soon(anext(node.invitations()))
        await group.accept(timeout=PATIENCE)
        await hers.wait_delivered(await hers.post(b"an order"), timeout=PATIENCE)

        async def unread() -> int:
            return (await node.call({"do": "groups"}))[0]["unread"]

        handling, other = aiter(group), aiter(group)
        await soon(anext(handling))
        await group.post(b"for the other loop")
        await soon(anext(other))
        self.assertEqual(await unread(), 1)
        await group.post(b"the next")
        await soon(anext(handling))
        self.assertEqual(await unread(), 0)


class Attached(OwnNode):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.running = await self.tom_node()

    async def open(self) -> Client:
        return await self.attached(self.running)

    def open_blocking(self) -> blocking.Client:
        return blocking.attach(self.running.folder)


class Others(Nodes):
    async def test_a_node_that_is_only_dropped_confirms_nothing(self) -> None:
        node = await Client(self.data, listen=HERE).start()
        sender = await self.node(join=await node.invite())
        await sender.send(node.address, b"a", timeout=PATIENCE)
        await first(node.messages())
        del node
        gc.collect()
        self.assertEqual((await (await self.node(data=self.data)).receive(timeout=PATIENCE)).data, b"a")

    async def test_without_a_store_a_loop_confirms_at_once(self) -> None:
        self.data.mkdir(mode=0o700)
        (self.data / "config.toml").write_text("no-store = true\n")
        sender, node = await self.pair(data=self.data)
        for reader in node, await attach(self.data):
            self.addAsyncCleanup(reader.close)
            sending = await sender.submit(node.address, b"a")
            async for _ in reader.messages():
                await sending.wait_delivered(timeout=PATIENCE)
                break
