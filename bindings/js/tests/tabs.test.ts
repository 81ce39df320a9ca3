/** Tabs among each other. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { launch, openTab, serve, type Tab, TEST_PAGE } from "./browsers.js";
import { assertWithin, native, PUBLIC, run, until } from "./helpers.js";

/** The outside address of home a. */
const HOME_A = "203.0.113.2";

/** Makes one of the lab's hosts deaf to an address, until the test ends. */
async function dropFrom(t: TestContext, host: string, source: string): Promise<void> {
  const nft = (rules: string) => run("ip", ["netns", "exec", host, "nft", rules]);
  await nft(`table ip cut { chain in { type filter hook input priority 0; ip saddr ${source} drop; }; }`);
  t.after(() => nft("delete table ip cut"));
}

test("two tabs behind two NATs get a direct link, relay for each other, and outlive the native node", async (t) => {
  const [home, url] = [await native(t, PUBLIC), await serve(t, TEST_PAGE, PUBLIC)];
  const [a, b] = [
    await openTab(await launch(t, "a"), url, [home.invite]),
    await openTab(await launch(t, "b"), url, [home.invite]),
  ];
  await a.send(b.address, "first");
  await until(async () => (await a.linkWith(b.address)) === "webrtc" && (await b.linkWith(a.address)) === "webrtc");

  // Both ways: a trace that still reached the tab directly would have no relay to report.
  await dropFrom(t, "s1", HOME_A);
  await dropFrom(t, "a", PUBLIC);
  await a.send(home.address, "through b");
  const { handle } = await b.page.evaluate(() => tom.status());
  const { path } = await home.tom("trace", "--wait", "60", a.address);
  assert.equal(path.attempts.at(-1).neighbour, handle);
  assert.deepEqual(
    path.declared.map(({ relay }: { relay: string }) => relay),
    [handle.slice(0, 8)],
  );
  assert.ok((await b.page.evaluate(() => tom.score())).given_bytes > 0);

  await home.stop();
  await Promise.all([a.send(b.address, "x".repeat(60_000)), b.send(a.address, "alone")]);
  await until(async () => (await a.heard()).includes("alone"));
});

test("15 tabs list each other and all can talk, and closing one loses no message", async (t) => {
  const [home, browser, url] = [await native(t, PUBLIC), await launch(t, "a"), await serve(t, TEST_PAGE, PUBLIC)];
  const tabs: Tab[] = [];
  while (tabs.length < 15) tabs.push(await openTab(browser, url, [], { name: `Tab ${tabs.length}` }));
  const begin = performance.now();
  await Promise.all(tabs.map(({ page }) => page.evaluate((invite) => tom.join(invite), home.invite)));
  // The page polls by itself: asking 15 of them through the debugger would take CPU time from what is being timed.
  const listsAll = ({ page }: Tab) =>
    page.evaluate(async () => {
      const timeout = AbortSignal.timeout(60_000);
      while ((await tom.peers()).filter(({ name }) => name).length !== 15) {
        timeout.throwIfAborted();
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    });
  await Promise.all(tabs.map(listsAll));
  assertWithin(t, "all list each other", performance.now() - begin, 3_000);

  const round = (all: Tab[], name: string) =>
    Promise.all(
      all.flatMap((from, at) => all.filter((to) => to !== from).map((to) => from.send(to.address, `${name} ${at}`))),
    );
  await round(tabs, "first");
  const [closing, ...rest] = tabs;
  await Promise.all([round(rest, "second"), closing?.page.close()]);
  for (const tab of rest) {
    const heard = await until(async () => (await tab.heard()).length >= 14 + 13 && tab.heard());
    assert.deepEqual([heard.length, new Set(heard).size], [14 + 13, 14 + 13]);
  }
});
