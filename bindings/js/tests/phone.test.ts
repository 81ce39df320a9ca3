/** The demo page on a phone, and wherever it cannot start. */

import assert from "node:assert/strict";
import { appendFile, cp, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "playwright-core";
import { launch, launchProfile, serve, stopServing } from "./browsers.js";
import { folder, native, run, until } from "./helpers.js";
import { addressOf, click, inspect, linked, open, PAGE, PHONE, say, sees, talkTo, visit } from "./people.js";

const isInstalled = (page: Page) => until(() => page.evaluate(() => !!navigator.serviceWorker.controller));
const finish = (site: string, env = process.env) => run("node", ["bindings/js/finish-page.js", site], { env });

/** A copy of the page in a folder of its host. */
async function hosted(t: TestContext): Promise<{ site: string; server: string; url: string }> {
  const root = folder();
  await cp(PAGE, join(root, "tom"), { recursive: true });
  const server = await serve(t, root);
  return { site: join(root, "tom"), server, url: `${server}tom/` };
}

const phone = (t: TestContext): Promise<BrowserContext> => launchProfile(t, folder(), "--touch-events=enabled");

test("it is installable, and starts and delivers without its web server", async (t) => {
  const [home, browser, { server, url }] = [await native(t), await phone(t), await hosted(t)];
  const resize = (page: Page) => page.setViewportSize(PHONE.viewport ?? { width: 0, height: 0 });
  const page = await visit(browser, `${url}#${home.invite}`, "Ann", { onWelcome: resize });
  await isInstalled(page);
  const debug = await browser.newCDPSession(page);
  assert.deepEqual((await debug.send("Page.getAppManifest")).errors, []);
  assert.deepEqual((await debug.send("Page.getInstallabilityErrors")).installabilityErrors, []);
  await debug.send("Network.clearBrowserCache");
  await page.close();
  stopServing(server);

  const again = await open(browser, url);
  await talkTo(again, "Home");
  await say(again, "without a server");
  await sees(again, "✓ Delivered");
  await home.hears("without a server");
});

test("a new version is taken whole or not at all, and never starts beside a running node", async (t) => {
  const [home, browser, { site, url }] = [await native(t), await phone(t), await hosted(t)];
  const first = await visit(browser, `${url}#${home.invite}`, "Ann");
  await isInstalled(first);
  const isNew = (page: Page) => page.evaluate(() => "isNew" in globalThis);
  const isUpdateTaken = () =>
    first.evaluate(async () => {
      const registration = await navigator.serviceWorker.ready;
      await registration.update();
      const worker = registration.installing;
      while (worker?.state === "installing") await new Promise((resolve) => setTimeout(resolve, 20));
      return !!worker && worker.state !== "redundant";
    });

  await appendFile(join(site, "main.js"), "globalThis.isNew = true;");
  await finish(site);
  await appendFile(join(site, "tom.wasm"), "half an upload");
  assert.equal(await isUpdateTaken(), false);
  await cp(join(PAGE, "tom.wasm"), join(site, "tom.wasm"));
  assert.equal(await isUpdateTaken(), true);
  await sees(first, "A new version starts when you reload");
  await inspect(first, "update");

  const second = await open(browser, url);
  await linked(second);
  assert.equal(await isNew(second), false);
  await second.close();
  await click(first, "Reload");
  await until(() => isNew(first).catch(() => false));
  await say(first, "from the new version");
  await home.hears("from the new version");
});

test("a host can name its nodes when it builds the page", async (t) => {
  const [home, { site, url }] = [await native(t), await hosted(t)];
  await assert.rejects(finish(site, { ...process.env, TOM_INVITES: '"><script>' }), /TOM_INVITES has/);
  await finish(site, { ...process.env, TOM_INVITES: home.invite });
  const page = await open(await phone(t), url);
  await page.getByLabel("Your name").fill("Ann");
  await click(page, "Join");
  await linked(page);
});

test("Back shows the list, and news shows in the title, on the icon and in a notification", async (t) => {
  const [home, browser, url] = [await native(t), await launch(t), await serve(t, PAGE)];
  const context = await browser.newContext({ ...PHONE, permissions: ["notifications"] });
  await context.addInitScript(() => {
    document.hasFocus = () => false;
    navigator.setAppBadge = async (count) => void Object.assign(globalThis, { badge: count });
  });
  const page = await visit(context, `${url}#${home.invite}`, "Ann");
  await isInstalled(page);
  await page.goBack();
  await page.locator("#chat").waitFor({ state: "hidden" });
  const address = await addressOf(page);
  for (const text of ["one", "two"]) await home.sends(address, text);
  await until(async () => (await page.title()) === "(2) ToM");
  assert.equal(await page.evaluate("badge"), 2);
  assert.equal(await page.locator("link[rel=icon]").getAttribute("href"), "icon-unread.svg");
  const notified = async () => (await (await navigator.serviceWorker.ready).getNotifications()).map(({ body }) => body);
  await until(async () => (await page.evaluate(notified)).join() === "two");
  await page.evaluate(() => {
    document.hasFocus = () => true;
  });
  await talkTo(page, "Home");
  await until(async () => (await page.title()) === "ToM");
  await until(async () => (await page.evaluate(notified)).length === 0);
});

test("being offline is a quiet state that lasts, and its reason is one tap away", async (t) => {
  const home = await native(t);
  const page = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann", { device: PHONE });
  await home.stop();
  await page.reload();
  await say(page, "in the tunnel");
  await sees(page, "Offline. What you write waits");
  await sees(page, "Waiting for a link");
  await inspect(page, "offline");
  assert.doesNotMatch(await page.locator("body").innerText(), /NAT|UDP|WebTransport/);
  await click(page, "Why?");
  await sees(page, "It has no link now.");
});

test("with its storage blocked, the page says what to do", async (t) => {
  const profile = folder();
  const preferences = { profile: { default_content_setting_values: { cookies: 2 } } };
  await mkdir(join(profile, "Default"));
  await writeFile(join(profile, "Default/Preferences"), JSON.stringify(preferences));
  const page = await open(await launchProfile(t, profile), await serve(t, PAGE));
  await sees(page, "Allow cookies and site data");
  await inspect(page, "blocked-storage");
});

test("without its engine or its script, the page says what to do", async (t) => {
  const [home, browser] = [await native(t), await launch(t)];
  const context = await browser.newContext({ ...PHONE, serviceWorkers: "block" });
  const page = await visit(context, `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  await page.route("**/tom.wasm", (route) => route.abort());
  await page.reload();
  await sees(page, "The page's engine did not load.");
  await inspect(page, "no-engine");
  await page.route("**/main.js", (route) => route.abort());
  await page.reload();
  await sees(page, "check your connection and reload");
  await page.unrouteAll();
  await page.reload();
  await linked(page);
});

test("behind a frozen first tab, the page says what to do, and goes on once that is closed", async (t) => {
  const [home, browser, url] = [await native(t), await phone(t), await serve(t, PAGE)];
  const first = await visit(browser, `${url}#${home.invite}`, "Ann");
  await sees(first, "has invited you");
  // Chromium does not freeze a page that a debugger shows, but it can pause one.
  const debug = await browser.newCDPSession(first);
  await debug.send("Debugger.enable");
  await debug.send("Debugger.pause");
  const second = await open(browser, url);
  await sees(second, "Switch to that tab or close it");
  await inspect(second, "frozen");
  await first.close();
  await linked(second);
});

/** Runs in a page. The tab that runs the node does not get this request, as if it were closing. */
function holdBack(name: string): void {
  const post = BroadcastChannel.prototype.postMessage;
  BroadcastChannel.prototype.postMessage = function (message) {
    const asked = message?.again ?? message;
    if (asked?.request?.do === name) Object.assign(globalThis, { isHeldBack: true });
    else post.call(this, message);
  };
}

test("the page starts although the tab that runs the node closes meanwhile", async (t) => {
  const [home, browser] = [await native(t), await phone(t)];
  const link = `${await serve(t, PAGE)}#${home.invite}`;
  let leader = await visit(browser, link, "Ann");
  for (const request of ["open_port", "blocked"]) {
    const next = await open(browser, "about:blank");
    await next.addInitScript(holdBack, request);
    await next.goto(link);
    await until(() => next.evaluate(() => "isHeldBack" in globalThis));
    await leader.close();
    await linked(next);
    leader = next;
  }
});
