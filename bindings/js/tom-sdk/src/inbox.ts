/** Hands messages to the application one at a time for each port, and confirms them. */

import type { Message } from "tom-protocol";
import { keyOf, type Name } from "./backend.js";
import type { Link } from "./link.js";

export type Handler = (message: Message) => unknown;

const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 30_000;

interface Job {
  message: Message;
  pauseMs: number;
  retry?: ReturnType<typeof setTimeout>;
  isRunning?: boolean;
  isHandled?: boolean;
}

/** It outlives its handlers, so that a new one waits for the job of the one before. */
interface Port {
  handler?: Handler;
  /** The jobs whose turn has come, in order. */
  due: Set<Job>;
  isBusy?: boolean;
}

export class Inbox {
  /** Those that are not confirmed. The node's own inbox bounds them. */
  readonly #jobs = new Map<string, Job>();
  readonly #ports = new Map<string | null, Port>();
  #isClosed = false;

  constructor(
    private readonly link: Link,
    private readonly confirm: (message: Name) => void,
  ) {}

  /** No job starts after this. */
  close(): void {
    this.#isClosed = true;
    for (const job of this.#jobs.values()) clearTimeout(job.retry);
  }

  /** Drops the jobs that are not running. The node's next run hands them out again, perhaps to another program. */
  withdraw(): void {
    for (const port of this.#ports.values()) port.due.clear();
    for (const job of this.#jobs.values()) if (!job.isRunning) this.remove(job.message);
  }

  add(message: Message): void {
    const known = this.#jobs.get(keyOf(message));
    // The tab that ran the node may have closed before it got the confirmation.
    if (known?.isHandled) this.confirm(message);
    if (known) return;
    const job = { message, pauseMs: FIRST_PAUSE_MS };
    this.#jobs.set(keyOf(message), job);
    this.#queue(job);
  }

  /** A job that is due still runs, since every tab gets every message. */
  remove(message: Name): void {
    clearTimeout(this.#jobs.get(keyOf(message))?.retry);
    this.#jobs.delete(keyOf(message));
  }

  /** Returns what ends it. */
  read(name: string | null, handler: Handler): () => void {
    const port = this.#ports.get(name) ?? { due: new Set() };
    if (port.handler) throw new Error("this port has a handler already");
    // The same function may be given again, and an earlier remover must not remove that.
    const own: Handler = (message) => handler(message);
    port.handler = own;
    this.#ports.set(name, port);
    for (const job of this.#jobs.values()) if (job.message.port === name) this.#queue(job);
    return () => {
      if (port.handler !== own) return;
      port.handler = undefined;
      port.due.clear();
    };
  }

  #queue(job: Job): void {
    clearTimeout(job.retry);
    const port = this.#ports.get(job.message.port);
    if (!port?.handler) return;
    port.due.add(job);
    if (port.isBusy) return;
    port.isBusy = true;
    this.link.finishBeforeClose(Promise.resolve().then(() => this.#work(port)));
  }

  async #work(port: Port): Promise<void> {
    for (const job of port.due) {
      if (!port.handler || this.#isClosed) break;
      port.due.delete(job);
      clearTimeout(job.retry);
      if (job.isHandled) continue;
      job.isRunning = true;
      try {
        await port.handler(job.message);
        job.isHandled = true;
        this.confirm(job.message);
      } catch (error) {
        console.error("a message stays unconfirmed and comes again, because its handler has failed:", error);
        if (this.#isClosed || !this.#jobs.has(keyOf(job.message))) continue;
        job.retry = setTimeout(() => this.#queue(job), job.pauseMs);
        job.pauseMs = Math.min(2 * job.pauseMs, LONGEST_PAUSE_MS);
      } finally {
        job.isRunning = false;
      }
    }
    port.isBusy = false;
  }
}
