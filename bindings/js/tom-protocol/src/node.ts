import { platform } from "#platform";
import type * as api from "./api.js";
import { blameField, checkKinds } from "./arguments.js";
import { type Bytes, concat, toBytes, toHex, toText } from "./bytes.js";
import { type Disk, runJob } from "./disk.js";
import { Engine, type Feed, type Heading, type Output } from "./engine.js";
import { ClosedError, messageOf, RequestError } from "./errors.js";
import type { Network } from "./platform.js";
import { CONTACTS_ONLY, COPIED, HYBRID_ONLY, type Store, Writer } from "./store.js";

export type Answer<R extends api.Request> = api.Answers[R["do"]];

/** A decrypted message from an authenticated sender. */
export interface Message extends Heading {
  data: Bytes;
  /** The data as text. Invalid UTF-8 becomes U+FFFD. */
  text: string;
}

/** Bytes for everybody in the open network. Their origin is not authenticated, and they may come twice. */
export interface Broadcast {
  data: Bytes;
  neighbour: string;
}

export interface NodeOptions {
  /** The identity's 32 secret bytes. Default: new ones. */
  secret?: Uint8Array;
  /** Keeps messages and contacts across restarts. It belongs to one `secret`. */
  store?: Store;
  /** The storage for transferred files. Default: `openDisk("tom")`. */
  disk?: Disk;
  /** The name that the node claims: up to 32 bytes. */
  name?: string;
  /** If false, the node opens no data channels and punches no holes, which would show others its IP address. */
  direct?: boolean;
  /** If true, the node sends and takes only messages with post-quantum encryption. Otherwise it prefers that. */
  hybridOnly?: boolean;
  /** If true, the more a stranger writes, the more slowly its messages are taken. Use it if a person reads them. */
  slowStrangers?: boolean;
  /** In Node.js, the `IP:PORT` of the node's UDP socket. Default: all addresses, and any port, which a store keeps. */
  listen?: string;
  /** Where `tom.wasm` is, if not next to the code. */
  wasm?: URL;
  /** Called for each message. Until it is confirmed, a message keeps its place in the bounded inbox. */
  onMessage?(message: Message): void;
  /** Called for each event, such as a message's new state. Only `delivered` and `read` are proven. */
  onEvent?(event: api.Event): void;
  onBroadcast?(broadcast: Broadcast): void;
}

/** How often wall time is set and expired records are removed. */
const UPKEEP_MS = 60_000;

/** A whole node. It runs until {@link close}. */
export class Node {
  readonly #engine: Engine;
  readonly #options: NodeOptions;
  readonly #disk: Disk;
  readonly #writer: Writer | undefined;
  readonly #callers = new Map<number, { resolve(answer: never): void; reject(error: unknown): void }>();
  readonly #upkeep = setInterval(() => this.#keepUp(), UPKEEP_MS);
  #network: Network | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #due = Number.POSITIVE_INFINITY;
  #address = "";
  #requests = 0;
  #isDraining = false;
  #closed: ClosedError | undefined;

  private constructor(engine: Engine, options: NodeOptions) {
    this.#engine = engine;
    this.#options = options;
    this.#disk = options.disk ?? platform.openDisk("tom");
    this.#writer = options.store && new Writer(options.store, this.#feed);
  }

  static async start(options: NodeOptions = {}): Promise<Node> {
    // Copied as bytes, each letter would become 0, and anybody could guess the identity.
    if (typeof options.secret === "string") throw new RequestError("a secret has 32 bytes, in a Uint8Array", true);
    checkKinds(options, {
      name: "string",
      direct: "boolean",
      hybridOnly: "boolean",
      slowStrangers: "boolean",
      listen: "string",
    });
    const { exports } = await WebAssembly.instantiate(await platform.compile(options.wasm));
    const node = new Node(new Engine(exports), options);
    try {
      const random = () => crypto.getRandomValues(new Uint8Array(32));
      const { name, store, direct = true, hybridOnly = false, secret = random() } = options;
      const stored = (await store?.load()) ?? [];
      const has = (wanted: string) => stored.some(({ key }) => key === wanted);
      const copied = has(COPIED);
      const privacy = { hybrid_only: hybridOnly || has(HYBRID_ONLY), contacts_only: has(CONTACTS_ONLY) };
      const records = node.#writer?.adopt(stored) ?? [];
      node.#engine.feed(
        { start: { is_tab: platform.isTab, durable: !!store, direct, name, copied, ...privacy } },
        concat([secret, random()]),
      );
      node.#engine.feed({ clock: Date.now() });
      for (const { key, version, bytes } of records) node.#engine.feed({ restore: [key, version] }, bytes);
      // Nothing is polled before there is a network to take it.
      node.#isDraining = true;
      node.#network = await platform.openNetwork(node.#feed, options.listen, store);
      node.#isDraining = false;
      if (options.slowStrangers) await node.request({ do: "slow_strangers", on: true, taken: true });
      node.#address = (await node.request({ do: "status" })).address;
      if (copied) node.#writer?.add(COPIED);
      return node;
    } catch (error) {
      await node.close();
      throw error;
    }
  }

  /** The address that others send to. */
  get address(): string {
    return this.#address;
  }

  /** Carries out any request. What it stores is durable before the answer comes. `signal` ends only the wait. */
  request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>> {
    const number = ++this.#requests;
    const abort = () => {
      this.#callers.get(number)?.reject(signal?.reason);
      this.#feed({ cancel: number });
    };
    return new Promise<Answer<R>>((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#closed) throw this.#closed;
      this.#callers.set(number, { resolve, reject });
      signal?.addEventListener("abort", abort);
      this.#feed({ request: number }, toBytes(JSON.stringify(request ?? null)));
    })
      .catch((error) => blameField(request, error))
      .finally(() => {
        this.#callers.delete(number);
        signal?.removeEventListener("abort", abort);
      });
  }

  /** Starts dialling the node that made an invite, and returns its address. */
  async connect(invite: string): Promise<string> {
    return (await this.request({ do: "join", invite })).address;
  }

  /** Puts a message into the outbox, and returns the id that its events have. It is not delivered yet. */
  async submit(to: string, data: string | Uint8Array): Promise<string> {
    return (await this.request({ do: "submit", to, hex: toHex(data) })).id;
  }

  /** Confirms that the application has safely received a message. A node without a store sends the proof only then. */
  confirm({ from, id }: Pick<Message, "from" | "id">): void {
    this.#feed({ confirm: [from, id] });
  }

  /** The role that the open network has recently given this node. */
  async role(): Promise<api.Role> {
    return (await this.request({ do: "status" })).role;
  }

  /** What this node has forwarded or held for others, and they for it. */
  async score(): Promise<api.Score> {
    return (await this.request({ do: "status" })).score;
  }

  /**
   * Gives unproven messages to holders for up to 2 s, and stops the node. Its store stays open. Without one, messages
   * that nobody holds are lost; the request `deposit` says beforehand whether there are any.
   */
  async close(): Promise<void> {
    // A node whose start has failed would never answer.
    if (this.#address) await this.request({ do: "deposit" }).catch(() => {});
    await this.#writer?.close();
    if (this.#address) this.#feed("announce_stop");
    this.#stop(new ClosedError("the node has been closed"));
    await this.#writer?.close();
  }

  #stop(why: ClosedError): void {
    if (this.#closed) return;
    this.#closed = why;
    clearTimeout(this.#timer);
    clearInterval(this.#upkeep);
    this.#network?.close();
    for (const caller of this.#callers.values()) caller.reject(why);
  }

  readonly #feed: Feed = (input, body) => {
    if (this.#closed) return;
    try {
      this.#engine.feed(input, body);
      if (!this.#isDraining) this.#drain();
    } catch (error) {
      // After a trap, the module's memory is in no known state.
      if (!(error instanceof WebAssembly.RuntimeError)) throw error;
      this.#stop(new ClosedError(`the engine has failed; please report it: ${messageOf(error)}`));
      this.#tell(this.#options.onEvent, { event: "bug" });
    }
  };

  #drain(): void {
    this.#isDraining = true;
    try {
      for (let next = this.#engine.poll(); next; next = this.#engine.poll()) this.#carryOut(next[0], next[1]);
    } finally {
      this.#isDraining = false;
    }
    const due = this.#engine.deadline();
    if (due >= this.#due) return;
    this.#due = due;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#tick(), Math.min(Math.ceil(due - performance.now()), UPKEEP_MS));
  }

  #tick(): void {
    this.#due = Number.POSITIVE_INFINITY;
    this.#feed({ tick: Date.now() });
  }

  #keepUp(): void {
    this.#feed({ clock: Date.now() });
    this.#writer?.sweep();
  }

  #carryOut(output: Output, body: Bytes): void {
    const { onMessage, onEvent, onBroadcast } = this.#options;
    if (output.is === "message") {
      const { is: _, ...heading } = output;
      this.#tell(onMessage, { ...heading, data: body, text: toText(body) });
    } else if (output.is === "event") this.#tell(onEvent, JSON.parse(toText(body)));
    else if (output.is === "broadcast") this.#tell(onBroadcast, { data: body, neighbour: output.neighbour });
    else if (output.is === "reply") {
      const [caller, answer] = [this.#callers.get(output.number), JSON.parse(toText(body))];
      if (!output.ok) caller?.reject(new RequestError(answer.error, answer.input, answer.code));
      else caller?.resolve(answer as never);
    } else if (output.is === "store") {
      this.#writer?.add({ key: output.key, version: output.version, expires: output.expires, bytes: body });
    } else if (output.is === "forget") this.#writer?.add(output.key);
    else if (output.is === "file") void runJob(this.#disk.steps, output.ticket, output.steps, body, this.#feed);
    else this.#network?.carryOut(output, body);
  }

  /** Later, so that the application's exception cannot stop the node. */
  #tell<T>(callback: ((value: T) => void) | undefined, value: T): void {
    if (callback) queueMicrotask(() => callback(value));
  }
}
