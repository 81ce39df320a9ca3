"""Ports, calls and streams on loopback."""

import asyncio
import gc
import math
import random
import subprocess
import sys
import time
import unittest
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, TypeVar

from test_client import ABSENT, PATIENCE, Nodes
from tom_protocol import ClosedError, Incoming, RefusedError, StreamWriter, UnknownOutcomeError

NAME = "org.example.test"
# Long enough for what must not happen to happen on loopback.
MOMENT = 0.3
T = TypeVar("T")
Pair = tuple[asyncio.StreamReader, StreamWriter]


async def soon(work: Awaitable[T]) -> T:
    return await asyncio.wait_for(work, PATIENCE)


async def cancel_after(steps: int, work: Awaitable[T]) -> T | None:
    """Cancels it after so many turns of the loop, unless it has ended."""
    task = asyncio.ensure_future(work)
    for _ in range(steps):
        await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait([task])
    return None if task.cancelled() else task.result()


class Served(Nodes):
    """Bob serves Alice."""

    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.reported: list[dict[str, Any]] = []
        asyncio.get_running_loop().set_exception_handler(lambda _, context: self.reported.append(context))
        self.addCleanup(lambda: self.assertEqual(self.reported, []))
        self.alice, self.bob = await self.pair()
        self.service = await self.bob.serve(NAME, allow=self.alice.address)

    def call(self, data: bytes = b"", name: str = NAME, **options: Any) -> asyncio.Task[bytes]:
        return asyncio.create_task(self.alice.call_service(name, data, to=self.bob.address, timeout=PATIENCE, **options))

    def answer_with(self, handler: Callable[[Incoming], Awaitable[None]]) -> asyncio.Task[None]:
        running = asyncio.create_task(self.service.run(handler))
        self.addCleanup(running.cancel)
        return running

    async def connect(self) -> tuple[Pair, Pair]:
        alices = await self.alice.connect(NAME, to=self.bob.address, timeout=PATIENCE)
        incoming = await self.service.accept(timeout=PATIENCE)
        self.assertFalse(incoming.is_call)
        return alices, incoming.stream()

    async def only_serves(self, *names: str) -> None:
        while [served["service"] for served in await self.bob.call({"do": "services"})] != list(names):
            await asyncio.sleep(0.01)


class Calls(Served):
    async def test_a_call_has_its_sender_and_gets_its_reply(self) -> None:
        data = random.Random(1).randbytes(120_000)
        call = self.call(data)
        incoming = await soon(anext(self.service))
        self.assertEqual((incoming.sender, incoming.rights), (self.alice.address, 2**31 - 1))
        self.assertEqual((incoming.is_call, incoming.request), (True, data))
        with self.assertRaises(ValueError):
            await incoming.reply(data + b"!")
        await incoming.reply(data[::-1])
        self.assertEqual(await call, data[::-1])

    async def test_only_a_grant_lets_a_stranger_in(self) -> None:
        async with await self.bob.serve("closed") as service:
            with self.assertRaisesRegex(RefusedError, "has not run"):
                await self.call(name="closed")
            with self.assertRaises(ConnectionRefusedError):
                await self.alice.connect("closed", to=self.bob.address)
            granted = await self.bob.call({"do": "grant", "holder": self.alice.address, "service": "closed", "rights": 5})
            call = self.call(name="closed", grant=granted["grant"])
            incoming = await service.accept(timeout=PATIENCE)
            await incoming.reply(b"")
            self.assertEqual((incoming.rights, await call), (5, b""))

    async def test_a_call_to_nobody_has_not_run(self) -> None:
        with self.assertRaises(RefusedError):
            await self.alice.call_service(NAME, b"", to=ABSENT, timeout=0.1)
        for timeout in -1, math.inf, math.nan:
            with self.assertRaises(ValueError):
                await self.alice.call_service(NAME, b"", to=ABSENT, timeout=timeout)

    async def test_a_dropped_call_may_have_run(self) -> None:
        call = self.call()
        await self.service.accept(timeout=PATIENCE)
        with self.assertRaises(UnknownOutcomeError) as caught:
            await asyncio.wait_for(call, PATIENCE / 2)
        self.assertEqual(caught.exception.provider, self.bob.address)

    async def test_a_cancelled_accept_loses_no_call(self) -> None:
        with self.assertRaises(TimeoutError):
            await self.service.accept(timeout=0)
        calls = asyncio.gather(*(self.call(bytes([number])) for number in range(40)))
        steps = random.Random(1)
        while not calls.done():
            if incoming := await cancel_after(steps.randrange(8), self.service.accept()):
                await incoming.reply(incoming.request)
        self.assertEqual(b"".join(await calls), bytes(range(40)))

    async def test_handlers_run_side_by_side_and_fail_alone(self) -> None:
        free = asyncio.Event()

        async def handle(incoming: Incoming) -> None:
            if incoming.request == b"slow":
                await free.wait()
            await incoming.reply({b"slow": b"late", b"quick": b"early"}[incoming.request])

        running, slow = self.answer_with(handle), self.call(b"slow")
        with self.assertRaises(UnknownOutcomeError):
            await self.call(b"wrong")
        self.assertIsInstance(self.reported.pop()["exception"], KeyError)
        self.assertEqual(await self.call(b"quick"), b"early")
        await self.service.close()
        free.set()
        self.assertEqual(await slow, b"late")
        await soon(running)

    async def test_a_handler_s_own_reset_is_reported_and_its_caller_s_is_not(self) -> None:
        own, ended = ConnectionResetError("the database has gone"), asyncio.Event()

        async def handle(incoming: Incoming) -> None:
            if incoming.is_call:
                raise own
            reader, writer = incoming.stream()
            writer.write(b"!")
            try:
                await reader.read()
            finally:
                ended.set()

        self.answer_with(handle)
        reader, writer = await self.alice.connect(NAME, to=self.bob.address, timeout=PATIENCE)
        await soon(reader.readexactly(1))
        writer.transport.abort()
        await soon(ended.wait())
        with self.assertRaises(UnknownOutcomeError):
            await self.call()
        self.assertIs(self.reported.pop()["exception"], own)

    async def test_a_service_frees_its_name_however_it_ends(self) -> None:
        with self.assertRaises(RefusedError):
            await self.bob.serve(NAME)
        waiting = asyncio.gather(self.service.accept(), self.service.accept(), return_exceptions=True)
        await asyncio.sleep(0)
        await self.service.close()
        self.assertEqual([type(result) for result in await soon(waiting)], [ClosedError, ClosedError])
        await self.bob.serve(NAME)
        for steps in range(20):
            await cancel_after(steps, self.bob.serve(f"cancelled{steps}"))
        await soon(self.only_serves())

    async def test_the_node_s_end_ends_the_service_and_resets_its_streams(self) -> None:
        _alices, (reader, _writer) = await self.connect()
        running = self.answer_with(lambda incoming: incoming.reply(b""))
        await self.bob.close()
        await soon(running)
        with self.assertRaises(ConnectionResetError):
            await soon(reader.read())
        await self.service.close()

    async def test_a_tool_is_listed_and_answers_its_own_node(self) -> None:
        async with await self.bob.serve("tool", description="Echoes.", input_schema={"type": "object"}) as tool:
            listed = {it["service"]: (it["description"], it["input_schema"]) for it in await self.bob.call({"do": "services"})}
            self.assertEqual(listed, {NAME: (None, None), "tool": ("Echoes.", '{"type": "object"}')})
            running = asyncio.create_task(tool.run(lambda call: call.reply(call.request)))
            self.assertEqual(await self.bob.call_service("tool", b"{}", to=self.bob.address), b"{}")
        await soon(running)


class Streams(Served):
    async def test_megabytes_go_both_ways_at_once(self) -> None:
        async def exchange(pair: Pair, data: bytes) -> bytes:
            reader, writer = pair
            writer.write(data)
            read, _ = await asyncio.gather(reader.read(), writer.finish())
            writer.close()
            await writer.wait_closed()
            return read

        alices, bobs = await self.connect()
        self.assertEqual(alices[1].get_extra_info("peername"), self.bob.address)
        there, back = (random.Random(seed).randbytes(3_000_000) for seed in (1, 2))
        read = await soon(asyncio.gather(exchange(alices, there), exchange(bobs, back)))
        self.assertTrue(list(read) == [back, there])

    async def test_a_slow_reader_stops_the_writer(self) -> None:
        (_, writer), (reader, _writer) = await self.connect()
        written = 0
        with self.assertRaises(asyncio.TimeoutError):
            while written < 8 << 20:
                writer.write(bytes(50_000))
                written += 50_000
                await asyncio.wait_for(writer.drain(), 1)
        self.assertLess(writer.transport.get_write_buffer_size(), 200_000)
        writer.close()
        self.assertEqual(len(await soon(reader.read())), written)
        await soon(writer.wait_closed())

    async def test_finish_waits_for_the_other_program(self) -> None:
        _, writer = await self.alice.connect(NAME, to=self.bob.address, timeout=PATIENCE)
        incoming = await self.service.accept(timeout=PATIENCE)
        writer.write(b"all")
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(writer.finish(), MOMENT)
        self.assertRaises(RuntimeError, writer.write, b"more")
        reader, _writer = incoming.stream()
        self.assertRaises(RuntimeError, incoming.stream)
        self.assertEqual(await soon(reader.read()), b"all")
        await soon(writer.finish())

    async def test_an_abort_is_no_end_of_file(self) -> None:
        (own_reader, aborted), (reader, writer) = await self.connect()
        aborted.transport.abort()
        await soon(aborted.wait_closed())
        for wait in own_reader.read, reader.read, writer.drain, writer.finish, writer.wait_closed:
            with self.subTest(wait), self.assertRaises(ConnectionResetError):
                await soon(wait())

    async def test_a_dropped_writer_is_no_end_of_file(self) -> None:
        alices, (reader, _writer) = await self.connect()
        alices[1].write(b"half")
        self.assertEqual(await soon(reader.readexactly(4)), b"half")
        del alices
        gc.collect()
        with self.assertRaises(ConnectionResetError):
            await soon(reader.read())

    async def test_a_whole_answer_outlives_the_other_end(self) -> None:
        for writes_on in False, True:
            (reader, writer), (_, bobs) = await self.connect()
            bobs.write(b"bye")
            bobs.close()
            await soon(bobs.wait_closed())
            await asyncio.sleep(MOMENT)
            if writes_on:
                writer.write(bytes(8 << 20))
                with self.assertRaises(ConnectionResetError):
                    await soon(writer.drain())
            self.assertEqual(await soon(reader.read()), b"bye")
            if not writes_on:
                writer.close()
                await soon(writer.wait_closed())

    async def test_a_cancelled_connect_leaks_no_stream(self) -> None:
        await self.connect()
        accepting = asyncio.create_task(self.service.accept(timeout=PATIENCE))
        await asyncio.sleep(MOMENT)
        connecting = asyncio.create_task(self.alice.connect(NAME, to=self.bob.address, timeout=PATIENCE))
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        # The loop stands still meanwhile, so the node answers a request whose task is then cancelled.
        time.sleep(MOMENT)
        connecting.cancel()
        reader, _writer = (await accepting).stream()
        with self.assertRaises(ConnectionResetError):
            await soon(reader.read())

    async def test_more_streams_than_a_node_holds_follow_each_other(self) -> None:
        async def echo(incoming: Incoming) -> None:
            reader, writer = incoming.stream()
            writer.write(await reader.readline())
            writer.close()

        self.answer_with(echo)
        for _ in range(270):
            reader, writer = await self.alice.connect(NAME, to=self.bob.address, timeout=PATIENCE)
            writer.write(b"line\n")
            self.assertEqual(await soon(reader.read()), b"line\n")
            writer.close()
            await soon(writer.wait_closed())


class Ports(Nodes):
    async def test_a_message_comes_only_to_the_readers_of_its_port(self) -> None:
        alice, bob = await self.pair()
        opened = await bob.call({"do": "open_port", "port": NAME, "allow": [alice.address]})
        await alice.submit(bob.address, b"named", port=NAME)
        await alice.submit(bob.address, b"default")
        default, named = await bob.receive(timeout=PATIENCE), await soon(anext(bob.messages(port=NAME)))
        self.assertEqual([(it.data, it.port) for it in (default, named)], [(b"default", 0), (b"named", opened["number"])])
        await asyncio.gather(alice.send(bob.address, b"", port=NAME, timeout=PATIENCE), soon(bob.receive(port=NAME)))
        for wrong in alice.send(bob.address, b"", port="no name"), bob.receive(port="no name"):
            with self.assertRaises(ValueError):
                await wrong


class Example(unittest.TestCase):
    def test_the_service_answers_its_client(self) -> None:
        example = Path(__file__).parents[1] / "examples/service.py"
        ran = subprocess.run([sys.executable, "-W", "error", example], capture_output=True, text=True, timeout=120)
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (0, "HELLO\n", ""))
