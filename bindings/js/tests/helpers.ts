/** Native nodes and folders. The tests run in a sandbox of the NAT lab, on its public node. */

import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";

export const PUBLIC = "198.51.100.2";
export const FULL = !!process.env.TOM_FULL;
/** Tests of many things at once have ten times as many in a full run. */
export const SCALE = FULL ? 10 : 1;
export const TOM = process.env.TOM ?? "target/debug/tom";
export const run = promisify(execFile);

const folders = mkdtempSync(join(tmpdir(), "tom-js-"));
process.on("exit", () => rmSync(folders, { recursive: true, force: true, maxRetries: 5 }));
export const folder = () => mkdtempSync(join(folders, "t"));

/** Waits until `look` gives something. */
export async function until<T>(look: () => T | Promise<T>, seconds = 60): Promise<NonNullable<Exclude<T, false>>> {
  for (const end = Date.now() + 1_000 * seconds; Date.now() < end; await pause(50)) {
    const found = await look();
    if (found) return found as NonNullable<Exclude<T, false>>;
  }
  assert.fail(`not within ${seconds} s: ${look}`);
}

/** Prints a time. It is judged only if TOM_TIMED is set, which is for an optimised build on an idle machine. */
export function assertWithin(t: TestContext, what: string, ms: number, goal: number): void {
  t.diagnostic(`${what}: ${Math.round(ms)} ms (goal: ${goal})`);
  if (process.env.TOM_TIMED) assert.ok(ms <= goal, `${what} took ${ms} ms`);
}

/** Starts a program that ends with the test, and all that it starts with it. */
export function start(
  t: TestContext,
  program: string,
  words: string[],
  env = process.env,
): { child: ChildProcess; lines: string[] } {
  const child = spawn(program, words, { stdio: ["pipe", "pipe", "ignore"], detached: true, env });
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on("line", (line) => lines.push(line));
  t.after(() => child.exitCode ?? child.signalCode ?? process.kill(-(child.pid as number), "SIGKILL"));
  return { child, lines };
}

/** `tom node` with default settings, except that it asks no router or local network. */
export function native(t: TestContext, host = "127.0.0.1", ...flags: string[]) {
  return nativeIn(t, folder(), ["--listen", `${host}:0`, "--name", "Home", ...flags]);
}

export async function nativeIn(t: TestContext, data: string, flags: string[]) {
  const common = ["--json", "--data", data];
  const node = start(t, TOM, [...common, "node", "--no-lan", "--no-port-mapping", ...flags]);
  const { ready } = JSON.parse(await until(() => node.lines.find((line) => line.includes('"ready"'))));
  const ears = start(t, TOM, [...common, "listen"]);
  /** Gives the command's last line. */
  const tom = async (...words: string[]) =>
    JSON.parse((await run(TOM, [...common, ...words])).stdout.trim().split("\n").at(-1) ?? "");
  const heard = (): { from: string; text: string }[] => ears.lines.map((line) => JSON.parse(line));
  return {
    address: ready.address as string,
    port: Number(ready.listen.split(":").at(-1)),
    invite: (await tom("invite")).invite as string,
    tom,
    heard,
    hears: (text: string) => until(() => heard().find((message) => message.text === text)),
    sends: (to: string, text: string) => tom("send", "--wait", "60", to, text),
    stop: () => Promise.all([once(node.child, "exit"), node.child.kill("SIGKILL")]),
  };
}
