/** Hands messages to the application one at a time for each port, and confirms them. */

import type { Message } from "tom-protocol";
import { keyOf, type Name } from "./backend.js";

export type Handler = (message: Message) => unknown;

export class Inbox {
  /** Those that are not confirmed. The node's own inbox bounds them. */
  readonly #unconfirmed = new Map<string, Message>();
  readonly #readers = new Map<string | null, (message: Message) => void>();

  constructor(private readonly confirm: (message: Name) => void) {}

  add(message: Message): void {
    if (this.#unconfirmed.has(keyOf(message))) return;
    this.#unconfirmed.set(keyOf(message), message);
    this.#readers.get(message.port)?.(message);
  }

  remove(message: Name): void {
    this.#unconfirmed.delete(keyOf(message));
  }

  /** Returns what ends it. */
  read(port: string | null, handler: Handler): () => void {
    if (this.#readers.has(port)) throw new Error("this port has a handler already");
    let last: Promise<unknown> = Promise.resolve();
    const reader = (message: Message) => {
      last = last
        .then(async () => {
          if (this.#readers.get(port) !== reader) return;
          await handler(message);
          this.confirm(message);
        })
        .catch((error) => console.error("a message stays unconfirmed, because its handler has failed:", error));
    };
    this.#readers.set(port, reader);
    for (const message of this.#unconfirmed.values()) if (message.port === port) reader(message);
    return () => void (this.#readers.get(port) === reader && this.#readers.delete(port));
  }
}
