/** Checks of the arguments that the node never sees. It checks the fields of requests itself. */

import { RequestError } from "tom-protocol";

const DEFAULT_TIMEOUT_MS = 10_000;
/** The most that the node can be asked to wait. */
const MAX_TIMEOUT_MS = 2 ** 32 - 1;

export const wrongArgument = (name: string, expected: string) =>
  new RequestError(`\`${name}\` must be ${expected}`, true);

export function expectFunction(name: string, value: unknown): void {
  if (typeof value !== "function") throw wrongArgument(name, "a function");
}

/** `callbacks` names the options that are functions, if they are given. */
export function expectOptions(options: unknown, ...callbacks: string[]): void {
  if (typeof options !== "object" || options === null) throw wrongArgument("options", "an object");
  for (const [name, value] of Object.entries(options)) {
    if (callbacks.includes(name) && value) expectFunction(name, value);
    // Earlier releases ignore an unknown option, so it cannot be an error.
    if (/^(timeout|deadline)(Ms)?$/.test(name)) console.warn(`the option \`${name}\` is ignored; use \`timeout_ms\``);
  }
}

/** The option `timeout_ms` as the node takes it. */
export function timeLimit(timeout_ms: number | null | undefined): number {
  const limit = Math.ceil(Number(timeout_ms ?? DEFAULT_TIMEOUT_MS));
  if (Number.isNaN(limit)) throw wrongArgument("timeout_ms", "a number of milliseconds");
  return Math.min(Math.max(limit, 0), MAX_TIMEOUT_MS);
}
