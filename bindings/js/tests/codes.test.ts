/** The error codes that checks/doors cannot provoke, since they need many requests at once or a failing store. */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { type TestContext, test } from "node:test";
import { Node, type Store } from "tom-protocol";
import type { CodedError, Tom } from "tom-sdk";
import { FULL, folder, until } from "./helpers.js";
import { attached, numbers, own, running, timeout_ms } from "./running.js";

/** Nobody runs a node with this address. */
const ABSENT = "tom1qp6jtp6720jy6hdrp5k0yjagx66p80uzpp2h3vlezpva9fz7lzkdy50y87f";

/** Repeats an action until it fails, up to `most` times. */
async function repeat(most: number, action: () => Promise<unknown>): Promise<void> {
  for (const _ of numbers(most)) await action();
}

const kinds: Record<string, (t: TestContext) => Promise<Tom>> = {
  "its own node": (t) => own(t),
  "a running node": async (t) => attached(t, (await running(t, "--no-store")).data),
};

for (const [kind, open] of Object.entries(kinds)) {
  test(`a full outbox, a recalled message and an empty topic have their codes, with ${kind}`, async (t) => {
    const tom = await open(t);
    const recalled = tom.send(ABSENT, "hi", { timeout_ms });
    const { id } = await until(async () => (await tom.request({ do: "outbox" }))[0]);
    await Promise.all([
      assert.rejects(recalled, { code: "expired", retry: true, id }),
      tom.request({ do: "recall", id }),
    ]);
    await assert.rejects(tom.send(ABSENT, "hi", { timeout_ms: 50 }), { code: "unproven", unknown: false });
    const full = { code: "outbox_full", retry: true };
    const long = new Uint8Array(10_000);
    await assert.rejects(
      repeat(5_000, () => tom.submit(ABSENT, long, { timeout_ms: 0 })),
      full,
    );
    await assert.rejects(tom.send(ABSENT, long, { timeout_ms: 100 }), full);
    await assert.rejects((await tom.subscribe("news")).waitForPeer({ timeout_ms: 0 }), { code: "awaits_peer" });
  });

  test(`too many calls and posts, and a stream that is closed, have their codes, with ${kind}`, async (t) => {
    const tom = await open(t);
    await tom.serve("mute", { onStream: () => {} });
    const { stream } = await tom.request({ do: "connect", service: "mute", to: [tom.address] });
    await Promise.all([
      assert.rejects(tom.request({ do: "stream_read", stream }), { code: "stream_closed" }),
      tom.request({ do: "stream_close", stream }),
    ]);
    const group = await tom.createGroup("club");
    await assert.rejects(
      repeat(5_000, () => group.post(new Uint8Array(16_384))),
      { code: "posts_full", retry: true },
    );
    const calls = numbers(2_049).map(() => tom.call("echo", "", { to: [ABSENT], timeout_ms }));
    await assert.rejects(Promise.race(calls), { code: "busy", retry: true });
  });
}

test("a provider and a caller that have no room for more streams are told apart", async (t) => {
  const ann = await own(t);
  const codes = new Set<string>();
  // A stranger gets a share of each provider's streams, and has a limit of its own for all of them.
  await until(async () => {
    const provider = await own(t);
    await provider.serve("mute", { public: true, onStream: () => {} });
    const to = [await provider.invite()];
    // On a busy machine, the handshake would not get through the burst.
    await ann.openStream("mute", { to, timeout_ms });
    const opening = numbers(1_100).map(() => ann.openStream("mute", { to, timeout_ms: 5_000 }));
    await Promise.all(opening.map((it) => it.catch((error: CodedError) => codes.add(error.code))));
    return codes.has("peer_busy") && codes.has("too_many_streams");
  });
});

test("messages say that they wait for their turn, or for room in memory", async (t) => {
  const [ann, away] = [await attached(t, (await running(t)).data), await running(t)];
  const ben = await attached(t, away.data);
  await ann.send(await ben.invite(), "hi", { timeout_ms });
  away.child.kill("SIGSTOP");
  const codes = new Set<string>();
  await until(async () => {
    await Promise.allSettled(numbers(500).map((text) => ann.send(ben.address, text, { timeout_ms: 0 })));
    for (const { code } of await ann.request({ do: "outbox" })) codes.add(code);
    return codes.has("awaits_turn") && codes.has("awaits_room");
  });
  away.child.kill("SIGCONT");
});

test("a store that fails has its codes", async (t) => {
  let fails = false;
  const store: Store = {
    load: async () => [],
    write: async () => assert.ok(!fails, "the disk is full"),
    close: async () => {},
  };
  const ben = await own(t);
  const node = await Node.start({ store, listen: "127.0.0.1:0" });
  t.after(() => node.close());
  await node.connect(await ben.invite());
  // Otherwise the next message would wait for a key.
  await new Promise((resolve) => {
    ben.onMessage(resolve);
    void node.submit(ben.address, "hi");
  });
  fails = true;
  node.submit(ben.address, "hi").catch(() => {});
  await until(async () => (await node.request({ do: "outbox" })).some(({ code }) => code === "awaits_disk"));
  await assert.rejects(node.request({ do: "block", address: ABSENT }), { code: "not_stored" });
  fails = false;
});

test("a posted file whose author is away has no source", { skip: !FULL && "it takes a minute" }, async (t) => {
  const ann = await own(t);
  const ben = await own(t, [await ann.invite()]);
  const group = await ann.createGroup("club");
  await group.invite(ben.address);
  await until(async () => (await ben.groups()).length);
  await ben.group(group.id).accept({ timeout_ms });
  const { id } = await group.postFile(resolve("LICENSE"));
  await ben.group(group.id).posts().next();
  await ann.close();
  await assert.rejects(ben.group(group.id).fetchFile(id, folder()), { code: "no_source", retry: true });
});

test("a stream whose other end has fallen silent says so", { skip: !FULL && "it takes two minutes" }, async (t) => {
  const node = await running(t);
  const [ann, ben] = [await attached(t, node.data), await own(t)];
  await ann.serve("mute", { public: true, onStream: () => {} });
  const { readable } = await ben.openStream("mute", { to: [await ann.invite()], timeout_ms });
  node.child.kill("SIGSTOP");
  await assert.rejects(readable.getReader().read(), { code: "peer_silent", retry: true });
});
