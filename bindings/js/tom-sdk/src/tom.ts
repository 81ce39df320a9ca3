import { type Answer, type api, type Broadcast, type Bytes, IS_TAB, type Message, openDisk, toHex } from "tom-protocol";
import { expectFunction, readOptions, timeLimit, wrongArgument } from "./arguments.js";
import { type Backend, type Notice, type Options, startNode } from "./backend.js";
import { Files } from "./files.js";
import { Group } from "./groups.js";
import { type Handler, Inbox } from "./inbox.js";
import { type Link, patiently, pauseUntil, type Waiting, waitUntil } from "./link.js";
import { Pages } from "./pages.js";
import { enterRoom, type Room, type RoomOptions } from "./room/room.js";
import { Sends } from "./sends.js";
import * as services from "./services.js";
import { shareNode } from "./tabs/shared.js";
import { type Topic, Topics } from "./topics.js";

/** A message's options. `port` has to be open at the recipient. With `trace`, relays name themselves to it. */
export interface SendOptions
  extends Pick<api.SubmitRequest, "port" | "trace" | "quiet" | "automatic" | "life_s" | "require_hybrid"> {
  /** How long `send` waits for the proof. Default: 10,000. */
  timeout_ms?: number;
  /** Ends the wait. A message that the outbox has taken is still sent. */
  signal?: AbortSignal;
}

const readSendOptions = (options: SendOptions) =>
  readOptions(options, "port", "trace", "quiet", "automatic", "life_s", "require_hybrid", "timeout_ms", "signal");

function submission(to: string, data: string | Uint8Array, options: SendOptions): api.SubmitRequest {
  const { timeout_ms, signal: _, ...fields } = readSendOptions(options);
  return { ...fields, do: "submit", to, hex: toHex(data), wait_ms: timeLimit(timeout_ms) };
}

/** With the node's own 2 s, this fits into the 10 s that a container usually gets to stop. */
const DRAIN_MS = 5_000;

/** A node that has stopped keeps its outcomes for the next run. */
const leaveUnseen = () => {};

/** A node, as {@link connect} returns it. */
export class Tom {
  readonly files: Files;
  readonly #listeners = new Set<(notice: Notice) => void>();
  readonly #ending = new AbortController();
  readonly #unfinished = new Set<Promise<void>>();
  readonly #link: Link = {
    request: (request, signal) => this.request(request, signal),
    listen: (listener) => {
      this.#listeners.add(listener);
      return () => void this.#listeners.delete(listener);
    },
    finishBeforeClose: (work) => {
      this.#unfinished.add(work);
      void work.then(() => this.#unfinished.delete(work));
    },
    closed: this.#ending.signal,
    restarts: () => this.#restarts,
    hasStore: () => this.#backend.hasStore,
  };
  readonly #inbox = new Inbox(this.#link, (message) => this.#backend.confirm(message));
  readonly #sends = new Sends(this.#link);
  readonly #pages = new Pages(this.#link);
  readonly #topics = new Topics(this.#link, this.#pages);
  #backend!: Backend;
  #restarts = 0;

  private constructor(data: string) {
    this.files = new Files(this.#link, openDisk(data));
  }

  /** Starts a node. Applications use {@link connect} instead. */
  static async start(options: Options, open = startNode): Promise<Tom> {
    const data = options.data === undefined && IS_TAB ? "tom" : options.data;
    const tom = new Tom(data ?? "tom");
    tom.#backend = await (IS_TAB && data ? shareNode : open)({ ...options, data }, (notice) => tom.#hear(notice));
    return tom;
  }

  /** The address that others send to. */
  get address(): string {
    return this.#backend.address;
  }

  /** The identity's secret, for the option `secret`. Whoever has it can read and write as this node. */
  exportSecret(): Uint8Array {
    return Uint8Array.from(this.#backend.secret);
  }

  /** Carries out any request that a node knows. Here too, an invite may stand for an address. */
  async request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>> {
    return this.#backend.request(request, signal);
  }

  /** Dials the node that made an invite, now and after every restart, and returns its address. */
  async join(invite: string): Promise<string> {
    return (await patiently(this.#link, { do: "join", invite })).address;
  }

  /**
   * Waits until the node has its place in the network, so that others find it by its address, and it can look for
   * services and topics. Throws with the code `awaits_route` if the time is up; the node goes on trying.
   */
  online(options: Waiting = {}): Promise<void> {
    const isOnline = async (signal?: AbortSignal) => {
      const { network } = await patiently(this.#link, { do: "status" }, signal);
      return network.neighbours > 0 && (network.homes > 0 || network.in_ring || network.no_room);
    };
    return waitUntil(isOnline, options, "awaits_route", "the node is not in the network yet");
  }

  /**
   * A `tom://` link to this node. A tab's invite names the nodes that it has dialled, so create it once the tab has a
   * link.
   */
  async invite(): Promise<string> {
    return (await patiently(this.#link, { do: "invite" })).invite;
  }

  /** The invites that have a secret and still work. Only those of an attached `tom node --meet` have one. */
  invites(): Promise<api.OpenInvite[]> {
    return patiently(this.#link, { do: "invites" });
  }

  /** Ends the secret of such an invite, given as its link or its id. The address and the places in it stay true. */
  async cancelInvite(invite: string): Promise<void> {
    await this.request({ do: "cancel_invite", invite });
  }

  /**
   * Sends a message, and resolves to its id only once the recipient's proof arrives. `to` is an address or an invite.
   */
  async send(to: string, data: string | Uint8Array, options: SendOptions = {}): Promise<string> {
    const { timeout_ms, signal } = readSendOptions(options);
    const until = performance.now() + timeLimit(timeout_ms);
    const request = submission(to, data, options);
    return this.#sends.follow(
      () => this.#backend.send?.(request, signal) ?? this.request(request, signal),
      until,
      signal,
    );
  }

  /** Puts a message into the outbox, waiting up to `timeout_ms` for room. Events report its progress. */
  async submit(to: string, data: string | Uint8Array, options: SendOptions = {}): Promise<string> {
    return (await this.request(submission(to, data, options), readSendOptions(options).signal)).id;
  }

  /**
   * Passes the messages of a port to `handler`, one at a time, and confirms each once the handler has resolved. If
   * it throws, the message comes again after a pause that grows from 1 s to 30 s, and its sender's later ones wait
   * behind it. The request `open_port` opens a named port. Returns a function that removes the handler.
   */
  onMessage(handler: Handler, options: { port?: string | null } = {}): () => void {
    expectFunction("handler", handler);
    const { port = null } = readOptions(options, "port");
    if (port !== null && typeof port !== "string") throw wrongArgument("port", "a string");
    this.#backend.listen?.(port);
    return this.#inbox.read(port, handler);
  }

  /**
   * Calls `listener` for each event. Returns a function that unsubscribes it. With the program's own node, the ends of
   * messages that no program has seen come as events too. Each counts as seen once a listener has returned.
   */
  onEvent(listener: (event: api.Event) => void): () => void {
    expectFunction("listener", listener);
    // The outcomes of a `tom node` may be another program's.
    const isOwnNode = !this.#backend.send;
    const hear = (notice: Notice) => {
      if (!("event" in notice)) return;
      const { event } = notice;
      listener(event);
      if (isOwnNode && event.event === "message" && event.state === "expired") this.#noteSeen(event.id);
    };
    const tell = ({ id, state }: api.Ended) => {
      if (!this.#listeners.has(hear)) return;
      listener({ event: "message", id, state });
      this.#noteSeen(id);
    };
    // Each in a turn of its own, so that an exception costs the others nothing.
    const tellAll = (unseen: api.Ended[]) => {
      for (const ended of unseen) queueMicrotask(() => tell(ended));
    };
    if (isOwnNode) patiently(this.#link, { do: "outcomes" }).then(tellAll, leaveUnseen);
    return this.#link.listen(hear);
  }

  #noteSeen(id: string): void {
    this.request({ do: "path", id }).catch(leaveUnseen);
  }

  /** Calls `listener` for each broadcast. Returns a function that unsubscribes it. */
  onBroadcast(listener: (broadcast: Broadcast) => void): () => void {
    expectFunction("listener", listener);
    return this.#link.listen((notice) => "broadcast" in notice && listener(notice.broadcast));
  }

  /** Sends a read receipt. */
  async markRead({ from, id }: Pick<Message, "from" | "id">): Promise<void> {
    await this.request({ do: "read", from, id });
  }

  /** The nodes that this node has heard of, with the names that they claim. Anybody may claim any name. */
  peers(): Promise<api.KnownPeer[]> {
    return patiently(this.#link, { do: "peers" });
  }

  status(): Promise<api.Status> {
    return patiently(this.#link, { do: "status" });
  }

  /** The role that the open network has recently given this node. */
  async role(): Promise<api.Role> {
    return (await this.status()).role;
  }

  /** What this node has forwarded or held for others, and they for it. */
  async score(): Promise<api.Score> {
    return (await this.status()).score;
  }

  /** This node's groups, and its invitations. */
  groups(): Promise<api.Group[]> {
    return patiently(this.#link, { do: "groups" });
  }

  group(id: string): Group {
    return new Group(this.#link, this.files, this.#pages, id);
  }

  async createGroup(name: string): Promise<Group> {
    return this.group((await this.request({ do: "create_group", name })).group);
  }

  /** Subscribes to `NAME`, or to `NAME@ADDRESS` if only that address may publish. A `secret` makes it private. */
  async subscribe(name: string, options: { secret?: string } = {}): Promise<Topic> {
    // A secret in the place of the options would make the topic public.
    return this.#topics.subscribe(name, readOptions(options, "secret").secret);
  }

  /** Enters the room of a name and a secret, and reports who joins and who leaves. */
  room(name: string, options: RoomOptions): Promise<Room> {
    return enterRoom(this.#topics, this.#link.closed, this.address, name, options);
  }

  /** Offers a service that accepts calls and streams under a name. */
  serve(service: string, options: services.ServeOptions & services.Handlers): Promise<services.Service> {
    return services.serve(this.#link, service, options);
  }

  /**
   * Calls a service and returns the reply. Throws `RefusedError` if the call has not run, and `ServiceError` if its
   * handler has failed. After any other failure it may have run.
   */
  call(service: string, data: string | Uint8Array, options: services.CallOptions = {}): Promise<Bytes> {
    return services.call(this.#link, service, data, options);
  }

  openStream(service: string, options: Omit<services.CallOptions, "idempotent"> = {}): Promise<services.Stream> {
    return services.openStream(this.#link, service, options);
  }

  /**
   * Stops using the node. It first lets the running handlers of messages and calls finish, for up to `timeout_ms`
   * (default: 5,000), so a handler should not await it. Unsettled messages wait in `data`; without that they are lost.
   */
  async close(options?: { timeout_ms?: number }): Promise<void> {
    // As a listener, it gets the name of a signal.
    const { timeout_ms = DRAIN_MS } = options instanceof Object ? readOptions(options, "timeout_ms") : {};
    const until = performance.now() + timeLimit(timeout_ms);
    this.#hear({ closing: true });
    if (this.#unfinished.size > 0) {
      const { woken, wake } = pauseUntil(until);
      void Promise.all(this.#unfinished).then(wake);
      await woken;
    }
    this.#ending.abort();
    await this.#backend.close();
    this.#sends.end();
  }

  #hear(notice: Notice): void {
    if ("message" in notice) this.#inbox.add(notice.message);
    else if ("confirmed" in notice) this.#inbox.remove(notice.confirmed);
    else if ("restarted" in notice) this.#restarts++;
    else if ("closing" in notice) this.#inbox.close();
    else if ("lost" in notice) this.#inbox.withdraw();
    this.#sends.hear(notice);
    // Each in a turn of its own, so that one's exception costs the others nothing.
    for (const listener of this.#listeners) queueMicrotask(() => listener(notice));
  }
}

/** Starts a node, or finds the one in another tab, and joins by these invites. {@link Tom.online} waits for the network. */
export async function connect(invites: string | string[] = [], options: Options = {}): Promise<Tom> {
  if (IS_TAB && !isSecureContext) throw new Error("a browser runs a node only on https or on localhost");
  const inviteList = [invites].flat();
  if (inviteList.some((invite) => typeof invite !== "string")) {
    throw wrongArgument("invites", "an invite or an array of them; the options come second");
  }
  options = readOptions(
    options,
    "name",
    "data",
    "secret",
    "direct",
    "hybridOnly",
    "slowStrangers",
    "listen",
    "wasm",
    "onStall",
  );
  if (options.data && typeof options.data !== "string") throw wrongArgument("data", "a string or null");
  const tom = await Tom.start(options);
  try {
    for (const invite of inviteList) await tom.join(invite);
  } catch (error) {
    await tom.close();
    throw error;
  }
  // The site's claim, which the browser extension shows.
  if (IS_TAB) dispatchEvent(new Event("tom-connected"));
  return tom;
}
