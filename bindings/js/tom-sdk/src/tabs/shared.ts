/** One node for all tabs of an origin. When its tab closes, the one that has waited longest takes over. */

import { type api, ClosedError, CodedError, RequestError } from "tom-protocol";
import { type Backend, expectIdentity, type Notice, type Options } from "../backend.js";
import { type Asked, type FromLeader, lead, type ToLeader } from "./leader.js";
import { Watchdog } from "./watchdog.js";

/** Each message of a leader has one of these keys. Other tabs use the same channel. */
const FROM_LEADER = ["leader", "notice", "pong", "to"];
const TOO_OLD = "another tab runs the node, and is older than release 0.7; close that tab";

interface Caller {
  asked: Asked;
  resolve(answer: never): void;
  reject(error: unknown): void;
}

class Shared implements Backend {
  address = "";
  secret: Uint8Array = new Uint8Array();
  /** Tabs share a node by its store. */
  readonly hasStore = true;
  readonly #tab = `tom tab ${crypto.randomUUID()}`;
  readonly #callers = new Map<number, Caller>();
  readonly #ending = new AbortController();
  readonly #channel: BroadcastChannel;
  readonly #watchdog: Watchdog;
  /** The node, from the moment at which this tab has the lock. */
  #own: Promise<Backend> | undefined;
  #term = "";
  #requests = 0;

  constructor(
    private readonly options: Options,
    private readonly notify: (notice: Notice) => void,
  ) {
    this.#channel = new BroadcastChannel(`tom node ${options.data}`);
    this.#watchdog = new Watchdog({
      isWaiting: () => this.#term === "" || this.#callers.size > 0,
      post: (message) => this.#post(message),
      onReturn: () => this.#repeat(),
      onStall: options.onStall,
    });
  }

  /** Resolves once some tab runs the node. */
  async start(): Promise<void> {
    const { signal } = this.#ending;
    const ended = new Promise((resolve) => signal.addEventListener("abort", resolve));
    await new Promise((held) => navigator.locks.request(this.#tab, () => Promise.all([held(undefined), ended])));
    await new Promise<void>((ready, failed) => {
      this.#channel.onmessage = ({ data }) => this.#hear(data, ready);
      this.#post({ hello: true });
      const running = navigator.locks.request(this.#channel.name, { signal }, async () => {
        this.#leaderHasGone();
        this.#watchdog.noteLife();
        this.#watchdog.stop();
        this.#own = lead(this.options, this.#channel, this.notify);
        ({ address: this.address, secret: this.secret } = await this.#own);
        if (this.#term) this.notify({ restarted: true });
        ready();
        await ended;
      });
      running.catch(failed);
    });
    if (!this.#own) await this.#checkRelease();
  }

  /** A leader names no version, but its status has `declines` from release 0.7 on. */
  async #checkRelease(): Promise<void> {
    // The leader may close just now, which must not fail the start.
    const status = await this.request({ do: "status" }).catch(() => undefined);
    if (status && !("declines" in status)) throw new CodedError(TOO_OLD, { code: "unsupported" });
  }

  #post(message: ToLeader): void {
    if (!this.#ending.signal.aborted) this.#channel.postMessage(message);
  }

  /** A tab that is paused may lose what is posted to it. */
  #repeat(): void {
    if (this.#term === "") this.#post({ hello: true });
    for (const { asked } of this.#callers.values()) this.#post({ again: asked });
  }

  #leaderHasGone(): void {
    for (const caller of this.#callers.values()) caller.reject(new ClosedError("the tab that ran the node has closed"));
  }

  #hear(message: FromLeader | ToLeader, ready: () => void): void {
    if (FROM_LEADER.some((key) => key in message)) this.#watchdog.noteLife();
    if ("notice" in message) this.notify(message.notice);
    else if ("leader" in message && message.leader !== this.#term) {
      this.#leaderHasGone();
      const hasRestarted = this.#term !== "";
      ({ leader: this.#term, address: this.address, secret: this.secret } = message);
      if (hasRestarted) this.notify({ restarted: true });
      for (const unconfirmed of message.unconfirmed) this.notify({ message: unconfirmed });
      ready();
    } else if ("to" in message && message.to === this.#tab) {
      const caller = this.#callers.get(message.number);
      if (message.error === undefined) caller?.resolve(message.answer as never);
      else caller?.reject(new RequestError(message.error, !!message.input, message.code));
    }
  }

  async request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<api.Answers[R["do"]]> {
    if (this.#own) return (await this.#own).request(request, signal);
    this.#ending.signal.throwIfAborted();
    signal?.throwIfAborted();
    const name = { term: this.#term, tab: this.#tab, number: ++this.#requests };
    const abort = () => {
      this.#callers.get(name.number)?.reject(signal?.reason);
      this.#post(name);
    };
    signal?.addEventListener("abort", abort);
    const asked = { ...name, request };
    this.#post(asked);
    return new Promise<never>((resolve, reject) => this.#callers.set(name.number, { asked, resolve, reject })).finally(
      () => {
        this.#callers.delete(name.number);
        signal?.removeEventListener("abort", abort);
      },
    );
  }

  confirm({ from, id }: { from: string; id: string }): void {
    if (this.#own) void this.#own.then((node) => node.confirm({ from, id }));
    else this.#post({ confirm: { from, id } });
  }

  async close(): Promise<void> {
    this.#watchdog.stop();
    const node = await this.#own?.catch(() => undefined);
    await node?.close();
    this.#ending.abort(new ClosedError("the node has been closed"));
    this.#channel.close();
    for (const caller of this.#callers.values()) caller.reject(this.#ending.signal.reason);
  }
}

export async function shareNode(options: Options, notify: (notice: Notice) => void): Promise<Backend> {
  const shared = new Shared(options, notify);
  try {
    await shared.start();
    // The tab that runs the node has not seen these options.
    expectIdentity(options.secret, shared.secret);
  } catch (error) {
    await shared.close();
    throw error;
  }
  return shared;
}
