/** What people do on the demo page. */

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import axe from "axe-core";
import type { Browser, BrowserContext, BrowserContextOptions, Page } from "playwright-core";
import { connect, type Tom } from "tom-sdk";

export const PAGE = "examples/web/dist";
const WIDE = { width: 1_000, height: 620 };
const NARROW = { width: 360, height: 680 };
export const DESKTOP: BrowserContextOptions = { viewport: WIDE };
export const PHONE: BrowserContextOptions = { viewport: NARROW, isMobile: true, hasTouch: true };

/** The errors of all pages, and their requests to other hosts. */
export const faults: string[] = [];

export const click = (page: Page, name: string | RegExp) => page.getByRole("button", { name }).last().click();
export const sees = (page: Page, text: string | RegExp) =>
  page.getByText(text).filter({ visible: true }).last().waitFor();
export const unfold = (page: Page) => page.locator("#entries summary").last().click();
export const entries = (page: Page) => page.locator("#entries > li").allInnerTexts();

export async function talkTo(page: Page, name: string): Promise<void> {
  if (await page.locator("#back").isVisible()) await click(page, "Back");
  await page
    .locator("nav li button", { has: page.locator("strong", { hasText: name }) })
    .first()
    .click();
}

export async function say(page: Page, text: string): Promise<void> {
  await page.getByRole("textbox", { name: "Message" }).fill(text);
  await page.keyboard.press("Enter");
}

export async function drop(page: Page, name: string, text: string): Promise<void> {
  const carry = ([name, text]: readonly [string, string]) => {
    const carried = new DataTransfer();
    carried.items.add(new File([text], name));
    return carried;
  };
  await page.dispatchEvent("#chat", "drop", { dataTransfer: await page.evaluateHandle(carry, [name, text] as const) });
}

async function seriousViolations(page: Page): Promise<string[]> {
  if (await page.evaluate(() => !("axe" in globalThis))) await page.evaluate(axe.source);
  const run = () =>
    (globalThis as unknown as { axe: typeof axe }).axe.run({ preload: false, resultTypes: ["violations"] });
  const { violations } = await page.evaluate(run);
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  return serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
}

/** Has axe-core check a state, light and dark. With TOM_UPDATE it does so at both sizes, and leaves screenshots. */
export async function inspect(page: Page, name: string): Promise<void> {
  const own = page.viewportSize() ?? WIDE;
  for (const size of process.env.TOM_UPDATE ? [WIDE, NARROW] : [own]) {
    await page.setViewportSize(size);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      const variant = `${name}${size.width === NARROW.width ? "-phone" : ""}${colorScheme === "dark" ? "-dark" : ""}`;
      if (process.env.TOM_UPDATE) await page.screenshot({ path: `${process.env.TOM_SCREENSHOTS}/${variant}.png` });
      assert.deepEqual(await seriousViolations(page), [], variant);
    }
  }
  await page.setViewportSize(own);
}

/** A tab in a browser that may have been here before. */
export async function open(context: BrowserContext, link: string): Promise<Page> {
  const page = await context.newPage();
  page.setDefaultTimeout(60_000);
  page.on("console", (line) => line.type() === "error" && faults.push(line.text()));
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("request", (request) => request.url().startsWith(new URL(link).origin) || faults.push(request.url()));
  await page.goto(link);
  return page;
}

export const linked = (page: Page) =>
  page
    .locator("#me")
    .getByText(/\d links?/)
    .waitFor();

interface Visit {
  device?: BrowserContextOptions;
  onWelcome?(page: Page): Promise<void>;
}

/** Somebody new follows an invite. */
export async function visit(
  within: Browser | BrowserContext,
  link: string,
  name: string,
  { device = DESKTOP, onWelcome }: Visit = {},
): Promise<Page> {
  const page = await open("newContext" in within ? await within.newContext(device) : within, link);
  await page.getByLabel("Your name").fill(name);
  await onWelcome?.(page);
  await page.getByLabel("Your name").press("Enter");
  await linked(page);
  await page.locator("#composer").waitFor();
  return page;
}

export async function addressOf(page: Page): Promise<string> {
  if (await page.locator("#back").isVisible()) await click(page, "Back");
  await click(page, "Settings");
  const address = await page.getByLabel("Your address").inputValue();
  await click(page, "Close");
  return address;
}

/** Somebody without a browser. */
export async function bot(t: TestContext, invite: string, name: string): Promise<Tom> {
  const tom = await connect(invite, { name, listen: "127.0.0.1:0" });
  t.after(() => tom.close());
  return tom;
}
