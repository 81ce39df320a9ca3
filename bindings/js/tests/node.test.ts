/** Both packages in Node.js. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { appendFile, cp, mkdir, readFile, rename, rm, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Worker } from "node:worker_threads";
import { type Change, Node, openStore } from "tom-protocol";
import {
  connect,
  type Options,
  RefusedError,
  RequestError,
  type Tom,
  UnknownOutcomeError,
  UnprovenError,
} from "tom-sdk";
import { isCopy, markOf } from "../tom-protocol/src/nodejs/copies.js";
import type { Link } from "../tom-sdk/src/link.js";
import { openStream, serve } from "../tom-sdk/src/services.js";
import { folder, native, start, until } from "./helpers.js";

const listen = "127.0.0.1:0";
const timeout_ms = 60_000;

async function node(t: TestContext, invite: string[] = [], options: Options = {}): Promise<Tom> {
  const tom = await connect(invite, { listen, ...options });
  t.after(() => tom.close());
  return tom;
}

async function pair(t: TestContext): Promise<[Tom, Tom]> {
  const ann = await node(t, [], { data: folder() });
  return [ann, await node(t, [await ann.invite()], { data: folder() })];
}

test("an invite that needs the DHT is named as the cause", async (t) => {
  const [ann, ben] = [await node(t), await node(t)];
  const invite = `tom://${ann.address}@127.0.0.1:9?via=${ann.address}@0.0.0.0:1`;
  await assert.rejects(ben.send(invite, "hi", { timeout_ms: 1_000 }), /needs the DHT/);
});

function inbox(tom: Tom, port?: string): string[] {
  const texts: string[] = [];
  tom.onMessage(({ text }) => texts.push(text), { port });
  return texts;
}

test("it proves long messages with a native node, and knows its role and score", async (t) => {
  const home = await native(t);
  const [tom, text] = [await node(t), randomBytes(30_000).toString("hex")];
  const heard = inbox(tom);
  await tom.send(home.invite, text, { timeout_ms });
  await home.hears(text);
  await home.sends(tom.address, text);
  assert.deepEqual(await until(() => heard.length > 0 && heard), [text]);
  assert.equal(await tom.role(), "client");
  assert.equal((await tom.score()).given_bytes, 0);
});

test("a node that takes only hybrid messages gets them from one with the defaults", async (t) => {
  const ann = await node(t, [], { hybridOnly: true });
  const ben = await node(t, [await ann.invite()]);
  const protections: string[] = [];
  ann.onMessage(({ protection }) => protections.push(protection));
  await ben.send(ann.address, "hello", { timeout_ms });
  assert.deepEqual(protections, ["hybrid"]);
});

test("more messages than the outbox holds all arrive once", async (t) => {
  const [ann, ben] = await pair(t);
  const [heard, texts] = [inbox(ann), Array.from({ length: 3_000 }, (_, at) => String(at))];
  await Promise.all(texts.map((text) => ben.send(ann.address, text, { timeout_ms: 120_000 })));
  await until(() => heard.length >= texts.length);
  assert.deepEqual(heard.toSorted(), texts.toSorted());
});

test("messages that wait for room keep their order and their own timeouts, and hold up nobody else", async (t) => {
  const [away, [ann, ben]] = [await node(t), await pair(t)];
  await away.close();
  const [ids, accepted] = [[] as string[], [] as number[]];
  await assert.rejects(async () => {
    for (;;) ids.push(await ben.submit(away.address, "fill", { timeout_ms: 0 }));
  }, RequestError);
  const wait = (number: number) =>
    ben.submit(away.address, "wait", { timeout_ms: 60_000 }).then(() => accepted.push(number));
  const waiting = [wait(0), wait(1)];
  await assert.rejects(ben.submit(away.address, "in a hurry", { timeout_ms: 100 }), RequestError);
  inbox(ann);
  await ben.send(ann.address, "hi", { timeout_ms });
  assert.deepEqual(accepted, []);
  const recalls = ids.slice(0, 50).map((id) => ben.request({ do: "recall", id }));
  await Promise.all([...recalls, ...waiting, wait(2)]);
  assert.deepEqual(accepted, [0, 1, 2]);
});

test("without a store, only a handler that has finished gives the proof", async (t) => {
  const ann = await node(t);
  const ben = await node(t, [await ann.invite()]);
  t.mock.method(console, "error", () => {});
  const stop = ann.onMessage(() => Promise.reject(new Error("not now")));
  const error = await ben.send(ann.address, "hi", { timeout_ms: 1_000 }).catch((error) => error);
  assert.ok(error instanceof UnprovenError);
  stop();
  const heard = inbox(ann);
  await until(async () => (await ben.request({ do: "path", id: error.id }))?.state === "delivered");
  assert.deepEqual(heard, ["hi"]);
});

test("a proof waits for the write, also while the store fails", async (t) => {
  const [store, events] = [await openStore(folder()), [] as string[]];
  let fails = false;
  const write = (changes: Change[]) => (fails ? Promise.reject(new Error("full")) : store.write(changes));
  const ann: Node = await Node.start({
    listen,
    store: { load: () => store.load(), write, close: () => store.close() },
    onMessage: (message) => ann.confirm(message),
    onEvent: ({ event }) => events.push(event),
  });
  t.after(() => ann.close());
  const ben = await node(t, [(await ann.request({ do: "invite" })).invite]);
  await ben.send(ann.address, "first", { timeout_ms });
  fails = true;
  const error = await ben.send(ann.address, "second", { timeout_ms: 2_000 }).catch((error) => error);
  assert.ok(error instanceof UnprovenError);
  await until(() => events.includes("store_fails"));
  assert.notEqual((await ben.request({ do: "path", id: error.id }))?.state, "delivered");
  fails = false;
  await until(async () => (await ben.request({ do: "path", id: error.id }))?.state === "delivered");
  assert.ok(events.includes("store_works"));
});

test("a request fails if the store goes on failing, and is stored once the store works", async (t) => {
  const store = await openStore(folder());
  const events: string[] = [];
  let fails = false;
  const write = (changes: Change[]) => (fails ? Promise.reject(new Error("full")) : store.write(changes));
  const ann = await Node.start({
    listen,
    store: { load: () => store.load(), write, close: () => store.close() },
    onEvent: ({ event }) => events.push(event),
  });
  t.after(() => ann.close());
  const ben = await node(t);
  fails = true;
  await assert.rejects(ann.connect(await ben.invite()), /cannot write to its disk/);
  fails = false;
  await until(() => events.includes("store_works"));
  assert.equal(await ann.connect(await ben.invite()), ben.address);
});

test("identity, outbox, inbox and invites survive a restart and half a line", async (t) => {
  const [ann, data] = [await node(t), folder()];
  const before = await node(t, [await ann.invite()], { data });
  await ann.send(before.address, "unread", { timeout_ms });
  await before.submit(ann.address, "unconfirmed");
  await assert.rejects(connect([], { data }), /uses this folder/);
  await before.close();
  await appendFile(join(data, "records"), '0123456789abcdef[{"key"');
  await assert.rejects(connect([], { data, secret: new Uint8Array(32) }), /another identity/);
  const after = await node(t, [], { data });
  const [heard, atAnn] = [inbox(after), inbox(ann)];
  await until(async () => heard.length > 0 && (await after.request({ do: "outbox" })).length === 0);
  assert.deepEqual([after.address, heard, atAnn], [before.address, ["unread"], ["unconfirmed"]]);
  await after.close();
  const records = (await readFile(join(data, "records"), "utf8")).split("\n").filter(Boolean);
  // The first line names the file itself.
  const bytes = records.slice(1).map((line) => Buffer.from(JSON.parse(line.slice(16))[0].bytes, "base64"));
  assert.ok(bytes.every((it) => !it.includes("unread")));
});

test("no changed byte of a store loses a record in silence", async () => {
  const data = folder();
  const store = await openStore(data);
  await store.write(["block", "revocation"].map((key) => ({ key, version: 1, expires: null, bytes: randomBytes(3) })));
  await store.close();
  const path = join(data, "records");
  const whole = await readFile(path);
  for (const [at, byte] of whole.entries()) {
    await writeFile(path, Buffer.from(whole).fill(byte ^ 1, at, at + 1));
    await assert.rejects(openStore(data), /is damaged in line/, `byte ${at}`);
  }
});

test("text is refused as a secret, and is not stored", async () => {
  const [data, secret] = [folder(), "x".repeat(32) as unknown as Uint8Array];
  await assert.rejects(Node.start({ secret }), /Uint8Array/);
  await assert.rejects(connect([], { data, secret }), /Uint8Array/);
  const store = await openStore(data);
  assert.deepEqual(await store.load(), []);
  await store.close();
});

test("after the node has moved to another tab, an earlier reply or stream reaches no new caller", async () => {
  const asked: string[] = [];
  const calls = [{ stream: 1, from: "ann", rights: 0, request: "" }];
  let restarts = 0;
  const link: Link = {
    async request(request) {
      asked.push(request.do);
      if (request.do === "accept") return (calls.pop() ?? new Promise(() => {})) as never;
      return { stream: 2, provider: "ben" } as never;
    },
    listen: () => () => {},
    finishBeforeClose: () => {},
    closed: new AbortController().signal,
    restarts: () => restarts,
    hasStore: () => false,
  };
  const stream = await openStream(link, "echo", {});
  function onCall(): string {
    restarts++;
    return "for ann";
  }
  await serve(link, "echo", { onCall });
  await until(() => restarts === 1);
  await assert.rejects(stream.writable.getWriter().write(new Uint8Array(1)), /has closed/);
  assert.deepEqual(asked, ["connect", "serve", "accept", "accept"]);
});

test("of the processes that start together after a crash, one gets the folder", async (t) => {
  const folders = Array.from({ length: 200 }, folder);
  const program = `
    import { createInterface } from "node:readline";
    import { openStore } from "${import.meta.resolve("tom-protocol")}";
    for await (const name of createInterface({ input: process.stdin }))
      console.log(await openStore(name).then(() => "open", (error) => error.message));`;
  const opener = () => start(t, process.execPath, ["--input-type=module", "--eval", program]);
  const [crashing, rivals] = [opener(), Array.from({ length: 4 }, opener)];
  crashing.child.stdin?.end(folders.join("\n"));
  await once(crashing.child, "close");
  assert.deepEqual(crashing.lines, Array(folders.length).fill("open"));
  for (const { child } of rivals) child.stdin?.write(`${folders.join("\n")}\n`);
  await until(() => rivals.every(({ lines }) => lines.length === folders.length));
  for (const at of folders.keys()) {
    const unrefused = rivals.map(({ lines }) => lines[at]).filter((line) => !line?.includes("uses this folder"));
    assert.deepEqual(unrefused, ["open"]);
  }
});

test("a worker thread does not take the folder that another thread has", async (t) => {
  const data = folder();
  const store = await openStore(data);
  t.after(() => store.close());
  const program = `
    const { parentPort, workerData } = require("node:worker_threads");
    import("${import.meta.resolve("tom-protocol")}")
      .then(({ openStore }) => openStore(workerData))
      .then(() => "open", (error) => error.message)
      .then((outcome) => parentPort.postMessage(outcome));`;
  const [outcome] = await once(new Worker(program, { eval: true, workerData: data }), "message");
  assert.match(outcome, /uses this folder/);
});

test("a file that lies where the lock goes is kept", async () => {
  const data = folder();
  await mkdir(join(data, "owner"));
  await writeFile(join(data, "owner", "notes"), "mine");
  await assert.rejects(openStore(data));
  assert.equal(await readFile(join(data, "owner", "notes"), "utf8"), "mine");
});

test("wrong input gets an error that says so", async (t) => {
  const tom = await node(t);
  const isInput = (error: unknown) => error instanceof RequestError && error.input;
  await assert.rejects(tom.send("nobody", "hi"), isInput);
  await assert.rejects(tom.send((await node(t)).address, new Uint8Array(70_000)), /too long/);
  await assert.rejects(connect("tom://nothing", { listen }), isInput);
  await assert.rejects(connect([], { listen: "localhost" }), isInput);
  await assert.rejects(connect([], { listen, name: "x".repeat(33) }), /32 bytes/);
});

test("a port keeps its messages apart, and a read receipt comes back", async (t) => {
  const [ann, ben] = await pair(t);
  await ann.request({ do: "open_port", port: "chat", public: true });
  const [other, states] = [inbox(ann), [] as string[]];
  ann.onMessage((message) => ann.markRead(message), { port: "chat" });
  ben.onEvent((event) => event.event === "message" && states.push(event.state));
  await ben.send(ann.address, "hi", { port: "chat", timeout_ms });
  await until(() => states.includes("read"));
  assert.deepEqual(other, []);
});

test("a folder arrives whole and writes over nothing, and a link inside is refused", async (t) => {
  const [[ann, ben], source, into, bytes] = [await pair(t), join(folder(), "photos"), folder(), randomBytes(3_000_000)];
  await mkdir(join(source, "é"), { recursive: true });
  await Promise.all([writeFile(join(source, "é/a"), bytes), writeFile(join(source, "empty"), "")]);
  async function transfer(): Promise<unknown> {
    const sent = await ben.files.offer(ann.address, source);
    const { id } = await until(async () => (await ann.files.list()).find(({ state }) => state === "offered"));
    await ann.files.accept(id, into);
    await ann.files.done(id);
    return ben.files.done(sent.id);
  }
  await transfer();
  assert.deepEqual(
    [await readFile(join(into, "photos/é/a")), await readFile(join(into, "photos/empty"), "utf8")],
    [bytes, ""],
  );
  await assert.rejects(transfer(), /exists already/);
  await symlink("a", join(source, "é/link"));
  await assert.rejects(ben.files.done((await ben.files.offer(ann.address, join(source, "é"))).id), /is a link/);
});

test("a post is proven by each member, and a topic carries publications", async (t) => {
  const [ann, ben] = await pair(t);
  const group = await ann.createGroup("club");
  await group.invite(ben.address);
  await until(async () => (await ben.groups()).length);
  await ben.group(group.id).accept({ timeout_ms });
  await until(async () => (await ann.groups())[0]?.members === 2);
  const post = await group.post("hello");
  assert.equal((await ben.group(group.id).posts().next()).value?.text, "hello");
  await until(async () => (await group.proofs(post.id)).every(({ proven }) => proven));

  const [theirs, ours] = [await ann.subscribe("news"), await ben.subscribe("news")];
  await until(() => ours.peers());
  await ours.publish("extra");
  const { value } = await theirs[Symbol.asyncIterator]().next();
  assert.deepEqual([value.publisher, value.text], [ben.address, "extra"]);
});

test("a call is replied, refused or unknown, and a stream carries both ways", async (t) => {
  const [ann, ben] = await pair(t);
  const to = [ann.address];
  t.mock.method(console, "error", () => {});
  await assert.rejects(ben.call("shout", "hi", { to }), RefusedError);
  await ann.serve("shout", {
    allow: [ben.address],
    onCall: ({ text }) => (text ? text.toUpperCase() : Promise.reject(new Error("nothing to shout"))),
    onStream: ({ readable, writable }) => readable.pipeTo(writable),
  });
  assert.equal(new TextDecoder().decode(await ben.call("shout", "hi", { to, timeout_ms })), "HI");
  await assert.rejects(ben.call("shout", "", { to, timeout_ms }), UnknownOutcomeError);
  const [{ readable, writable }, bytes] = [await ben.openStream("shout", { to }), randomBytes(2_000_000)];
  const [echo] = await Promise.all([new Response(readable).arrayBuffer(), new Blob([bytes]).stream().pipeTo(writable)]);
  assert.ok(bytes.equals(Buffer.from(echo)));
});

const HOLDER = `
  import { openStore } from "${import.meta.resolve("tom-protocol")}";
  console.log(await openStore(process.argv[1]).then(() => "open", (error) => error.code));
  process.stdin.resume();`;

test("of two containers on one volume the second is refused, until the first is killed, also with a long path", async (t) => {
  for (const data of [folder(), join(folder(), "long".repeat(50))]) {
    const words = ["--pid", "--net", "--fork", process.execPath, "--input-type=module", "--eval", HOLDER, data];
    const container = () => start(t, "unshare", words);
    const first = container();
    assert.equal(await until(() => first.lines[0]), "open");
    const second = container();
    assert.equal(await until(() => second.lines[0]), "cannot_start");
    process.kill(-(first.child.pid as number), "SIGKILL");
    await once(first.child, "close");
    const third = container();
    assert.equal(await until(() => third.lines[0]), "open");
  }
});

test("the lock of an earlier release holds while its process runs", async (t) => {
  const [data, { child }] = [folder(), start(t, "cat", [])];
  await mkdir(join(data, "owner", String(child.pid)), { recursive: true });
  await assert.rejects(openStore(data), { code: "cannot_start" });
  child.kill();
  await once(child, "close");
  await (await openStore(data)).close();
});

test("a config.toml that names a proxy, or may hide one, starts no node", async (t) => {
  const data = folder();
  const proxy = "'socks5h://ann:secret@127.0.0.1:9050'";
  for (const [text, message] of [
    [`\ufeff# Tor\r\n--Proxy = ${proxy}\r\n`, /sets `proxy`/],
    [`proxy = 'none'\n--proxy = ${proxy}`, /sets `proxy`/],
    [`# Tor\nproxy: ${proxy}`, /^cannot read config.toml, line 2: (?!.*secret)/s],
    [`# Tor\rproxy = ${proxy}\r`, /line 1/],
    [`[node]\nproxy = ${proxy}`, /`node` is no text/],
    [Buffer.from(`\ufeffproxy = ${proxy}`, "utf16le"), /utf-8/],
    [Buffer.from(`# Tor\nproxy = ${proxy}`, "utf16le"), /line 1/],
  ] as const) {
    await writeFile(join(data, "config.toml"), text);
    await assert.rejects(connect([], { listen, data }), { code: "cannot_start", message });
  }
  await writeFile(join(data, "config.toml"), "\ufeffproxy = 'None'\r\nstrict = False # off\r\n");
  await node(t, [], { data });
});

test("an invite outlives a restart, and a port that is in use has a code", async (t) => {
  const data = folder();
  const before = await node(t, [], { data, listen: undefined });
  const invite = await before.invite();
  await before.close();
  const after = await node(t, [], { data, listen: undefined });
  await (await node(t, [], { listen: undefined })).send(invite, "hi", { timeout_ms });
  const place = (await after.status()).candidates[0];
  await assert.rejects(connect([], { listen: place }), { code: "cannot_start" });

  await after.close();
  await node(t, [], { listen: place });
  const warned = t.mock.method(console, "warn", () => {});
  const moved = await node(t, [], { data, listen: undefined });
  await (await node(t, [], { listen: undefined })).send(await moved.invite(), "hi", { timeout_ms });
  assert.match(String(warned.mock.calls[0]?.arguments[0]), /is not free/);
});

// Covers: DRV-51
test("a restored file is a copy even with its old creation time", async () => {
  const path = join(folder(), "records");
  await writeFile(path, "");
  const found = await stat(path, { bigint: true });
  assert.equal(await isCopy(path, markOf(found)), false);
  assert.equal(await isCopy(path, markOf({ ...found, ino: found.ino + 1n })), true);
});

test("a folder that is put back keeps earlier grants shut until they are confirmed, and one that is moved does not", async (t) => {
  const [first, data, backup] = [folder(), join(folder(), "moved"), folder()];
  const warned = t.mock.method(console, "warn", () => {});
  const secret = randomBytes(32);
  const ann = await node(t, [], { data: first });
  const { grant } = await ann.request({ do: "grant", service: "web", holder: (await node(t, [], { secret })).address });
  await ann.close();
  async function read(before?: { do: "confirm_grants" }): Promise<string> {
    const [ann, ben] = [await node(t, [], { data }), await node(t, [], { secret })];
    if (before) await ann.request(before);
    await ann.serve("web", { onCall: () => "private" });
    const reply = ben.call("web", "", { to: [await ann.invite()], grant, timeout_ms });
    return reply
      .then(
        (bytes) => Buffer.from(bytes).toString(),
        () => "shut",
      )
      .finally(() => Promise.all([ann.close(), ben.close()]));
  }
  await rename(first, data);
  assert.deepEqual([await read(), warned.mock.callCount()], ["private", 0]);
  await cp(data, backup, { recursive: true });
  await rm(data, { recursive: true });
  await cp(backup, data, { recursive: true });
  assert.deepEqual([await read(), await read(), warned.mock.callCount()], ["shut", "shut", 1]);
  assert.equal(await read({ do: "confirm_grants" }), "private");
});
