/** A {@link Backend} whose node is another program, reached over its local API. */

import { type Answer, type api, ClosedError, CodedError, fromHex, RequestError } from "tom-protocol";
import type { Backend, Name, Notice } from "../backend.js";
import { pause, pauseUntil, unlessAborted } from "../link.js";
import { type Access, Connection, failureIn, findNode } from "./connection.js";
import { Listener } from "./listener.js";

/** The first version whose errors have codes. */
const LEAST_API = 4;
const ROOM_EVERY_MS = 50;
const MAX_IDLE = 8;
/** How long `close` waits for a node that does not answer. */
const STOP_MS = 2_000;

/** One connection carries any number of these at a time. */
const IS_MULTIPLEXED = /^(accept|call|connect|reply|stream_.*)$/;
/** So it does of these, from {@link API_OF_WAITING_FILES} on. */
const IS_OF_FILES = /^(get_file|offers|send_file|transfer_status)$/;
const API_OF_WAITING_FILES = 6;
/** These wait for other nodes or for a whole file, and would hold up the requests behind them. */
const IS_SLOW = /^(anchor|deposit|dial|fetch_file|find|post_file|set_anchor)$/;
/** These have no answer or many, which would be taken for those of other requests. */
const IS_OF_THE_CONNECTION = /^(auth|broadcasts|events|follow|listen|multiplex|send|stop|taken)$/;

class LocalNode implements Backend {
  address = "";
  readonly #connections = new Set<Connection>();
  readonly #idle: Connection[] = [];
  readonly #listeners = new Map<string | null, Promise<Listener | undefined>>();
  readonly #callers = new Map<number, { resolve(answer: never): void; reject(error: unknown): void }>();
  /** For each port of a recipient, the end of the last `submit`. */
  readonly #submits = new Map<string, Promise<unknown>>();
  /** Services and subscriptions end with the connection that has asked for them. */
  #main!: Connection;
  #multiplexed!: Connection;
  #api = 0;
  #tags = 0;
  #closed: ClosedError | undefined;
  /** A node that stops during `start` makes that throw instead. */
  onStop: (error: Error) => void = () => {};

  constructor(
    private readonly access: Access,
    private readonly notify: (notice: Notice) => void,
  ) {}

  get secret(): never {
    throw new RequestError("the running node keeps its secret; use `tom backup`", true, "unsupported");
  }

  async start(): Promise<void> {
    this.#main = await this.#openLasting();
    const version = await this.#main.ask<{ api: number }>({ do: "version" });
    if (version.api < LEAST_API) throw new CodedError("the node is older than release 0.5", { code: "unsupported" });
    this.#api = version.api;
    this.address = (await this.#main.ask<api.Status>({ do: "status" })).address;
    this.#multiplexed = await this.#follow("multiplex", (line: { tag: number; reply: never }) => {
      const [caller, failure] = [this.#callers.get(line.tag), failureIn(line)];
      this.#callers.delete(line.tag);
      if (failure) caller?.reject(failure);
      else caller?.resolve(line.reply);
    });
    await this.#follow("events", (event: api.Event) => this.notify({ event }));
    await this.#follow("broadcasts", ({ broadcast }: { broadcast?: { hex: string; neighbour: string } }) => {
      if (broadcast) this.notify({ broadcast: { data: fromHex(broadcast.hex), neighbour: broadcast.neighbour } });
    });
  }

  async request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>> {
    signal?.throwIfAborted();
    if (this.#closed) throw this.#closed;
    if (IS_OF_THE_CONNECTION.test(request.do))
      throw new RequestError(`\`${request.do}\` is only for a connection of your own`, true, "unreadable");
    const isOfFiles = IS_OF_FILES.test(request.do) && this.#api >= API_OF_WAITING_FILES;
    if (IS_MULTIPLEXED.test(request.do) || isOfFiles) return this.#askWithTag(request, signal);
    if (IS_SLOW.test(request.do) || ("wait" in request && request.wait)) return this.#askApart(request, signal);
    return unlessAborted(request.do === "submit" ? this.#submit(request, signal) : this.#main.ask(request), signal);
  }

  /** Only now, so that the messages of other ports stay for other programs. */
  listen(port: string | null): void {
    if (this.#listeners.has(port)) return;
    const start = async () => {
      const listener = new Listener(await this.#openLasting());
      await listener.start(port, (message) => this.notify({ message }));
      return listener;
    };
    const started = start().catch((error) => {
      if (!this.#closed) console.error("a handler gets no messages:", error);
      return undefined;
    });
    this.#listeners.set(port, started);
  }

  confirm({ from, id }: Name): void {
    // If the node has gone, the message comes again at its next start.
    for (const started of this.#listeners.values()) started.then((it) => it?.confirm({ from, id })).catch(() => {});
    this.notify({ confirmed: { from, id } });
  }

  /** The node goes on running. */
  async close(): Promise<void> {
    const { woken, wake } = pauseUntil(performance.now() + STOP_MS);
    const stops = [...this.#listeners.values()].map((started) => started.then((it) => it?.stop()));
    this.#closed ??= new ClosedError("the node has been closed");
    // A connection's answers come in order, so whatever was asked before has then been carried out.
    void Promise.allSettled([...stops, this.#main?.ask({ do: "version" })]).then(wake);
    await woken;
    this.#hangUp();
  }

  #hangUp(): void {
    for (const connection of this.#connections) connection.close();
    for (const caller of this.#callers.values()) caller.reject(this.#closed);
    this.#callers.clear();
  }

  async #open(): Promise<Connection> {
    const connection = await Connection.open(this.access).catch((cause) => {
      throw cause instanceof CodedError
        ? cause
        : new ClosedError(`the node does not answer: ${cause.message}`, { cause });
    });
    if (this.#closed) {
      connection.close();
      throw this.#closed;
    }
    this.#connections.add(connection);
    void connection.ended.then(() => this.#connections.delete(connection));
    return connection;
  }

  /** Without any one of these, the program would go on and miss something. */
  async #openLasting(): Promise<Connection> {
    const connection = await this.#open();
    void connection.ended.then(() => {
      if (this.#closed) return;
      this.#closed = new ClosedError("the node has stopped, or has closed the connection");
      this.notify({ closing: true });
      this.#hangUp();
      this.onStop(this.#closed);
    });
    return connection;
  }

  async #follow(what: string, onLine: (line: never) => void): Promise<Connection> {
    const connection = await this.#openLasting();
    connection.onLine = onLine;
    await connection.ask({ do: what });
    return connection;
  }

  #askWithTag<T>(request: api.Request, signal: AbortSignal | undefined): Promise<T> {
    const tag = ++this.#tags;
    const answered = new Promise<T>((resolve, reject) => {
      this.#multiplexed.tell({ ...request, tag });
      this.#callers.set(tag, { resolve, reject });
    });
    return unlessAborted(answered, signal).catch((error) => {
      // The node cannot cancel a single request, and a stream that comes too late would stay open.
      answered.then((late) => this.#letGo(late as { stream?: number })).catch(() => {});
      throw error;
    });
  }

  async #letGo({ stream }: { stream?: number }): Promise<void> {
    if (stream !== undefined) await this.request({ do: "stream_close", stream });
  }

  async #askApart<T>(request: api.Request, signal: AbortSignal | undefined): Promise<T> {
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

  /** Waits for room here. In the node, each wait would take a connection, and messages would lose their order. */
  #submit<T>(request: api.SubmitRequest, signal: AbortSignal | undefined): Promise<T> {
    const until = performance.now() + (request.wait_ms ?? 0);
    const key = `${request.to}/${request.port ?? ""}`;
    const before = this.#submits.get(key);
    const inTurn = async () => {
      await before;
      for (; ; await pause(ROOM_EVERY_MS)) {
        signal?.throwIfAborted();
        try {
          return await this.#main.ask<T>({ ...request, wait_ms: 0 });
        } catch (error) {
          if (!(error instanceof RequestError && error.retry && performance.now() < until)) throw error;
        }
      }
    };
    const submitted = inTurn();
    const ended: Promise<unknown> = Promise.allSettled([submitted]).then(
      () => this.#submits.get(key) === ended && this.#submits.delete(key),
    );
    this.#submits.set(key, ended);
    return submitted;
  }
}

export async function useRunningNode(
  path: string,
  notify: (notice: Notice) => void,
  onStop: (error: Error) => void,
): Promise<Backend> {
  const access = await findNode(path).catch((cause) => {
    throw new ClosedError(`no node is found at ${path}: ${cause.message}`, { cause });
  });
  const node = new LocalNode(access, notify);
  try {
    await node.start();
  } catch (error) {
    await node.close();
    throw error;
  }
  node.onStop = onStop;
  return node;
}
