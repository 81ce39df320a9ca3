/** The SDK on a running `tom node`. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { connect, type Message, type Tom } from "tom-sdk";
import { attach } from "tom-sdk/local";
import { folder, start, until } from "./helpers.js";
import { running } from "./running.js";

const timeout_ms = 60_000;

async function attached(t: TestContext, path: string): Promise<Tom> {
  const tom = await attach(path, { onStop: () => {} });
  t.after(() => tom.close());
  return tom;
}

/** The SDK on a running node, and a node of the package that has joined it. */
async function pair(t: TestContext) {
  const { data, child } = await running(t);
  const ann = await attached(t, data);
  const ben = await connect(await ann.invite(), { listen: "127.0.0.1:0" });
  t.after(() => ben.close());
  return { ann, ben, data, child };
}

test("messages through a running node are proven both ways, and keep their order", async (t) => {
  const { ann, ben } = await pair(t);
  const [atAnn, atBen] = [[] as Message[], [] as string[]];
  ann.onMessage((message) => atAnn.push(message), { port: "chat" });
  await ann.request({ do: "open_port", port: "chat", public: true });
  ben.onMessage(({ text }) => atBen.push(text));
  const id = await ben.send(ann.address, "hi", { port: "chat", timeout_ms });
  const { from, text, port, protection, written, ...rest } = await until(() => atAnn[0]);
  assert.deepEqual([rest.id, from, text, port, protection], [id, ben.address, "hi", "chat", "hybrid"]);
  assert.ok(Math.abs(written - Date.now() / 1_000) < 600);
  const texts = Array.from({ length: 50 }, (_, at) => String(at));
  await Promise.all(texts.map((text) => ann.send(ben.address, text, { timeout_ms })));
  assert.deepEqual(atBen, texts);
});

test("a running node keeps what a program has not finished for the next, and nothing else", async (t) => {
  const { ann, ben, data } = await pair(t);
  t.mock.method(console, "error", () => {});
  for (const text of ["fails", "next"]) await ben.send(ann.address, text, { timeout_ms });
  const cat = await connect(await ann.invite(), { listen: "127.0.0.1:0" });
  t.after(() => cat.close());
  for (const text of ["slow", "last"]) await cat.send(ann.address, text, { timeout_ms });
  await new Promise((resolve) =>
    ann.onMessage(async ({ text }) => {
      if (text === "fails") throw new Error("not now");
      resolve(ann.close());
      await pause(200);
    }),
  );
  const heard: string[] = [];
  (await attached(t, data)).onMessage(({ text }) => heard.push(text));
  await until(() => heard.length >= 3);
  assert.deepEqual(heard, ["fails", "next", "last"]);
});

test("calls, streams, topics, groups and files work through a running node", async (t) => {
  const { ann, ben } = await pair(t);
  for (const [provider, caller] of [
    [ann, ben],
    [ben, ann],
  ] as const) {
    const service = await provider.serve("echo", {
      public: true,
      onCall: ({ text }) => text,
      onStream: ({ readable, writable }) => readable.pipeTo(writable),
    });
    const options = { to: [provider.address], timeout_ms };
    const replies = await Promise.all(["a", "b", "c"].map((text) => caller.call("echo", text, options)));
    assert.equal(Buffer.concat(replies).toString(), "abc");
    const [{ readable, writable }, bytes] = [await caller.openStream("echo", options), randomBytes(200_000)];
    const [echo] = await Promise.all([
      new Response(readable).arrayBuffer(),
      new Blob([bytes]).stream().pipeTo(writable),
    ]);
    assert.ok(bytes.equals(Buffer.from(echo)));
    await service.close();
    await assert.rejects(caller.call("echo", "hi", options), { code: "no_service" });
  }

  const [ours, theirs] = [await ann.subscribe("news"), await ben.subscribe("news")];
  const next = ours[Symbol.asyncIterator]().next();
  await Promise.all([ours, theirs].map((topic) => topic.waitForPeer({ timeout_ms })));
  await theirs.publish("extra");
  assert.equal((await next).value.text, "extra");
  await ours.close();

  const group = await ann.createGroup("club");
  await group.invite(ben.address);
  await until(async () => (await ben.groups()).length);
  await ben.group(group.id).accept({ timeout_ms });
  await ben.group(group.id).post("hello");
  assert.equal((await group.posts().next()).value?.text, "hello");

  const into = folder();
  await ben.files.offer(ann.address, resolve("LICENSE"));
  const { id } = await until(async () => (await ann.files.list())[0]);
  await ann.files.accept(id, into);
  await ann.files.done(id);
  assert.deepEqual(await readFile(join(into, "LICENSE")), await readFile("LICENSE"));
});

test("a wrong request to a running node harms no other, and the node's end ends every wait", async (t) => {
  const { ann, ben, data, child } = await pair(t);
  t.mock.method(console, "error", () => {});
  await assert.rejects(ann.send(ben.address, new Uint8Array(200_000)), { code: "too_large" });
  await assert.rejects(ann.request({ do: "events" } as never), { code: "unreadable" });
  await assert.rejects(ann.send("nobody", "hi"), { input: true });
  assert.throws(() => ann.exportSecret(), { code: "unsupported" });
  await ben.serve("slow", { public: true, onCall: () => pause(3_000, "") });
  const options = { to: [ben.address], timeout_ms };
  await assert.rejects(ann.call("slow", "", { ...options, signal: AbortSignal.timeout(100) }), {
    name: "TimeoutError",
  });
  const waits = [ann.call("slow", "", options), (await ann.subscribe("news"))[Symbol.asyncIterator]().next()];
  child.kill("SIGKILL");
  await Promise.all(waits.map((wait) => assert.rejects(wait, { code: "node_stopped" })));
  await assert.rejects(ann.status(), { code: "node_stopped" });
  await assert.rejects(attach(data), { code: "node_stopped" });
});

test("a node that stops while a program attaches is reported once, by the error", async (t) => {
  const data = folder();
  const stopping = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => stopping.listen(join(data, "control"), resolve));
  t.after(() => stopping.close());
  const onStop = t.mock.fn();
  await assert.rejects(attach(data, { onStop }), { code: "node_stopped" });
  assert.equal(onStop.mock.callCount(), 0);
});

test("a node that is too old is refused, with the remedy", async (t) => {
  for (const version of [{ api: 5 }, { error: "not a request", input: true }]) {
    const data = folder();
    const old = createServer((socket) => socket.once("data", () => socket.end(`${JSON.stringify(version)}\n`)));
    await new Promise<void>((resolve) => old.listen(join(data, "control"), resolve));
    t.after(() => old.close());
    await assert.rejects(attach(data), { code: "unsupported", message: /older than release 0\.7.*tom stop/ });
  }
});

test("a running node is reached over TCP, if it shows its token", async (t) => {
  const { data } = await running(t, "--api", "127.0.0.1:0");
  const [file, wrong] = [join(data, "api.json"), join(folder(), "api.json")];
  assert.equal((await attached(t, file)).address, (await attached(t, data)).address);
  const access = { ...JSON.parse(await readFile(file, "utf8")), node_token: "0".repeat(64) };
  await writeFile(wrong, JSON.stringify(access), { mode: 0o600 });
  await assert.rejects(attach(wrong), /has taken the node's port/);
});

test("a program that only serves ends with an error when its node stops for good", async (t) => {
  const { data, child } = await running(t);
  const source = `const { attach } = await import("${import.meta.resolve("tom-sdk/local")}");
    await (await attach(${JSON.stringify(data)}, { reconnect_ms: 500 })).serve("echo", { onCall: ({ text }) => text });
    console.log("serving");`;
  const worker = start(t, process.execPath, ["--input-type=module", "--eval", source]);
  await until(() => worker.lines.includes("serving"));
  child.kill();
  await until(() => worker.child.exitCode !== null);
  assert.equal(worker.child.exitCode, 1);
});
