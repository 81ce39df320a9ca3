"""Many readers of one topic or group, slow ones, and what a publication says about itself."""

import asyncio
from typing import Any
from unittest.mock import patch

from running import SCALE, eventually
from test_client import PATIENCE, Nodes
from test_services import MOMENT, soon
from tom_protocol import Group, Topic


class Readers(Nodes):
    async def test_any_number_of_readers_share_one_subscription_and_one_waiting_request(self) -> None:
        node = await self.node()
        # More than a connection may have subscriptions.
        count = 1_100 * SCALE
        backend, requests = node._started(), list[Any]()
        call = backend.call

        async def note(request: Any) -> Any:
            requests.append(request["do"])
            return await call(request)

        group = await node.create_group("club")
        with patch.object(backend, "call", note):
            topics = await asyncio.gather(*(node.subscribe("news") for _ in range(count)))
            posts = [group.posts() for _ in range(count)]
            publications, first_posts = asyncio.gather(*map(anext, topics)), asyncio.gather(*map(anext, posts))
            await eventually(lambda: len(requests) >= 3)
            await asyncio.sleep(MOMENT)
        self.assertEqual(sorted(requests), ["posts", "publications", "subscribe"])
        await topics[0].publish(b"hi")
        post = await group.post(b"hi")
        self.assertEqual([it.data for it in await soon(publications)], [b"hi"] * count)
        self.assertEqual(await soon(first_posts), [post] * count)

    async def test_readers_of_any_pace_each_get_everything_in_order(self) -> None:
        node = await self.node()
        sent = [b"%d" % number for number in range(50)]

        async def read(topic: Topic, pause: float) -> list[bytes]:
            heard = []
            for _ in sent:
                heard.append((await topic.receive(timeout=PATIENCE)).data)
                await asyncio.sleep(pause)
            return heard

        topics = [await node.subscribe("news") for _ in range(100 * SCALE)]
        readers = asyncio.gather(*(read(topic, number % 10 / 1_000) for number, topic in enumerate(topics)))
        for data in sent:
            await topics[0].publish(data)
        self.assertEqual(await readers, [sent] * len(topics))

    async def test_a_new_loop_goes_on_where_the_last_has_ended(self) -> None:
        node = await self.node()
        topic, group = await node.subscribe("news"), await node.create_group("club")
        sent = [b"%d" % number for number in range(10 * SCALE)]
        for data in sent:
            await topic.publish(data)
            await group.post(data)

        async def first_of(source: Topic | Group) -> bytes:
            async for entry in source:
                return entry.data
            self.fail("the loop has ended")

        for source in topic, group:
            self.assertEqual([await soon(first_of(source)) for _ in sent], sent)
        self.assertEqual((await soon(anext(group.posts()))).data, sent[0])

    async def test_subscribing_again_and_again_uses_up_no_room(self) -> None:
        node = await self.node()
        # As another program would, this keeps the node's subscription, and what waits in it.
        await node.call({"do": "subscribe", "name": "news"})
        for _ in range(100 * SCALE):
            async with await node.subscribe("news") as topic:
                with self.assertRaises(TimeoutError):
                    await topic.receive(timeout=0.002)
        async with await node.subscribe("news") as topic:
            waiting = asyncio.ensure_future(topic.receive())
            await asyncio.sleep(MOMENT)
            await topic.publish(b"hi")
            self.assertEqual((await soon(waiting)).data, b"hi")

    async def test_a_slow_reader_is_told_what_it_has_missed_and_holds_up_no_other(self) -> None:
        node = await self.node()
        prompt, slow, idle = [await node.subscribe("news") for _ in range(3)]
        await prompt.publish(b"first")
        self.assertEqual(await prompt.receive(timeout=PATIENCE), await slow.receive(timeout=PATIENCE))
        # Twice what the node keeps.
        count = 1_000 * SCALE
        for number in range(count):
            await prompt.publish((b"%d" % number).ljust(16_000))
            publication = await prompt.receive(timeout=PATIENCE)
            self.assertEqual((int(publication.text), publication.missed), (number, 0))
        newcomer = await node.subscribe("news")
        self.assertEqual((await newcomer.receive(timeout=PATIENCE)).missed, 0)
        for topic, published in (slow, count), (idle, 1 + count):
            heard = [await topic.receive(timeout=PATIENCE)]
            while int(heard[-1].text) < count - 1:
                heard.append(await topic.receive(timeout=PATIENCE))
            self.assertGreater(heard[0].missed, 0)
            self.assertEqual(len(heard) + sum(it.missed for it in heard), published)

    async def test_a_replayed_publication_comes_first_and_has_its_age(self) -> None:
        gauge, display = await self.pair()
        out = await gauge.subscribe("level")
        sent = [b"%d" % number for number in range(10 * SCALE + 1)]
        for data in sent[:-1]:
            await out.publish(data)
        # Both nodes count whole seconds, each from its own start, which can take nearly two off an age.
        await asyncio.sleep(4.5)
        topic = await display.subscribe("level")
        await topic.wait_for_peer(timeout=PATIENCE)
        await out.publish(sent[-1])
        heard = [await topic.receive(timeout=PATIENCE) for _ in sent]
        self.assertEqual([(it.data, it.late, it.missed) for it in heard], [(data, False, 0) for data in sent])
        *_, replayed, new = (it.age for it in heard)
        assert replayed is not None and new is not None
        self.assertGreater(replayed, new + 1)

    async def test_publications_that_wait_for_room_keep_their_order(self) -> None:
        alice, bob = await self.pair()
        hers, his = await alice.subscribe("news"), await bob.subscribe("news")
        await hers.wait_for_peer(timeout=PATIENCE)
        count = 300 * SCALE
        publishing = asyncio.gather(*(hers.publish((b"%d" % n).ljust(16_000), timeout=None) for n in range(count)))
        heard = [int((await his.receive(timeout=PATIENCE)).text) for _ in range(count)]
        await publishing
        self.assertEqual(heard, list(range(count)))
