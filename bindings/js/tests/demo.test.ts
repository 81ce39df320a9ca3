/** The demo page as people use it. It leaves a screenshot of each state, and README's is `chat.png`. */

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import jsQR from "jsqr";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { connect } from "tom-sdk";
import { launch, serve } from "./browsers.js";
import { folder, native, PUBLIC, start, TOM, until } from "./helpers.js";

const PAGE = "examples/web/dist";
const DESKTOP: BrowserContextOptions = { viewport: { width: 1_000, height: 620 } };
const PHONE: BrowserContextOptions = { viewport: { width: 360, height: 680 }, isMobile: true, colorScheme: "dark" };
const MARKUP = '<img src=x onerror="alert(1)">';

const shoot = (page: Page, name: string) => page.screenshot({ path: `${process.env.TOM_SCREENSHOTS}/${name}.png` });
const click = (page: Page, name: string | RegExp) => page.getByRole("button", { name }).last().click();
const sees = (page: Page, text: string | RegExp) => page.getByText(text).last().waitFor();
const unfold = (page: Page) => page.locator("#entries summary").last().click();
const faults: string[] = [];

async function visit(
  browser: Browser,
  link: string,
  name: string,
  device = DESKTOP,
  hidesAddress = false,
): Promise<Page> {
  const page = await browser.newPage(device);
  page.setDefaultTimeout(60_000);
  page.on("console", (line) => line.type() === "error" && faults.push(line.text()));
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("request", (request) => request.url().startsWith(new URL(link).origin) || faults.push(request.url()));
  await page.goto(link);
  await page.getByLabel("Your name").fill(name);
  if (hidesAddress) {
    await page.getByText("More").click();
    await page.getByLabel("Hide my IP address").check();
  }
  await shoot(page, device === PHONE ? "welcome-phone" : "welcome");
  await page.getByLabel("Your name").press("Enter");
  await sees(page, /\d links?/);
  return page;
}

async function say(page: Page, text: string): Promise<void> {
  await page.getByRole("textbox", { name: "Message" }).fill(text);
  await page.keyboard.press("Enter");
}

async function drop(page: Page, name: string, text: string): Promise<void> {
  const carry = ([name, text]: readonly [string, string]) => {
    const carried = new DataTransfer();
    carried.items.add(new File([text], name));
    return carried;
  };
  await page.dispatchEvent("#chat", "drop", { dataTransfer: await page.evaluateHandle(carry, [name, text] as const) });
}

async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), click(page, button)]);
  return readFile(await download.path(), "utf8");
}

test("three people use the page", async (t) => {
  const [home, browser, url] = [await native(t, PUBLIC), await launch(t, "a"), await serve(t, PAGE, PUBLIC)];
  const ann = await visit(browser, `${url}#${home.invite}`, "Ann");
  await shoot(ann, "alone");

  await click(ann, "Invite");
  const read = (canvas: HTMLCanvasElement) => {
    const large = new OffscreenCanvas(4 * canvas.width, 4 * canvas.width).getContext(
      "2d",
    ) as OffscreenCanvasRenderingContext2D;
    large.imageSmoothingEnabled = false;
    large.drawImage(canvas, 0, 0, 4 * canvas.width, 4 * canvas.width);
    return { side: 4 * canvas.width, pixels: [...large.getImageData(0, 0, 4 * canvas.width, 4 * canvas.width).data] };
  };
  const { side, pixels } = await ann.locator("dialog canvas").evaluate(read);
  const link = (jsQR as unknown as typeof jsQR.default)(Uint8ClampedArray.from(pixels), side, side)?.data ?? "";
  assert.equal(link, await ann.getByLabel("The link", { exact: true }).inputValue());
  await shoot(ann, "invite");
  await ann.keyboard.press("Escape");
  const [ben, cleo] = [await visit(browser, link, "Ben", PHONE), await visit(browser, link, "Cleo", DESKTOP, true)];

  await t.test("a message shows its true state, and unfolds into its path", async () => {
    await click(ann, /^Cleo/);
    await say(ann, "Hello Cleo! No server is involved.");
    await sees(ann, "✓ Delivered");
    await click(cleo, /^Ann/);
    await sees(ann, "✓✓ Read");
    await say(cleo, "Then how did this get to me?");
    await sees(ann, "Then how did this get to me?");
    await say(ann, "Over a relay that cannot read it. Unfold the line below.");
    await sees(ann, "Unfold the line below.");
    await unfold(ann);
    await sees(ann, "relay, says it held it");
    await until(async () => (await ann.getByText("✓✓ Read").count()) === 2);
    assert.match(
      await ann.locator("details[open] .path").innerText(),
      // Ben's tab relays too. Cleo hides her address, so only Home has a link to her.
      /^You\nsent it through (\w+),.*\n(?=\1\n)(Ben\nrelay.*\n)?Home\nrelay.*\nCleo\nproved it/,
    );
    await ann.getByRole("button", { name: /^Ben.*direct link/ }).waitFor();
    await shoot(ann, "chat");
    await unfold(cleo);
    const wayIn = await cleo.locator("details[open] .path").innerText();
    assert.match(wayIn, /^Ann\n.*\n(Ben\nrelay.*\n)?Home\nrelay.*\nYou\n/);
  });

  await t.test("it works from the keyboard, and other people's text stays text", async () => {
    await shoot(ben, "list-phone");
    while (!/Ann/.test(await ben.evaluate(() => document.activeElement?.closest("li")?.textContent ?? "")))
      await ben.keyboard.press("Tab");
    await ben.keyboard.press("Enter");
    await ben.keyboard.type(MARKUP);
    await ben.keyboard.press("Enter");
    await click(ann, /^Ben/);
    await sees(ann, MARKUP);
    assert.equal(await ann.locator("#entries img").count(), 0);
  });

  await t.test("a dropped file moves once it is accepted", async () => {
    await drop(ann, "notes.txt", "n".repeat(300_000));
    await sees(ben, "Offered to you");
    await unfold(ben);
    await shoot(ben, "offer-phone");
    await click(ben, "Accept");
    assert.equal(await saved(ben, "Save"), "n".repeat(300_000));
    await sees(ann, "Delivered and verified");
    await shoot(ann, "file");
  });

  await t.test("two tabs play Snake", async () => {
    await click(ann, "Snake");
    await click(ben, "Play");
    await Promise.all([sees(ann, "You are blue"), sees(ben, "You are orange")]);
    await Promise.all([shoot(ann, "snake"), shoot(ben, "snake-phone")]);
    // One turn takes Ben's snake across the row of Ann's, and both have the same speed.
    await until(async () => {
      await ben.keyboard.press((["ArrowUp", "ArrowLeft"] as const)[+(Math.random() < 0.2)] as string);
      return /win|lose|draw/.test(await ann.locator("dialog p").innerText());
    }, 240);
    const ending = { "You win!": "You lose.", "You lose.": "You win!" }[await ann.locator("dialog p").innerText()];
    await sees(ben, ending ?? "A draw.");
    await Promise.all([click(ann, "Close"), click(ben, "Close")]);
  });

  await t.test("a group shows who has proven a post, and carries files", async () => {
    await click(ann, "New group");
    await ann.getByLabel("Its name").fill("Climbing");
    for (const name of [/^Ben/, /^Cleo/]) await ann.getByRole("checkbox", { name }).check();
    await shoot(ann, "new-group");
    await click(ann, "Create");
    await click(ben, "Back");
    for (const page of [ben, cleo]) {
      await click(page, /^Climbing/);
      await sees(page, "invites you");
      await shoot(page, "invitation");
      await click(page, "Accept");
    }
    await sees(ann, "3 members");
    await drop(ann, "route.gpx", "the route");
    await click(ben, "Fetch");
    assert.equal(await saved(ben, "Save"), "the route");
    await say(ann, "Saturday at nine?");
    await Promise.all([sees(ben, "Saturday at nine?"), sees(cleo, "Saturday at nine?")]);
    await until(async () => (await ann.getByText("Proven by 2 of 2").count()) === 2);
    await unfold(ann);
    await Promise.all([shoot(ann, "group"), shoot(ben, "group-phone")]);
    await click(ann, "Members");
    await sees(ann, "owner");
    await shoot(ann, "members");
    await ann.keyboard.press("Escape");
  });

  await t.test("a message to a closed tab is not called delivered, and a reload keeps all", async () => {
    await cleo.close();
    await click(ann, /^Cleo/);
    await say(ann, "Are you still there?");
    await sees(ann, /Held by \d nodes?, no proof yet/);
    await ann.reload();
    await click(ann, /^Cleo/);
    await sees(ann, "Then how did this get to me?");
    await ann.emulateMedia({ colorScheme: "dark" });
    await unfold(ann);
    assert.match(await ann.locator("#entries > li").last().innerText(), /no proof yet.*has not proven it/s);
    await shoot(ann, "unproven");
    await click(ann, "Settings");
    await shoot(ann, "settings");
    assert.match(await saved(ann, "Save identity"), /^[0-9a-f]{64}$/);
  });
  assert.deepEqual(faults, []);
});

test("`tom web` prints a link that joins through its node, and serves nothing else", async (t) => {
  const words = ["--json", "--data", folder(), "web", "--port", "0", "--name", "Desk", "--no-port-mapping"];
  const { lines } = start(t, TOM, words);
  const { url } = JSON.parse(await until(() => lines[0]));
  const page = await visit(await launch(t), url, "Ann");
  await click(page, /^Desk/);
  await say(page, "hello");
  await sees(page, "✓ Delivered");
  for (const path of ["/..%2frun", "/../index.html/x", "//etc/passwd", "/nothing.js"]) {
    assert.equal((await fetch(new URL(url).origin + path)).status, 404);
  }
});

test("a stranger who fills the history pushes out only their own messages", async (t) => {
  const home = await native(t);
  const page = await visit(await launch(t), `${await serve(t, PAGE)}#${home.invite}`, "Ann");
  await click(page, /^Home/);
  await say(page, "keep this");
  const { from } = await home.hears("keep this");
  const eve = await connect(home.invite, { name: "Eve", listen: "127.0.0.1:0" });
  t.after(() => eve.close());
  const send = (text: string) => eve.send(from, text, { timeout_ms: 120_000 });
  await send("the first");
  for (let round = 0; round < 40; round++) await Promise.all(Array(50).fill("more").map(send));
  await send("the last");
  await click(page, /^Eve/);
  await sees(page, "the last");
  assert.equal(await page.getByText("the first").count(), 0);
  await page.reload();
  await click(page, /^Home/);
  await sees(page, "keep this");
});

test("a wrong invite gets an error, and the form stays", async (t) => {
  const page = await (await launch(t)).newPage(DESKTOP);
  await page.goto(await serve(t, PAGE));
  await page.getByLabel("Your name").fill("Ann");
  await page.getByLabel("An invite").fill("tom://nothing");
  await click(page, "Join");
  await page.getByRole("alert").waitFor();
  await shoot(page, "wrong-invite");
  assert.ok(await page.getByLabel("An invite").isEditable());
});
