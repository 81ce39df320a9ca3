/** Follows each message of `send` to its end. */

import { type api, CodedError } from "tom-protocol";
import { type Accepted, type Notice, referenceOf } from "./backend.js";
import { type Link, pauseUntil } from "./link.js";

/**
 * A message has no proof of delivery yet. Unless the message has expired or its outcome is `unknown`, the node keeps
 * trying, so sending it again creates a second message.
 */
export class UnprovenError extends CodedError {
  override name = "UnprovenError";

  /**
   * @param state The last state that the node has reported.
   * @param unknown The node has stopped or has forgotten the message, and may have had a proof before.
   */
  constructor(
    readonly id: string,
    readonly state: api.State,
    reason?: string,
    readonly unknown = false,
  ) {
    const summary = unknown ? "the outcome is unknown" : `no proof of delivery; the message's state is ${state}`;
    super(reason ? `${summary}: ${reason}` : summary, { code: state === "expired" ? "expired" : "unproven" });
  }
}

/** How many states are kept of messages that nobody follows yet. A state may overtake the message's id. */
const MAX_EARLY = 2_048;
/** How long a message's own answer may take once its time is up. A busy program has not read it yet. */
const ANSWER_MS = 5_000;

interface Send {
  readonly id: string;
  state: api.State;
  /** Why it waits. */
  reason?: string;
  /** The node will answer with its end, so no lost event matters. */
  awaitsAnswer: boolean;
  isForgotten?: boolean;
  wake(): void;
}

const isProven = (state: api.State) => state === "delivered" || state === "read";
const isSettled = (state: api.State) => isProven(state) || state === "expired";

function advance(send: Send, state: api.State): void {
  // A proof may follow the expiry, and nothing takes it back.
  if (isProven(state) || !isSettled(send.state)) send.state = state;
  if (isSettled(state)) send.wake();
}

export class Sends {
  readonly #followed = new Map<string, Send>();
  readonly #early = new Map<string, api.State>();
  /** Those that the next look at the outbox is for. */
  readonly #doubtful = new Set<Send>();
  #lastLook = Promise.resolve();
  #isNodeAway = false;
  #hasEnded = false;
  /** How often events may have been lost. */
  #gaps = 0;

  constructor(private readonly link: Link) {}

  hear(notice: Notice): void {
    if ("lost" in notice) {
      this.#isNodeAway = true;
      if (notice.lost === "for good") this.end();
    } else if ("restarted" in notice) {
      this.#isNodeAway = false;
      this.#catchUp();
    } else if ("event" in notice) {
      if (notice.event.event === "missed") this.#catchUp();
      else if (notice.event.event === "message") this.#note(referenceOf(notice.event.id), notice.event.state);
    }
  }

  /** Ends every wait. */
  end(): void {
    this.#hasEnded = true;
    for (const send of this.#followed.values()) send.wake();
  }

  /** Resolves to the message's id once it is proven. `until` is a time of `performance.now()`. */
  async follow(submit: () => Promise<Accepted>, until: number, signal: AbortSignal | undefined): Promise<string> {
    const gaps = this.#gaps;
    const { id, answer } = await submit();
    const reference = referenceOf(id);
    const send: Send = { id, state: this.#early.get(reference) ?? "pending", awaitsAnswer: !!answer, wake() {} };
    this.#followed.set(reference, send);
    if (!answer && gaps !== this.#gaps) void this.#lookUp(send);
    void answer?.then((state) => {
      send.awaitsAnswer = false;
      if (state) advance(send, state);
      if (performance.now() >= until) send.wake();
    });
    await this.#wait(send, until, signal);
    if (send.awaitsAnswer) await this.#wait(send, performance.now() + ANSWER_MS, signal);
    if (this.#isOpen(send, signal) && !this.#isNodeAway) await this.#askOnceMore(send);
    this.#followed.delete(reference);

    if (isProven(send.state)) return id;
    signal?.throwIfAborted();
    if (isSettled(send.state)) throw new UnprovenError(id, send.state);
    if (send.isForgotten) throw new UnprovenError(id, send.state, "the node no longer knows the message", true);
    if (this.#isNodeAway) throw new UnprovenError(id, send.state, "the node has stopped", true);
    throw new UnprovenError(id, send.state, send.state === "pending" ? send.reason : undefined);
  }

  #isOpen(send: Send, signal: AbortSignal | undefined): boolean {
    return !(isSettled(send.state) || send.isForgotten || signal?.aborted || this.#hasEnded);
  }

  async #wait(send: Send, until: number, signal: AbortSignal | undefined): Promise<void> {
    if (!this.#isOpen(send, signal)) return;
    const { woken, wake } = pauseUntil(until, signal);
    send.wake = wake;
    await woken;
  }

  #note(reference: string, state: api.State): void {
    const send = this.#followed.get(reference);
    if (send) advance(send, state);
    else this.#early.set(reference, state);
    if (this.#early.size > MAX_EARLY) this.#early.delete(this.#early.keys().next().value ?? reference);
  }

  #catchUp(): void {
    this.#gaps++;
    for (const send of this.#followed.values()) if (!send.awaitsAnswer) void this.#lookUp(send);
  }

  /** Events can be lost without a notice, as by a tab that was paused. */
  async #askOnceMore(send: Send): Promise<void> {
    const isKnown = send.awaitsAnswer || (await this.#askForPath(send).catch(() => true));
    const needsOutbox = !isKnown || send.state === "pending";
    if (needsOutbox && !this.#isNodeAway) await this.#lookUp(send);
  }

  /** Returns false for a message that the node has forgotten, or that waits in the store of a node of 0.7. */
  async #askForPath(send: Send): Promise<boolean> {
    const path = await this.link.request({ do: "path", id: send.id });
    if (path) advance(send, path.state);
    return !!path;
  }

  /** Sends share a look at the outbox, but never one that has begun. If it fails, the next restart brings another. */
  #lookUp(send: Send): Promise<void> {
    if (this.#doubtful.size === 0) this.#lastLook = this.#lastLook.then(() => this.#look()).catch(() => {});
    this.#doubtful.add(send);
    return this.#lastLook;
  }

  async #look(): Promise<void> {
    const sends = [...this.#doubtful];
    this.#doubtful.clear();
    if (this.#isNodeAway) return;
    const outbox = new Map((await this.link.request({ do: "outbox" })).map((it) => [referenceOf(it.id), it]));
    const update = async (send: Send) => {
      const listed = outbox.get(referenceOf(send.id));
      if (listed) {
        send.reason = listed.reason;
        advance(send, listed.state);
      } else if (!isSettled(send.state) && !(await this.#askForPath(send))) {
        send.isForgotten = true;
        send.wake();
      }
    };
    await Promise.all(sends.map(update));
  }
}
