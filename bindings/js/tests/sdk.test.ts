/** What the SDK adds to the node's requests: invites as addresses, clear errors, time limits and rooms. */

import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { resolve } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import {
  connect,
  type Options,
  RefusedError,
  RequestError,
  ServiceError,
  type Tom,
  UnknownOutcomeError,
} from "tom-sdk";
import { MAX_MEMBERS, MAX_VISITS_OF_MEMBER, Members } from "../tom-sdk/src/room/members.js";
import { assertWithin, folder, native, run, TOM, until } from "./helpers.js";

const listen = "127.0.0.1:0";
const timeout_ms = 60_000;

async function node(t: TestContext, invites: string[] = [], options: Options = {}): Promise<Tom> {
  const tom = await connect(invites, { listen, ...options });
  t.after(() => tom.close());
  return tom;
}

const linkOf = async (tom: Tom) => `https://page.example/chat/#${await tom.invite()}`;

test("a page's link is enough to connect, or to open a stream to a stranger", async (t) => {
  const ann = await node(t);
  ann.onMessage(() => {});
  await ann.serve("echo", { public: true, onCall: ({ text }) => text, onStream: () => {} });
  const link = await linkOf(ann);
  assert.equal((await (await node(t)).openStream("echo", { to: [link], timeout_ms })).peer, ann.address);
  await (await node(t, [link])).send(ann.address, "hi", { timeout_ms });
});

test("an invite names somebody to block, allow or remove, and dials nobody", async (t) => {
  const ann = await node(t);
  const ben = await node(t);
  const link = await linkOf(ben);
  const port = await ann.request({ do: "open_port", port: "chat", allow: [link] });
  assert.deepEqual(port.allow, [ben.address]);
  await ann.serve("echo", { allow: [link] });
  assert.deepEqual((await ann.request({ do: "services" }))[0]?.allow, [ben.address]);
  assert.equal((await ann.request({ do: "grant", service: "echo", holder: link })).holder, ben.address);
  const owned = await ann.request({ do: "subscribe", name: `news@${link}` });
  assert.equal(owned.topic, (await ann.request({ do: "subscribe", name: `news@${ben.address}` })).topic);
  await ann.request({ do: "block", address: ` <${(await ben.invite()).replace("tom1", "tom1\n> ")}>` });
  assert.deepEqual(await ann.request({ do: "blocked" }), [ben.address]);
  assert.deepEqual(await ann.request({ do: "contacts" }), []);
  assert.deepEqual((await ann.status()).links, []);

  await ann.request({ do: "unblock", address: link });
  const group = await ann.createGroup("club");
  await group.invite(ben.address);
  await group.remove(link);
  assert.equal((await group.members()).length, 1);
  const annsLink = await linkOf(ann);
  ben.onMessage(({ id }) => ben.markRead({ from: annsLink, id }));
  const states: string[] = [];
  ann.onEvent((event) => event.event === "message" && states.push(event.state));
  await ann.send(link, "hi", { timeout_ms });
  await until(() => states.includes("read"));
});

test("accepting a group means that you can post, and stands if the inviter is away", async (t) => {
  const data = folder();
  const ann = await node(t, [], { data });
  const ben = await node(t, [await ann.invite()]);
  const first = await ann.createGroup("first");
  const second = await ann.createGroup("second");
  await first.invite(ben.address);
  await second.invite(ben.address);
  await until(async () => (await ben.groups()).length === 2);
  await ben.group(first.id).accept({ timeout_ms });
  await ben.group(first.id).post("hi");

  await ann.close();
  await assert.rejects(ben.group(second.id).accept({ timeout_ms: 200 }), /the acceptance stands/);
  assert.equal((await ben.groups()).find(({ group }) => group === second.id)?.state, "joining");
});

test("a handler's exception is a failure of the service, and its text stays with the provider", async (t) => {
  const ann = await node(t);
  const ben = await node(t);
  const logged = t.mock.method(console, "error", () => {});
  function fail(): never {
    throw new Error("the password is wrong");
  }
  await ann.serve("broken", { public: true, onCall: fail, onStream: fail });
  await ann.serve("mute", { public: true, onCall: () => undefined as never });
  const options = { to: [await ann.invite()], timeout_ms };
  const failure = await ben.call("broken", "hi", options).catch((error) => error);
  assert.ok(failure instanceof ServiceError && failure instanceof UnknownOutcomeError);
  assert.doesNotMatch(failure.message, /password/);
  assert.match(String(logged.mock.calls[0]?.arguments[1]), /password/);
  const begin = performance.now();
  await assert.rejects(ben.call("broken", "hi", { ...options, idempotent: true }), ServiceError);
  assert.ok(performance.now() - begin < timeout_ms / 2);
  await assert.rejects(ben.call("mute", "hi", options), ServiceError);
  const { readable } = await ben.openStream("broken", options);
  await assert.rejects(readable.getReader().read(), /the service has failed/);
});

test("a call's time limit has both names, and running into it is no failure of the service", async (t) => {
  const ann = await node(t);
  const limits: (number | null)[] = [];
  await ann.serve("slow", { onCall: () => new Promise(() => {}) });
  const isTimeout = (error: unknown) => error instanceof UnknownOutcomeError && !(error instanceof ServiceError);
  const to = [await ann.invite()];
  await assert.rejects(ann.call("slow", "hi", { to, timeout_ms: 300 }), isTimeout);
  await ann.request({ do: "serve", service: "clock" });
  for (const limit of [{ timeout_ms: 50_000 }, { deadline_ms: 50_000 }]) {
    const reply = ann.call("clock", "hi", { to, ...limit });
    const { stream, deadline_ms } = await ann.request({ do: "accept", service: "clock" });
    limits.push(deadline_ms);
    await ann.request({ do: "reply", stream, hex: "" });
    await reply;
  }
  assert.ok(limits.every((limit) => limit !== null && limit > 10_000));
  await assert.rejects(ann.openStream("none", { to, timeout_ms: 300 }), RequestError);
  await assert.rejects(ann.call("none", "hi", { to, timeout_ms: 300 }), RefusedError);
});

test("a wrong argument is named", async (t) => {
  const tom = await node(t);
  const to = tom.address;
  const number = 5 as never;
  const text = "soon" as never;
  const mistakes: [name: string, mistake: () => unknown][] = [
    ["invites", () => connect({ listen } as never)],
    ["options", () => connect([], text)],
    ["name", () => connect([], { listen, name: number })],
    ["data", () => connect([], { listen, data: number })],
    ["secret", () => connect([], { listen, secret: text })],
    ["onStall", () => connect([], { listen, onStall: text })],
    ["to", () => tom.send(number, "hi")],
    ["to", () => tom.send("nobody", "hi")],
    ["data", () => tom.send(to, {} as never)],
    ["port", () => tom.send(to, "hi", { port: number })],
    ["life_s", () => tom.send(to, "hi", { life_s: -1 })],
    ["timeout_ms", () => tom.send(to, "hi", { timeout_ms: text })],
    ["to", () => tom.call("echo", "hi", { to: to as never })],
    ["allow", () => tom.serve("echo", { allow: [to, "nobody"] })],
    ["onCall", () => tom.serve("echo", { onCall: text })],
    ["handler", () => tom.onMessage(text)],
    ["listener", () => tom.onEvent(text)],
    ["name", () => tom.createGroup(null as never)],
    ["group", () => tom.group("club").post("hi")],
    ["options", () => tom.subscribe("news", text)],
    ["secret", () => tom.room("lobby", {} as never)],
    ["name", () => tom.room(`lobby@${to}`, { secret: "hush" })],
    ["source", () => tom.files.offer(to, number)],
    ["do", () => tom.request(text)],
  ];
  for (const [name, mistake] of mistakes) {
    await assert.rejects(async () => mistake(), new RegExp(`\`${name}\``), String(mistake));
  }
});

test("a native node's folder is refused, and stays as it is", async () => {
  const data = folder();
  await run(TOM, ["--data", data, "id"]);
  const before = await readdir(data);
  await assert.rejects(connect([], { listen, data }), /folder of a native node/);
  assert.deepEqual(await readdir(data), before);
});

test("a room tells who joins and who says goodbye, and keeps out those with another secret", async (t) => {
  const { invite } = await native(t);
  async function enter(secret: string) {
    const tom = await node(t, [invite]);
    const log: string[] = [];
    const room = await tom.room("lobby", {
      secret,
      onJoin: (address) => log.push(`join ${address}`),
      onLeave: (address) => log.push(`leave ${address}`),
      onMessage: ({ from, text }) => log.push(`${text} ${from}`),
    });
    return { address: tom.address, room, log };
  }
  const stranger = await enter("guess");
  const ann = await enter("hush");
  const ben = await enter("hush");
  await until(() => ann.log.length > 0 && ben.log.length > 0);
  assert.deepEqual(ben.room.members(), [ann.address]);
  await ben.room.send("hi");
  await until(() => ann.log.length === 2);
  await ben.room.close();
  const closed = performance.now();
  await until(() => ann.log.length === 3);
  // Sooner than silence would tell.
  assertWithin(t, "a member is seen to leave", performance.now() - closed, 10_000);
  assert.deepEqual(ann.log, [`join ${ben.address}`, `hi ${ben.address}`, `leave ${ben.address}`]);
  assert.deepEqual(ben.log, [`join ${ann.address}`]);
  assert.deepEqual(stranger.log, []);
  await assert.rejects(ben.room.send("late"), /closed/);
});

test("a member of a room leaves with its last visit, by silence too, and a late heartbeat does not bring it back", () => {
  const changes: string[] = [];
  const members = new Members((address, isPresent) => changes.push(`${address} ${isPresent}`));
  members.hear("ann", "first tab", false);
  members.hear("ann", "second tab", false);
  members.hear("ben", "tab", false);
  members.hear("ann", "first tab", true);
  assert.deepEqual(members.list(), ["ann", "ben"]);
  members.hear("ann", "second tab", true);
  members.hear("ann", "second tab", false);
  for (let beat = 0; beat < 3; beat++) members.countBeat();
  assert.deepEqual(members.list(), ["ben"]);
  members.countBeat();
  assert.deepEqual(changes, ["ann true", "ben true", "ann false", "ben false"]);
});

test("a full room keeps its members, and one of them cannot fill it", () => {
  const members = new Members(() => {});
  members.hear("greedy", "oldest", false);
  for (let visit = 0; visit < MAX_VISITS_OF_MEMBER; visit++) members.hear("greedy", String(visit), true);
  assert.deepEqual(members.list(), []);
  for (let member = 1; member < MAX_MEMBERS; member++) assert.ok(members.hear(String(member), "tab", false));
  assert.equal(members.hear("late", "tab", false), false);
  assert.equal(members.hear("1", "tab", false), true);
});

// Covers: DRV-50
test("a message whose handler throws comes again after growing pauses, and only its sender waits", async (t) => {
  const ann = await node(t);
  const [ben, cat] = [await node(t, [await ann.invite()]), await node(t, [await ann.invite()])];
  t.mock.method(console, "error", () => {});
  const [tries, handled] = [[] as number[], [] as string[]];
  ann.onMessage(({ text }) => {
    const fails = text === "hard" && (tries.push(performance.now()) < 3 || !handled.includes("other"));
    if (fails) throw new Error("not now");
    handled.push(text);
  });
  const sent = ["hard", "easy", "last"].map((text) => ben.send(ann.address, text, { timeout_ms }));
  await until(() => tries.length > 0);
  await Promise.all([...sent, cat.send(ann.address, "other", { timeout_ms })]);
  assert.deepEqual(handled, ["other", "hard", "easy", "last"]);
  const [first = 0, second = 0, third = 0] = tries;
  assert.ok(second - first > 900 && third - second > 1_900, String(tries));
});

test("a handler that replaces another waits for its job, and does not run it again", async (t) => {
  const ann = await node(t);
  const ben = await node(t, [await ann.invite()]);
  const log: string[] = [];
  const stop = ann.onMessage(async ({ text }) => {
    stop();
    ann.onMessage(({ text }) => log.push(`new ${text}`));
    await pause(300);
    log.push(`old ${text}`);
  });
  await Promise.all(["first", "second"].map((text) => ben.send(ann.address, text, { timeout_ms })));
  assert.deepEqual(log, ["old first", "new second"]);
});

test("closing finishes the running job and call, and leaves the next job for the next start", async (t) => {
  const data = folder();
  const ann = await node(t, [], { data });
  const ben = await node(t, [await ann.invite()]);
  for (const text of ["first", "second"]) await ben.send(ann.address, text, { timeout_ms });
  const log: string[] = [];
  let isClosing = false;
  async function work({ text }: { text: string }): Promise<string> {
    log.push(text);
    await until(() => isClosing);
    await pause(200);
    return (await ann.status()).address;
  }
  await ann.serve("work", { public: true, onCall: work });
  ann.onMessage(work);
  const reply = ben.call("work", "call", { to: [ann.address], timeout_ms });
  await until(() => log.length === 2);
  isClosing = true;
  await ann.close({ timeout_ms });
  assert.equal(new TextDecoder().decode(await reply), ann.address);
  (await node(t, [], { data })).onMessage(({ text }) => log.push(text));
  await until(() => log.includes("second"));
  assert.deepEqual(log, ["first", "call", "second"]);
});

test("a handler may await the closing of its own node", async (t) => {
  const ann = await node(t);
  const ben = await node(t, [await ann.invite()]);
  const closed = new Promise((resolve) => ann.onMessage(() => ann.close({ timeout_ms: 100 }).then(resolve)));
  await ben.submit(ann.address, "stop");
  await closed;
  await assert.rejects(ann.status(), { code: "node_stopped" });
});

test("a node with many services closes without a warning", async (t) => {
  const ann = await node(t);
  const warned = t.mock.method(process, "emitWarning", () => {});
  for (let number = 0; number < 12; number++) await ann.serve(`service${number}`, {});
  await ann.close();
  assert.equal(warned.mock.callCount(), 0);
});

test("an option counts in either spelling, and an unknown one gets one warning", async (t) => {
  const warned = t.mock.method(console, "warn", () => {});
  const ann = await node(t);
  const ben = await node(t, [await ann.invite()]);
  const away = await node(t);
  await away.close();
  await ben.submit(away.address, "hi", { requireHybrid: true } as never);
  await until(async () => (await ben.request({ do: "outbox" }))[0]?.code === "awaits_key");
  await assert.rejects(ben.submit(ann.address, "hi", { lifeS: -1 } as never), /`life_s`/);
  await assert.rejects(connect([], { listen, hybrid_only: "yes" } as never), /`hybridOnly`/);
  assert.equal(warned.mock.callCount(), 0);
  for (const text of ["one", "two"]) await ben.submit(ann.address, text, { hybridOnly: true } as never);
  assert.equal(warned.mock.callCount(), 1);
  assert.match(String(warned.mock.calls[0]?.arguments[0]), /`hybridOnly` is unknown.*require_hybrid/);
});

test("a signal ends each wait, and the message is still sent", async (t) => {
  const ann = await node(t);
  const ben = await node(t, [await ann.invite()]);
  await ann.serve("slow", { public: true, deferred: true, onCall: () => pause(2_000, ""), onStream: () => {} });
  const offer = await ben.files.offer(ann.address, resolve("LICENSE"));
  const to = [ann.address];
  const alone = await node(t);
  const waits: ((signal: AbortSignal) => Promise<unknown>)[] = [
    (signal) => ben.send(ann.address, "hi", { timeout_ms, signal }),
    (signal) => ben.call("slow", "hi", { to, timeout_ms, signal }),
    (signal) => ben.openStream("slow", { to, timeout_ms, signal }),
    (signal) => ben.files.done(offer.id, undefined, { signal }),
    (signal) => alone.online({ timeout_ms, signal }),
  ];
  for (const wait of waits) {
    await assert.rejects(wait(AbortSignal.abort()), { name: "AbortError" }, String(wait));
    await assert.rejects(wait(AbortSignal.timeout(300)), { name: "TimeoutError" }, String(wait));
  }
  const heard: string[] = [];
  ann.onMessage(({ text }) => heard.push(text));
  await ben.send(ann.address, "last", { timeout_ms });
  assert.deepEqual(heard, ["hi", "last"]);
});

test("once two nodes are online, one finds the service that the other lists", async (t) => {
  const [ann, { invite }] = [await node(t), await native(t)];
  await assert.rejects(ann.online({ timeout_ms: 200 }), { code: "awaits_route" });
  await ann.join(invite);
  await ann.online({ timeout_ms });
  await ann.serve("echo", { public: true, list: true, onCall: ({ text }) => text });
  const ben = await node(t, [invite]);
  await ben.online({ timeout_ms });
  assert.equal((await ben.call("echo", "hi", { timeout_ms })).length, 2);
});
