/** What the demo page keeps, and for how long. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { launch, launchProfile, serve } from "./browsers.js";
import { assertWithin, native, until } from "./helpers.js";
import { addressOf, bot, click, drop, entries, inspect, open, PAGE, say, sees, talkTo, visit } from "./people.js";

const WAIT = { timeout_ms: 60_000 };
const DAY_AND_HOUR_MS = 25 * 3_600_000;

const chat = (page: Page) => page.locator("#entries");

/** Runs in a page. It writes a long conversation as the page of release 0.3 did. */
async function writeOldHistory({ peer, count }: { peer: string; count: number }): Promise<void> {
  const request = indexedDB.open("history", 1);
  request.onupgradeneeded = () => {
    const store = request.result.createObjectStore("entries");
    for (let number = 1; number <= count; number++) {
      const time = Date.UTC(2026, 2, 1, 12) + 60_000 * number;
      store.put({ id: `${number}`, peer, mine: false, time, text: `message ${number}.` }, `${peer}/${number}`);
    }
  };
  await new Promise((resolve) => request.addEventListener("success", resolve));
  request.result.close();
}

/** Runs in a page. It gives all that the page itself has stored, and the paths of its files. */
async function storedText(): Promise<string> {
  const result = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve) => request.addEventListener("success", () => resolve(request.result)));
  const found: unknown[] = [{ ...localStorage }];
  for (const name of ["history", "tom/files"]) {
    const database = await result(indexedDB.open(name));
    for (const store of database.objectStoreNames) {
      found.push(await result(database.transaction(store).objectStore(store).getAll()));
    }
  }
  return JSON.stringify(found);
}

test("a conversation of 20,000 messages opens at once, and each of them can be reached", async (t) => {
  const [home, browser, url] = [await native(t), await launchProfile(t), await serve(t, PAGE)];
  const old = await open(browser, `${url}manifest.json`);
  await old.evaluate(writeOldHistory, { peer: home.address, count: 20_000 });
  const page = await visit(browser, `${url}#${home.invite}`, "Ann");
  await page.goBack();
  await page.reload();
  const row = page.getByRole("button", { name: /^Home/ });
  await row.waitFor();
  const begin = performance.now();
  await row.click();
  await chat(page).getByText("message 20000.").waitFor();
  assertWithin(t, "the conversation opens", performance.now() - begin, 1_000);

  const top = async () => Number(/\d+/.exec((await entries(page))[0] ?? "")?.[0]);
  for (const oldest of [19_801, 19_601, 19_401, 19_201]) {
    assert.equal(await top(), oldest);
    await page.locator("#earlier").scrollIntoViewIfNeeded();
    await until(async () => (await top()) < oldest);
    const place = await chat(page).getByText(`message ${oldest}.`).boundingBox();
    assert.ok(place && place.y > 0 && place.y < 400, "what the user was reading stays in view");
  }
  assert.equal((await entries(page)).length, 600);

  await click(page, "First message");
  await until(async () => (await top()) === 1);
  assert.match((await entries(page))[0] ?? "", /Mar 1, 2026/);
  await page.locator("#later").scrollIntoViewIfNeeded();
  await chat(page).getByText("message 400.").waitFor();
  const numbers = (await entries(page)).map((text) => Number(/\d+/.exec(text)?.[0]));
  assert.ok(numbers.every((number, at) => number === at + 1));

  await say(page, "and one more");
  await sees(page, "✓ Delivered");
  await inspect(page, "long");
});

test("the next day, posts are still there, and what has expired says so", async (t) => {
  const [home, url] = [await native(t), await serve(t, PAGE)];
  const ann = await visit(await launch(t), `${url}#${home.invite}`, "Ann");
  const ben = await bot(t, home.invite, "Ben");
  const group = await ben.createGroup("Family");
  await group.invite(await addressOf(ann));
  await talkTo(ann, "Family");
  await click(ann, "Accept");
  await say(ann, "The door code is 4711");
  await sees(ann, "✓ Proven by 1 of 1");
  await group.post("Dinner at 7");
  await chat(ann).getByText("Dinner at 7").waitFor();
  await Promise.all([ben.close(), home.stop()]);
  await say(ann, "Bring wine");
  await sees(ann, "Proven by 0 of 1");
  await talkTo(ann, "Home");
  await say(ann, "Are you there?");
  await drop(ann, "plan.txt", "a plan");
  await sees(ann, "Offered;");

  const context = ann.context();
  await ann.close();
  await context.addInitScript((later) => {
    const now = Date.now;
    Date.now = () => now() + later;
  }, 3 * DAY_AND_HOUR_MS);
  const page = await open(context, url);
  await talkTo(page, "Home");
  await until(async () => (await chat(page).getByText("Expired without a proof").count()) === 2);
  await sees(page, "Offline.");
  await inspect(page, "expired");
  await talkTo(page, "Family");
  await sees(page, "Expired, proven by 0 of 1");
  const posts = await entries(page);
  assert.match(posts.join(), /4711.*Proven by 1 of 1.*Ben.*Dinner at 7.*Bring wine/s);
  for (const post of posts) assert.match(post, /\w+ \d+, 20\d\d, \d+:\d\d/);
});

/** Runs in a page. A real gap would take a loss of seconds, which only the ledger brings about. */
async function markFirstEntryAsLate(): Promise<void> {
  const result = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve) => request.addEventListener("success", () => resolve(request.result)));
  const database = await result(indexedDB.open("history"));
  const cursor = await result(database.transaction("entries", "readwrite").objectStore("entries").openCursor());
  if (cursor) await result(cursor.update({ ...cursor.value, late: true }));
}

test("only a message that was overtaken says that it is late", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const ben = await bot(t, home.invite, "Ben");
  for (const text of ["one", "two"]) await ben.send(await addressOf(ann), text);
  await talkTo(ann, "Ben");
  await chat(ann).getByText("two").waitFor();
  await ann.evaluate(markFirstEntryAsLate);
  await ann.reload();
  await sees(ann, "Late: a later message came first");
  assert.equal((await entries(ann)).filter((entry) => entry.includes("Late")).length, 1);
});

test("a draft stays with its conversation, also after a reload", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  await bot(t, home.invite, "Ben");
  const box = ann.getByRole("textbox", { name: "Message" });
  await talkTo(ann, "Ben");
  await box.fill("only for\nBen");
  await talkTo(ann, "Home");
  assert.equal(await box.inputValue(), "");
  await talkTo(ann, "Ben");
  await ann.reload();
  await ann.locator("#heading").getByText("Ben").waitFor();
  assert.equal(await box.inputValue(), "only for\nBen");
});

test("history is cleared whole, in every tab, after a question, and does not come back", async (t) => {
  const [home, url] = [await native(t), await serve(t, PAGE)];
  const first = await visit(await launch(t), `${url}#${home.invite}`, "Ann");
  const [address, ben] = [await addressOf(first), await bot(t, home.invite, "Ben")];
  const group = await ben.createGroup("Club");
  await group.invite(address);
  await talkTo(first, "Club");
  await click(first, "Accept");
  await say(first, "a secret post");
  await ben.send(address, "a secret message", WAIT);
  await talkTo(first, "Ben");
  await drop(first, "secret.txt", "a file");
  await sees(first, "Offered;");
  await first.locator("#text").fill("a secret draft");
  const second = await open(first.context(), url);
  await talkTo(second, "Ben");
  await chat(second).getByText("a secret message").waitFor();

  await click(first, "Settings");
  await click(first, "Clear history");
  await click(first, "Cancel");
  const stored = await first.evaluate(storedText);
  for (const text of ["secret post", "secret message", "secret draft", "/secret.txt"])
    assert.ok(stored.includes(text), text);
  await click(first, "Clear history");
  await click(first, /^Clear$/);
  for (const page of [first, second]) {
    await until(async () => !(await page.locator("#app").innerText()).includes("secret"));
    // Another tab hears of the drafts and of the history by separate events, in any order.
    await until(async () => (await page.locator("#text").inputValue()) === "");
  }
  await second.close();
  await first.reload();
  await group.post("a new post");
  await first.getByRole("button", { name: /^Club.*a new post.*1 unread/ }).waitFor();
  assert.doesNotMatch(await first.evaluate(storedText), /secret/);
});

test("a stranger's messages beyond their share wait, push out nothing, and come once they are answered", async (t) => {
  const home = await native(t);
  const page = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const [address, eve] = [await addressOf(page), await bot(t, home.invite, "Eve")];
  await eve.send(address, "the first", WAIT);
  for (let number = 0; number < 135; number++) await eve.send(address, "\u200b".padEnd(60_000), WAIT);
  await sees(page, "have filled their share");
  await page.getByRole("button", { name: /^Eve.*133 unread/ }).waitFor();
  await home.sends(address, "from a friend");
  await chat(page).getByText("from a friend").waitFor();
  await talkTo(page, "Eve");
  await say(page, "hello");
  await until(async () => (await page.locator("#entries > li").count()) === 1 + 135 + 1);
  await chat(page).getByText("the first").waitFor();
});
