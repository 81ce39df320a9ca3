// Writes a browser's storage, or reads it: uses.mjs CASE... It exits with 0 only if all hold. browser.sh prepares its folder.
// The storage is kept as JSON and not as a profile, whose format is Chromium's and changes with it.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { chromium } from "playwright-core";

const ORIGIN = "http://127.0.0.1:8066";
const ABSENT = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";
const BLOCKED = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd";
const PORT = "org.example.chat";
const WAIT_MS = process.env.PATIENCE * 1000;
const WEEK_MS = 7 * 86_400_000;

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });

async function home(...words) {
  const { stdout } = await promisify(execFile)(process.env.TOM, ["--data", "home", ...words], { timeout: WAIT_MS });
  return stdout.trim();
}

async function until(holds) {
  const end = performance.now() + WAIT_MS;
  for (;;) {
    const result = await holds();
    if (result) return result;
    assert(performance.now() < end, `it does not happen: ${holds}`);
    await pause(100);
  }
}

/** Runs in a page, and gives all that its origin has stored. */
async function dump() {
  const result = (request) => new Promise((resolve) => request.addEventListener("success", () => resolve(request.result)));
  async function plain(value) {
    if (value === undefined) return { $undefined: true };
    if (value instanceof Uint8Array) return { $bytes: [...value] };
    if (value instanceof Blob) return { $blob: [...new Uint8Array(await value.arrayBuffer())], name: value.name };
    if (Array.isArray(value)) return Promise.all(value.map(plain));
    if (value === null || typeof value !== "object") return value;
    if (value.constructor !== Object) throw new Error(`cannot keep a ${value.constructor.name}`);
    return Object.fromEntries(await plain(Object.entries(value)));
  }
  const databases = [];
  for (const { name, version } of await indexedDB.databases()) {
    const database = await result(indexedDB.open(name));
    const stores = {};
    const layouts = {};
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      if (store.autoIncrement) throw new Error(`cannot keep ${storeName}`);
      const indexes = [...store.indexNames].map((name) => {
        const { keyPath, unique, multiEntry } = store.index(name);
        return { name, keyPath, unique, multiEntry };
      });
      layouts[storeName] = { keyPath: store.keyPath, indexes };
      const [keys, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
      stores[storeName] = await plain(keys.map((key, at) => [key, values[at]]));
    }
    databases.push({ name, version, stores, layouts });
  }
  return { when: Date.now(), local: { ...localStorage }, databases };
}

/** Runs in a page, and stores what `dump` gave. */
async function restore({ local, databases }) {
  function real(value) {
    if (value === null || typeof value !== "object") return value;
    if (Array.isArray(value)) return value.map(real);
    if (value.$undefined) return undefined;
    if (value.$bytes) return Uint8Array.from(value.$bytes);
    if (value.$blob && value.name) return new File([Uint8Array.from(value.$blob)], value.name);
    if (value.$blob) return new Blob([Uint8Array.from(value.$blob)]);
    return Object.fromEntries(real(Object.entries(value)));
  }
  Object.assign(localStorage, local);
  for (const { name, version, stores, layouts } of databases) {
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const [storeName, entries] of Object.entries(stores)) {
        const { keyPath = null, indexes = [] } = layouts?.[storeName] ?? {};
        const store = request.result.createObjectStore(storeName, { keyPath });
        for (const index of indexes) store.createIndex(index.name, index.keyPath, index);
        for (const [key, value] of real(entries)) store.put(value, keyPath ? undefined : key);
      }
    };
    await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
    request.result.close();
  }
}

/** A tab with storage of its own. */
async function emptyTab() {
  const page = await browser.newPage();
  page.setDefaultTimeout(WAIT_MS);
  page.on("pageerror", (error) => console.error(error.message));
  await page.goto(`${ORIGIN}/empty.html`);
  return page;
}

/** Leaving the page ends its node as closing the tab does. */
async function save(page, file, facts) {
  await page.goto(`${ORIGIN}/empty.html`);
  writeFileSync(file, JSON.stringify({ facts, ...(await page.evaluate(dump)) }));
}

/** Messages and posts live for a day, so by default the tab's clock goes on a minute after they were stored. */
async function storedTab(file, { today = false, afterMs = 60_000 } = {}) {
  const stored = JSON.parse(readFileSync(file, "utf8"));
  const page = await emptyTab();
  await page.evaluate(restore, stored);
  if (!today) {
    const turnBack = (offset) => {
      const now = Date.now;
      Date.now = () => now() + offset;
    };
    await page.addInitScript(turnBack, stored.when + afterMs - Date.now());
    // It stays alone, since a neighbour would tell it what time it really is.
    await page.addInitScript(() => {
      globalThis.WebTransport = class {
        ready = new Promise(() => {});
        closed = this.ready;
        close() {}
      };
    });
    await page.reload();
  }
  return { page, facts: stored.facts };
}

/** Starts the tab's node as `tom`, and gives what makes its requests. */
async function connect(page, invites = []) {
  await page.evaluate(async (invites) => {
    const sdk = await import("/sdk.js");
    globalThis.tom = await sdk.connect(invites);
  }, invites);
  return (request, fields) => page.evaluate((it) => tom.request(it), { do: request, ...fields });
}

const invite = () => home("invite", "--at", "127.0.0.1:4001");
const send = (page, to, text) =>
  page.evaluate(([to, text, timeout_ms]) => tom.send(to, text, { timeout_ms }), [to, text, WAIT_MS]);
const click = (page, name) => page.getByRole("button", { name }).last().click();
const sees = (page, text) => page.getByText(text).last().waitFor();

async function say(page, text) {
  await page.getByRole("textbox", { name: "Message" }).fill(text);
  await page.keyboard.press("Enter");
}

async function offerNote(to) {
  writeFileSync("note.txt", "a note");
  await home("send", to, "--file", "note.txt", "--no-wait");
}

const cases = {
  async write_sdk() {
    const page = await emptyTab();
    const ask = await connect(page, [await invite()]);
    const address = await page.evaluate(() => tom.address);
    const homeAddress = await home("id");
    await send(page, homeAddress, "hello");
    await home("listen", "--count", "1");
    await home("send", address, "not read yet");
    await ask("open_port", { port: PORT, allow: [homeAddress] });
    await home("send", address, "on a port", "--port", PORT);
    await ask("block", { address: BLOCKED });
    await ask("grant", { holder: homeAddress, service: "shout" });

    const { group } = await ask("create_group", { name: "club" });
    await ask("invite_member", { group, address: homeAddress });
    await until(async () => (await home("group", "list")).includes("club"));
    await home("group", "accept", "club");
    await home("group", "post", "club", "a post");

    await offerNote(address);
    const offer = await until(async () => (await ask("transfers"))[0]);
    const { path } = await page.evaluate((id) => tom.files.accept(id).then(() => tom.files.done(id)), offer.id);
    await page.evaluate((to) => tom.files.offer(to, new File(["a film"], "film")), homeAddress);
    await until(async () => (await home("get")).includes("film"));

    const { id } = await ask("submit", { to: ABSENT, hex: "6869" });
    await until(async () => (await ask("path", { id })).sends > 0);
    await until(async () => (await ask("encryption", { address: homeAddress })).pinned);
    await save(page, "sdk.json", { address, homeAddress, group, path, id, isPinned: true });
  },

  async read_sdk() {
    const { page, facts } = await storedTab("sdk.json");
    const ask = await connect(page);
    assert.equal(await page.evaluate(() => tom.address), facts.address);
    const next = ([port, limit]) =>
      new Promise((resolve) => {
        tom.onMessage(({ text }) => resolve(text), { port });
        setTimeout(resolve, limit, "no message");
      });
    assert.equal(await page.evaluate(next, [null, WAIT_MS]), "not read yet");
    assert.equal(await page.evaluate(next, [PORT, WAIT_MS]), "on a port");
    assert((await ask("outbox")).some(({ id }) => id.slice(0, 16) === facts.id.slice(0, 16)));
    assert.deepEqual((await ask("ports"))[0].allow, [facts.homeAddress]);
    assert.deepEqual(await ask("blocked"), [BLOCKED]);
    if (facts.isPinned) {
      const { pinned, protection } = await ask("encryption", { address: facts.homeAddress });
      assert.deepEqual([pinned, protection], [true, "hybrid"]);
    }
    assert.equal((await ask("grants"))[0].service, "shout");
    assert.equal((await ask("members", { group: facts.group })).length, 2);
    assert.equal((await ask("posts", { group: facts.group }))[0].hex, Buffer.from("a post").toString("hex"));

    const textAt = async (path) => (await tom.files.open(path))[0].text();
    assert.equal(await page.evaluate(textAt, facts.path), "a note");
    const offered = (await ask("transfers")).find(({ outgoing }) => outgoing);
    assert.equal(await page.evaluate(textAt, offered.path), "a film");
    await page.close();
  },

  /** Nobody gives the tab an invite: it remembers Home's. */
  async rejoin() {
    const { page, facts } = await storedTab("sdk.json", { today: true });
    await connect(page);
    await send(page, facts.homeAddress, "after the upgrade");
    await page.close();
  },

  async write_page() {
    const page = await emptyTab();
    await page.goto(`${ORIGIN}/#${await invite()}`);
    await page.getByLabel("Your name").fill("Zoë");
    await page.getByLabel("Your name").press("Enter");
    await click(page, /^Home/);
    await say(page, "how are you?");
    const { from: address } = JSON.parse(await home("--json", "listen", "--count", "1", "--read"));
    await sees(page, "✓✓ Read");
    await home("send", address, "très bien");
    await offerNote(address);
    await click(page, "Accept");
    await sees(page, "Arrived and verified");
    const chosen = { petname: "Homestead", draft: "half a thought" };
    await click(page, "Details");
    await page.getByLabel("A private name").fill(chosen.petname);
    await click(page, "Rename");
    await click(page, "Details");
    await click(page, "Verify");
    await click(page, "They are the same");
    await page.getByRole("textbox", { name: "Message" }).fill(chosen.draft);

    await home("group", "create", "choir");
    await home("group", "invite", "choir", address);
    await click(page, /^choir/);
    await click(page, /^(Accept|Join)/);
    await until(async () => (await home("--json", "group", "members", "choir")).includes('"member"'));
    await home("group", "post", "choir", "a post");
    await sees(page, "a post");
    await home("send", address, "not read yet");
    await page.getByLabel("1 unread").waitFor();
    await save(page, "page.json", { address, chosen });
  },

  async read_page() {
    const { page, facts } = await storedTab("page.json");
    await page.goto(ORIGIN);
    await sees(page, "Zoë");
    await sees(page, facts.address.slice(-6));
    await page.getByRole("button", { name: /^Home.*1 unread/ }).waitFor();
    await click(page, /^Home/);
    for (const text of ["how are you?", "✓✓ Read", "très bien", "note.txt", "not read yet"]) await sees(page, text);
    const [download] = await Promise.all([page.waitForEvent("download"), click(page, "Save")]);
    assert.equal(readFileSync(await download.path(), "utf8"), "a note");
    await click(page, /^choir/);
    await sees(page, "a post");
    await page.close();
  },

  /** From 0.4 on the page keeps what its user has chosen, and keeps posts after the node has dropped them. */
  async read_page_later() {
    const { page, facts } = await storedTab("page.json", { afterMs: WEEK_MS });
    await page.goto(ORIGIN);
    await click(page, new RegExp(`^${facts.chosen.petname}.*\\(verified\\)`));
    await sees(page, "très bien");
    assert.equal(await page.getByRole("textbox", { name: "Message" }).inputValue(), facts.chosen.draft);
    await click(page, /^choir/);
    await sees(page, "a post");
    await page.close();
  },
};

try {
  for (const name of process.argv.slice(2)) await cases[name]();
} catch (error) {
  console.error(error.message, error.stack.match(/uses\.mjs:\d+/g));
  process.exitCode = 1;
}
await browser.close();
