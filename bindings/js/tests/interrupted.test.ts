/** The demo page stops while it sends or saves something. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { launch, serve, stall } from "./browsers.js";
import { native, until } from "./helpers.js";
import { addressOf, bot, click, drop, entries, inspect, open, PAGE, say, sees, talkTo, visit } from "./people.js";

const WAIT = { timeout_ms: 60_000 };
const INTERRUPTED = /Interrupted; it may or may not have left/;
const NODE = "tom";
const HISTORY = "history";

/** Counts the records of a store, once all earlier writes have ended. */
const countIn = (page: Page, name: string, store: string) =>
  page.evaluate(
    async ([name, store]) => {
      const opening = indexedDB.open(name);
      await new Promise((resolve) => opening.addEventListener("success", resolve));
      const counting = opening.result.transaction(store).objectStore(store).count();
      await new Promise((resolve) => counting.addEventListener("success", resolve));
      opening.result.close();
      return counting.result;
    },
    [name, store] as const,
  );

const hasBegun = (page: Page) => until(() => countIn(page, HISTORY, "sends"));
const draftIn = (page: Page) => page.locator("#text").inputValue();

async function reload(page: Page): Promise<void> {
  await page.reload();
  await page.locator("#composer").waitFor();
}

async function onlyEntry(page: Page, text: string): Promise<string> {
  const matching = async () => (await entries(page)).filter((entry) => entry.includes(text));
  await until(async () => (await matching()).length > 0);
  const [entry = "", ...others] = await matching();
  assert.deepEqual(others, []);
  return entry;
}

test("whenever the page stops, what was sent is in the history, and is no draft", async (t) => {
  const [home, url] = [await native(t), await serve(t, PAGE)];
  const ann = await visit(await launch(t), `${url}#${home.invite}`, "Ann");
  const ben = await bot(t, home.invite, "Ben");
  const heard: string[] = [];
  ben.onMessage(({ text }) => heard.push(text));
  const group = await ben.createGroup("Club");
  await group.invite(await addressOf(ann));
  await talkTo(ann, "Club");
  await click(ann, "Accept");
  await ann.locator("#composer").waitFor();

  /** All that Ben has got. */
  async function arrivals(): Promise<string[]> {
    const posts = await ben.request({ do: "posts", group: group.id });
    const posted = posts.map(({ file, hex }) => file?.name ?? Buffer.from(hex, "hex").toString());
    return [...heard, ...posted, ...(await ben.files.list()).map(({ name }) => name)];
  }
  const arrives = (text: string) => until(async () => (await arrivals()).includes(text));

  const kinds = [
    { kind: "a message", to: "Ben", send: say },
    { kind: "an offer", to: "Ben", send: (page: Page, name: string) => drop(page, name, "bytes") },
    { kind: "a post", to: "Club", send: say },
    { kind: "a posted file", to: "Club", send: (page: Page, name: string) => drop(page, name, "bytes") },
  ];
  for (const { kind, to, send } of kinds) {
    await t.test(`${kind} that the node has stored has its usual entry`, async () => {
      const text = `${kind}, stored`;
      await talkTo(ann, to);
      const resumeNode = await stall(ann, NODE);
      await send(ann, text);
      await hasBegun(ann);
      await stall(ann, HISTORY);
      await resumeNode();
      await arrives(text);
      // The node writes one batch at a time, and this send may be in the second.
      for (const _ of ["first", "second"]) await countIn(ann, NODE, "records");
      await reload(ann);
      assert.doesNotMatch(await onlyEntry(ann, text), INTERRUPTED);
      assert.equal(await draftIn(ann), "");
    });

    await t.test(`${kind} that the node has not stored is marked`, async () => {
      const text = `${kind}, not stored`;
      await stall(ann, NODE);
      await send(ann, text);
      await hasBegun(ann);
      await reload(ann);
      assert.match(await onlyEntry(ann, text), INTERRUPTED);
      assert.equal(await draftIn(ann), "");
    });
  }
  await inspect(ann, "interrupted");
  await talkTo(ann, "Ben");

  await t.test("what the history has not stored has not left, and is still the draft", async () => {
    await stall(ann, HISTORY);
    await say(ann, "only a draft");
    await reload(ann);
    assert.equal(await draftIn(ann), "only a draft");
    await ann.locator("#text").press("Enter");
    await onlyEntry(ann, "only a draft");
  });

  await t.test("a draft does not come back if a killed browser has lost its removal", async () => {
    await ann.locator("#text").fill("before the kill");
    const onDisk = await ann.evaluate(() => ({ ...localStorage }));
    await ann.locator("#text").press("Enter");
    await arrives("before the kill");
    await onlyEntry(ann, "before the kill");
    await ann.evaluate((onDisk) => void Object.assign(localStorage, onDisk), onDisk);
    await reload(ann);
    assert.equal(await draftIn(ann), "");
  });

  const second = await open(ann.context(), url);
  await talkTo(second, "Ben");

  await t.test("Enter in two tabs sends their draft once", async () => {
    await ann.locator("#text").fill("in both tabs");
    await until(async () => (await draftIn(second)) === "in both tabs");
    const resumeHistory = await stall(ann, HISTORY);
    for (const page of [ann, second]) await page.locator("#text").press("Enter");
    await resumeHistory();
    await onlyEntry(second, "in both tabs");
  });

  await t.test("a message is marked if the tab that runs the node closes before it answers", async () => {
    await stall(ann, NODE);
    await say(second, "to a closing tab");
    await hasBegun(second);
    await ann.close();
    assert.match(await onlyEntry(second, "to a closing tab"), INTERRUPTED);
    assert.equal(await draftIn(second), "");
  });

  await t.test("nothing has arrived twice, and the same words can be sent again", async () => {
    await say(second, "again");
    await say(second, "again");
    await until(() => heard.filter((text) => text === "again").length === 2);
    const all = (await arrivals()).filter((text) => text !== "again");
    assert.deepEqual(all, [...new Set(all)]);
    for (const text of ["only a draft", "in both tabs"]) assert.ok(all.includes(text), text);
  });

  await t.test("a proven message that the page had not saved comes after a reload", async () => {
    const address = await addressOf(second);
    await stall(second, HISTORY);
    await ben.send(address, "not saved yet", WAIT);
    await reload(second);
    await onlyEntry(second, "not saved yet");
  });

  await t.test("bytes that are no text are kept whole", async () => {
    const bytes = Uint8Array.of(0x68, 0x69, 0xff, 0x00, 0xfe);
    await ben.send(await addressOf(second), bytes, WAIT);
    await sees(second, "Some of this is no text.");
    await reload(second);
    const [download] = await Promise.all([second.waitForEvent("download"), click(second, "Save")]);
    assert.deepEqual(Uint8Array.from(await readFile(await download.path())), bytes);
    await inspect(second, "no-text");
  });
});
