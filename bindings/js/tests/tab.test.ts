/** A tab and a native node. */

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { connect as dial } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { createServer } from "node:tls";
import { CHROMIUM, FLAGS, launch, launchProfile, openTab, serve, type Tab, TEST_PAGE, TLS } from "./browsers.js";
import { assertWithin, FULL, folder, native, PUBLIC, run, start, until } from "./helpers.js";

const sha256 = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

test("from an https page, a tab starts, joins by an ordinary invite and has its first proof", async (t) => {
  const [home, browser, url] = [await native(t), await launch(t), await serve(t, TEST_PAGE)];
  const times: number[][] = [];
  while (times.length < 5) {
    const page = await browser.newPage();
    await page.goto(url);
    const timed = async (invite: string) => {
      const begin = performance.now();
      const tom = await connect();
      const started = performance.now();
      await tom.send(invite, "first");
      return [started - begin, performance.now() - started];
    };
    times.push(await page.evaluate(timed, home.invite));
    await page.close();
  }
  const median = (at: number) => times.map((it) => it[at] ?? 0).sort((a, b) => a - b)[2] ?? 0;
  assertWithin(t, "start", median(0), 300);
  assertWithin(t, "first proof", median(1), 500);
  await home.hears("first");
});

test("a tab starts with its code on another origin, and asks the browser to keep its storage", async (t) => {
  const [home, browser] = [await native(t), await launch(t)];
  const [site, elsewhere] = [folder(), await serve(t, TEST_PAGE)];
  await writeFile(join(site, "index.html"), `<script type="module" src="${elsewhere}page.js"></script>`);
  const page = await browser.newPage();
  await page.goto(await serve(t, site));
  const greet = async (invite: string) => {
    let hasAsked = false;
    navigator.storage.persist = async () => {
      hasAsked = true;
      return true;
    };
    const tom = await connect(invite, { data: "kept" });
    await tom.send(invite, "from afar");
    return hasAsked;
  };
  assert.ok(await page.evaluate(greet, home.invite));
  await home.hears("from afar");
});

test("they exchange messages of 60 kB and a file of 100 MB", async (t) => {
  const home = await native(t);
  const tab = await openTab(await launchProfile(t), await serve(t, TEST_PAGE), [home.invite]);
  const text = randomBytes(30_000).toString("hex");
  await Promise.all([tab.send(home.address, text), home.sends(tab.address, text), home.hears(text)]);
  assert.deepEqual(await until(async () => (await tab.heard())[0]), text);
  assert.equal((await home.tom("status")).links[0].transport, "webtransport");

  const [path, into, bytes] = [join(folder(), "big"), folder(), randomBytes(100_000_000)];
  await writeFile(path, bytes);
  const sending = home.tom("send", tab.address, "--file", path);
  const offer = await until(() => tab.page.evaluate(async () => (await tom.files.list())[0]?.id));
  let begin = performance.now();
  const hash = await tab.page.evaluate(
    async ([id, to]) => {
      await tom.files.accept(id);
      const [file = new File([], "")] = await tom.files.open((await tom.files.done(id)).path ?? "");
      await tom.files.offer(to, file);
      return [...new Uint8Array(await crypto.subtle.digest("SHA-256", await file.arrayBuffer()))];
    },
    [offer, home.address] as const,
  );
  await sending;
  t.diagnostic(`100 MB to the tab: ${Math.round(performance.now() - begin)} ms`);
  assert.equal(Buffer.from(hash).toString("hex"), sha256(bytes));
  await until(() =>
    tab.page.evaluate(async () => (await tom.files.list()).some((it) => it.outgoing && it.state === "offered")),
  );
  begin = performance.now();
  await home.tom("get", tab.address, "--into", into);
  t.diagnostic(`100 MB from the tab: ${Math.round(performance.now() - begin)} ms`);
  assert.equal(sha256(await readFile(join(into, "big"))), sha256(bytes));
});

test("a proof waits for the write to IndexedDB", async (t) => {
  const home = await native(t);
  const tab = await openTab(await launch(t), await serve(t, TEST_PAGE), [home.invite]);
  await home.sends(tab.address, "first");
  await tab.page.evaluate(async () => {
    const request = indexedDB.open("tom");
    await new Promise((resolve) => request.addEventListener("success", resolve));
    const records = request.result.transaction("records", "readwrite").objectStore("records");
    const hold = () => heard.includes("release") || records.count().addEventListener("success", hold);
    hold();
  });
  await assert.rejects(home.tom("send", "--wait", "2", tab.address, "second"), { code: 3 });
  await tab.page.evaluate(() => heard.push("release"));
  await until(async () => (await home.tom("status")).counters.delivered === 2);
});

test("a message that was sent while the browser was closed arrives after it opens", async (t) => {
  const [home, url, profile] = [await native(t), await serve(t, TEST_PAGE), folder()];
  const [friend, browser] = [await native(t, "127.0.0.1", "--join", home.invite), await launchProfile(t, profile)];
  const before = await openTab(browser, url, [home.invite]);
  await before.send(home.address, "first");
  await browser.close();
  await assert.rejects(friend.tom("send", "--wait", "1", before.address, "while you were away"), { code: 3 });
  await until(async () => (await home.tom("status")).network.kept > 0);
  await friend.stop();
  const after = await openTab(await launchProfile(t, profile), url, []);
  assert.equal(after.address, before.address);
  await until(async () => (await after.heard()).includes("while you were away"));
});

test("two tabs of one origin are one node, and the second takes over with the unsent message", async (t) => {
  const [home, browser, url] = [await native(t), await launchProfile(t), await serve(t, TEST_PAGE)];
  const [first, second] = [await openTab(browser, url, [home.invite]), await openTab(browser, url, [])];
  assert.equal(first.address, second.address);
  await assert.rejects(
    second.page.evaluate(() => connect([], { secret: new Uint8Array(32) }).then(() => {})),
    /another identity/,
  );
  await second.send(home.address, "through the first");
  await home.sends(first.address, "for both");
  for (const tab of [first, second]) await until(async () => (await tab.heard()).includes("for both"));
  assert.equal((await home.tom("status")).links.length, 1);

  await second.page.evaluate(() => tom.serve("echo", { onCall: ({ data }) => data }).then(() => {}));
  const later = await native(t);
  await first.page.evaluate((to) => tom.submit(to, "unsent"), later.address);
  await first.page.close();
  await second.page.evaluate((invite) => tom.join(invite), later.invite);
  assert.equal((await later.hears("unsent")).from, first.address);
  assert.equal(
    await second.page.evaluate(async () => (await tom.call("echo", "abc", { to: [tom.address] })).length),
    3,
  );
});

test("a tab learns that its request has failed in the store of the tab that runs the node", async (t) => {
  const [home, browser, url] = [await native(t), await launchProfile(t), await serve(t, TEST_PAGE)];
  const [first, second] = [await openTab(browser, url, []), await openTab(browser, url, [])];
  await first.page.evaluate(() => {
    const put = IDBObjectStore.prototype.put;
    // Only the SDK's own record fails, so that the error is the browser's and not the engine's.
    IDBObjectStore.prototype.put = function (value, key) {
      if (key === "invites") throw new DOMException("no room", "QuotaExceededError");
      return put.call(this, value, key);
    };
  });
  const join = (invite: string) => tom.request({ do: "join", invite }, AbortSignal.timeout(30_000));
  await assert.rejects(second.page.evaluate(join, home.invite), /no room/);
});

test("a hidden tab stays reachable, with no debugger attached", async (t) => {
  const [home, url] = [await native(t), await serve(t, TEST_PAGE)];
  const asRoot = process.getuid?.() === 0 ? ["--no-sandbox"] : [];
  const flags = [...FLAGS, ...asRoot, "--headless", "--remote-debugging-port=9222", "--disable-background-networking"];
  start(t, CHROMIUM, [...flags, `--user-data-dir=${folder()}`, `${url}#${home.invite}`]);
  const { from } = await home.hears("proven");
  // This opens another tab in front, and attaches to neither.
  await fetch("http://127.0.0.1:9222/json/new?about:blank", { method: "PUT" });
  const seconds = FULL ? 600 : 3;
  await pause(1_000 * seconds);
  await home.sends(from, "still there");
  await home.hears("still there, hidden");
  assert.ok((await home.tom("status")).links[0].age_s >= seconds);
});

const ABSENCE_MS = FULL ? 600_000 : 5_000;

/** Takes a tab away, with a message to send. Gives a function that brings it back. */
type Leave = (tab: Tab, recipient: string) => Promise<() => Promise<void>>;

/** Lets mail wait at a tab, at its native node and at a friend of that node, and times it from the tab's return. */
async function timeReturn(t: TestContext, home: string, leave: Leave): Promise<void> {
  const node = await native(t, PUBLIC);
  const friend = await native(t, PUBLIC, "--join", node.invite);
  const tab = await openTab(await launch(t, home), await serve(t, TEST_PAGE, PUBLIC), [node.invite]);
  await tab.send(node.address, "before");
  await friend.sends(tab.address, "before");
  const comeBack = await leave(tab, node.address);
  const sendAway = (from: typeof node, text: string) =>
    assert.rejects(from.tom("send", "--wait", "1", tab.address, text), { code: 3 });
  await Promise.all([sendAway(node, "from the node"), sendAway(friend, "from the friend"), pause(ABSENCE_MS)]);
  assert.ok(!node.heard().some(({ text }) => text === "from the tab"));
  await comeBack();
  const back = performance.now();
  const time = async (what: string, arrival: Promise<unknown>) => {
    await arrival;
    assertWithin(t, what, performance.now() - back, 3_000);
  };
  const tabHears = (text: string) => until(async () => (await tab.heard()).includes(text));
  await Promise.all([
    time("from the tab", node.hears("from the tab")),
    time("from the node", tabHears("from the node")),
    time("from the friend", tabHears("from the friend")),
  ]);
}

test("waiting mail moves both ways as soon as a tab is back", { concurrency: true }, async (t) => {
  const offline = t.test("from a time offline", (t) =>
    timeReturn(t, "a", async (tab, to) => {
      const ip = (...words: string[]) => run("ip", ["-n", "a", ...words]);
      const [route] = JSON.parse((await ip("-json", "route", "show", "default")).stdout);
      await ip("link", "set", route.dev, "down");
      await until(() => tab.page.evaluate(() => !navigator.onLine));
      await tab.page.evaluate((to) => tom.submit(to, "from the tab"), to);
      return async () => {
        await ip("link", "set", route.dev, "up");
        await ip("route", "replace", "default", "via", route.gateway);
      };
    }),
  );
  const frozen = t.test("from a time frozen", (t) =>
    timeReturn(t, "b", async (tab, to) => {
      const session = await tab.page.context().browser()?.newBrowserCDPSession();
      assert.ok(session);
      const { processInfo } = await session.send("SystemInfo.getProcessInfo");
      const signal = (name: NodeJS.Signals) => {
        for (const { id } of processInfo) process.kill(id, name);
      };
      // The timer falls due while the browser is frozen.
      await tab.page.evaluate((to) => void setTimeout(() => tom.submit(to, "from the tab"), 3_000), to);
      signal("SIGSTOP");
      return async () => signal("SIGCONT");
    }),
  );
  await Promise.all([offline, frozen]);
});

test("Firefox proves a message each way, and gets a direct link with Chromium", async (t) => {
  const [home, url] = [await native(t, PUBLIC), await serve(t, TEST_PAGE, "127.0.0.1", "http")];
  start(t, "ip", ["netns", "exec", "s1", "firefox-esr", "--headless", "--profile", folder(), `${url}#${home.invite}`], {
    ...process.env,
    HOME: folder(),
  });
  const { from } = await until(() => home.heard().find(({ text }) => text === "proven"), 180);
  await home.sends(from, "hello");
  const tab = await openTab(await launch(t, "a"), await serve(t, TEST_PAGE, PUBLIC), [home.invite]);
  await tab.send(from, "hello");
  await until(async () => (await tab.linkWith(from)) === "webrtc");
  await tab.send(from, "x".repeat(60_000));
});

test("where UDP is blocked, a tab joins over wss through a proxy", async (t) => {
  const home = await native(t, PUBLIC, "--tcp", "127.0.0.1:8443");
  const proxy = createServer(TLS, (socket) =>
    socket
      .on("error", () => {})
      .pipe(dial(8443, "127.0.0.1").on("error", () => {}))
      .pipe(socket),
  );
  t.after(() => proxy.close());
  proxy.listen(443, PUBLIC);
  await run("nft", [
    `table ip blocked { chain in { type filter hook input priority 0; udp dport ${home.port} drop; }; }`,
  ]);
  t.after(() => run("nft", ["delete table ip blocked"]));
  const { invite } = await home.tom("invite", "--at", `node.test:${home.port}`);
  const tab = await openTab(await launch(t, "a"), await serve(t, TEST_PAGE, PUBLIC), [invite]);
  await tab.send(home.address, "x".repeat(60_000));
  assert.equal(await tab.linkWith(home.address), "wss");
});

test("a strict node accepts no browser, and the tab is told why", async (t) => {
  const home = await native(t, "127.0.0.1", "--strict");
  const { page } = await openTab(await launch(t), await serve(t, TEST_PAGE), []);
  const why = (invite: string) =>
    new Promise<string>((resolve) => {
      tom.onEvent((event) => event.event === "unreachable" && resolve(event.reason));
      void tom.join(invite);
    });
  assert.match(await page.evaluate(why, home.invite), /accepts no browsers/);
});
