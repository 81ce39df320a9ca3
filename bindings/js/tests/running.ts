/** Nodes for the tests of `attach`, and programs that use them. */

import { once } from "node:events";
import type { TestContext } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { connect, type Options, type Tom } from "tom-sdk";
import { type AttachOptions, attach } from "tom-sdk/local";
import { folder, start, TOM, until } from "./helpers.js";

export const timeout_ms = 300_000;

/** A `tom node` that nobody listens to yet. It keeps its folder and its port when it starts again. */
export async function running(t: TestContext, ...flags: string[]) {
  const data = folder();
  async function launch(listen: string) {
    const words = ["--json", "--data", data, "node", "--no-lan", "--no-port-mapping", "--listen", listen, ...flags];
    const { child, lines } = start(t, TOM, words);
    const { ready } = JSON.parse(await until(() => lines.find((line) => line.includes('"ready"'))));
    return { child, listen: ready.listen as string };
  }
  const node = {
    data,
    ...(await launch("127.0.0.1:0")),
    async stop(signal: NodeJS.Signals = "SIGKILL") {
      await Promise.all([once(node.child, "exit"), node.child.kill(signal)]);
    },
    async start() {
      Object.assign(node, await launch(node.listen));
    },
  };
  return node;
}

export async function attached(t: TestContext, path: string, options: AttachOptions = {}): Promise<Tom> {
  const tom = await attach(path, { onStop() {}, reconnect_ms: timeout_ms, ...options });
  t.after(() => tom.close({ timeout_ms: 0 }));
  return tom;
}

export async function own(t: TestContext, invites: string[] = [], options: Options = {}): Promise<Tom> {
  const tom = await connect(invites, { listen: "127.0.0.1:0", ...options });
  t.after(() => tom.close({ timeout_ms: 0 }));
  return tom;
}

/** The texts of the numbers from 0. */
export const numbers = (count: number) => Array.from({ length: count }, (_, at) => String(at));

/** Keeps the program from reading anything, as a long computation would. */
export const beBusy = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/** The next items of a loop, which then ends. */
export async function take<T>(items: AsyncIterable<T>, count: number): Promise<T[]> {
  const taken: T[] = [];
  for await (const item of items) if (taken.push(item) === count) break;
  return taken;
}

export const textsOf = (items: { text: string }[]) => items.map(({ text }) => text);

/** Waits until the outbox has at least so many messages. Listing a long one often would keep the node from its work. */
export async function untilOutboxHas(tom: Tom, count: number): Promise<void> {
  const hasAll = async () => (await tom.request({ do: "outbox" })).length >= count;
  await until(async () => (await hasAll()) || pause(count / 10, false), timeout_ms / 1_000);
}
