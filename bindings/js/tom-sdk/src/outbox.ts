/** Messages that wait for room in the node's outbox. */

import { type api, RequestError } from "tom-protocol";
import { type Link, pause, pauseUntil } from "./link.js";

const ROOM_PAUSE_MS = 50;

type Submit = Extract<api.Request, { do: "submit" }>;

/** Each port of each recipient has a share of the outbox, and so a queue. Only its first message asks the node. */
export class Outbox {
  readonly #link: Link;
  /** For each queue, what starts the turn of each message in it. */
  readonly #queues = new Map<string, Set<() => void>>();

  constructor(link: Link) {
    this.#link = link;
  }

  /** Gives the message's id, or throws the node's last refusal. */
  async submit(request: Submit, timeout_ms: number): Promise<string> {
    const [key, until] = [`${request.to} ${request.port ?? ""}`, performance.now() + timeout_ms];
    let id = this.#queues.has(key) ? undefined : await this.#attempt(request, until);
    if (id !== undefined) return id;

    const queue = this.#queues.get(key) ?? new Set();
    this.#queues.set(key, queue);
    const { woken, wake } = pauseUntil(until);
    if (queue.add(wake).size === 1) wake();
    await woken;
    try {
      for (; ; await pause(ROOM_PAUSE_MS)) {
        id = await this.#attempt(request, until);
        if (id !== undefined) return id;
      }
    } finally {
      queue.delete(wake);
      const [next] = queue;
      if (next) next();
      else this.#queues.delete(key);
    }
  }

  /** `undefined`: the node has refused, and there is time to ask again. */
  async #attempt(request: Submit, until: number): Promise<string | undefined> {
    try {
      return (await this.#link.request(request)).id;
    } catch (error) {
      if (!(error instanceof RequestError) || error.input || performance.now() >= until) throw error;
      return undefined;
    }
  }
}
