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

/** The unknown options that have had their warning. */
const warned = new Set<string>();

const unspelt = (name: string) => name.replaceAll("_", "").toLowerCase();

/**
 * The options under the names in `known`, whether they came as `require_hybrid` or as `requireHybrid`. Those that are
 * named like `onCall` must be functions.
 */
export function readOptions<T extends object>(options: T, ...known: (keyof T & string)[]): T {
  if (typeof options !== "object" || options === null) throw wrongArgument("options", "an object");
  const read = {} as Record<string, unknown>;
  // A class's methods are not among the entries.
  for (const name of known) if (name in options) read[name] = options[name];
  for (const [given, value] of Object.entries(options)) {
    const name = known.find((it) => unspelt(it) === unspelt(given));
    read[name ?? given] ??= value;
    if (name && /^on[A-Z]/.test(name) && value) expectFunction(name, value);
    if (name || warned.has(given)) continue;
    warned.add(given);
    console.warn(`the option \`${given}\` is unknown; there are: ${known.join(", ")}`);
  }
  return read as T;
}

/** The option `timeout_ms` as the node takes it. */
export function timeLimit(timeout_ms: number | null | undefined): number {
  const limit = Math.ceil(Number(timeout_ms ?? DEFAULT_TIMEOUT_MS));
  if (Number.isNaN(limit)) throw wrongArgument("timeout_ms", "a number of milliseconds");
  return Math.min(Math.max(limit, 0), MAX_TIMEOUT_MS);
}
