"""Clients whose only link is a carrier over a pair of sockets."""

import asyncio
import random
import socket
import unittest

from test_client import HERE, PATIENCE, Nodes
from test_services import soon
from tom_protocol import Attachment, Carrier, Client, ClosedError, blocking

LINE = Carrier("bytes")


async def attach(node: Client, end: socket.socket) -> Attachment:
    reader, writer = await asyncio.open_connection(sock=end)
    return await node.attach(LINE, reader, writer)


class Attached(Nodes):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.alice, self.bob = await self.node(), await self.node()
        self.hers, self.his = await self.connect()

    async def connect(self) -> tuple[Attachment, Attachment]:
        left, right = socket.socketpair()
        return await attach(self.alice, left), await attach(self.bob, right)

    async def test_a_file_crosses_the_carrier(self) -> None:
        content = random.Random(1).randbytes(300_000)
        file, into = self.data.with_name("photo.jpg"), self.data.with_name("into")
        file.write_bytes(content)
        into.mkdir()
        sent = await self.alice.send_file(self.bob.address, file)
        offer = await soon(anext(self.bob.offers()))
        await offer.accept(into)
        await sent.wait_delivered(timeout=PATIENCE)
        arrived = await offer.wait_delivered(timeout=PATIENCE)
        self.assertEqual(arrived.parent, into)
        self.assertTrue(arrived.read_bytes() == content)

    async def test_a_message_waits_for_the_next_carrier_after_a_detach(self) -> None:
        await soon(self.hers.detach())
        await soon(self.hers.detach())
        self.assertIsInstance(await soon(self.hers.ended()), ClosedError)
        self.assertIsInstance(await soon(self.his.ended()), (EOFError, ConnectionError))
        sending = await self.alice.submit(self.bob.address, b"later")
        await self.connect()
        self.assertEqual((await self.bob.receive(timeout=PATIENCE)).data, b"later")
        await sending.wait_delivered(timeout=PATIENCE)

    async def test_closing_a_client_ends_its_carrier_at_both_ends(self) -> None:
        await soon(self.alice.close())
        self.assertIsInstance(await soon(self.hers.ended()), ClosedError)
        self.assertIsInstance(await soon(self.his.ended()), (EOFError, ConnectionError))

    async def test_a_refused_description_leaves_the_streams_open(self) -> None:
        left, right = socket.socketpair()
        self.addCleanup(right.close)
        reader, writer = await asyncio.open_connection(sock=left)
        for carrier in Carrier("packets", longest=20), Carrier("bytes", round_trip=1), Carrier("bus", longest=128):
            with self.subTest(carrier), self.assertRaises(ValueError):
                await self.alice.attach(carrier, reader, writer)
        self.assertFalse(writer.is_closing())
        writer.close()
        await writer.wait_closed()


class Blocking(unittest.TestCase):
    def test_it_attaches_a_socket(self) -> None:
        left, right = socket.socketpair()
        with blocking.Client(listen=HERE) as alice, blocking.Client(listen=HERE) as bob:
            hers = alice.attach(LINE, left)
            bob.attach(LINE, right)
            alice.submit(bob.address, b"hi")
            self.assertEqual(bob.receive(timeout=PATIENCE).data, b"hi")
            hers.detach()
            self.assertIsInstance(hers.ended(), ClosedError)
