"""The codes that take a minute or more. Only the step `wheel_large` runs these tests."""

import asyncio

from test_client import PATIENCE
from test_codes import Provoking
from test_services import soon
from tom_protocol import Client, CodedError, api


class SlowCodes(Provoking):
    async def open_streams(self, node: Client, to: str) -> None:
        """Goes on until one is refused."""
        request: api.ConnectRequest = {"do": "connect", "service": "echo", "to": [to], "deadline_ms": 3_000}
        await self.repeat(lambda _: node.call(request), 5_000)

    async def take_streams(self, server: Client) -> None:
        await server.call({"do": "serve", "service": "echo", "public": True})
        accepting = asyncio.ensure_future(self.repeat(lambda _: server.call({"do": "accept", "service": "echo"}), 5_000))
        self.addCleanup(accepting.cancel)

    async def test_peer_busy_and_too_many_streams(self) -> None:
        node, codes = await self.client(), list[str]()
        # Each provider takes its share, until this node has no room for a whole one.
        while len(codes) < 8 and "too_many_streams" not in codes:
            server = await self.client(node)
            await self.take_streams(server)
            with self.assertRaises(CodedError) as caught:
                await self.open_streams(node, await server.invite())
            self.assertTrue(caught.exception.retry)
            codes.append(caught.exception.code)
        self.assertEqual((codes[0], codes[-1]), ("peer_busy", "too_many_streams"))

    async def test_peer_silent(self) -> None:
        running = await self.tom_node()
        server = await self.attached(running)
        async with await server.serve("echo", public=True) as service:
            reader, writer = await (await self.client(server)).connect("echo", to=server.address, timeout=PATIENCE)
            incoming = await service.accept(timeout=PATIENCE)
            await running.stop()
            await self.assert_code(reader.read(), "peer_silent", retry=True)
            incoming.abort()
            writer.close()

    async def test_no_source(self) -> None:
        author = await self.client()
        member = await self.client(author)
        hers = await author.create_group("club")
        await hers.invite(member.address)
        his = await soon(anext(member.invitations()))
        await his.accept(timeout=PATIENCE)
        self.data.write_bytes(b"gone")
        await hers.post_file(self.data)
        post = await soon(anext(his.posts()))
        await author.close()
        await self.assert_code(his.fetch_file(post, self.data.parent, rename=True), "no_source", retry=True)
