/** The demo page as people use it. It leaves a screenshot of each state, and README's is `chat.png`. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import jsQR from "jsqr";
import type { Page } from "playwright-core";
import type { Tom } from "tom-sdk";
import { launch, serve } from "./browsers.js";
import { folder, native, PUBLIC, start, TOM, until } from "./helpers.js";
import {
  addressOf,
  bot,
  click,
  DESKTOP,
  drop,
  faults,
  inspect,
  PAGE,
  PHONE,
  say,
  sees,
  talkTo,
  unfold,
  visit,
} from "./people.js";

const MARKUP = '<img src=x onerror="alert(1)">';

async function markOf(tom: Tom, address: string): Promise<string> {
  const [person] = await tom.request({ do: "people", also: [address] });
  return `·${person?.mark}`;
}

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), click(page, button)]);
  return readFile(await download.path(), "utf8");
}

/** Reads the code from a screenshot, as a camera would see it. */
async function scanned(page: Page): Promise<string> {
  const picture = await page.locator("dialog canvas").screenshot();
  const decode = async (bytes: number[]) => {
    const bitmap = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
    const { width, height } = bitmap;
    const context = new OffscreenCanvas(width, height).getContext("2d") as OffscreenCanvasRenderingContext2D;
    context.drawImage(bitmap, 0, 0);
    return { width, height, pixels: [...context.getImageData(0, 0, width, height).data].join() };
  };
  const { width, height, pixels } = await page.evaluate(decode, [...picture]);
  const read = jsQR as unknown as typeof jsQR.default;
  return read(Uint8ClampedArray.from(pixels.split(","), Number), width, height)?.data ?? "";
}

/** Pastes a picture whose middle is pure green. */
async function pastePicture(page: Page): Promise<void> {
  await page.locator("#text").evaluate(async (box) => {
    const canvas = new OffscreenCanvas(900, 600);
    const context = canvas.getContext("2d") as OffscreenCanvasRenderingContext2D;
    context.fillStyle = "#8cc8f0";
    context.fillRect(0, 0, 900, 600);
    context.fillStyle = "#008000";
    context.fill(new Path2D("M0 600 450 100 900 600"));
    const clipboardData = new DataTransfer();
    clipboardData.items.add(new File([await canvas.convertToBlob()], "image.png"));
    box.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
  });
}

const pathOf = async (page: Page) => (await page.locator("details[open] .path").innerText()).replace(/\s+/g, " ");

async function hideAddress(page: Page): Promise<void> {
  await page.getByText("More").click();
  await page.getByLabel("Hide my IP address").check();
}

const showsPicture = (page: Page) =>
  page.locator("#entries canvas").evaluate((canvas: HTMLCanvasElement) => {
    const middle = canvas.getContext("2d")?.getImageData(canvas.width / 2, canvas.height / 2, 1, 1);
    return middle?.data.join() === "0,128,0,255";
  });

test("three people use the page", async (t) => {
  const [home, browser, url] = [await native(t, PUBLIC), await launch(t, "a"), await serve(t, PAGE, PUBLIC)];
  const ann = await visit(browser, `${url}#${home.invite}`, "Ann", { onWelcome: (page) => inspect(page, "welcome") });
  await inspect(ann, "alone");

  await click(ann, "Invite");
  const link = await scanned(ann);
  assert.equal(link, await ann.getByLabel("The link", { exact: true }).inputValue());
  await inspect(ann, "invite");
  await ann.keyboard.press("Escape");
  const ben = await visit(browser, link, "Ben", {
    device: PHONE,
    onWelcome: (page) => sees(page, "Ann has invited you"),
  });
  const cleo = await visit(browser, link, "Cleo", { onWelcome: hideAddress });

  await t.test("an invite opens the conversation with its maker", async () => {
    for (const page of [ben, cleo]) await sees(page, /^Ann ·\w+ has invited you/);
  });

  await t.test("a message shows its true state, and unfolds into its path", async () => {
    await click(cleo, /^Home/);
    await click(ann, /^Cleo/);
    await say(ann, "Hello Cleo! No server is involved.");
    await sees(ann, "✓ Delivered");
    await click(cleo, /^Ann/);
    await sees(ann, "✓✓ Read");
    await say(cleo, "Then how did this get to me?");
    await sees(ann, "Then how did this get to me?");
    await say(ann, "Over a relay that cannot read it. Unfold the line below.");
    await ann.locator("#entries").getByText("Unfold the line below.").waitFor();
    await unfold(ann);
    await sees(ann, "relay, says it held it");
    await until(async () => (await ann.getByText("✓✓ Read").count()) === 2);
    assert.match(
      await pathOf(ann),
      // Ben's tab relays too. Cleo hides her address, so only Home has a link to her.
      /^You sent it through \W(\w+)\W.*? (?=\1 )(Ben ·\w+ relay.*?)?Home ·\w+ relay.*Cleo ·\w+ proved it/,
    );
    await ann.getByRole("button", { name: /^Ben.*online/ }).waitFor();
    await sees(ann, "A closed page gets its mail when you next open it");
    await inspect(ann, "notifications");
    await click(ann, "No thanks");
    await inspect(ann, "chat");
    await unfold(cleo);
    assert.match(await pathOf(cleo), /^Ann ·\w+ sealed it for you (Ben ·\w+ relay.*?)?Home ·\w+ relay.*You got it/);
    await click(ann, /^Ann/);
    await sees(ann, "Relayed for others");
    await inspect(ann, "network");
    await click(ann, "Close");
  });

  await t.test("it works from the keyboard, and other people's text stays text", async () => {
    await click(ben, "Back");
    await inspect(ben, "list");
    while (!/Ann/.test(await ben.evaluate(() => document.activeElement?.closest("li")?.textContent ?? "")))
      await ben.keyboard.press("Tab");
    await ben.keyboard.press("Enter");
    await ben.keyboard.type(`${MARKUP} (https://example.org/a?b=c).`);
    await ben.keyboard.press("Enter");
    await click(ann, /^Ben/);
    const address = ann.locator("#entries").getByRole("link");
    assert.equal(await address.getAttribute("href"), "https://example.org/a?b=c");
    assert.equal(await ann.locator("#entries p").innerText(), `${MARKUP} (https://example.org/a?b=c).`);
    assert.equal(await ann.locator("#app img").count(), 0);
  });

  await t.test("a dropped file moves once it is accepted", async () => {
    await drop(ann, "notes.txt", "n".repeat(300_000));
    await sees(ben, "Offered to you");
    await inspect(ben, "offer");
    await click(ben, "Accept");
    assert.equal(await saved(ben, "Save"), "n".repeat(300_000));
    await sees(ann, "Delivered and verified");
  });

  await t.test("a pasted picture has a preview at both ends", async () => {
    await pastePicture(ann);
    await click(ben, "Accept");
    for (const page of [ann, ben]) await until(() => showsPicture(page));
    await inspect(ben, "picture");
  });

  await t.test("two tabs play Snake", async () => {
    await click(ann, "Details");
    await inspect(ann, "details");
    await click(ann, "Snake");
    await click(ben, /^Play/);
    await Promise.all([sees(ann, "You are blue"), sees(ben, "You are orange")]);
    // One turn takes Ben's snake across the row of Ann's, and both have the same speed.
    await until(async () => {
      await ben.keyboard.press((["ArrowUp", "ArrowLeft"] as const)[+(Math.random() < 0.2)] as string);
      return /win|lose|draw/.test(await ann.locator("dialog p").innerText());
    }, 240);
    const ending = { "You win!": "You lose.", "You lose.": "You win!" }[await ann.locator("dialog p").innerText()];
    await sees(ben, ending ?? "A draw.");
    await inspect(ben, "snake");
    await Promise.all([click(ann, "Close"), click(ben, "Close")]);
  });

  await t.test("a group shows who has proven a post, and carries files", async () => {
    await click(ann, "New group");
    await ann.getByLabel("Its name").fill("Climbing");
    for (const name of [/^Ben/, /^Cleo/]) await ann.getByRole("checkbox", { name }).check();
    await inspect(ann, "new-group");
    await click(ann, "Create");
    await sees(ann, "They will not get what you write before they join.");
    await say(ann, "Too early");
    await sees(ann, "Reaches nobody");
    await inspect(ann, "group-alone");
    for (const page of [ben, cleo]) await talkTo(page, "Climbing");
    await sees(ben, "invites you");
    await inspect(ben, "invitation");
    for (const page of [ben, cleo]) await click(page, "Accept");
    await sees(ann, "3 members");
    await drop(ann, "route.gpx", "the route");
    await click(ben, "Fetch");
    assert.equal(await saved(ben, "Save"), "the route");
    await say(ann, "Saturday at nine?");
    await Promise.all([sees(ben, "Saturday at nine?"), sees(cleo, "Saturday at nine?")]);
    await until(async () => (await ann.getByText("Proven by 2 of 2").count()) === 2);
    await unfold(ann);
    await inspect(ann, "group");
    await inspect(ben, "group-of-member");
    await click(ann, "Members");
    await sees(ann, "owner");
    await inspect(ann, "members");
    await ann.getByRole("dialog").getByRole("listitem").filter({ hasText: "Ben" }).getByText("Remove").click();
    await inspect(ann, "question");
    await click(ann, "Remove");
    await sees(ben, "you are no longer in it");
    await sees(ben, "Saturday at nine?");
  });

  await t.test("conversations come by recency, each with its last words", async () => {
    const listed = () => ann.locator("#conversations strong").allInnerTexts();
    assert.deepEqual(await listed(), ["Climbing", "Ben", "Cleo", "Home"]);
    await talkTo(cleo, "Ann");
    await say(cleo, "See you there");
    await ann.getByRole("button", { name: /^Cleo.*See you there.*1 unread/ }).waitFor();
    assert.deepEqual(await listed(), ["Cleo", "Climbing", "Ben", "Home"]);
  });

  await t.test("somebody can be renamed and blocked, and both last", async () => {
    await talkTo(ann, "Ben");
    await click(ann, "Details");
    await ann.getByLabel("A private name").fill("Benjamin");
    await click(ann, "Rename");
    await click(ann, "Details");
    await click(ann, "Block");
    await sees(ann, "You have blocked");
    await ann.reload();
    await sees(ann, /^You have blocked Benjamin/);
    await talkTo(ben, "Ann");
    await say(ben, "Let me in");
    await inspect(ann, "blocked");
    assert.doesNotMatch(await ben.locator("#entries > li").last().innerText(), /Delivered|Read/);
    assert.equal(await ann.getByText("Let me in").count(), 0);
  });

  await t.test("a message to a closed tab is not called delivered, and a reload keeps all", async () => {
    await cleo.close();
    await click(ann, /^Cleo/);
    await say(ann, "Are you still there?");
    await sees(ann, /Held by \d nodes?, no proof yet/);
    await ann.reload();
    await sees(ann, "Then how did this get to me?");
    await unfold(ann);
    assert.match(await ann.locator("#entries > li").last().innerText(), /no proof yet.*has not proven it/s);
    await inspect(ann, "unproven");
    await click(ann, "Settings");
    await inspect(ann, "settings");
    assert.match(await saved(ann, "Save identity"), /^[0-9a-f]{64}$/);
  });
  assert.deepEqual(faults, []);
});

test("`tom web` prints a link that joins through its node, and serves nothing else", async (t) => {
  const words = ["--json", "--data", folder(), "web", "--port", "0", "--name", "Desk", "--no-port-mapping"];
  const { lines } = start(t, TOM, words);
  const { url } = JSON.parse(await until(() => lines[0]));
  const page = await visit(await launch(t), url, "Ann");
  await say(page, "hello");
  await sees(page, "✓ Delivered");
  for (const name of ["manifest.json", "icon-192.png", "sw.js"]) assert.ok((await fetch(new URL(name, url))).ok, name);
  for (const path of ["/..%2frun", "/../index.html/x", "//etc/passwd", "/nothing.js"]) {
    assert.equal((await fetch(new URL(url).origin + path)).status, 404);
  }
});

test("the page and `tom verify` show one safety number, and the mark stays with the address", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const namesake = await bot(t, home.invite, "Home (verified)");
  await ann.getByRole("button", { name: /^Home verified ·/ }).waitFor();
  const address = await addressOf(ann);
  await click(ann, "Details");
  await click(ann, "Verify");
  const { digits } = await home.tom("verify", address);
  const shown = await ann.locator(".digits").innerText();
  assert.equal(shown.replaceAll(" ", ""), digits);
  assert.equal(await scanned(ann), digits);
  assert.equal((await home.tom("verify", address, shown)).verified, true);
  await inspect(ann, "safety-number");

  const marks = ann.getByText("(verified)");
  assert.equal(await marks.count(), 0);
  await click(ann, "They are the same");
  // The dialog stays until the mark is stored.
  await ann.locator(".digits").waitFor({ state: "detached" });
  await ann.reload();
  const marked = ann.locator("nav").getByRole("button", { name: /\(verified\)/ });
  assert.ok((await marked.innerText()).includes(await markOf(namesake, home.address)));
  await inspect(ann, "verified");
  await click(ann, "Details");
  await click(ann, "Verify");
  await click(ann, "Remove the mark");
  await until(async () => (await marks.count()) === 0);
});

test("a key whose retirement is told or pasted is shut out, also after a reload", async (t) => {
  const home = await native(t);
  const url = await serve(t, PAGE);
  const ann = await visit(await launch(t), `${url}#${home.invite}`, "Ann");
  const isShutOut = async () => {
    await sees(ann, "has retired this key");
    assert.ok(await ann.locator("#composer").isHidden());
  };
  const ben = await bot(t, home.invite, "Ben");
  const { statement } = await ben.request({ do: "sign_retirement" });
  await ann.goto(`${url}#${statement}`);
  await isShutOut();

  await talkTo(ann, "Home");
  await say(ann, "Before the theft");
  await home.hears("Before the theft");
  const cleo = await bot(t, home.invite, "Cleo");
  await cleo.request({
    do: "retire",
    statement: (await home.tom("retire", "--print")).statement,
    tell: [await addressOf(ann)],
  });
  await isShutOut();
  await ann.reload();
  await isShutOut();
  await inspect(ann, "retired");
  await assert.rejects(home.tom("send", "--wait", "2", await addressOf(ann), "It is me"));
  assert.equal(await ann.getByText("It is me").count(), 0);
});

test("two members with one name look different", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const bens = [await bot(t, home.invite, "Ben"), await bot(t, home.invite, "Ben")];
  await until(async () => (await ann.getByRole("button", { name: /^Ben/ }).count()) === 2);
  await click(ann, "New group");
  await ann.getByLabel("Its name").fill("Club");
  for (const box of await ann.getByRole("checkbox", { name: /^Ben/ }).all()) await box.check();
  await click(ann, "Create");
  for (const ben of bens) {
    const group = ben.group((await until(async () => (await ben.groups())[0])).group);
    await group.accept({ timeout_ms: 60_000 });
    await group.post("Pay the fee to my account");
    await ann
      .locator("#entries")
      .getByText(await markOf(ben, ben.address))
      .waitFor();
  }
});

test("what is sent is what was typed, or the page says why not", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  for (const text of ["  1 Main St\n\tSpringfield\n\nRing twice\n", `${"wörd ".repeat(1_000)}THE END`]) {
    await say(ann, text);
    await home.hears(text);
  }
  await ann.keyboard.type("one");
  await ann.keyboard.press("Shift+Enter");
  await ann.keyboard.type("two\n");
  await home.hears("one\ntwo");

  const tooLong = "x".repeat(70_000);
  await say(ann, tooLong);
  await sees(ann, /^Not sent: the message is too long/);
  await inspect(ann, "too-long");
  assert.equal(await ann.locator("#text").inputValue(), tooLong);
  assert.equal(await ann.locator("#entries > li").count(), 3);
});

test("one identity in two places is warned of in both, until the user dismisses it", async (t) => {
  const [home, browser] = [await native(t), await launch(t)];
  const link = `${await serve(t, PAGE)}#${home.invite}`;
  const laptop = await visit(browser, link, "Ann");
  await click(laptop, "Settings");
  const buffer = Buffer.from(await saved(laptop, "Save identity"));
  await click(laptop, "Close");
  async function loadIdentity(page: Page): Promise<void> {
    await page.getByText("More").click();
    await page.getByLabel("Use a saved identity").setInputFiles({ name: "identity", mimeType: "text/plain", buffer });
  }
  const phone = await visit(browser, link, "Ann", { device: PHONE, onWelcome: loadIdentity });
  const warning = (page: Page) => page.locator("#notices").getByText("also used in another place");
  for (const page of [laptop, phone]) await warning(page).waitFor();
  await phone.close();
  await laptop.reload();
  await warning(laptop).waitFor();
  await inspect(laptop, "twin");
  await click(laptop, "Dismiss");
  await warning(laptop).waitFor({ state: "detached" });
});

test("a wrong invite gets an error, and the form stays", async (t) => {
  const page = await (await launch(t)).newPage(DESKTOP);
  await page.goto(await serve(t, PAGE));
  await page.getByLabel("Your name").fill("Ann");
  await page.getByLabel("An invite").fill("tom://nothing");
  await click(page, "Join");
  await sees(page, "That invite is not whole.");
  await inspect(page, "wrong-invite");
  assert.ok(await page.getByLabel("An invite").isEditable());
});

test("a bad file stops no other, and a folder and an own invite are explained", async (t) => {
  const home = await native(t);
  const ann = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  const file = (name: string) => ({ name, mimeType: "text/plain", buffer: Buffer.from("x") });
  await ann.setInputFiles("#picker", ["first.txt", "odd\u202ename.txt", "last.txt"].map(file));
  for (const text of ["Not sent", "last.txt", "while both of you have ToM open"]) await sees(ann, text);

  const tools = await ann.context().newCDPSession(ann);
  const data = { items: [], files: [folder()], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"] as const) {
    await tools.send("Input.dispatchDragEvent", { type, x: 700, y: 300, data });
  }
  await sees(ann, "is a folder");

  await click(ann, /^Invite$/);
  await ann.goto(await ann.getByLabel("The link", { exact: true }).inputValue());
  await sees(ann, "your own invite");
});
