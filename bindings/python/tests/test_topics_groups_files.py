"""Topics, groups and files on loopback."""

import asyncio
import gc
import random
from pathlib import Path
from typing import Any
from unittest.mock import patch

from test_client import PATIENCE, Nodes
from test_services import cancel_after, soon
from tom_protocol import Client, ClosedError, CodedError, Group, Member, RefusedError, Topic, UnprovenError


class Topics(Nodes):
    async def test_publications_reach_the_other_subscriber_in_order(self) -> None:
        alice, bob = await self.pair()
        async with await alice.subscribe("news") as hers, await bob.subscribe("news") as his:
            await hers.wait_for_peer(timeout=PATIENCE)
            sent = [bytes([number, 0xFF]) * 8_000 for number in range(20)]
            for data in sent:
                await hers.publish(data)
            heard = [await soon(anext(his)) for _ in sent]
            self.assertEqual([(it.publisher, it.data) for it in heard], [(alice.address, data) for data in sent])
            self.assertEqual((await hers.receive(timeout=0)).data, sent[0])
            with self.assertRaises(TimeoutError):
                await his.receive(timeout=0.1)

    async def test_another_secret_is_another_topic(self) -> None:
        node = await self.node()
        public, private = await node.subscribe("news"), await node.subscribe("news", secret="ours")
        await private.publish(b"hush")
        self.assertEqual((await private.receive(timeout=PATIENCE)).text, "hush")
        for wait in public.receive, public.wait_for_peer:
            with self.assertRaises(TimeoutError):
                await wait(timeout=0.1)

    async def test_readers_that_share_a_topic_or_are_cancelled_get_each_publication_once(self) -> None:
        topic = await (await self.node()).subscribe("news")
        # More than the readers that a topic lets wait.
        for _ in range(100):
            with self.assertRaises(TimeoutError):
                await topic.receive(timeout=0.002)
        heard = bytearray()

        async def read(steps: random.Random) -> None:
            while len(heard) < 50:
                if publication := await cancel_after(steps.randrange(30), topic.receive()):
                    heard.extend(publication.data)

        readers = asyncio.gather(read(random.Random(1)), read(random.Random(2)))
        for number in range(50):
            await topic.publish(bytes([number]))
        await soon(readers)
        self.assertEqual(sorted(heard), list(range(50)))

    async def test_a_reader_that_is_always_cancelled_before_the_node_answers_still_gets_a_publication(self) -> None:
        node = await self.node()
        backend = node._started()
        call = backend.call

        async def call_slowly(request: Any) -> Any:
            await asyncio.sleep(0.05)
            return await call(request)

        async def read(topic: Topic, timeout: float | None) -> bytes:
            while not (publication := await cancel_after(3, topic.receive(timeout=timeout))):
                await asyncio.sleep(0.01)
            return publication.data

        with patch.object(backend, "call", call_slowly):
            for name, timeout in ("waited", None), ("polled", 0):
                topic = await node.subscribe(name)
                await topic.publish(b"hi")
                self.assertEqual(await soon(read(topic, timeout)), b"hi")

    async def test_closing_ends_only_that_subscription(self) -> None:
        node = await self.node()
        closed, kept = await node.subscribe("news"), await node.subscribe("news")
        waiting = asyncio.ensure_future(anext(closed, None))
        await asyncio.sleep(0.05)
        await closed.close()
        await closed.close()
        self.assertIsNone(await soon(waiting))
        with self.assertRaises(ClosedError):
            await closed.publish(b"late")
        await kept.publish(b"hi")
        self.assertEqual((await kept.receive(timeout=PATIENCE)).data, b"hi")
        del kept
        gc.collect()
        self.assertEqual(await node.call({"do": "subscriptions"}), [])

    async def test_the_node_s_end_ends_every_loop(self) -> None:
        node = await self.node()
        topic, group = await node.subscribe("news"), await node.create_group("club")
        waiting = asyncio.gather(
            anext(topic, None), anext(group.posts(), None), anext(node.invitations(), None), anext(node.offers(), None)
        )
        await asyncio.sleep(0.05)
        await node.close()
        self.assertEqual(list(await soon(waiting)), [None] * 4)


class WithFiles(Nodes):
    alice: Client
    bob: Client

    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.alice, self.bob = await self.pair()
        self.content = random.Random(1).randbytes(300_000)
        self.file, self.into = self.data.with_name("photo.jpg"), self.data.with_name("into")
        self.file.write_bytes(self.content)
        self.into.mkdir()

    def assert_arrived(self, path: Path) -> None:
        self.assertEqual(path.parent, self.into)
        self.assertTrue(path.read_bytes() == self.content)


class Groups(WithFiles):
    async def invited(self) -> tuple[Group, Group]:
        hers = await self.alice.create_group("club")
        await hers.invite(self.bob.address)
        return hers, await soon(anext(self.bob.invitations()))

    async def is_alone_in(self, group: Group) -> None:
        while len(await group.members()) > 1:
            await asyncio.sleep(0.05)

    async def test_a_post_reaches_a_member_who_proves_it(self) -> None:
        hers, his = await self.invited()
        self.assertEqual((his.id, his.name, his.inviter, his.state), (hers.id, "club", self.alice.address, "invited"))
        await his.accept(timeout=PATIENCE)
        self.assertIn(Member(address=self.bob.address, role="member"), await hers.members())
        posts = his.posts()
        for data in b"\xff\0", b"second":
            post = await hers.post(data)
            self.assertEqual(await soon(anext(posts)), post)
            self.assertEqual((post.author, post.data), (self.alice.address, data))
            await hers.wait_delivered(post, timeout=PATIENCE)
        self.assertEqual([(it.id, it.state) for it in await self.bob.groups()], [(hers.id, "member")])
        await his.leave()
        await soon(self.is_alone_in(hers))

    async def test_a_post_for_nobody_or_an_absent_member_is_not_delivered(self) -> None:
        hers, his = await self.invited()
        with self.assertRaises(UnprovenError):
            await soon(hers.wait_delivered(await hers.post(b"alone")))
        await his.accept(timeout=PATIENCE)
        absent = self.bob.address
        await self.bob.close()
        post = await hers.post(b"hi")
        with self.assertRaises(UnprovenError):
            await hers.wait_delivered(post, timeout=0.2)
        self.assertEqual(await hers.unproven(post), [absent])
        await hers.remove(absent)
        self.assertEqual([it.address for it in await hers.members()], [self.alice.address])

    async def test_an_acceptance_stands_while_the_inviter_is_away(self) -> None:
        _, his = await self.invited()
        await self.alice.close()
        with self.assertRaises(UnprovenError) as caught:
            await his.accept(timeout=0.2)
        self.assertEqual((caught.exception.code, his.state), ("awaits_peer", "joining"))

    async def test_the_inviter_learns_of_a_refusal(self) -> None:
        hers, his = await self.invited()
        await his.decline()
        await soon(self.is_alone_in(hers))

    async def test_a_member_fetches_a_posted_file(self) -> None:
        hers, his = await self.invited()
        await his.accept(timeout=PATIENCE)
        await hers.post_file(self.file)
        post = await soon(anext(his.posts()))
        self.assertEqual((post.file_name, post.file_size), ("photo.jpg", len(self.content)))
        self.assert_arrived(await soon(his.fetch_file(post, self.into)))


class Files(WithFiles):
    async def test_a_file_is_delivered_only_once_it_is_accepted(self) -> None:
        sent = await self.alice.send_file(self.bob.address, self.file)
        offer = await soon(anext(self.bob.offers()))
        self.assertEqual((offer.peer, offer.name, offer.size), (self.alice.address, "photo.jpg", len(self.content)))
        with self.assertRaises(UnprovenError):
            await sent.wait_delivered(timeout=0.1)
        await offer.accept(self.into)
        self.assertEqual(await sent.wait_delivered(timeout=PATIENCE), self.file)
        self.assert_arrived(await offer.wait_delivered(timeout=PATIENCE))
        listed = [(it.id, it.outgoing, it.state, it.progress) for it in await self.bob.transfers()]
        self.assertEqual(listed, [(offer.id, False, "done", len(self.content))])

    async def test_each_offer_comes_once_and_its_sender_learns_of_a_refusal(self) -> None:
        offers = self.bob.offers()
        sent = await self.alice.send_file(self.bob.address, self.file)
        first = await soon(anext(offers))
        self.file.with_name("other").write_bytes(b"other")
        await self.alice.send_file(self.bob.address, self.file.with_name("other"))
        self.assertEqual((await soon(anext(offers))).name, "other")
        await first.cancel()
        with self.assertRaises(RefusedError) as caught:
            await sent.wait_delivered(timeout=PATIENCE)
        self.assertEqual(caught.exception.code, "cancelled")

    async def test_more_files_than_have_room_or_are_listed_keep_their_outcomes(self) -> None:
        paths = [self.file.with_name(str(number)) for number in range(300)]
        for path in paths:
            path.write_text(path.name)
        sent = await soon(asyncio.gather(*(self.alice.send_file(self.bob.address, path) for path in paths)))
        listed = await self.alice.transfers()
        offers, accepted = self.bob.offers(), []
        for _ in paths:
            accepted.append(await soon(anext(offers)))
            await accepted[-1].accept(self.into)
        arrived = await soon(asyncio.gather(*(it.wait_delivered() for it in accepted)))
        self.assertEqual(sorted(path.read_text() for path in arrived), sorted(path.name for path in paths))
        # These objects have not followed their transfers, so they ask the node.
        self.assertEqual([await it.wait_delivered(timeout=PATIENCE) for it in reversed(listed)], paths[::-1])
        await self.alice.close()
        self.assertEqual([await it.wait_delivered() for it in sent], paths)

    async def test_a_name_that_is_taken_is_not_overwritten(self) -> None:
        (self.into / "photo.jpg").write_bytes(b"mine")
        await self.alice.send_file(self.bob.address, self.file)
        offer = await soon(anext(self.bob.offers()))
        with self.assertRaises(CodedError) as caught:
            await offer.accept(self.into)
            await offer.wait_delivered(timeout=PATIENCE)
        self.assertEqual(caught.exception.code, "name_taken")
        await offer.accept(self.into, rename=True)
        self.assert_arrived(await offer.wait_delivered(timeout=PATIENCE))
        self.assertEqual((self.into / "photo.jpg").read_bytes(), b"mine")
