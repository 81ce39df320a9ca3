/** Somebody who has the demo page open: `page.mjs PROFILE LINK`. It prints what enters the page's history. */

import { writeFileSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

const { chromium } = createRequire(new URL("../../../bindings/js/", import.meta.url))("playwright-core");
const LOOK_AGAIN_MS = 250;
const STDOUT = 1;

const [profile, link] = process.argv.slice(2);
const print = (fields) => writeSync(STDOUT, `${JSON.stringify(fields)}\n`);

/** Runs in the page. `seen` has the time of the last known entry of each conversation. */
async function newEntries(seen) {
  const result = (request) => new Promise((done) => request.addEventListener("success", () => done(request.result)));
  const database = await result(indexedDB.open("history"));
  const transaction = database.transaction(["conversations", "entries"]);
  const inOrder = transaction.objectStore("entries").index("messages");
  const entries = [];
  for (const peer of await result(transaction.objectStore("conversations").getAllKeys())) {
    const behind = IDBKeyRange.bound([peer, seen[peer] ?? 0], [peer, Number.POSITIVE_INFINITY], true);
    entries.push(...(await result(inOrder.getAll(behind))));
  }
  database.close();
  return entries;
}

async function openPage() {
  // A kill of this program is one of the browser too. At SIGTERM, Playwright closes it.
  const executablePath = resolve("chromium");
  writeFileSync(executablePath, '#!/bin/sh\nexec setpriv --pdeathsig KILL chromium "$@"\n', { mode: 0o700 });
  const browser = await chromium.launchPersistentContext(profile, { executablePath });
  browser.on("close", () => process.exit());
  const page = await browser.newPage();
  page.setDefaultTimeout(0);
  await page.goto(link);
  const name = page.getByLabel("Your name");
  await name.or(page.locator("#me")).filter({ visible: true }).first().waitFor();
  if (await name.isVisible()) {
    await name.fill("Ben");
    await name.press("Enter");
  }
  return page;
}

const page = await openPage();
await page.getByRole("button", { name: "Settings" }).last().click();
print({ address: await page.getByLabel("Your address").inputValue() });
await page.getByRole("button", { name: "Close" }).last().click();

const seen = {};
for (;;) {
  for (const { peer, time, id, text, late } of await page.evaluate(newEntries, seen)) {
    seen[peer] = time;
    // The page keeps only the first half of an id.
    print({ from: peer, id: id.slice(0, 16), text, late });
  }
  await pause(LOOK_AGAIN_MS);
}
