/** An attached program outlasts its node. */

import assert from "node:assert/strict";
import { rm, symlink } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { beforeEach, mock, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { ClosedError, type Tom, UnprovenError } from "tom-sdk";
import { attach } from "tom-sdk/local";
import { folder, SCALE, until } from "./helpers.js";
import { attached, numbers, own, running, take, textsOf, timeout_ms, untilOutboxHas } from "./running.js";

const warned = mock.method(console, "warn", () => {});
beforeEach(() => warned.mock.resetCalls());
const untilLost = (times = 1) => until(() => warned.mock.callCount() >= times);

const echo = { public: true, onCall: ({ text }: { text: string }) => text };
const callEcho = async (from: Tom, to: string) =>
  Buffer.from(await from.call("echo", "hi", { to: [to], timeout_ms, idempotent: true })).toString();

for (const [signal, file] of [
  ["SIGTERM", ""],
  ["SIGKILL", ""],
  ["SIGKILL", "api.json"],
] as const) {
  test(`handlers, services, topics, groups and listeners go on after ${signal}${file && " over TCP"}`, async (t) => {
    const node = await running(t, "--api", "127.0.0.1:0");
    const ann = await attached(t, join(node.data, file));
    const ben = await attached(t, (await running(t)).data);
    await ben.join(await ann.invite());
    const [heard, proven] = [[] as string[], new Set<string>()];
    ann.onMessage(({ text }) => heard.push(text));
    ann.onEvent((event) => event.event === "message" && event.state === "delivered" && proven.add(event.id));
    await ann.serve("echo", echo);
    const [topic, group] = [await ann.subscribe("news"), await ann.createGroup("club")];
    const rounds = numbers(1 + SCALE);
    const [publications, posts] = [topic[Symbol.asyncIterator](), group.posts()];
    for (const round of rounds) {
      const next = Promise.all([publications.next(), posts.next()]);
      await node.stop(signal);
      await untilLost(Number(round) + 1);
      // These wait for the node.
      const asked = Promise.all([topic.publish(round), group.post(round), callEcho(ann, ann.address)]);
      const sent = ann.send(ben.address, round, { timeout_ms });
      await node.start();
      await asked;
      assert.deepEqual(textsOf((await next).map(({ value }) => value)), [round, round]);
      const id = await sent;
      await until(() => proven.has(id));
      await ben.send(ann.address, round, { timeout_ms });
      assert.equal(await callEcho(ben, ann.address), "hi");
      await until(() => heard.includes(round));
    }
    assert.deepEqual(heard, rounds);
  });
}

test("a loop that has lost its connection gets what was published meanwhile, and no repetition", async (t) => {
  const [node, path, sockets] = [await running(t), folder(), [] as Socket[]];
  const forwarder = createServer((socket) => {
    sockets.push(socket);
    pipeline(socket, connect(join(node.data, "control")), socket, () => {});
  }).listen(join(path, "control"));
  t.after(() => forwarder.close());
  const [ann, ben] = [await attached(t, path), await attached(t, node.data)];
  const [topic, source] = [await ann.subscribe("news"), await ben.subscribe("news")];
  const texts = numbers(20 * SCALE);
  for (const text of texts) await source.publish(text);
  assert.deepEqual(textsOf(await take(topic, texts.length)), texts);
  forwarder.close();
  for (const socket of sockets) socket.destroy();
  await source.publish("meanwhile");
  forwarder.listen(join(path, "control"));
  const again = (await take(topic, 1)).map(({ text, late }) => [text, late]);
  assert.deepEqual(again, [["meanwhile", false]]);
});

test("after a restart a loop skips the replay, also in the middle of a page, and a new object gets it", async (t) => {
  const node = await running(t);
  const [ann, ben] = [await attached(t, node.data), await attached(t, (await running(t)).data)];
  await ann.join(await ben.invite());
  const [topic, source] = [await ann.subscribe("news"), await ben.subscribe("news")];
  const texts = numbers(10);
  for (const text of texts) await source.publish(text);
  await take(await ann.subscribe("news"), texts.length);
  const heard = await take(topic, 3);
  await node.stop("SIGKILL").then(node.start);
  await untilLost(1);
  const rest = take(topic, texts.length - 2);
  assert.deepEqual(textsOf(await take(await ann.subscribe("news"), texts.length)), texts);
  await source.publish("new");
  heard.push(...(await rest));
  assert.deepEqual(textsOf(heard), [...texts, "new"]);
  assert.ok(heard.every(({ late, missed }) => !late && missed === 0));
});

test("unconfirmed messages come again after a restart, and none is handled twice", async (t) => {
  const node = await running(t, "--no-slow-strangers");
  const ann = await attached(t, node.data);
  const ben = await own(t, [await ann.invite()]);
  const texts = numbers(300 * SCALE);
  await Promise.all(texts.map((text) => ben.send(ann.address, text, { timeout_ms })));
  const heard: string[] = [];
  let started = Promise.resolve();
  ann.onMessage(async ({ text }) => {
    heard.push(text);
    if (text !== "100" && text !== "200") return;
    await started;
    await node.stop();
    started = node.start();
    // One job ends while the node is away, and one outlasts that.
    if (text === "200") await started.then(() => ann.status()).then(() => pause(300));
  });
  await until(() => heard.length >= texts.length);
  await ann.close();
  assert.deepEqual(heard, texts);

  const next = await attached(t, node.data);
  const left = new Promise((resolve) => next.onMessage(({ text }) => resolve(text)));
  await ben.send(ann.address, "last", { timeout_ms });
  assert.equal(await left, "last");
});

test("sends that wait during a restart are proven, and arrive once", async (t) => {
  const [node, away] = [await running(t), await running(t, "--no-slow-strangers")];
  const [ann, ben] = [await attached(t, node.data), await attached(t, away.data)];
  const heard: string[] = [];
  ben.onMessage(({ text }) => heard.push(text));
  await ann.send(await ben.invite(), "hi", { timeout_ms });
  away.child.kill("SIGSTOP");
  const texts = numbers(400 * SCALE);
  const sent = Promise.all(texts.map((text) => ann.send(ben.address, text, { timeout_ms })));
  await untilOutboxHas(ann, texts.length);
  // Its answer follows those of the sends.
  await ann.submit(ben.address, "last");
  await node.stop();
  await node.start();
  await ann.status();
  away.child.kill("SIGCONT");
  await sent;
  await until(() => heard.includes("last"));
  assert.deepEqual(heard, ["hi", ...texts, "last"]);
});

for (const restartsAgain of [false, true]) {
  const when = restartsAgain ? "after a further restart" : "in the run that has got it";
  test(`a send that has missed its proof asks the node for it ${when}`, async (t) => {
    const [node, away] = [await running(t), await running(t)];
    // Without this link, the program does not find its node.
    const link = join(folder(), "node");
    await symlink(node.data, link);
    const [ann, ben] = [await attached(t, link), await attached(t, away.data)];
    const heard: string[] = [];
    ben.onMessage(({ text }) => heard.push(text));
    await ann.send(await ben.invite(), "hi", { timeout_ms });
    away.child.kill("SIGSTOP");
    const texts = numbers(10 * SCALE);
    const ends = Promise.allSettled(texts.map((text) => ann.send(ben.address, text, { timeout_ms })));
    await ann.submit(ben.address, "last");
    await rm(link);
    await node.stop();
    await node.start();
    away.child.kill("SIGCONT");
    const other = await attached(t, node.data);
    await until(async () => (await other.request({ do: "outbox" })).length === 0);
    if (restartsAgain) await node.stop("SIGTERM").then(node.start);
    await symlink(node.data, link);
    for (const end of await ends) assert.equal(end.status, "fulfilled");
    await ann.send(ben.address, "end", { timeout_ms });
    await until(() => heard.includes("end"));
    assert.deepEqual(heard, ["hi", ...texts, "last", "end"]);
  });
}

test("a send says that its outcome is unknown if the node has forgotten the message", async (t) => {
  const node = await running(t, "--no-store");
  const [ann, away] = [await attached(t, node.data), await own(t)];
  const { address } = away;
  await away.close();
  const end = ann.send(address, "hi", { timeout_ms }).catch((error) => error);
  // Its answer follows that of the send.
  await ann.submit(address, "last");
  await node.stop();
  await node.start();
  const error = await end;
  assert.ok(error instanceof UnprovenError && error.unknown);
  assert.match(error.message, /the outcome is unknown/);
});

test("a program hears of a message that has ended in an earlier run of its own node, and only once", async (t) => {
  const [data, away] = [folder(), await own(t)];
  const { address } = away;
  await away.close();
  const before = await own(t, [], { data });
  const id = await before.submit(address, "hi");
  await before.request({ do: "recall", id });
  await before.close();
  const after = await own(t, [], { data });
  after.onEvent(() => assert.fail("it has unsubscribed"))();
  assert.equal((await after.request({ do: "outcomes" })).length, 1);
  const heard = await new Promise((resolve) => after.onEvent((it) => it.event === "message" && resolve(it)));
  assert.deepEqual(heard, { event: "message", id, state: "expired" });
  assert.deepEqual(await after.request({ do: "outcomes" }), []);
});

test("a send that the node has not answered is in doubt, and only those behind it go to the next run", async (t) => {
  const node = await running(t);
  const ann = await attached(t, node.data);
  const ben = await attached(t, (await running(t, "--no-slow-strangers")).data);
  const heard: string[] = [];
  ben.onMessage(({ text }) => heard.push(text));
  await ann.send(await ben.invite(), "hi", { timeout_ms });
  node.child.kill("SIGSTOP");
  const texts = numbers(200 * SCALE);
  const ends = Promise.all(texts.map((text) => ann.send(ben.address, text, { timeout_ms }).catch((error) => error)));
  await pause(100);
  await node.stop();
  await node.start();
  const doubts = (await ends).filter((end) => end instanceof Error);
  assert.equal(doubts.length, 64);
  for (const doubt of doubts) assert.ok(doubt instanceof ClosedError && /the outcome is unknown/.test(doubt.message));
  await until(() => heard.length > texts.length - 64);
  assert.deepEqual(heard, ["hi", ...texts.slice(64)]);
});

test("while the node is away, time limits and signals hold, streams fail, and closing waits for nothing", async (t) => {
  const node = await running(t);
  const ann = await attached(t, node.data);
  const service = await ann.serve("echo", { ...echo, onStream: () => {} });
  const [topic, to] = [await ann.subscribe("news"), [ann.address]];
  const { writable } = await ann.openStream("echo", { to });
  const loop = take(topic, 1);
  await node.stop();
  await untilLost();
  const notSent = { code: "node_stopped", message: /has not got the request/ };
  await assert.rejects(ann.send(ann.address, "hi", { timeout_ms: 50 }), notSent);
  await assert.rejects(ann.call("echo", "hi", { to, timeout_ms: 50 }), notSent);
  await assert.rejects(ann.request({ do: "status" }, AbortSignal.timeout(50)), { name: "TimeoutError" });
  await assert.rejects(writable.getWriter().write(new Uint8Array(1)), { code: "node_stopped" });
  await Promise.all([service.close(), topic.close()]);
  assert.deepEqual(await loop, []);
  await node.start();
  assert.deepEqual(await ann.request({ do: "services" }), []);
  assert.deepEqual(await ann.request({ do: "subscriptions" }), []);

  await node.stop();
  await untilLost(2);
  await Promise.all([assert.rejects(ann.status(), { code: "node_stopped" }), ann.close()]);
});

for (const how of ["stays away", "comes back as somebody else", "takes connections and never answers"]) {
  test(`every wait ends, and the program is told once, if its node ${how}`, async (t) => {
    const node = await running(t);
    const onStop = t.mock.fn();
    const isReplaced = how === "comes back as somebody else";
    const ann = await attached(t, node.data, { onStop, reconnect_ms: isReplaced ? timeout_ms : 500 });
    const ben = await own(t);
    const waits = [take(await ann.subscribe("news"), 1), take((await ann.createGroup("club")).posts(), 1)];
    const ended = Promise.all([
      ...waits.map((wait) => assert.rejects(wait, { code: "node_stopped" })),
      assert.rejects(ann.send(ben.address, "hi", { timeout_ms }), { code: "unproven", unknown: true }),
    ]);
    await ann.submit(ben.address, "hi");
    await node.stop();
    await rm(isReplaced ? node.data : join(node.data, "control"), { recursive: true });
    if (isReplaced) await node.start();
    else if (how !== "stays away") {
      const mute = createServer((socket) => socket.resume()).listen(join(node.data, "control"));
      t.after(() => mute.close());
    }
    await ended;
    await assert.rejects(ann.status(), { code: "node_stopped" });
    assert.equal(onStop.mock.callCount(), 1);
  });
}

test("a program that attaches again in `onStop` has the node to itself", async (t) => {
  const node = await running(t);
  const attachments: Tom[] = [];
  async function run(): Promise<void> {
    const tom = await until(() => attach(node.data, { onStop: run }).catch(() => undefined));
    t.after(() => tom.close());
    await tom.serve("echo", echo);
    attachments.push(tom);
  }
  await run();
  for (const round of numbers(SCALE)) {
    await node.stop();
    await node.start();
    const tom = await until(() => attachments[Number(round) + 1]);
    assert.equal(await callEcho(tom, tom.address), "hi");
    await assert.rejects(attachments[Number(round)]?.status() ?? Promise.resolve(), { code: "node_stopped" });
  }
});

test("a program that attaches again after a failed request gets its service, and no other one does", async (t) => {
  const node = await running(t);
  const first = await attach(node.data);
  t.after(() => first.close());
  await first.serve("echo", { onCall: () => "old" });
  const bystander = await attached(t, node.data);
  await node.stop();
  await node.start();
  await Promise.all([first.status(), bystander.status()]);
  await assert.rejects(bystander.serve("echo", echo), { code: "service_taken" });
  const second = await attached(t, node.data);
  await second.serve("echo", echo);
  assert.equal(await callEcho(bystander, second.address), "hi");
  await assert.rejects(first.status(), { code: "node_stopped" });
});

test("a service whose name was taken while its program was away ends, and says so", async (t) => {
  const node = await running(t);
  const link = join(folder(), "node");
  await symlink(node.data, link);
  const [ann, rival] = [await attached(t, link), await attached(t, node.data)];
  const logged = t.mock.method(console, "error", () => {});
  await ann.serve("echo", { onCall: () => "old" });
  await rm(link);
  await node.stop();
  await node.start();
  await rival.serve("echo", echo);
  await symlink(node.data, link);
  await until(() => logged.mock.callCount());
  assert.equal(logged.mock.calls[0]?.arguments[1].code, "service_taken");
  for (const _ of numbers(5 * SCALE)) assert.equal(await callEcho(ann, ann.address), "hi");
});
