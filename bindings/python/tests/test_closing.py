"""A clean stop, and handlers that fail."""

import asyncio
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from test_client import HERE, PATIENCE, Nodes
from test_services import MOMENT, soon
from tom_protocol import Client, ClosedError, Incoming, RefusedError, UnknownOutcomeError, blocking


class Messages(Nodes):
    async def handling(self, node: Client, free: asyncio.Event) -> asyncio.Task[list[bytes]]:
        """Returns once the task has begun a job. Its result is the jobs that it has done."""
        begun = asyncio.Event()

        async def work() -> list[bytes]:
            done: list[bytes] = []
            while True:
                try:
                    async with node.hold() as job:
                        begun.set()
                        await free.wait()
                        done.append(job.data)
                except ClosedError:
                    return done

        working = asyncio.create_task(work())
        self.addCleanup(working.cancel)
        await soon(begun.wait())
        return working

    async def test_a_job_that_ends_during_the_stop_is_done_once_and_no_other_is_begun(self) -> None:
        alice, bob = await self.pair(data=self.data)
        for job in b"first", b"second":
            await alice.send(bob.address, job, timeout=PATIENCE)
        free = asyncio.Event()
        working = await self.handling(bob, free)
        asyncio.get_running_loop().call_later(MOMENT, free.set)
        await bob.close(timeout=PATIENCE)
        self.assertEqual(await soon(working), [b"first"])
        bob = await self.node(data=self.data)
        self.assertEqual((await bob.receive(timeout=PATIENCE)).data, b"second")

    async def test_without_a_folder_such_a_job_is_still_proven(self) -> None:
        alice, bob = await self.pair()
        sending, free = await alice.submit(bob.address, b"job"), asyncio.Event()
        await self.handling(bob, free)
        asyncio.get_running_loop().call_later(MOMENT, free.set)
        await bob.close(timeout=PATIENCE)
        await sending.wait_delivered(timeout=PATIENCE)

    async def test_a_job_that_outlasts_the_stop_comes_again(self) -> None:
        alice, bob = await self.pair(data=self.data)
        sending = await alice.submit(bob.address, b"job")
        await self.handling(bob, asyncio.Event())
        await soon(bob.close(timeout=0.1))
        bob = await self.node(data=self.data)
        self.assertEqual((await bob.receive(timeout=PATIENCE)).id, sending.id)

    async def test_a_stop_does_not_wait_for_the_job_that_asks_for_it(self) -> None:
        alice, bob = await self.pair(data=self.data)
        await alice.submit(bob.address, b"stop")
        async with bob.hold(timeout=PATIENCE):
            began = time.monotonic()
            await bob.close(timeout=PATIENCE)
        self.assertLess(time.monotonic() - began, PATIENCE / 2)

    async def test_a_blocking_client_waits_only_for_the_jobs_of_other_threads(self) -> None:
        alice, bob = await self.pair(data=self.data)
        for job in b"finished", b"stops":
            await alice.send(bob.address, job, timeout=PATIENCE)
        await bob.close()

        def work() -> None:
            def stop() -> None:
                with node.hold(timeout=PATIENCE):
                    node.close(timeout=PATIENCE)

            with blocking.Client(self.data, listen=HERE) as node, ThreadPoolExecutor() as threads:
                with node.hold(timeout=PATIENCE):
                    stopping = threads.submit(stop)
                    time.sleep(MOMENT)
                stopping.result(PATIENCE / 2)

        await asyncio.to_thread(work)
        bob = await self.node(data=self.data)
        self.assertEqual((await bob.receive(timeout=PATIENCE)).data, b"stops")


class Calls(Nodes):
    async def test_a_call_under_way_gets_its_reply_and_a_later_one_has_not_run(self) -> None:
        alice, bob = await self.pair()
        address, begun, free = bob.address, asyncio.Event(), asyncio.Event()

        async def handle(incoming: Incoming) -> None:
            begun.set()
            await free.wait()
            await incoming.reply(incoming.request * 120_000)

        running = asyncio.create_task((await bob.serve("work", public=True)).run(handle))
        call = asyncio.create_task(alice.call_service("work", b"1", to=address, timeout=PATIENCE))
        await soon(begun.wait())
        closing = asyncio.create_task(bob.close(timeout=PATIENCE))
        while await bob.call({"do": "services"}):
            await asyncio.sleep(0.01)
        with self.assertRaises(RefusedError):
            await alice.call_service("work", b"2", to=address, timeout=PATIENCE)
        free.set()
        self.assertTrue(await call == b"1" * 120_000)
        await soon(asyncio.gather(closing, running))


WORKER = """
import asyncio, os, signal, sys
from tom_protocol import Client

async def main():
    async with Client(listen="127.0.0.1:0", join=sys.argv[1]) as node, await node.serve("work", public=True) as service:
        print(node.address, flush=True)
        await service.accept()
        os.kill(os.getpid(), signal.SIGKILL)

asyncio.run(main())
"""


async def end(process: asyncio.subprocess.Process) -> None:
    if process.returncode is None:
        process.kill()
    await process.communicate()


class Pool(Nodes):
    async def test_it_survives_a_killed_worker_and_a_failing_handler(self) -> None:
        worker, boss = await self.pair()
        reported: list[object] = []
        asyncio.get_running_loop().set_exception_handler(lambda _, it: reported.append(type(it["exception"])))
        service = await worker.serve("work", public=True)
        running = asyncio.create_task(service.run(lambda call: call.reply(b"%d" % int(call.request) ** 2)))
        self.addCleanup(running.cancel)
        doomed = await asyncio.create_subprocess_exec(
            sys.executable, "-c", WORKER, await boss.invite(), stdout=asyncio.subprocess.PIPE
        )
        self.addAsyncCleanup(end, doomed)
        assert doomed.stdout
        pool = [(await soon(doomed.stdout.readline())).decode().strip(), worker.address]

        self.assertEqual(await boss.call_service("work", b"7", to=pool, idempotent=True, timeout=PATIENCE), b"49")
        self.assertEqual(await soon(doomed.wait()), -9)
        with self.assertRaises(UnknownOutcomeError) as caught:
            await boss.call_service("work", b"no number", to=worker.address, timeout=PATIENCE)
        self.assertEqual((caught.exception.code, reported), ("aborted", [ValueError]))
        self.assertEqual(await boss.call_service("work", b"8", to=worker.address, timeout=PATIENCE), b"64")


class Publications(Nodes):
    async def test_what_is_published_just_before_the_stop_arrives(self) -> None:
        bob = await self.node()
        his = await bob.subscribe("news")
        for closes_topic in True, False:
            alice = await self.node(join=await bob.invite())
            hers = await alice.subscribe("news")
            await hers.wait_for_peer(timeout=PATIENCE)
            for number in range(10):
                await hers.publish(bytes([number]) * 16_000)
            if closes_topic:
                await hers.close()
            await alice.close()
            self.assertEqual(sorted([(await his.receive(timeout=PATIENCE)).data[0] for _ in range(10)]), list(range(10)))
