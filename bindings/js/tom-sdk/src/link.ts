/** What the parts of the SDK share: the node's requests and notices. */

import { type Answer, type api, ClosedError, CodedError } from "tom-protocol";
import { readOptions, timeLimit } from "./arguments.js";
import type { Notice } from "./backend.js";

const LONGEST_LOOK_MS = 1_000;
const LOOK_EVERY_MS = 100;

/** The options of whatever waits for others. */
export interface Waiting {
  /** How long to wait. Default: 10,000. */
  timeout_ms?: number;
  /** Ends the wait, which then throws the signal's reason. It undoes nothing that has begun. */
  signal?: AbortSignal;
}

export interface Link {
  request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>>;
  /** Returns what ends it. */
  listen(listener: (notice: Notice) => void): () => void;
  /** Makes `close` wait for this work, which must not fail. */
  finishBeforeClose(work: Promise<void>): void;
  /** Aborted once `close` has waited. */
  readonly closed: AbortSignal;
  /** How often the node has restarted, or moved to another tab. */
  restarts(): number;
  hasStore(): boolean;
}

/** A link for one stream. The next node numbers its streams anew, so the same number would reach somebody else. */
export function untilRestart(link: Link): Link {
  const restarts = link.restarts();
  return {
    ...link,
    async request(request, signal) {
      if (link.restarts() !== restarts)
        throw new ClosedError("the node has restarted, or the tab that ran it has closed");
      return link.request(request, signal);
    },
  };
}

/** Ends only the wait. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort);
    void work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}

export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Waits until a time of `performance.now()`, until `wake` is called, or until `signal` is aborted. */
export function pauseUntil(until: number, signal?: AbortSignal): { woken: Promise<void>; wake: () => void } {
  let wake!: () => void;
  const woken = new Promise<void>((resolve) => {
    wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    // A longer timer would fire at once.
    const timer = setTimeout(wake, signal?.aborted ? 0 : Math.min(until - performance.now(), 2 ** 31 - 1));
    signal?.addEventListener("abort", wake);
  });
  return { woken, wake };
}

/** Looks until something holds that no event reports. If the time is up, it throws with this code. */
export async function waitUntil(
  holds: (signal?: AbortSignal) => Promise<unknown>,
  options: Waiting,
  code: api.Code,
  why: string,
): Promise<void> {
  const { timeout_ms, signal } = readOptions(options, "timeout_ms", "signal");
  const until = performance.now() + timeLimit(timeout_ms);
  for (; ; await pause(LOOK_EVERY_MS)) {
    // A look waits for a node that restarts.
    const { woken, wake } = pauseUntil(Math.max(until, performance.now() + LONGEST_LOOK_MS), undefined);
    if (await Promise.race([holds(signal), woken]).finally(wake)) return;
    if (performance.now() >= until) throw new CodedError(why, { code });
  }
}

/** Repeats a request that changes nothing for as long as the node restarts or moves to another tab. */
export async function patiently<R extends api.Request>(
  link: Link,
  request: R,
  signal?: AbortSignal,
): Promise<Answer<R>> {
  for (let tries = 1; ; tries++) {
    try {
      return await link.request(request, signal);
    } catch (error) {
      if (!(error instanceof ClosedError) || link.closed.aborted || tries === 5) throw error;
    }
  }
}

/** Rethrows unless the error only says that the node or the wait has ended. */
export function unlessEnded(error: unknown, ...signals: (AbortSignal | undefined)[]): void {
  if (!signals.some((signal) => signal?.aborted)) throw error;
}

/** After the error of a wait: rethrows it, unless the wait was ended or the node is back. */
export async function afterRestart(error: unknown, link: Link, signal: AbortSignal | undefined): Promise<void> {
  if (!(error instanceof ClosedError) || link.closed.aborted) return unlessEnded(error, signal, link.closed);
  // The notice `restarted` has come once the next node answers, and its listeners have asked it first.
  await patiently(link, { do: "ports" }, signal).catch((error) => unlessEnded(error, signal, link.closed));
}
