/** The connections to one run of a node. If one that has to last ends, all do. */

import { type api, ClosedError, CodedError, fromHex, RequestError } from "tom-protocol";
import type { Accepted, Notice } from "../backend.js";
import { unlessAborted } from "../link.js";
import { type Access, Connection, failureIn, findNode } from "./connection.js";
import { TaggedSends } from "./tagged-sends.js";

/** That of release 0.7. */
const LEAST_API = 6;
const TOO_OLD = "the node is older than release 0.7; end it with `tom stop`, and start a newer one";
const MAX_IDLE = 8;

/** One connection carries any number of these at a time. */
const IS_MULTIPLEXED = /^(accept|call|connect|get_file|offers|reply|send_file|stream_.*|transfer_status)$/;
/** These wait for other nodes or for a whole file, and would hold up the requests behind them. */
const IS_SLOW = /^(anchor|deposit|dial|fetch_file|find|post_file|set_anchor)$/;
/** These have no answer or many, which would be taken for those of other requests. */
const IS_OF_THE_CONNECTION = /^(auth|broadcasts|events|follow|listen|multiplex|send|stop|taken)$/;

async function apiVersion(connection: Connection): Promise<number> {
  try {
    return (await connection.ask<{ api: number }>({ do: "version" })).api;
  } catch (error) {
    // It does not know the request.
    if (error instanceof RequestError) return 0;
    throw error;
  }
}

export class Session {
  address = "";
  hasStore = false;
  /** Called once, before the requests under way fail. */
  onEnd: () => void = () => {};
  readonly #connections = new Set<Connection>();
  readonly #idle: Connection[] = [];
  readonly #callers = new Map<number, { resolve(answer: never): void; reject(error: unknown): void }>();
  #access!: Access;
  /** Services and subscriptions end with the connection that has asked for them. */
  #main!: Connection;
  #multiplexed!: Connection;
  #sends!: TaggedSends;
  #tags = 0;
  #ended: ClosedError | undefined;

  /** Reads `path` anew, since a node has new tokens at each start. */
  async start(path: string, notify: (notice: Notice) => void): Promise<void> {
    this.#access = await findNode(path).catch((cause) => {
      throw new ClosedError(`no node is found at ${path}: ${cause.message}`, { cause });
    });
    this.#main = await this.openLasting();
    if ((await apiVersion(this.#main)) < LEAST_API) throw new CodedError(TOO_OLD, { code: "unsupported" });
    const status = await this.#main.ask<api.Status & { store: string }>({ do: "status" });
    this.address = status.address;
    this.hasStore = status.store !== "off";
    this.#sends = new TaggedSends(await this.openLasting(), status.store);
    this.#multiplexed = await this.#follow("multiplex", (line: { tag: number; reply: never }) => {
      const [caller, failure] = [this.#callers.get(line.tag), failureIn(line)];
      this.#callers.delete(line.tag);
      if (failure) caller?.reject(failure);
      else caller?.resolve(line.reply);
    });
    await this.#follow("events", (event: api.Event) => notify({ event }));
    await this.#follow("broadcasts", ({ broadcast }: { broadcast?: { hex: string; neighbour: string } }) => {
      if (broadcast) notify({ broadcast: { data: fromHex(broadcast.hex), neighbour: broadcast.neighbour } });
    });
    if (this.#ended) throw this.#ended;
  }

  async request<T>(request: api.Request | { do: "version" }, signal?: AbortSignal): Promise<T> {
    if (IS_OF_THE_CONNECTION.test(request.do))
      throw new RequestError(`\`${request.do}\` is only for a connection of your own`, true, "unreadable");
    if (IS_MULTIPLEXED.test(request.do)) return this.#askWithTag(request, signal);
    if (IS_SLOW.test(request.do) || ("wait" in request && request.wait)) return this.#askApart(request, signal);
    return unlessAborted(this.#watch(this.#main.ask<T>(request)), signal);
  }

  /** Fails at once if the outbox is full, since a wait would hold up the connection. */
  submit(request: api.SubmitRequest): Promise<api.Submitted> {
    return this.request({ ...request, wait_ms: 0 });
  }

  /** Whether {@link send} can carry this message. */
  canSend(request: api.SubmitRequest): boolean {
    return this.#sends.canCarry(request);
  }

  /** Sends a message whose end the node reports, or else its state after `waitMs`. */
  send(request: api.SubmitRequest, waitMs: number): Promise<Accepted> {
    return this.#watch(this.#sends.send(request, waitMs));
  }

  end(): void {
    if (this.#ended) return;
    this.#ended = new ClosedError("the connection to the node has ended");
    this.onEnd();
    for (const connection of this.#connections) connection.close();
    for (const caller of this.#callers.values()) caller.reject(this.#ended);
    this.#callers.clear();
  }

  /** Without any one of these, the program would go on and miss something. */
  async openLasting(): Promise<Connection> {
    const connection = await this.#open();
    void connection.ended.then(() => this.end());
    return connection;
  }

  /** A request may fail before a socket reports its end. Whoever repeats it must not get this session again. */
  #watch<T>(answer: Promise<T>): Promise<T> {
    return answer.catch((error) => {
      if (error instanceof ClosedError) this.end();
      throw error;
    });
  }

  async #open(): Promise<Connection> {
    const connection = await Connection.open(this.#access, (opened) => {
      if (this.#ended) opened.close();
      this.#connections.add(opened);
      void opened.ended.then(() => this.#connections.delete(opened));
    }).catch((cause) => {
      throw cause instanceof CodedError
        ? cause
        : new ClosedError(`the node does not answer: ${cause.message}`, { cause });
    });
    if (this.#ended) throw this.#ended;
    return connection;
  }

  async #follow(what: string, onLine: (line: never) => void): Promise<Connection> {
    const connection = await this.openLasting();
    connection.onLine = onLine;
    await connection.ask({ do: what });
    return connection;
  }

  #askWithTag<T>(request: object, signal: AbortSignal | undefined): Promise<T> {
    const tag = ++this.#tags;
    const answered = this.#watch(
      new Promise<T>((resolve, reject) => {
        this.#multiplexed.tell({ ...request, tag });
        this.#callers.set(tag, { resolve, reject });
      }),
    );
    return unlessAborted(answered, signal).catch((error) => {
      // The node cannot cancel a single request, and a stream that comes too late would stay open.
      answered.then((late) => this.#letGo(late as { stream?: number })).catch(() => {});
      throw error;
    });
  }

  async #letGo({ stream }: { stream?: number }): Promise<void> {
    if (stream !== undefined) await this.request({ do: "stream_close", stream });
  }

  async #askApart<T>(request: object, signal: AbortSignal | undefined): Promise<T> {
    let connection = this.#idle.pop();
    if (!connection || !this.#connections.has(connection)) connection = await this.#open();
    try {
      const answer = await unlessAborted(connection.ask<T>(request), signal);
      if (this.#idle.length < MAX_IDLE) this.#idle.push(connection);
      else connection.close();
      return answer;
    } catch (error) {
      // That cancels the request.
      connection.close();
      throw error;
    }
  }
}
