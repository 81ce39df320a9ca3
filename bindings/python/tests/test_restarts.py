"""Attached programs whose node is killed, stopped, or gone for good."""

import asyncio
import signal
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Awaitable
from contextlib import suppress
from pathlib import Path

from running import SCALE, RunningNodes, TomNode, eventually
from test_client import ABSENT, PATIENCE
from test_services import MOMENT, soon
from tom_protocol import (
    Client,
    ClosedError,
    CodedError,
    Notice,
    RefusedError,
    Sending,
    UnknownOutcomeError,
    UnprovenError,
)


class Workers(RunningNodes):
    async def worker(self, node: TomNode, name: str) -> dict[str, list[str]]:
        """Returns what it has printed of each kind, now and later."""
        program = str(Path(__file__).with_name("worker.py"))
        process = await asyncio.create_subprocess_exec(
            sys.executable, program, str(node.folder), name, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
        printed: dict[str, list[str]] = defaultdict(list)

        async def read() -> None:
            assert process.stdout
            async for line in process.stdout:
                kind, text = line.decode().split()
                printed[kind].append(text)

        async def end() -> None:
            process.kill()
            await asyncio.gather(process.wait(), reading)

        reading = asyncio.create_task(read())
        self.addAsyncCleanup(end)
        await eventually(lambda: printed["ready"])
        return printed

    async def test_two_workers_survive_restarts_and_lose_nothing(self) -> None:
        node = await self.tom_node()
        workers = [await self.worker(node, name) for name in ("first", "second")]
        invite = await (await self.attached(node)).invite()
        boss = await self.node(join=invite)
        news = await boss.subscribe("news")
        await news.wait_for_peer(timeout=PATIENCE)
        jobs: set[str] = set()
        headlines: list[str] = []

        def done() -> set[str]:
            return {job for worker in workers for job in worker["job"]}

        async def answers(service: str) -> bool:
            with suppress(RefusedError, UnknownOutcomeError):
                return await boss.call_service(service, b"", to=invite, timeout=2) == service.encode()
            return False

        async def announce(headline: str) -> None:
            headlines.append(headline)
            await news.publish(headline.encode())
            await eventually(lambda: all(headline in worker["news"] for worker in workers))

        async def restart_during_jobs(how: signal.Signals) -> None:
            before, new = [len(worker["job"]) for worker in workers], [f"{how.name}-{n}" for n in range(200 * SCALE)]
            jobs.update(new)
            sends = asyncio.gather(*(boss.send(invite, job.encode(), timeout=None) for job in new))
            await eventually(lambda: all(len(it["job"]) > n + 10 for it, n in zip(workers, before, strict=True)))
            await node.stop(how)
            self.assertLess(done(), jobs)
            await node.start()
            await eventually(lambda: done() == jobs and sends.done())
            await sends
            await eventually(lambda: answers("first"))
            await eventually(lambda: answers("second"))
            await announce(how.name)

        await announce("start")
        for how in signal.SIGKILL, signal.SIGTERM:
            await restart_during_jobs(how)
        for worker in workers:
            self.assertEqual(worker["news"], headlines)
            # A job may come to the other worker again, but not to the same one.
            self.assertEqual(len(worker["job"]), len(set(worker["job"])))


class Sends(RunningNodes):
    async def to_absent_peer(self, node: TomNode, count: int) -> tuple[TomNode, "asyncio.Future[list[str]]"]:
        """Returns the peer, and the states in which the sends end."""
        peer, client = await self.tom_node(), await self.attached(node)
        async with await self.attached(peer) as other:
            address = await client.join(await other.invite())
        await client.send(address, b"hello", timeout=PATIENCE)
        await peer.stop()
        sendings = await asyncio.gather(*(client.submit(address, b"%d" % number) for number in range(count)))

        async def outcome(sending: Sending) -> str:
            with suppress(UnknownOutcomeError):
                await sending.wait_delivered(timeout=PATIENCE * SCALE)
                return sending.state
            return "unknown"

        return peer, asyncio.gather(*map(outcome, sendings))

    async def assert_arrived_once(self, peer: TomNode, count: int) -> None:
        reader = await self.attached(peer)
        texts = [(await reader.receive(timeout=PATIENCE)).text for _ in range(1 + count)]
        self.assertCountEqual(texts, ["hello", *map(str, range(count))])
        with self.assertRaises(TimeoutError):
            await reader.receive(timeout=MOMENT)

    async def test_each_of_many_sends_gets_its_proof_although_the_program_is_busy(self) -> None:
        count = 4_000 * SCALE
        peer, states = await self.to_absent_peer(await self.tom_node(), count)
        await peer.start()
        time.sleep(3)
        self.assertEqual(await states, ["delivered"] * count)
        await self.assert_arrived_once(peer, count)

    async def test_sends_get_their_proofs_after_a_restart(self) -> None:
        # More than the node keeps in memory.
        node, count = await self.tom_node(), 1_500 * SCALE
        peer, states = await self.to_absent_peer(node, count)
        for how in signal.SIGTERM, signal.SIGKILL:
            await node.restart(how)
            await asyncio.sleep(MOMENT)
        self.assertFalse(states.done())
        await peer.start()
        self.assertEqual(Counter(await states), {"delivered": count})
        await self.assert_arrived_once(peer, count)

    async def test_a_send_learns_of_a_proof_or_a_recall_that_came_while_the_program_was_not_connected(self) -> None:
        # More than the core remembers proofs of, and fewer than the store takes.
        node, count = await self.tom_node(), max(4_000, 1_500 * SCALE)
        peer, states = await self.to_absent_peer(TomNode(link := self.link_to(node)), count)
        client = await self.attached(TomNode(link))
        early, late = await client.submit(ABSENT, b"early"), await client.submit(ABSENT, b"late")
        link.unlink()
        await node.restart()
        await peer.start()
        other = await self.attached(node)
        await other.recall(early.id)

        async def is_only_one_left() -> bool:
            return len(await other.outbox()) == 1

        await eventually(is_only_one_left)
        link.symlink_to(node.folder)
        self.assertEqual(await states, ["delivered"] * count)
        await client.recall(late.id)
        for sending in early, late:
            with self.assertRaises(UnprovenError) as caught:
                await sending.wait_delivered(timeout=PATIENCE)
            self.assertEqual(caught.exception.code, "expired")

    async def test_a_message_that_the_node_has_forgotten_has_an_unknown_outcome(self) -> None:
        node = await self.tom_node("--no-store")
        client = await self.attached(node)
        sendings = [await client.submit(ABSENT, b"hi") for _ in range(100 * SCALE)]
        await node.restart()
        for sending in sendings:
            with self.assertRaises(UnknownOutcomeError) as caught:
                await sending.wait_delivered(timeout=PATIENCE)
            self.assertEqual((caught.exception.code, sending.state), ("node_stopped", "pending"))
        self.assertEqual(await client.outbox(), [])

    async def test_only_a_message_that_has_never_left_the_program_is_sent_after_a_restart(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        await client.submit(ABSENT, b"first")
        node.send_signal(signal.SIGSTOP)
        submits = asyncio.gather(*(client.submit(ABSENT, b"hi") for _ in range(300 * SCALE)), return_exceptions=True)
        await asyncio.sleep(MOMENT)
        await node.restart()
        outcomes = await soon(submits)
        accepted = [it.id for it in outcomes if not isinstance(it, BaseException)]
        self.assertEqual({type(it) for it in outcomes[: -len(accepted)]}, {UnknownOutcomeError})
        self.assertEqual([it.id for it in await client.outbox()][1:], accepted)


class Outages(RunningNodes):
    async def reconnected(self, client: Client, node: TomNode) -> None:
        events = client.events()
        await node.restart()
        while not (isinstance(event := await soon(anext(events)), Notice) and event.name == "Reconnected"):
            pass

    async def test_a_message_that_is_handled_during_a_restart_is_handled_once(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        sender = await self.node(join=await client.invite())
        for text in b"first", b"second", b"third":
            await sender.send(client.address, text, timeout=PATIENCE)
        async with client.hold(timeout=PATIENCE) as first:
            await self.reconnected(client, node)
            async with client.hold(timeout=PATIENCE) as second:
                await node.stop()
        await node.start()
        third = await client.receive(timeout=PATIENCE)
        self.assertEqual([first.text, second.text, third.text], ["first", "second", "third"])
        await client.close()
        self.assertEqual((await (await self.attached(node)).status()).inbox, 0)

    async def test_calls_and_streams_end_and_touch_none_of_the_next_run(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        service = await client.serve("echo")
        old_reader, old_writer = await client.connect("echo", to=client.address)
        old_end = await service.accept(timeout=PATIENCE)
        call = asyncio.ensure_future(client.call_service("echo", b"", to=client.address, timeout=PATIENCE))
        old_call = await service.accept(timeout=PATIENCE)
        await self.reconnected(client, node)
        reader, writer = await client.connect("echo", to=client.address)
        _, new_end = (await service.accept(timeout=PATIENCE)).stream()

        with self.assertRaises(UnknownOutcomeError):
            await call
        for work in old_reader.read(), old_call.reply(b"late"):
            with self.assertRaises(ConnectionResetError) as caught:
                await work
            self.assertEqual(getattr(caught.exception, "code", None), "stream_lost")
        old_writer.close()
        old_end.abort()
        new_end.write(b"new")
        new_end.close()
        self.assertEqual(await soon(reader.read()), b"new")
        writer.close()

    async def test_a_group_and_a_topic_go_on_where_they_were(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        group, topic = await client.create_group("club"), await client.subscribe("news")
        for _ in range(3):
            posts = asyncio.ensure_future(anext(aiter(group)))
            await self.reconnected(client, node)
            self.assertEqual(await group.post(b"same"), await soon(posts))
            await topic.publish(b"same")
            self.assertEqual((await topic.receive(timeout=PATIENCE)).text, "same")

    async def test_a_reader_skips_the_replay_that_it_has_had(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        friend = await self.node(join=await client.invite())
        topic, source = await client.subscribe("news"), await friend.subscribe("news")
        for value in range(20):
            await source.publish(b"%d" % value)
            self.assertEqual((await topic.receive(timeout=PATIENCE)).text, str(value))
        await self.reconnected(client, node)
        await source.publish(b"new")
        heard = await topic.receive(timeout=PATIENCE)
        self.assertEqual((heard.text, heard.late, heard.missed), ("new", False, 0))

    async def test_a_reader_that_begins_after_a_restart_gets_the_replay_that_another_skips(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        friend = await self.node(join=await client.invite())
        old, source = await client.subscribe("news"), await friend.subscribe("news")
        await source.publish(b"first")
        await old.receive(timeout=PATIENCE)
        waiting = asyncio.ensure_future(old.receive(timeout=PATIENCE))
        await self.reconnected(client, node)
        new = await client.subscribe("news")
        self.assertEqual((await new.receive(timeout=PATIENCE)).text, "first")
        await source.publish(b"second")
        self.assertEqual([(await it).text for it in (waiting, new.receive(timeout=PATIENCE))], ["second"] * 2)

    async def test_an_accept_that_the_node_has_not_answered_is_repeated(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        friend = await self.node(join=await client.invite())
        self.data.write_bytes(b"content")
        sent = await friend.send_file(client.address, self.data)
        offer, into = await soon(anext(client.offers())), self.data.parent / "into"
        into.mkdir()
        node.send_signal(signal.SIGSTOP)
        accepting = asyncio.ensure_future(offer.accept(into))
        await asyncio.sleep(MOMENT)
        await node.restart()
        await soon(accepting)
        await sent.wait_delivered(timeout=PATIENCE)
        # As if only the answer had been lost.
        await self.reconnected(client, node)
        await offer.accept(into)
        self.assertEqual([it.read_bytes() for it in into.iterdir()], [b"content"])

    async def test_transfers_and_a_loop_over_offers_go_on(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node)
        friend = await self.node(join=await client.invite())
        self.data.write_bytes(b"content")
        sent, offers = await client.send_file(friend.address, self.data), client.offers()
        offer, next_offer = await soon(anext(friend.offers())), asyncio.ensure_future(anext(offers))
        await self.reconnected(client, node)
        await offer.accept(self.data.parent, rename=True)
        await sent.wait_delivered(timeout=PATIENCE)
        arrived = await offer.wait_delivered(timeout=PATIENCE)
        self.assertEqual(arrived.read_bytes(), b"content")
        await friend.send_file(client.address, arrived)
        self.assertEqual((await soon(next_offer)).name, arrived.name)

    async def test_timeouts_hold_while_the_node_is_away(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node, reconnect_timeout=None)
        topic, sending = await client.subscribe("news"), await client.submit(ABSENT, b"")
        with self.assertLogs("tom_protocol", "WARNING"):
            await node.stop()
            await asyncio.sleep(MOMENT)
        for wait in client.receive, topic.receive, topic.wait_for_peer, sending.wait_delivered:
            task = asyncio.ensure_future(wait(timeout=0.1))
            await asyncio.wait([task], timeout=PATIENCE)
            self.assertIsInstance(task.exception(), TimeoutError)
        for work in topic.publish(b"never", timeout=0.1), client.send_file(ABSENT, __file__, timeout=0.1):
            sent = asyncio.ensure_future(work)
            await asyncio.wait([sent], timeout=PATIENCE)
            self.assertIsInstance(sent.exception(), TimeoutError)
        with self.assertRaises(UnprovenError) as unsent:
            await soon(client.send(ABSENT, b"never", timeout=0.1))
        with self.assertRaises(RefusedError) as refused:
            await soon(client.call_service("echo", b"", to=ABSENT, timeout=0.1))
        self.assertEqual((unsent.exception.code, refused.exception.code), ("not_accepted", "node_stopped"))
        await node.start()
        self.assertEqual([it.id for it in await soon(client.outbox())], [sending.id])

    async def test_every_wait_and_loop_raises_if_the_node_stays_away(self) -> None:
        node = await self.tom_node()
        client = await self.attached(node, reconnect_timeout=0.2)
        topic, group, service = await client.subscribe("a"), await client.create_group("b"), await client.serve("c")
        loops = topic, group.posts(), service, client.messages(), client.offers(), client.invitations()
        waits: list[Awaitable[object]] = [anext(it) for it in (*loops, client.broadcasts())]
        waits.append((await client.submit(ABSENT, b"")).wait_delivered())
        ends = asyncio.gather(*waits, return_exceptions=True)
        with self.assertLogs("tom_protocol", "ERROR"):
            await node.stop()
            errors = await soon(ends)
        for error in *errors, *await asyncio.gather(client.status(), return_exceptions=True):
            assert isinstance(error, ClosedError), error
            self.assertEqual(error.code, "node_stopped")
            self.assertIn("has not come back", str(error))

    async def test_another_identity_in_the_folder_is_refused(self) -> None:
        node, other = await self.tom_node(), await self.tom_node()
        link = self.link_to(node)
        client = await self.attached(TomNode(link))
        link.unlink()
        link.symlink_to(other.folder)
        await node.stop()
        with self.assertRaises(ClosedError) as caught:
            await client.receive(timeout=PATIENCE)
        self.assertEqual(caught.exception.code, "other_identity")

    async def test_a_service_that_another_program_has_taken_meanwhile_stays_with_that(self) -> None:
        node = await self.tom_node()
        link = self.link_to(node)
        service = await (await self.attached(TomNode(link))).serve("echo")
        link.unlink()
        await node.restart()
        other = await self.attached(node)
        async with await other.serve("echo"):
            link.symlink_to(node.folder)
            with self.assertRaises(CodedError) as caught:
                await soon(anext(service))
            self.assertEqual(caught.exception.code, "service_taken")
            await service.close()
            await asyncio.sleep(MOMENT)
            self.assertEqual(len(await other.call({"do": "services"})), 1)
