/** Many loops over one topic or group, and what each is told about a publication. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import type { Publication, Tom } from "tom-sdk";
import { folder, SCALE, until } from "./helpers.js";
import { attached, numbers, own, running, take, textsOf, timeout_ms } from "./running.js";

const kinds: Record<string, (t: TestContext) => Promise<Tom>> = {
  "its own node": (t) => own(t),
  "a running node": async (t) => attached(t, (await running(t)).data),
};

for (const [kind, open] of Object.entries(kinds)) {
  test(`any number of loops get each publication and post, at any pace, with ${kind}`, async (t) => {
    const tom = await open(t);
    const warned = t.mock.method(process, "emitWarning", () => {});
    const [topic, group] = [await tom.subscribe("news"), await tom.createGroup("club")];
    const texts = numbers(10);
    async function* paced<T>(items: AsyncIterable<T>, visitor: number) {
      for await (const item of items) {
        yield item;
        if (visitor % 3 > 0) await (visitor % 3 === 1 ? nextTurn() : pause(visitor % 50));
      }
    }
    // More than a connection may have subscriptions.
    const topics = await Promise.all(numbers(1_100 * SCALE).map(() => tom.subscribe("news")));
    const loops = topics
      .slice(0, 200 * SCALE)
      .flatMap((visitors) => [visitors, topic, group.posts(), tom.group(group.id).posts()])
      .map((items, visitor) => take(paced<{ text: string }>(items, visitor), texts.length));
    for (const text of texts) await Promise.all([topic.publish(text), group.post(text), pause(10)]);
    for (const loop of await Promise.all(loops)) assert.deepEqual(textsOf(loop), texts);
    assert.equal(warned.mock.callCount(), 0);

    await Promise.all(topics.map((it) => it.close()));
    await topic.publish("last");
    assert.deepEqual(textsOf(await take(topic, 1)), ["last"]);
    await topic.close();
    assert.deepEqual(await tom.request({ do: "subscriptions" }), []);
  });

  test(`a new loop goes on where the last has ended, and a new object begins anew, with ${kind}`, async (t) => {
    const tom = await open(t);
    const [topic, group] = [await tom.subscribe("news"), await tom.createGroup("club")];
    const texts = numbers(30 * SCALE);
    for (const text of texts) await Promise.all([topic.publish(text), group.post(text)]);
    for (const text of texts) {
      assert.deepEqual(textsOf(await take(topic, 1)), [text]);
    }
    // Only the running node has a store.
    const repeats = kind === "a running node" ? 1 : 0;
    assert.deepEqual(textsOf(await take(group.posts(), 3)), texts.slice(0, 3));
    assert.deepEqual(textsOf(await take(group.posts(), 3)), texts.slice(3 - repeats, 6 - repeats));
    for (const items of [await tom.subscribe("news"), tom.group(group.id).posts(), group.posts({ after: 0 })]) {
      assert.deepEqual(textsOf(await take<{ text: string }>(items, texts.length)), texts);
    }
  });

  test(`loops that leave, or wait for a far place, hold up no other, with ${kind}`, async (t) => {
    const tom = await open(t);
    const [topic, group] = [await tom.subscribe("news"), await tom.createGroup("club")];
    for (const _ of numbers(100 * SCALE)) {
      const [leaving, visit] = [new AbortController(), await tom.subscribe("news")];
      const loops = [take(visit, 1), take(group.posts({ signal: leaving.signal }), 1)];
      await pause(1);
      leaving.abort();
      await visit.close();
      assert.deepEqual(await Promise.all(loops), [[], []]);
    }
    const leaving = new AbortController();
    const far = take(group.posts({ after: 1e9, signal: leaving.signal }), 1);
    const near = [take(group.posts(), 1), take(topic, 1)];
    await pause(100);
    await Promise.all([group.post("hi"), topic.publish("hi")]);
    assert.deepEqual((await Promise.all(near)).map(textsOf), [["hi"], ["hi"]]);
    leaving.abort();
    assert.deepEqual(await far, []);
  });
}

test("a post whose handler has failed stays unread, and comes again", async (t) => {
  const ben = await own(t, [], { data: folder() });
  const ann = await own(t, [await ben.invite()]);
  const hers = await ann.createGroup("club");
  await hers.invite(ben.address);
  const unread = async () => (await ben.request({ do: "groups" }))[0]?.unread;
  await until(async () => (await unread()) === 0);
  const his = ben.group(hers.id);
  await his.accept({ timeout_ms });
  await hers.post("an order");
  await assert.rejects(async () => {
    for await (const post of his.posts()) throw new Error(post.text);
  }, /an order/);
  assert.equal(await unread(), 1);

  const leaving = new AbortController();
  const again = take(his.posts({ signal: leaving.signal }), 2);
  await until(async () => (await unread()) === 0);
  leaving.abort();
  assert.deepEqual(textsOf(await again), ["an order"]);
});

test("a new subscriber first gets the replay, in order and with its age", async (t) => {
  const [gauge, display] = [await attached(t, (await running(t)).data), await attached(t, (await running(t)).data)];
  const source = await gauge.subscribe("level");
  const texts = numbers(40 * SCALE);
  for (const text of texts) await source.publish(text);
  await pause(3_000);
  await display.join(await gauge.invite());
  const topic = await display.subscribe("level");
  await source.waitForPeer({ timeout_ms });
  await source.publish("fresh");
  const loop = topic[Symbol.asyncIterator]();
  const all: Publication[] = [];
  while (all.length <= texts.length) all.push((await loop.next()).value);
  assert.deepEqual(textsOf(all), [...texts, "fresh"]);
  assert.ok(all.every(({ late, missed }) => late === false && missed === 0));
  const [fresh = 0, ...replayed] = all.map(({ age_ms }) => Number(age_ms)).toReversed();
  assert.ok(
    replayed.every((age) => age >= 2_000 && age > fresh),
    `${fresh} and ${replayed}`,
  );
});

test("a publication ages while it waits in its loop", async (t) => {
  const topic = await (await attached(t, (await running(t)).data)).subscribe("news");
  for (const text of numbers(2)) await topic.publish(text);
  const loop = topic[Symbol.asyncIterator]();
  await loop.next();
  await pause(300);
  assert.ok((await loop.next()).value.age_ms >= 290);
});

test("a loop that stands still holds up no other, and is told what it has missed", async (t) => {
  const topic = await (await attached(t, (await running(t)).data)).subscribe("news");
  const [slow, prompt] = [topic[Symbol.asyncIterator](), topic[Symbol.asyncIterator]()];
  await topic.publish("first");
  await Promise.all([slow.next(), prompt.next()]);
  // More than the node has room for.
  const texts = numbers(700 * SCALE).map((text) => text.padEnd(16_000));
  for (const text of texts) {
    await topic.publish(text);
    const { value } = await prompt.next();
    assert.ok(value.text === text && value.missed === 0);
  }
  const { value: first } = await slow.next();
  assert.ok(first.missed > 0);
  assert.equal(Number(first.text), first.missed);
  for (const text of texts.slice(first.missed + 1)) {
    const { value } = await slow.next();
    assert.ok(value.text === text && value.missed === 0);
  }
});
