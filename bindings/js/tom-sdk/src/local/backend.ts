/** A {@link Backend} whose node is another program, reached over its local API. It outlasts the node's restarts. */

import { type Answer, type api, ClosedError, CodedError, RequestError } from "tom-protocol";
import { timeLimit } from "../arguments.js";
import type { Accepted, Backend, Name, Notice } from "../backend.js";
import { pause, pauseUntil, unlessAborted } from "../link.js";
import { Lanes, type Turn } from "./lanes.js";
import { Listeners } from "./listener.js";
import { Session } from "./session.js";

const ROOM_EVERY_MS = 50;
const RECONNECT_EVERY_MS = 100;
/** How long `close` waits for a node that does not answer. */
const STOP_MS = 2_000;

/** These name services, streams and places, which the node's next run lacks or numbers anew. */
const IS_OF_ONE_RUN = /^(accept|publications|reply|stream_.*)$/;
/** These end something that has ended with the node. */
const IS_AN_END = /^(unserve|unsubscribe)$/;

export interface Reconnection {
  /** How long to try after the node has stopped. */
  limitMs: number;
  /** Called when that is over. */
  onStop(error: Error): void;
}

/** Those that have lost their node at least once, and have not ended. */
const survivors = new Set<LocalNode>();

class LocalNode implements Backend {
  address = "";
  hasStore = false;
  readonly #lanes = new Lanes();
  readonly #listeners = new Listeners((message) => this.notify({ message }));
  /** The survivors that this one may be meant to replace. */
  readonly #forerunners = new Set(survivors);
  readonly #services = new Set<string>();
  /** Wakes those who wait for the node's return. */
  readonly #waiting = new Set<() => void>();
  /** Undefined while the node is away. */
  #session: Session | undefined;
  #attempt: Session | undefined;
  #closed: ClosedError | undefined;

  constructor(
    private readonly path: string,
    private readonly notify: (notice: Notice) => void,
    private readonly reconnection: Reconnection,
  ) {}

  get secret(): never {
    throw new RequestError("the running node keeps its secret; use `tom backup`", true, "unsupported");
  }

  async connect(): Promise<void> {
    const session = new Session();
    this.#attempt = session;
    try {
      await session.start(this.path, this.notify);
      if (this.address && session.address !== this.address)
        throw new CodedError("the node has come back with another identity", { code: "other_identity" });
    } catch (error) {
      session.end();
      throw error;
    }
    this.address = session.address;
    this.hasStore = session.hasStore;
    this.#session = session;
    session.onEnd = () => this.#lose();
    this.#listeners.startIn(session);
  }

  async request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>> {
    signal?.throwIfAborted();
    if (this.#closed) throw this.#closed;
    if (request.do === "submit") {
      const until = performance.now() + (request.wait_ms ?? 0);
      const inTurn = (turn: Turn) => this.#untilRoom((session) => session.submit(request), turn, until, signal);
      return unlessAborted(this.#lanes.inTurn(request, inTurn), signal) as Promise<Answer<R>>;
    }
    if (request.do === "unserve") this.#services.delete(request.service);
    if (request.do !== "serve") return this.#ask(request, signal);
    // A renewal replaces nobody, and must be asked before the requests that follow it.
    if (this.#forerunners.size > 0 && !this.#services.has(request.service))
      await this.#replaceWhoServes(request.service);
    const answer = await this.#ask(request, signal);
    this.#services.add(request.service);
    return answer as Answer<R>;
  }

  async #ask<R extends api.Request>(request: R, signal: AbortSignal | undefined): Promise<Answer<R>> {
    if (this.#session) return this.#session.request(request, signal);

    if (IS_AN_END.test(request.do)) return { ok: true } as Answer<R>;
    if (IS_OF_ONE_RUN.test(request.do)) throw new ClosedError("the node has stopped");
    return (await this.#connected(performance.now() + limitOf(request), signal)).request(request, signal);
  }

  async send(request: api.SubmitRequest, signal?: AbortSignal): Promise<Accepted> {
    signal?.throwIfAborted();
    if (this.#closed) throw this.#closed;
    const until = performance.now() + (request.wait_ms ?? 0);
    const submit = (session: Session) => session.submit(request);
    const send = (session: Session) =>
      session.canSend(request) ? session.send(request, timeLimit(until - performance.now())) : submit(session);
    const inTurn = async (turn: Turn) => {
      const session = await this.#connected(until, signal);
      if (!session.canSend(request)) return this.#untilRoom(send, turn, until, signal);
      const accepted = send(session);
      turn.release();
      return accepted.catch((error) => {
        if (!(error instanceof RequestError && (error.input || error.retry))) throw inDoubtIfClosed(error);
        // The node has not taken it. Only `submit` names a wrong field.
        return this.#untilRoom(error.input ? submit : send, turn, until, signal);
      });
    };
    return unlessAborted(this.#lanes.inTurn(request, inTurn), signal);
  }

  /** Only now, so that the messages of other ports stay for other programs. */
  listen(port: string | null): void {
    if (!this.#closed) this.#listeners.add(port, this.#session);
  }

  confirm({ from, id }: Name): void {
    this.#listeners.confirm({ from, id });
    this.notify({ confirmed: { from, id } });
  }

  /** The node goes on running. */
  async close(): Promise<void> {
    this.#closed ??= new ClosedError("the node has been closed");
    if (this.#session) {
      const { woken, wake } = pauseUntil(performance.now() + STOP_MS);
      // A connection's answers come in order, so whatever was asked before has then been carried out.
      const answered = this.#session.request({ do: "version" });
      void Promise.allSettled([this.#listeners.stop(), this.#lanes.drained(), answered]).then(wake);
      await woken;
    }
    this.#hangUp();
  }

  #hangUp(): void {
    survivors.delete(this);
    this.#attempt?.end();
    for (const wake of this.#waiting) wake();
  }

  #lose(): void {
    this.#session = undefined;
    if (this.#closed) return;
    const { limitMs } = this.reconnection;
    if (limitMs > 0) {
      console.warn(`the node has stopped, or has closed the connection; waiting up to ${limitMs / 1_000} s for it`);
      survivors.add(this);
      this.notify({ lost: "for now" });
      void this.#reconnect(performance.now() + limitMs);
    } else this.#giveUp(new ClosedError("the node has stopped, or has closed the connection"));
  }

  async #reconnect(until: number): Promise<void> {
    let cause: unknown;
    do {
      await pause(RECONNECT_EVERY_MS);
      if (this.#closed) return;
      // A node may take a connection and never answer. The last attempt gets its time too.
      const { woken, wake } = pauseUntil(Math.max(until, performance.now() + STOP_MS));
      const connecting = this.connect().finally(wake);
      void woken.then(() => this.#session ?? this.#attempt?.end());
      try {
        await connecting;
        return await this.#resume();
      } catch (error) {
        cause = error;
      }
    } while (performance.now() < until && (cause as CodedError).code !== "other_identity");
    this.#giveUp(new ClosedError(`the node has stopped for good: ${(cause as Error).message}`, { cause }));
  }

  /** Services and subscriptions are renewed before the requests that have waited. */
  async #resume(): Promise<void> {
    this.notify({ restarted: true });
    await pause(0);
    await this.#session?.request({ do: "version" }).catch(() => {});
    for (const wake of this.#waiting) wake();
  }

  #giveUp(error: ClosedError): void {
    if (this.#closed) return;
    this.#end(error);
    // Later, so that the application's exception is its own.
    queueMicrotask(() => this.reconnection.onStop(error));
  }

  #end(error: ClosedError): void {
    this.#closed ??= error;
    this.notify({ lost: "for good" });
    this.notify({ closing: true });
    this.#hangUp();
  }

  /** A program may attach again after a failed request, and need not close the earlier attachment. */
  async #replaceWhoServes(service: string): Promise<void> {
    for (const other of this.#forerunners) {
      if (!survivors.has(other)) this.#forerunners.delete(other);
      else if (other.address === this.address && other.#services.has(service)) {
        other.#closed = new ClosedError("the program has attached again");
        other.notify({ closing: true });
        // The names must be free now, and the node notices a closed connection only later.
        const free = (name: string) => other.#session?.request({ do: "unserve", service: name });
        await Promise.allSettled([...other.#services].map(free));
        await other.close();
        other.#end(other.#closed);
      }
    }
  }

  /** Waits for the node, up to a time of `performance.now()`. */
  async #connected(until: number, signal: AbortSignal | undefined): Promise<Session> {
    for (;;) {
      signal?.throwIfAborted();
      if (this.#session) return this.#session;
      if (this.#closed) throw this.#closed;
      if (performance.now() >= until) throw new ClosedError("the node has stopped, and has not got the request");
      const { woken, wake } = pauseUntil(until, signal);
      this.#waiting.add(wake);
      await woken;
      this.#waiting.delete(wake);
    }
  }

  /** Waits for room here. In the node, each wait would take a connection, and messages would lose their order. */
  async #untilRoom(
    offer: (session: Session) => Promise<Accepted>,
    turn: Turn,
    until: number,
    signal?: AbortSignal,
  ): Promise<Accepted> {
    await turn.alone();
    for (; ; await pause(ROOM_EVERY_MS)) {
      const session = await this.#connected(until, signal);
      try {
        return await offer(session);
      } catch (error) {
        if (!(error instanceof RequestError && error.retry && performance.now() < until)) throw inDoubtIfClosed(error);
      }
    }
  }
}

/** How long a request may wait for the node. */
function limitOf(request: api.Request): number {
  if (request.do === "call" || request.do === "connect") return timeLimit(request.deadline_ms);
  return "wait_ms" in request ? timeLimit(request.wait_ms) : Number.POSITIVE_INFINITY;
}

/** Without its id, nobody can ask for a message. Sending it again might make a second one. */
function inDoubtIfClosed(cause: unknown): unknown {
  if (!(cause instanceof ClosedError)) return cause;
  return new ClosedError("the outcome is unknown: the node has stopped, and may have taken the message", { cause });
}

export async function useRunningNode(
  path: string,
  notify: (notice: Notice) => void,
  reconnection: Reconnection,
): Promise<Backend> {
  const node = new LocalNode(path, notify, reconnection);
  await node.connect();
  return node;
}
