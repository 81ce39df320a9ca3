/** For Node.js only. It is an entry of its own, so that no page downloads it. */

import { readOptions, wrongArgument } from "../arguments.js";
import { Tom } from "../tom.js";
import { useRunningNode } from "./backend.js";

/** A program that only serves has nothing left to wait for, and its supervisor must not take that for success. */
function reportStop(error: Error): void {
  console.error(error.message);
  process.exitCode ||= 1;
}

/**
 * Uses a `tom node` that runs on this machine, with its identity, store and links. `path` is its data folder, or its
 * `api.json` for TCP. Throws with the code `node_stopped` if it does not run.
 *
 * `onStop` is called if the node stops later. By default that is logged, and the program's exit code becomes 1.
 */
export async function attach(path: string, options: { onStop?(error: Error): void } = {}): Promise<Tom> {
  if (typeof path !== "string") throw wrongArgument("path", "a node's data folder, or its api.json");
  const { onStop = reportStop } = readOptions(options, "onStop");
  return Tom.start({}, (_, notify) => useRunningNode(path, notify, onStop));
}
