/** For Node.js only. It is an entry of its own, so that no page downloads it. */

import { wrongArgument } from "../arguments.js";
import { Tom } from "../tom.js";
import { useRunningNode } from "./backend.js";

/**
 * Uses a `tom node` that runs on this machine, with its identity, store and links. `path` is its data folder, or its
 * `api.json` for TCP. Throws with the code `node_stopped` if it does not run.
 */
export async function attach(path: string): Promise<Tom> {
  if (typeof path !== "string") throw wrongArgument("path", "a node's data folder, or its api.json");
  return Tom.start({}, (_, notify) => useRunningNode(path, notify));
}
