/** More files than a node has room for, or lists. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { connect, type Tom } from "tom-sdk";
import { attach } from "tom-sdk/local";
import { launch, openTab, serve, TEST_PAGE } from "./browsers.js";
import { folder, native, start, TOM, until } from "./helpers.js";

const listen = "127.0.0.1:0";
/** A node lists 256 that have ended. */
const MORE_THAN_LISTED = 300;

async function closing(t: TestContext, starting: Promise<Tom>): Promise<Tom> {
  const tom = await starting;
  t.after(() => tom.close());
  return tom;
}

async function running(t: TestContext, data: string) {
  const node = start(t, TOM, ["--json", "--data", data, "node", "--no-lan", "--no-port-mapping", "--listen", listen]);
  await until(() => node.lines.some((line) => line.includes('"ready"')));
  return node.child;
}

async function offerAll(from: Tom, to: Tom, count: number) {
  const source = folder();
  const paths = Array.from({ length: count }, (_, at) => join(source, String(at)));
  for (const path of paths) await writeFile(path, path);
  return Promise.all(paths.map((path) => from.files.offer(to.address, path)));
}

/** Returns when all are in a folder. */
async function acceptAll(tom: Tom, count: number): Promise<void> {
  const [into, ids] = [folder(), [] as string[]];
  for await (const { id } of tom.files.offers()) {
    await tom.files.accept(id, into);
    if (ids.push(id) === count) break;
  }
  await Promise.all(ids.map((id) => tom.files.done(id)));
  assert.equal((await readdir(into)).length, count);
}

test("each of many files keeps its outcome, and shows its progress", async (t) => {
  const ann = await closing(t, connect([], { listen }));
  const ben = await closing(t, connect(await ann.invite(), { listen }));
  const sent = await offerAll(ben, ann, MORE_THAN_LISTED);
  const states: string[] = [];
  const shown = ben.files.done(sent.at(-1)?.id ?? "", ({ state }) => states.push(state));
  await acceptAll(ann, sent.length);
  await shown;
  assert.ok(states.includes("offered") && states.at(-1) === "done", String(states));
  for (const { id } of sent) assert.equal((await ben.files.done(id)).state, "done");
  await assert.rejects(ben.files.done("00".repeat(8)), { code: "not_found" });
  await ben.close();
  for (const { id } of sent) assert.equal((await ben.files.done(id)).state, "done");
});

test("a running node knows the outcomes of many files after a restart", async (t) => {
  const data = folder();
  const child = await running(t, data);
  const ann = await closing(t, attach(data, { onStop: () => {} }));
  const ben = await closing(t, connect(await ann.invite(), { listen }));
  const sent = await offerAll(ann, ben, MORE_THAN_LISTED);
  await Promise.all([acceptAll(ben, sent.length), ...sent.map(({ id }) => ann.files.done(id))]);
  await Promise.all([once(child, "exit"), child.kill()]);
  await running(t, data);
  const again = await closing(t, attach(data, { onStop: () => {} }));
  for (const { id } of sent) assert.equal((await again.files.done(id)).state, "done");
});

test("a tab waits for room and for outcomes in the node of another tab", async (t) => {
  const home = await native(t);
  const ann = await closing(t, connect(home.invite, { listen }));
  const [context, url] = [await (await launch(t)).newContext(), await serve(t, TEST_PAGE)];
  await openTab(context, url, [home.invite]);
  const second = await openTab(context, url, []);
  const count = 40;
  const sending = second.page.evaluate(
    ([to, length]) => {
      const send = async (_: unknown, at: number) => {
        const { id } = await tom.files.offer(to, new File([String(at)], String(at)));
        return (await tom.files.done(id)).state;
      };
      return Promise.all(Array.from({ length }, send));
    },
    [ann.address, count] as const,
  );
  const [states] = await Promise.all([sending, acceptAll(ann, count)]);
  assert.deepEqual(states, Array(count).fill("done"));
});
