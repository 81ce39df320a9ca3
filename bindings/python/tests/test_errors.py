"""The codes of errors, and errors in other processes."""

import asyncio
import pickle
from collections.abc import Awaitable

from test_client import ABSENT, HERE, PATIENCE, Nodes
from tom_protocol import Client, CodedError, UnprovenError, blocking


def only_for_the_type_checker(error: CodedError) -> str:
    """`mypy --strict` fails if the comment has nothing to ignore."""
    if error.code == "outbox_ful":  # type: ignore[comparison-overlap]
        return ""
    return error.code


class Errors(Nodes):
    async def failure(self, work: Awaitable[object]) -> CodedError:
        with self.assertRaises(CodedError) as caught:
            await work
        return caught.exception

    async def test_a_broken_invite_has_the_same_code_everywhere(self) -> None:
        node = await self.node()
        for broken in f"tom://{ABSENT}@nowhere", f"tom://{ABSENT[:30]}":
            uses: list[Awaitable[object]] = [node.join(broken), node.send(broken, b"")]
            uses += [node.call({"do": "join", "invite": broken}), self.node(join=broken)]
            uses += [self.node(peers=broken), self.node(seeds=broken)]
            for number, use in enumerate(uses):
                with self.subTest(broken=broken, use=number):
                    error = await self.failure(use)
                    self.assertEqual((error.code, isinstance(error, ValueError)), ("bad_invite", True))

    async def test_every_error_survives_pickling(self) -> None:
        def send_and_block() -> None:
            with blocking.Client(listen=HERE) as node:
                node.submit(ABSENT, b"").wait_delivered(timeout=0)

        alice, bob = await self.pair(data=self.data)
        service = await bob.serve("drops", public=True)
        dropped = asyncio.create_task(alice.call_service("drops", b"", to=bob.address, timeout=PATIENCE))
        (await service.accept(timeout=PATIENCE)).abort()
        reader, writer = await alice.connect("drops", to=bob.address, timeout=PATIENCE)
        writer.transport.abort()
        failing: list[Awaitable[object]] = [
            dropped,
            reader.read(),
            alice.join("none"),
            alice.call_service("none", b"", to=ABSENT, timeout=0.1),
            alice.connect("none", to=ABSENT, timeout=0.1),
            (await alice.submit(ABSENT, b"")).wait_delivered(timeout=0),
            asyncio.to_thread(send_and_block),
            self.node(data=self.data),
            Client().status(),
        ]
        errors = [await self.failure(work) for work in failing]
        self.assertEqual(len({type(error) for error in errors}), len(errors))
        for error in errors:
            with self.subTest(type(error)):
                copy = pickle.loads(pickle.dumps(error))
                self.assertEqual((type(copy), str(copy)), (type(error), str(error)))
                for name in "code", "retry", "reason", "provider":
                    self.assertEqual(getattr(copy, name, None), getattr(error, name, None))
                if isinstance(error, UnprovenError):
                    self.assertEqual((error.sending is None, copy.sending), (False, None))
