"""Clients on loopback."""

import asyncio
import gc
import json
import math
import socket
import tempfile
import unittest
from pathlib import Path
from typing import Any

from tom_protocol import Client, ClosedError, Notice, RefusedError, StartError, StateChanged, UnprovenError
from tom_protocol.engine import Engine

HERE = "127.0.0.1:0"
PATIENCE = 60
ABSENT = Engine(bytes(32), 0).address


class Nodes(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.data = Path(folder.name, "data")

    async def node(self, listen: str = HERE, **options: Any) -> Client:
        node = await Client(listen=listen, **options).start()
        self.addAsyncCleanup(node.close)
        return node

    async def pair(self, **bobs: Any) -> tuple[Client, Client]:
        bob = await self.node(**bobs)
        return await self.node(join=await bob.invite()), bob


class Delivery(Nodes):
    async def test_only_a_message_that_requires_a_key_keeps_waiting_for_it(self) -> None:
        alice, _ = await self.pair()
        await alice.submit(ABSENT, b"requires", require_hybrid=True)
        await alice.submit(ABSENT, b"prefers")

        async def once_one_has_left() -> list[bool]:
            while True:
                waiting = [message["awaits_key"] for message in await alice.call({"do": "outbox"})]
                if not all(waiting):
                    return waiting
                await asyncio.sleep(0.1)

        self.assertEqual(await asyncio.wait_for(once_one_has_left(), PATIENCE), [True, False])

    async def test_a_message_is_proven_and_then_read(self) -> None:
        alice, bob = await self.pair()
        data = bytes(range(256)) * 40
        send = alice.send(bob.address, bytearray(data), timeout=PATIENCE, priority="bulk")
        sending, message = await asyncio.gather(send, anext(bob.messages()))
        self.assertEqual((sending.state, message.sender, message.data), ("delivered", alice.address, data))
        self.assertEqual((sending.id, sending.message_id), (message.id, message.id))
        self.assertEqual((sending.protection, message.protection), ("hybrid", "hybrid"))
        events = alice.events()
        await bob.mark_read(message)
        while await asyncio.wait_for(anext(events), PATIENCE) != StateChanged(sending.id, "read"):
            pass

    async def test_a_slow_reader_is_told_that_it_missed_events(self) -> None:
        node = await self.node()
        events = node.events()
        for _ in range(600):
            await node.recall((await node.submit(ABSENT, b"")).id)
        self.assertEqual(getattr(await asyncio.wait_for(anext(events), PATIENCE), "name", None), "Missed")

    async def test_send_raises_until_the_recipient_confirms(self) -> None:
        alice, bob = await self.pair()
        with self.assertRaises(UnprovenError):
            await alice.send(ABSENT, b"hi", timeout=0.1)
        sending = await alice.submit(bob.address, b"hi")
        async with bob.hold(timeout=PATIENCE):
            with self.assertRaises(UnprovenError) as caught:
                await sending.wait_delivered(timeout=0.1)
            self.assertIs(caught.exception.sending, sending)
        await asyncio.gather(*(sending.wait_delivered(timeout=PATIENCE) for _ in range(2)))

    async def test_a_held_message_comes_again_after_an_exception(self) -> None:
        alice, bob = await self.pair()
        await alice.submit(bob.address, b"secret")
        with self.assertRaises(KeyError):
            async with bob.hold(timeout=PATIENCE) as first:
                raise KeyError
        self.assertEqual(await bob.receive(timeout=0), first)
        self.assertNotIn("secret", repr(first))
        with self.assertRaises(TimeoutError):
            await bob.receive(timeout=0)

    async def test_a_message_that_is_set_aside_blocks_no_other_and_is_not_proven(self) -> None:
        alice, bob = await self.pair()
        bad = await alice.submit(bob.address, b"bad")
        with self.assertRaises(KeyError):
            async with bob.hold(timeout=PATIENCE, set_aside=0.01):
                raise KeyError
        with self.assertRaises(KeyError):
            async with bob.hold(timeout=PATIENCE, set_aside=math.inf) as again:
                raise KeyError
        self.assertEqual(again.id, bad.id)
        _, good = await asyncio.gather(alice.send(bob.address, b"good", timeout=PATIENCE), bob.receive())
        self.assertEqual((good.data, (await bob.status()).inbox), (b"good", 1))
        self.assertNotIn(bad.state, ("delivered", "read"))

    async def test_a_recalled_message_ends_the_wait_for_it(self) -> None:
        node = await self.node()
        sending = await node.submit(ABSENT, b"hi")
        await node.recall(sending.id)
        with self.assertRaises(UnprovenError):
            await asyncio.wait_for(sending.wait_delivered(), PATIENCE)

    async def test_the_timeout_covers_a_full_outbox(self) -> None:
        node = await self.node()
        submits = [asyncio.create_task(node.submit(ABSENT, b"")) for _ in range(1_400)]
        await submits[0]
        with self.assertRaises(UnprovenError) as caught:
            await node.send(ABSENT, b"hi", timeout=0.1)
        self.assertIsNone(caught.exception.sending)
        await node.close()
        self.assertIsInstance((await asyncio.gather(*submits, return_exceptions=True))[-1], ClosedError)

    async def test_a_running_node_joins_by_invite(self) -> None:
        alice, bob = await self.node(), await self.node(name="Bob", data=self.data)
        invite = await bob.invite()
        self.assertEqual(invite, f"tom://{bob.address}@{(await bob.status()).listen}?name=Bob")
        await alice.send(await alice.join(invite), b"hi", timeout=PATIENCE)
        self.assertIn(bob.address, (await alice.status()).neighbours)

    async def test_a_node_outside_the_open_network_has_no_work_and_no_score(self) -> None:
        node = await self.node(open=False, secret=bytes(32))
        score = await node.score()
        self.assertEqual((node.address, await node.role(), score.given, score.standing), (ABSENT, "client", 0, None))


class Requests(Nodes):
    async def test_a_call_gives_its_answer_or_raises(self) -> None:
        node = await self.node(advertise=[])
        submitted = await node.call({"do": "submit", "to": ABSENT, "hex": "6869"})
        self.assertEqual([message["id"] for message in await node.call({"do": "outbox"})], [submitted["id"]])
        self.assertEqual((await node.call({"do": "status"}))["address"], node.address)
        with self.assertRaises(ValueError):
            await node.call({"do": "join", "invite": "none"})
        with self.assertRaises(RefusedError):
            await node.call({"do": "invite"})

    async def test_a_broadcast_is_heard(self) -> None:
        alice, bob = await self.pair()
        heard = asyncio.ensure_future(anext(bob.broadcasts()))
        # Nothing repeats one that leaves before the two are neighbours in the open network.
        for _ in range(PATIENCE):
            await alice.call({"do": "broadcast", "hex": b"all".hex()})
            if (await asyncio.wait([heard], timeout=1))[0]:
                break
        self.assertEqual((heard.result().data, heard.result().neighbour), (b"all", alice.address))

    async def test_a_peer_that_cannot_be_linked_is_reported(self) -> None:
        alice, other = await self.node(), await self.node()
        events = alice.events()
        await alice.join(f"tom://{ABSENT}@{(await other.status()).listen}")
        while True:
            match await asyncio.wait_for(anext(events), PATIENCE):
                case Notice("Unreachable", event={"peer": peer, "reason": str()}):
                    return self.assertEqual(peer, ABSENT)


class Meeting(Nodes):
    async def test_an_invite_that_needs_the_dht_is_named_as_the_cause(self) -> None:
        node = await self.node()
        with self.assertRaisesRegex(UnprovenError, "needs the DHT"):
            await node.send(f"tom://{ABSENT}@127.0.0.1:9?via={ABSENT}@0.0.0.0:1", b"hi", timeout=1)

    async def test_the_dht_is_asked_by_the_argument_or_the_saved_option(self) -> None:
        router = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(router.close)
        router.bind(("127.0.0.1", 0))
        router.setblocking(False)
        self.data.mkdir()
        for saved, meet, asks in [("true", False, False), ('"no"', None, False), ("true", None, True), ("false", True, True)]:
            (self.data / "config.toml").write_text(f'meet = {saved}\ndht-router = ["127.0.0.1:{router.getsockname()[1]}"]\n')
            async with Client(self.data, listen=HERE, meet=meet) as node:
                self.assertEqual("via=" in await node.invite(), asks)
                if asks:
                    query = await asyncio.wait_for(asyncio.get_running_loop().sock_recv(router, 2_000), PATIENCE)
                    self.assertIn(b"find_node", query)


class DataFolder(Nodes):
    async def test_the_local_api_is_served_while_the_node_runs(self) -> None:
        node = await self.node(data=self.data)
        reader, writer = await asyncio.open_unix_connection(self.data / "control")
        writer.write(b'{"do":"status"}\n')
        self.assertEqual(json.loads(await reader.readline())["address"], node.address)
        writer.close()
        await node.close()
        with self.assertRaises(OSError):
            await asyncio.open_unix_connection(self.data / "control")

    async def test_a_node_runs_although_it_cannot_serve_the_local_api(self) -> None:
        (self.data / "control" / "in the way").mkdir(parents=True)
        self.data.chmod(0o700)
        with self.assertLogs("tom_protocol", "WARNING") as logged:
            node = await self.node(data=self.data)
        self.assertIn("cannot make the control socket", logged.output[0])
        self.assertEqual((await node.status()).store, "works")

    async def test_a_message_that_is_set_aside_comes_again_after_a_restart(self) -> None:
        alice, bob = await self.pair(data=self.data)
        await alice.send(bob.address, b"bad", timeout=PATIENCE)
        with self.assertRaises(KeyError):
            async with bob.hold(timeout=PATIENCE, set_aside=math.inf) as first:
                raise KeyError
        await bob.close()
        self.assertEqual(await (await self.node(data=self.data)).receive(timeout=PATIENCE), first)

    async def test_a_folder_or_port_in_use_is_refused(self) -> None:
        first = await self.node(data=self.data)
        with self.assertRaisesRegex(StartError, "another program uses the store"):
            await self.node(data=self.data)
        with self.assertRaisesRegex(StartError, "cannot listen"):
            await self.node(listen=(await first.status()).listen)

    async def test_a_forgotten_node_frees_its_folder(self) -> None:
        await Client(self.data, listen=HERE).start()
        await asyncio.sleep(0)
        gc.collect()
        await self.node(data=self.data)


class Cancellation(Nodes):
    async def test_cancelled_readers_lose_no_message(self) -> None:
        alice, bob = await self.pair()
        sent = [bytes([n]) for n in range(200)]
        sends = asyncio.gather(*(alice.send(bob.address, data, timeout=PATIENCE) for data in sent))
        messages, received = bob.messages(), []
        while not sends.done():
            reader = asyncio.ensure_future(anext(messages))
            await asyncio.sleep(0)
            reader.cancel()
            await asyncio.wait([reader])
            if not reader.cancelled():
                received.append(reader.result().data)
        await sends
        self.assertEqual(sorted(received), sent)

    async def test_a_cancelled_start_frees_its_folder(self) -> None:
        node = Client(self.data, listen=HERE)
        start = asyncio.create_task(node.start())
        await asyncio.sleep(0)
        if not start.cancel():
            await node.close()
        await asyncio.wait([start])
        await self.node(data=self.data)

    async def test_closing_ends_every_wait(self) -> None:
        node = await self.node()
        sending = await node.submit(ABSENT, b"hi")
        waits = asyncio.gather(node.receive(), sending.wait_delivered(), return_exceptions=True)
        await asyncio.gather(node.close(), node.close())
        self.assertEqual([type(result) for result in await waits], [ClosedError, ClosedError])
        self.assertEqual([message async for message in node.messages()], [])


class WrongUse(Nodes):
    async def test_wrong_settings_are_value_errors(self) -> None:
        wrong: dict[str, Any] = dict.fromkeys(["listen", "noise", "advertise", "join", "seeds", "peers", "name"], "\n")
        for name, value in (wrong | {"secret": b"short"}).items():
            with self.subTest(name), self.assertRaises(ValueError):
                await self.node(**{name: value})

    async def test_wrong_arguments_are_value_errors(self) -> None:
        node = await self.node(advertise=[])
        calls = [
            node.send("tom1x", b""),
            node.send(f"tom://{ABSENT}@nowhere", b""),
            node.send(node.address, b"", timeout=None),
            node.send(ABSENT, bytes(1 << 20), timeout=None),
            node.send(ABSENT, b"", timeout=math.nan),
            *(node.submit(ABSENT, b"", lifetime=it) for it in (-1, 0, 1e18, math.inf, math.nan)),
            node.recall(bytes(16)),
            node.invite(),
            node.invite(at="no port"),
        ]
        for number, call in enumerate(calls):
            with self.subTest(number), self.assertRaises(ValueError):
                await call

    async def test_a_node_must_start_exactly_once(self) -> None:
        with self.assertRaises(ClosedError):
            Client().messages()
        with self.assertRaises(RuntimeError):
            await (await self.node()).start()

    async def test_a_second_event_loop_is_refused(self) -> None:
        node = await self.node()
        with self.assertRaisesRegex(RuntimeError, "another event loop"):
            await asyncio.to_thread(asyncio.run, node.status())
