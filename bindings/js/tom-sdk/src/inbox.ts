/** Hands messages to the application one at a time for each port, and confirms them. Spec DRV-50. */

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
  /** The jobs that the handler has yet to finish, in order. */
  due: Set<Job>;
  /** By sender, the failed job that waits for its retry. That sender's later jobs wait behind it. */
  failed: Map<string, Job>;
  isBusy?: boolean;
}

function nextJob({ due, failed }: Port): Job | undefined {
  for (const job of due) if (!failed.has(job.message.from)) return job;
  return undefined;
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
    for (const { due } of this.#ports.values()) for (const job of due) if (!job.isRunning) due.delete(job);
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

  /** A job that is due still runs, since every tab gets every message. One that has failed is not tried again. */
  remove(message: Name): void {
    const job = this.#jobs.get(keyOf(message));
    this.#jobs.delete(keyOf(message));
    const port = job && this.#ports.get(job.message.port);
    if (!job || port?.failed.get(message.from) !== job) return;
    port.due.delete(job);
    this.#endPause(port, job);
  }

  /** Returns what ends it. */
  read(name: string | null, handler: Handler): () => void {
    const port: Port = this.#ports.get(name) ?? { due: new Set(), failed: new Map() };
    if (port.handler) throw new Error("this port has a handler already");
    // The same function may be given again, and an earlier remover must not remove that.
    const own: Handler = (message) => handler(message);
    port.handler = own;
    this.#ports.set(name, port);
    for (const job of port.failed.values()) this.#endPause(port, job);
    for (const job of this.#jobs.values()) if (job.message.port === name) this.#queue(job);
    return () => {
      if (port.handler !== own) return;
      port.handler = undefined;
      port.due.clear();
    };
  }

  #queue(job: Job): void {
    const port = this.#ports.get(job.message.port);
    if (!port?.handler || job.isHandled) return;
    port.due.add(job);
    this.#wake(port);
  }

  #wake(port: Port): void {
    if (port.isBusy) return;
    port.isBusy = true;
    this.link.finishBeforeClose(Promise.resolve().then(() => this.#work(port)));
  }

  async #work(port: Port): Promise<void> {
    for (let job = nextJob(port); job && port.handler && !this.#isClosed; job = nextJob(port)) {
      job.isRunning = true;
      try {
        await port.handler(job.message);
        job.isHandled = true;
        port.due.delete(job);
        this.confirm(job.message);
      } catch (error) {
        console.error("a message stays unconfirmed and comes again, because its handler has failed:", error);
        if (this.#isClosed || !this.#jobs.has(keyOf(job.message))) port.due.delete(job);
        else this.#pause(port, job);
      } finally {
        job.isRunning = false;
      }
    }
    port.isBusy = false;
  }

  /** Other senders go on, so that one bad message cannot stop a port for everybody. */
  #pause(port: Port, job: Job): void {
    port.failed.set(job.message.from, job);
    job.retry = setTimeout(() => this.#endPause(port, job), job.pauseMs);
    job.pauseMs = Math.min(2 * job.pauseMs, LONGEST_PAUSE_MS);
  }

  #endPause(port: Port, job: Job): void {
    clearTimeout(job.retry);
    port.failed.delete(job.message.from);
    this.#wake(port);
  }
}
