/** The browser extension, loaded in Chromium. */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { launchProfile, openTab, serve, TEST_PAGE } from "./browsers.js";
import { FULL, folder, native, until } from "./helpers.js";

const EXTENSION = resolve(process.env.TOM_BROWSER_EXTENSION ?? "examples/browser-extension/dist");

test("it keeps a node running, shows its role, and marks a site that says it uses ToM", async (t) => {
  const [home, url] = [await native(t), await serve(t, TEST_PAGE)];
  const browser = await launchProfile(t, folder(), `--load-extension=${EXTENSION}`);
  const worker = await until(() => browser.serviceWorkers()[0]);
  const popup = await browser.newPage();
  await popup.setViewportSize({ width: 360, height: 260 });
  await popup.goto(new URL("popup.html", worker.url()).href);
  await popup.getByText("none; join by an invite").waitFor();
  await popup.getByLabel("An invite").fill(home.invite);
  await popup.getByRole("button", { name: "Join" }).click();
  await until(async () => (await popup.evaluate(() => chrome.action.getBadgeText({}))) === "cli");
  await until(async () => (await popup.locator("#links").innerText()) === "1");
  await popup.screenshot({ path: `${process.env.TOM_SCREENSHOTS}/extension.png` });
  const address = await popup.locator("#address").innerText();

  const titles = async () => {
    const tabs = await chrome.tabs.query({});
    return (await Promise.all(tabs.map(({ id }) => chrome.action.getTitle({ tabId: id })))).filter((it) =>
      it.includes("site"),
    );
  };
  await (await browser.newPage()).goto(url);
  const { page } = await openTab(browser, url, []);
  await until(async () => (await popup.evaluate(titles)).length > 0);
  assert.deepEqual(await popup.evaluate(titles), ["This site says that it uses ToM"]);
  await page.reload();
  await until(async () => (await popup.evaluate(titles)).length === 0);

  await Promise.all(
    browser
      .pages()
      .slice(1)
      .map((it) => it.close()),
  );
  await pause(FULL ? 120_000 : 1_000);
  assert.equal((await home.sends(address, "anybody there?")).delivered, true);
});
