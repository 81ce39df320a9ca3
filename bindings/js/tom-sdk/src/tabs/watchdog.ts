/** Notices that the tab that holds the node does not answer, as when the browser has frozen it. */

import type { ToLeader } from "./leader.js";

const LOOK_EVERY_MS = 500;
/** Silence is counted in looks and not in time, so that a tab that has been frozen itself blames nobody. */
const LOOKS_UNTIL_STALL = 4;

export interface Watched {
  /** Whether anything here waits for the leader. */
  isWaiting(): boolean;
  post(message: ToLeader): void;
  /** The leader answers again after a silence, however short. */
  onReturn(): void;
  onStall: ((isStalled: boolean) => void) | undefined;
}

function warn(isStalled: boolean): void {
  if (isStalled) console.warn("another tab holds the ToM node and does not answer; show that tab, or close it");
}

export class Watchdog {
  readonly #timer = setInterval(() => this.#look(), LOOK_EVERY_MS);
  /** How long the first ping has been without an answer, if it has none. */
  #silentLooks: number | undefined;
  #isStalled = false;

  constructor(private readonly watched: Watched) {}

  /** The leader has said something, or this tab has become the leader. */
  noteLife(): void {
    if (this.#silentLooks) this.watched.onReturn();
    this.#silentLooks = undefined;
    this.#report(false);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    if (this.#silentLooks === undefined) {
      if (!this.watched.isWaiting()) return;
      this.#silentLooks = 0;
      this.watched.post({ ping: true });
      return;
    }
    this.#silentLooks++;
    this.watched.post({ ping: true });
    if (this.#silentLooks === LOOKS_UNTIL_STALL) this.#report(true);
  }

  #report(isStalled: boolean): void {
    if (isStalled === this.#isStalled) return;
    this.#isStalled = isStalled;
    const onStall = this.watched.onStall ?? warn;
    // Later, so that the application's exception cannot stop a takeover.
    queueMicrotask(() => onStall(isStalled));
  }
}
