"""`attach`: the same classes, with a `tom node` behind them."""

import asyncio
import gc
import json
import math
import signal
import socket
from pathlib import Path
from typing import Any

import test_readers
import test_services
import test_topics_groups_files
from running import SCALE, RunningNodes, eventually
from test_client import ABSENT, HERE, PATIENCE
from test_services import MOMENT, soon
from tom_protocol import Carrier, Client, ClosedError, CodedError, StartError, StateChanged, attach, blocking


class Attached(RunningNodes):
    """Runs the tests of a client's own node on attached ones."""

    async def node(self, listen: str = HERE, **options: Any) -> Client:
        join = ["--join", options.pop("join")] if "join" in options else []
        assert not options
        return await self.attached(await self.tom_node("--no-store", *join))


class Calls(Attached, test_services.Calls):
    pass


class Streams(Attached, test_services.Streams):
    pass


class Topics(Attached, test_topics_groups_files.Topics):
    pass


class Readers(Attached, test_readers.Readers):
    pass


class Files(Attached, test_topics_groups_files.Files):
    pass


class Messages(RunningNodes):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.running = await self.tom_node()
        self.client = await self.attached(self.running)
        self.friend = await self.node(join=await self.client.invite())

    async def fill_inbox(self, count: int) -> list[bytes]:
        jobs = [b"%d" % number for number in range(count)]
        await asyncio.gather(*(self.friend.send(self.client.address, job, timeout=PATIENCE) for job in jobs))
        return jobs

    async def test_a_message_has_the_same_id_port_and_receipts_as_at_an_own_node(self) -> None:
        for sender, recipient in (self.friend, self.client), (self.client, self.friend):
            port = await recipient.call({"do": "open_port", "port": "org.example.jobs", "public": True})
            events = sender.events()
            send = sender.send(recipient.address, b"\xff\0", port="org.example.jobs", timeout=PATIENCE)
            sending, message = await asyncio.gather(send, recipient.receive(port="org.example.jobs"))
            self.assertEqual((message.id, message.sender), (sending.id, sender.address))
            self.assertEqual((message.data, message.port), (b"\xff\0", port["number"]))
            self.assertEqual((sending.state, sending.protection, message.protection), ("delivered", "hybrid", "hybrid"))
            await recipient.mark_read(message)
            while await soon(anext(events)) != StateChanged(sending.id, "read"):
                pass
        self.assertIn(self.friend.address, (await self.client.status()).neighbours)

    async def test_one_reader_gets_the_messages_in_order_and_a_failed_one_again(self) -> None:
        jobs = await self.fill_inbox(100 * SCALE)
        with self.assertRaises(KeyError):
            async with self.client.hold(timeout=PATIENCE):
                raise KeyError
        self.assertEqual([(await self.client.receive(timeout=PATIENCE)).data for _ in jobs], jobs)

    async def test_messages_that_are_held_or_set_aside_let_others_pass(self) -> None:
        jobs = await self.fill_inbox(40)
        for _ in range(10):
            with self.assertRaises(KeyError):
                async with self.client.hold(timeout=PATIENCE, set_aside=math.inf):
                    raise KeyError
        held: list[bytes] = []

        async def hold_until_all_are_held() -> None:
            async with self.client.hold(timeout=PATIENCE) as message:
                held.append(message.data)
                await eventually(lambda: len(held) == 30)

        await asyncio.gather(*(hold_until_all_are_held() for _ in range(30)))
        await self.client.close()
        other = await self.attached(self.running)
        self.assertCountEqual(held + [(await other.receive(timeout=PATIENCE)).data for _ in range(10)], jobs)

    async def test_a_program_that_stops_reading_leaves_the_rest_to_another(self) -> None:
        first, *rest = await self.fill_inbox(10 * SCALE)
        self.assertEqual((await self.client.receive(timeout=PATIENCE)).data, first)
        other = await self.attached(self.running)
        self.assertCountEqual([(await other.receive(timeout=PATIENCE)).data for _ in rest], rest)

    async def test_a_recipient_whose_outbox_is_full_holds_up_no_other(self) -> None:
        client = await self.attached(await self.tom_node("--no-store", "--join", await self.friend.invite()))
        stuck = [asyncio.ensure_future(client.submit(ABSENT, b"")) for _ in range(3_000 * SCALE)]
        await stuck[0]
        await asyncio.gather(client.send(self.friend.address, b"hi", timeout=PATIENCE), self.friend.receive())
        self.assertFalse(stuck[-1].done())
        await client.close()
        self.assertIsInstance((await asyncio.gather(*stuck, return_exceptions=True))[-1], ClosedError)

    async def test_what_is_wrong_has_its_code_and_leaves_the_client_usable(self) -> None:
        listen: Any = {"do": "listen"}
        wrong = {
            "too_large": self.client.send(ABSENT, bytes(1 << 20)),
            "bad_invite": self.client.send("tom://cut-off", b""),
            "invalid": self.client.submit(ABSENT, b"", lifetime=1e18),
            "unsupported": self.client.submit(ABSENT, b"", priority="bulk"),
            "unreadable": self.client.call(listen),
            "not_found": self.client.recall(bytes(16)),
        }
        errors = await asyncio.gather(*wrong.values(), return_exceptions=True)
        self.assertEqual([getattr(error, "code", error) for error in errors], list(wrong))
        sending = await self.client.submit(ABSENT, b"", lifetime=600)
        (waiting,) = await self.client.outbox()
        self.assertEqual((waiting.id, waiting.to), (sending.id, ABSENT))
        self.assertLessEqual(waiting.seconds_left, 600)
        await self.client.recall(sending.id)
        with self.assertRaises(CodedError) as caught:
            await sending.wait_delivered(timeout=PATIENCE)
        self.assertEqual(caught.exception.code, "expired")

    async def test_a_member_gets_and_proves_a_post(self) -> None:
        hers = await self.friend.create_group("club")
        await hers.invite(self.client.address)
        his = await soon(anext(self.client.invitations()))
        await his.accept(timeout=PATIENCE)
        await his.wait_delivered(post := await his.post(b"hi"), timeout=PATIENCE)
        self.assertEqual(await soon(anext(hers.posts())), post)

    async def test_a_carrier_links_the_running_node(self) -> None:
        far = await self.node()
        for node, end in zip((self.client, far), socket.socketpair(), strict=True):
            attachment = await node.attach(Carrier("bytes"), *await asyncio.open_connection(sock=end))
        await far.send(self.client.address, b"hi", timeout=PATIENCE)
        await self.client.close()
        self.assertIsInstance(await soon(attachment.ended()), EOFError | ConnectionError)

    async def test_the_blocking_client_attaches_too(self) -> None:
        def echo() -> None:
            with blocking.attach(self.running.folder) as node, node.hold(timeout=PATIENCE) as message:
                node.send(message.sender, message.data.upper(), timeout=PATIENCE)

        await self.friend.submit(self.client.address, b"hi")
        _, answer = await asyncio.gather(asyncio.to_thread(echo), self.friend.receive(timeout=PATIENCE))
        self.assertEqual((answer.text, (await self.client.status()).inbox), ("HI", 0))


class Connecting(RunningNodes):
    async def test_a_folder_in_use_names_attach_and_an_unused_one_is_refused(self) -> None:
        node = await self.tom_node()
        with self.assertRaisesRegex(StartError, "tom_protocol.attach"):
            await self.node(data=node.folder)
        await node.stop()
        for path in node.folder, self.data:
            with self.assertRaisesRegex(ClosedError, "no node answers") as caught:
                await attach(path)
            self.assertEqual(caught.exception.code, "node_stopped")

    async def test_a_programs_node_answers_in_a_folder_whose_last_node_was_killed(self) -> None:
        killed = await self.tom_node()
        await killed.stop()
        node = await self.node(data=killed.folder)
        self.assertEqual((await self.attached(killed)).address, node.address)

    async def test_tcp_outlasts_a_restart_with_its_new_port_and_tokens(self) -> None:
        node = await self.tom_node("--api", HERE)
        async with await attach(node.folder / "api.json") as client:
            sending = await client.submit(ABSENT, b"hi")
            await node.restart()
            self.assertEqual([it.id for it in await soon(client.outbox())], [sending.id])

    async def test_a_wrong_access_file_is_refused(self) -> None:
        node = await self.tom_node("--api", HERE)
        right, file = json.loads(Path(node.folder, "api.json").read_text()), self.data
        for change, mode, why in [
            ({}, 0o644, "others can read"),
            ({"node_token": "00"}, 0o600, "another program"),
            ({"address": "localhost:1"}, 0o600, "not a file that"),
            ({"address": "127.0.0.1:0"}, 0o600, "no address on loopback"),
        ]:
            file.write_text(json.dumps(right | change))
            file.chmod(mode)
            with self.subTest(why), self.assertRaisesRegex(ClosedError, why):
                await attach(file)

    async def test_a_client_that_is_closed_or_forgotten_leaves_nothing_behind(self) -> None:
        node = await self.tom_node()
        watcher = await self.attached(node)

        async def is_tidy() -> bool:
            gc.collect()
            return not (await watcher.call({"do": "services"}) or await watcher.call({"do": "subscriptions"}))

        for closes in True, False:
            client = await attach(node.folder)
            await client.call({"do": "serve", "service": "echo"})
            await client.call({"do": "subscribe", "name": "news"})
            self.assertFalse(await is_tidy())
            if closes:
                await client.close()
            del client
            await eventually(is_tidy)

    async def test_a_node_that_is_too_old_is_refused_with_the_remedy(self) -> None:
        versions = [{"api": 5}, {"error": "not a request", "input": True}]

        async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readline()
            writer.write(json.dumps(versions.pop()).encode() + b"\n")
            writer.close()

        self.data.mkdir(exist_ok=True)
        async with await asyncio.start_unix_server(answer, self.data / "control"):
            while versions:
                with self.assertRaisesRegex(ClosedError, "older than release 0.7.*tom stop") as raised:
                    await attach(self.data)
                self.assertEqual(raised.exception.code, "unsupported")

    async def test_close_does_not_wait_for_a_node_that_hangs(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        node.send_signal(signal.SIGSTOP)
        status = asyncio.ensure_future(client.status())
        await asyncio.sleep(MOMENT)
        await soon(client.close())
        with self.assertRaises(ClosedError):
            await status
