/** Chromium, and an https server for it. */

import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer as createHttp, type RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import type { TestContext } from "node:test";
import { type Browser, type BrowserContext, chromium, type Page } from "playwright-core";
import type * as sdk from "tom-sdk";
import { folder, run } from "./helpers.js";

declare global {
  /** What page.ts provides. */
  var connect: typeof sdk.connect;
  var tom: sdk.Tom;
  var heard: string[];
}

export const TEST_PAGE = "bindings/js/tests/dist/page";
export const CHROMIUM = (await run("sh", ["-c", "command -v chromium"])).stdout.trim();
const TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".wasm": "application/wasm",
  ".svg": "image/svg+xml",
  ".png": "image/png",
  ".json": "application/json",
};

const pem = join(folder(), "tls.pem");
await run("openssl", [
  "req",
  "-x509",
  "-newkey",
  "rsa:2048",
  "-nodes",
  "-subj",
  "/CN=tom.test",
  "-keyout",
  pem,
  "-out",
  pem,
]);
export const TLS = { key: readFileSync(pem), cert: readFileSync(pem) };
const spki = new X509Certificate(TLS.cert).publicKey.export({ type: "spki", format: "der" });

/** It trusts that one key, so WebTransport's certificate is checked as it is for a user. */
export const FLAGS = [
  `--ignore-certificate-errors-spki-list=${createHash("sha256").update(spki).digest("base64")}`,
  "--host-resolver-rules=MAP node.test 198.51.100.2",
];

const servers = new Map<string, () => void>();

/** Ends the server that has this URL. */
export const stopServing = (url: string) => servers.get(url)?.();

/** Serves a folder, and gives its URL. */
export async function serve(t: TestContext, files: string, host = "127.0.0.1", scheme = "https"): Promise<string> {
  const answer: RequestListener = async ({ url = "" }, response) => {
    const path = join(files, new URL(url, "http://x").pathname.replace(/\/$/, "/index.html"));
    const body = await readFile(path).catch(() => null);
    const headers = { "content-type": TYPES[extname(path)] ?? "text/plain", "access-control-allow-origin": "*" };
    response.writeHead(body ? 200 : 404, headers).end(body);
  };
  const server = (scheme === "https" ? createServer(TLS, answer) : createHttp(answer)).listen(0, host);
  const stop = () => server.close().closeAllConnections();
  t.after(stop);
  await once(server, "listening");
  const url = `${scheme}://${host}:${(server.address() as AddressInfo).port}/`;
  servers.set(url, stop);
  return url;
}

/** Starts it here, or in one of the lab's homes. */
export async function launch(t: TestContext, home?: string): Promise<Browser> {
  const script = join(folder(), "chromium");
  writeFileSync(script, `#!/bin/sh\nexec ip netns exec ${home} ${CHROMIUM} "$@"\n`, { mode: 0o700 });
  const browser = await chromium.launch({ executablePath: home ? script : CHROMIUM, args: FLAGS });
  t.after(() => browser.close());
  return browser;
}

/** With its storage on disk. */
export async function launchProfile(t: TestContext, profile = folder(), ...flags: string[]): Promise<BrowserContext> {
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: CHROMIUM,
    args: [...FLAGS, ...flags],
    ignoreDefaultArgs: ["--disable-extensions"],
  });
  t.after(() => context.close());
  return context;
}

export interface Tab {
  page: Page;
  address: string;
  send(to: string, text: string): Promise<string>;
  heard(): Promise<string[]>;
  /** What its link with a peer runs over. */
  linkWith(peer: string): Promise<string | undefined>;
}

/** Opens the test page, and starts a node in it. A browser gives each tab its own storage, and a context one for all. */
export async function openTab(
  within: Browser | BrowserContext,
  url: string,
  invites: string[],
  options: sdk.Options = {},
): Promise<Tab> {
  const page = await within.newPage();
  page.on("pageerror", (error) => console.error(error));
  await page.goto(url);
  const address = await page.evaluate(
    async ([invites, options]) => {
      globalThis.tom = await connect(invites, options);
      tom.onMessage(({ text }) => heard.push(text));
      return tom.address;
    },
    [invites, options] as const,
  );
  return {
    page,
    address,
    send: (to, text) => page.evaluate(([to, text]) => tom.send(to, text, { timeout_ms: 60_000 }), [to, text] as const),
    heard: () => page.evaluate(() => heard),
    linkWith: (peer) =>
      page.evaluate(async (peer) => (await tom.status()).links.find((it) => it.peer === peer)?.transport, peer),
  };
}

/** Keeps a transaction open, so that all later ones wait as for a slow disk. Returns what ends that. */
export async function stall(page: Page, name: string): Promise<() => Promise<void>> {
  const stalled = await page.evaluateHandle(async (name) => {
    const opening = indexedDB.open(name);
    await new Promise((resolve) => opening.addEventListener("success", resolve));
    const stores = [...opening.result.objectStoreNames];
    const store = opening.result.transaction(stores, "readwrite").objectStore(stores[0] ?? "");
    const state = { isOver: false };
    const keepBusy = () => state.isOver || store.count("").addEventListener("success", keepBusy);
    keepBusy();
    return state;
  }, name);
  return () => stalled.evaluate((state) => void Object.assign(state, { isOver: true }));
}
