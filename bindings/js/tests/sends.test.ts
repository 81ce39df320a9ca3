/** Each of many sends learns its own end. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { SendOptions, Tom } from "tom-sdk";
import { folder, SCALE, until } from "./helpers.js";
import { attached, beBusy, numbers, own, running, timeout_ms, untilOutboxHas } from "./running.js";

/** Sends to a `tom node` that stands still until the outbox has all, or the `room` for one recipient is used, and is busy while the proofs come. */
async function sendWhileBusy(t: TestContext, ann: Tom, count: number, options: SendOptions = {}, room = 20_000) {
  const node = await running(t, "--no-slow-strangers");
  const ben = await attached(t, node.data);
  const heard: string[] = [];
  ben.onMessage(({ text }) => heard.push(text));
  await ann.send(await ben.invite(), "hi", { timeout_ms });
  node.child.kill("SIGSTOP");
  const texts = numbers(count);
  const ends = Promise.allSettled(texts.map((text) => ann.send(ben.address, text, { timeout_ms, ...options })));
  await untilOutboxHas(ann, Math.min(count, room));
  node.child.kill("SIGCONT");
  beBusy(3_000);
  const failures = (await ends).flatMap((end) => (end.status === "rejected" ? [end.reason] : []));
  await until(() => heard.length > count, timeout_ms / 1_000);
  assert.deepEqual(heard, ["hi", ...texts]);
  return failures;
}

test("thousands of sends through a running node are proven, although the program is busy", async (t) => {
  const ann = await attached(t, (await running(t)).data);
  assert.deepEqual(await sendWhileBusy(t, ann, 4_000 * SCALE), []);
});

test("thousands of sends through the program's own node are proven, although it is busy", async (t) => {
  assert.deepEqual(await sendWhileBusy(t, await own(t, [], { data: folder() }), 2_500 * SCALE, {}, 768), []);
});

test("thousands of automatic sends are proven too", async (t) => {
  const ann = await attached(t, (await running(t)).data);
  assert.deepEqual(await sendWhileBusy(t, ann, 4_000 * SCALE, { automatic: true }), []);
  const stranger = await own(t, []);
  stranger.onMessage(() => {});
  await ann.send(await stranger.invite(), "unasked", { timeout_ms, automatic: true });
  assert.ok(!JSON.stringify(await ann.request({ do: "contacts" })).includes(stranger.address));
});

test("a proof that has come in time counts, although the program reads it late", async (t) => {
  const [ann, ben] = [await attached(t, (await running(t)).data), await running(t)];
  const invite = await (await attached(t, ben.data)).invite();
  await ann.send(invite, "hi", { timeout_ms });
  ben.child.kill("SIGSTOP");
  const sends = [{}, { trace: true }].map((options) => ann.send(invite, "hi", { timeout_ms: 2_000, ...options }));
  await untilOutboxHas(ann, 2);
  ben.child.kill("SIGCONT");
  beBusy(3_000);
  await Promise.all(sends);
});

test("sends of every kind and submits keep their order, and a wrong one is named and harms no other", async (t) => {
  const ann = await attached(t, (await running(t)).data);
  const ben = await own(t, [await ann.invite()]);
  const heard: string[] = [];
  ben.onMessage(({ text }) => heard.push(text));
  const kinds = [{}, {}, { life_s: 600 }, { trace: true }, { require_hybrid: true }];
  const texts = numbers(200 * SCALE);
  const sent = texts.map((text, at) =>
    ann[at % 7 ? "send" : "submit"](ben.address, text, { timeout_ms, ...kinds[at % kinds.length] }),
  );
  for (const wrong of [{ port: 5 }, { life_s: -1 }, { require_hybrid: "yes" }, { port: "\ud800" }, { life_s: 1e9 }]) {
    const refusal = await ann.submit(ben.address, "", wrong as never).catch((error) => error);
    await assert.rejects(ann.send(ben.address, "", wrong as never), { code: refusal.code, message: refusal.message });
  }
  await Promise.all(sent);
  await until(() => heard.length >= texts.length);
  assert.deepEqual(heard, texts);
});
