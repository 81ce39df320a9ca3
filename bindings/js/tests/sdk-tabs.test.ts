/** What the SDK does only in a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { connect as connectInNode } from "tom-sdk";
import { Arrivals } from "../tom-sdk/src/tabs/arrivals.js";
import { launch, openTab, serve, TEST_PAGE } from "./browsers.js";
import { assertWithin, native, SCALE, until } from "./helpers.js";

declare global {
  var stalls: boolean[];
}

/** Stops a page's scripts. Returns a function that lets them go on. */
async function freeze(page: Page): Promise<() => Promise<unknown>> {
  const session = await page.context().newCDPSession(page);
  await session.send("Debugger.enable");
  const paused = new Promise((resolve) => session.once("Debugger.paused", resolve));
  await session.send("Debugger.pause");
  await paused;
  return () => session.send("Debugger.resume");
}

function connectAndWatch(page: Page): Promise<string> {
  return page.evaluate(async () => {
    globalThis.stalls = [];
    globalThis.tom = await connect([], { onStall: (isStalled) => stalls.push(isStalled) });
    return tom.address;
  });
}

const stallsOf = (page: Page) => page.evaluate(() => globalThis.stalls ?? []);

test("a frozen tab that holds the node is reported until it answers or closes, and the waits go on", {
  timeout: 120_000,
}, async (t) => {
  const context = await (await launch(t)).newContext();
  const url = await serve(t, TEST_PAGE);
  const first = await openTab(context, url, []);
  const second = await context.newPage();
  await second.goto(url);
  const thaw = await freeze(first.page);
  const begin = performance.now();
  const connecting = connectAndWatch(second);
  await until(async () => (await stallsOf(second)).length === 1);
  assertWithin(t, "a stall is reported", performance.now() - begin, 3_500);
  await thaw();
  assert.equal(await connecting, first.address);
  assert.deepEqual(await stallsOf(second), [true, false]);

  const thawAgain = await freeze(first.page);
  const creating = second.evaluate(async () => (await tom.createGroup("once")).id);
  await until(async () => (await stallsOf(second)).length === 3);
  await thawAgain();
  await creating;
  assert.equal((await second.evaluate(() => tom.groups())).length, 1);

  await freeze(first.page);
  const asking = second.evaluate(async () => (await tom.status()).address);
  const warned = second.waitForEvent("console", (line) => line.text().includes("does not answer"));
  await second.evaluate(() => void connect());
  await warned;
  await until(async () => (await stallsOf(second)).length === 5);
  await first.page.close();
  assert.equal(await asking, first.address);
  assert.deepEqual(await stallsOf(second), [true, false, true, false, true, false]);
});

test("a tab's sends and loops outlast the tab that has run the node", async (t) => {
  const [context, url] = [await (await launch(t)).newContext(), await serve(t, TEST_PAGE)];
  const [first, second] = [await openTab(context, url, []), await openTab(context, url, [])];
  const later = await native(t, "127.0.0.1", "--no-slow-strangers");
  const [sends, loops] = [300, 100 * SCALE];
  const ends = second.page.evaluate(
    async ({ to, sends, loops }) => {
      const topic = await tom.subscribe("news");
      const read = async () => (await topic[Symbol.asyncIterator]().next()).value.text;
      const texts = Promise.all(Array.from({ length: loops }, read));
      const ids = await Promise.all(Array.from({ length: sends }, () => tom.send(to, "hi", { timeout_ms: 120_000 })));
      await topic.publish("proven");
      return { proven: new Set(ids).size, texts: await texts };
    },
    { to: later.address, sends, loops },
  );
  await until(() => second.page.evaluate(async (all) => (await tom.request({ do: "outbox" })).length === all, sends));
  // Its answer waits for the store, as those of the sends do.
  await second.page.evaluate(() => tom.createGroup("club").then(() => {}));
  await first.page.close();
  await second.page.evaluate((invite) => tom.join(invite), later.invite);
  assert.deepEqual(await ends, { proven: sends, texts: Array(loops).fill("proven") });
  await until(() => later.heard().length === sends);
});

test("a tab that runs a node that is too old is refused, with the remedy", async (t) => {
  const page = await (await (await launch(t)).newContext()).newPage();
  await page.goto(await serve(t, TEST_PAGE));
  const refusal = await page.evaluate(async () => {
    const old = new BroadcastChannel("tom node tom");
    old.onmessage = ({ data }) => {
      if (data.hello) old.postMessage({ leader: "old", address: "", secret: new Uint8Array(32), unconfirmed: [] });
      if (data.request) old.postMessage({ to: data.tab, number: data.number, answer: { links: [] } });
    };
    await new Promise((held) => navigator.locks.request(old.name, () => new Promise(() => held(undefined))));
    return connect().catch((error) => `${error.code}: ${error.message}`);
  });
  assert.match(String(refusal), /^unsupported: .*close that tab$/);
});

test("a request that a tab repeats is carried out only if it was lost", () => {
  const arrivals = new Arrivals();
  const verdicts = [1, 3, 1, 2, 3, 2].map((number) => arrivals.add(number));
  assert.deepEqual(verdicts, [true, true, false, true, false, false]);
  assert.equal(arrivals.add(1_000_000), true);
  assert.equal(arrivals.add(3), false);
  assert.equal(arrivals.add(4), false, "the table of missed requests is bounded");
});

test("a slow download of the module is no stall, nor is a long request", async (t) => {
  const longerThanAStallMs = 3_500;
  const context = await (await launch(t)).newContext();
  const url = await serve(t, TEST_PAGE);
  const first = await context.newPage();
  const second = await context.newPage();
  await first.route("**/tom.wasm", (route) => setTimeout(() => route.continue(), longerThanAStallMs));
  await first.goto(url);
  await second.goto(url);
  const downloading = first.waitForRequest("**/tom.wasm");
  const leading = connectAndWatch(first);
  await downloading;
  await Promise.all([leading, connectAndWatch(second)]);
  const ending = await second.evaluate(async (ms) => {
    await tom.request({ do: "serve", service: "idle" });
    return tom.request({ do: "accept", service: "idle" }, AbortSignal.timeout(ms)).catch((error) => error.name);
  }, longerThanAStallMs);
  assert.equal(ending, "TimeoutError");
  assert.deepEqual(await stallsOf(first), []);
  assert.deepEqual(await stallsOf(second), []);
});

test("the copies of offered files can be deleted, one or all", async (t) => {
  const { page } = await openTab(await launch(t), await serve(t, TEST_PAGE), []);
  const counts = await page.evaluate(async () => {
    const count = async () => (await tom.files.open("/added")).length;
    const path = await tom.files.pathOf(new File(["one"], "one"));
    await tom.files.pathOf(new File(["two"], "two"));
    await tom.files.remove();
    const afterReceived = await count();
    await tom.files.remove(path);
    const afterOne = await count();
    await tom.files.remove("/added");
    return [afterReceived, afterOne, await count()];
  });
  assert.deepEqual(counts, [2, 1, 0]);
});

test("a tab reaches a Node.js program by its invite, through the node that the program has joined", async (t) => {
  const home = await native(t);
  const program = await connectInNode(home.invite);
  t.after(() => program.close());
  const texts: string[] = [];
  program.onMessage(({ text }) => void texts.push(text));
  await program.online({ timeout_ms: 60_000 });
  const { page } = await openTab(await (await launch(t)).newContext(), await serve(t, TEST_PAGE), []);
  await page.evaluate((invite) => tom.send(invite, "hi", { timeout_ms: 60_000 }), await program.invite());
  assert.deepEqual(texts, ["hi"]);
});
