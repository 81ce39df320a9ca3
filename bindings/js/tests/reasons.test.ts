/** The demo page says what something waits for, and why it has ended. */

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { launch, serve, stall } from "./browsers.js";
import { folder, native, nativeIn, until } from "./helpers.js";
import {
  addressOf,
  bot,
  click,
  drop,
  entries,
  inspect,
  linked,
  open,
  PAGE,
  PHONE,
  say,
  sees,
  talkTo,
  unfold,
  visit,
} from "./people.js";

const WAIT = { timeout_ms: 60_000 };

async function fileNamed(name: string): Promise<string> {
  const path = join(folder(), name);
  await writeFile(path, name);
  return path;
}

test("a decline, a block and a retirement each give their reason", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const [address, ben] = [await addressOf(ann), await bot(t, home.invite, "Ben")];
  await talkTo(ann, "Ben");

  await t.test("a declined file says who has declined it", async () => {
    await ben.files.offer(address, await fileNamed("unwanted.txt"));
    await click(ann, "Decline");
    await sees(ann, "You have declined it");
    await drop(ann, "plan.txt", "a plan");
    const offer = await until(async () => (await ben.request({ do: "offers" }))[0]);
    await ben.files.cancel(offer.id);
    await sees(ann, "They have declined it");
  });

  await t.test("a block sets an offer aside, and says that mail may come after it", async () => {
    await ben.files.offer(address, await fileNamed("aside.txt"));
    await sees(ann, "Offered to you");
    await click(ann, "Details");
    await sees(ann, /offers of files are set aside.*may still arrive/);
    await inspect(ann, "before-block");
    await click(ann, "Block");
    await sees(ann, /^You have blocked.*may still arrive/);
    await sees(ann, "Set aside while you block them");
    assert.equal(await ann.getByRole("button", { name: "Accept" }).count(), 0);
    await click(ann, "Unblock");
    await click(ann, "Accept");
    await sees(ann, "✓ Arrived and verified");
  });

  const { statement } = await ben.request({ do: "sign_retirement" });
  await ben.files.offer(address, await fileNamed("last.txt"));
  await sees(ann, "Offered to you");
  await ben.close();

  await say(ann, "Are you there?");
  await sees(ann, /Held by \d nodes?, no proof yet/);

  await t.test("a retirement recalls a message, and ends an offer", async () => {
    await ann.locator("#text").fill("a draft");
    await ann.goto(`${ann.url()}#${statement}`);
    await sees(ann, "Recalled without a proof: their key is retired");
    await sees(ann, "Cancelled: their key is retired");
    await inspect(ann, "recalled");
  });

  await t.test("a retired key is marked, and is offered for nothing", async () => {
    await click(ann, "Details");
    assert.deepEqual(await ann.locator("dialog .row button").allInnerTexts(), ["Clear conversation", "Close"]);
    await click(ann, "Close");
    await talkTo(ann, "Home");
    await ann.getByRole("button", { name: /^Ben.*key retired/ }).waitFor();
    await click(ann, "New group");
    assert.equal(await ann.getByRole("checkbox", { name: /^Home/ }).count(), 1);
    assert.equal(await ann.getByRole("checkbox", { name: /^Ben/ }).count(), 0);
  });

  await t.test("Enter makes a group, but none without a name", async () => {
    const name = ann.getByLabel("Its name");
    await name.fill("   ");
    await name.press("Enter");
    assert.ok(await name.evaluate((field: HTMLInputElement) => field.validity.valueMissing));
    await name.fill(" Club ");
    await name.press("Enter");
    await ann.locator("#heading").getByText("Club").waitFor();
    assert.equal(await ann.locator("#conversations .square").count(), 1);
  });
});

test("a message's path names each neighbour once, and outlasts a recall", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const [address, ben] = [await addressOf(ann), await bot(t, home.invite, "Ben")];
  const { statement } = await ben.request({ do: "sign_retirement" });
  ben.onMessage(() => {});
  async function waysOfLast(): Promise<string[]> {
    await unfold(ann);
    const path = await ann.locator("#entries .path").last().innerText();
    return path.match(/sent it [^,\n]+/g) ?? [];
  }
  await talkTo(ann, "Ben");
  await say(ann, "hello");
  await sees(ann, "✓ Delivered");

  await ben.request({ do: "block", address });
  await say(ann, "sent again and again");
  await sees(ann, /Held by \d nodes?, no proof yet/);
  await ben.request({ do: "unblock", address });
  await until(async () => (await ann.getByText("✓ Delivered").count()) === 2);
  const ways = await waysOfLast();
  assert.notDeepEqual(ways, []);
  assert.deepEqual(ways, [...new Set(ways)]);

  await ben.request({ do: "block", address });
  await say(ann, "recalled");
  await sees(ann, /Held by \d nodes?, no proof yet/);
  await ann.goto(`${ann.url()}#${statement}`);
  await sees(ann, "Recalled without a proof");
  await ann.reload();
  assert.notDeepEqual(await waysOfLast(), []);
});

test("a group's file says that it waits for a member, and then why it has not come", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const ben = await bot(t, home.invite, "Ben");
  const group = await ben.createGroup("Club");
  await group.invite(await addressOf(ann));
  await talkTo(ann, "Club");
  await click(ann, "Accept");
  await ann.locator("#composer").waitFor();
  await group.postFile(await fileNamed("route.gpx"));
  await ann.getByRole("button", { name: "Fetch" }).waitFor();
  await ben.close();
  await click(ann, "Fetch");
  await sees(ann, "Waiting for a member who has it");
  await inspect(ann, "fetching");
  await ann.locator("#entries").getByText("no member that has it unchanged is online").waitFor();
  await ann.getByRole("button", { name: "Fetch" }).waitFor();
  await inspect(ann, "not-fetched");
});

test("an offer that comes late stands among the messages where it was written", async (t) => {
  const [home, url] = [await native(t), await serve(t, PAGE)];
  const ann = await visit(await launch(t), `${url}#${home.invite}`, "Ann");
  const [address, ben] = [await addressOf(ann), await bot(t, home.invite, "Ben")];
  await talkTo(ann, "Ben");
  // All then waits in the node, which hands over its messages before the page asks for offers.
  await stall(ann, "history");
  await ben.send(address, "before the file", WAIT);
  // A sender's clock counts in seconds.
  await pause(1_100);
  await ben.files.offer(address, await fileNamed("between.txt"));
  await until(async () => (await ben.files.list())[0]?.state === "offered");
  await pause(1_100);
  await ben.send(address, "after the file", WAIT);
  await ben.send(address, "at the end", WAIT);
  await ann.reload();
  await until(async () => (await entries(ann)).length === 4);
  assert.match((await entries(ann)).join(), /before the file.*between\.txt.*after the file.*at the end/s);
});

test("on a phone, a newcomer who enters by a nameless node sees the list, and buttons fit a finger", async (t) => {
  const entrance = await nativeIn(t, folder(), ["--listen", "127.0.0.1:0"]);
  const context = await (await launch(t)).newContext(PHONE);
  const page = await open(context, `${await serve(t, PAGE)}#${entrance.invite}`);
  await page.getByLabel("Your name").fill("Ann");
  await click(page, "Join");
  await linked(page);
  assert.ok(await page.locator("#chat").isHidden());
  await inspect(page, "newcomer");

  await talkTo(page, "Node");
  await drop(page, "plan.txt", "a plan");
  await sees(page, "Offered;");
  await inspect(page, "buttons");
  await click(page, "Details");
  await inspect(page, "dialog-buttons");
  for (const button of await page.locator("button:visible").all()) {
    const { width = 0, height = 0 } = (await button.boundingBox()) ?? {};
    assert.ok(Math.min(width, height) >= 44, `${await button.innerText()}: ${width} by ${height}`);
  }
});
