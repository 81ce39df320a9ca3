/** For Node.js only. It is an entry of its own, so that no page downloads it. */

import { readOptions, wrongArgument } from "../arguments.js";
import { Tom } from "../tom.js";
import { useRunningNode } from "./backend.js";

const RECONNECT_MS = 30_000;

export interface AttachOptions {
  /**
   * How long to wait for a node that has stopped, which may be `Infinity`. Default: 30,000, but 0 with `onStop`, since
   * such a program may attach again by itself.
   */
  reconnect_ms?: number;
  /** Called if the node has stopped, and is not back in that time. Default: a log line, and the exit code 1. */
  onStop?(error: Error): void;
}

/** A program that only serves has nothing left to wait for, and its supervisor must not take that for success. */
function reportStop(error: Error): void {
  console.error(error.message);
  process.exitCode ||= 1;
}

/**
 * Uses a `tom node` that runs on this machine, with its identity, store and links. `path` is its data folder, or its
 * `api.json` for TCP. Throws with the code `node_stopped` if it does not run.
 *
 * After a restart of the node it connects again, with its handlers, services and subscriptions.
 */
export async function attach(path: string, options: AttachOptions = {}): Promise<Tom> {
  if (typeof path !== "string") throw wrongArgument("path", "a node's data folder, or its api.json");
  const { onStop, reconnect_ms } = readOptions(options, "onStop", "reconnect_ms");
  const limitMs = reconnect_ms ?? (onStop ? 0 : RECONNECT_MS);
  if (typeof limitMs !== "number" || !(limitMs >= 0)) throw wrongArgument("reconnect_ms", "a number of milliseconds");
  return Tom.start({}, (_, notify) => useRunningNode(path, notify, { limitMs, onStop: onStop ?? reportStop }));
}
