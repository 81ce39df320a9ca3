/** The node behind a {@link Tom}, with its stored identity and invites. */

import {
  type Answer,
  type api,
  type Broadcast,
  type Message,
  Node,
  type NodeOptions,
  openDisk,
  openStore,
  RequestError,
  type Store,
  toBytes,
  toHex,
} from "tom-protocol";
import { wrongArgument } from "./arguments.js";

export interface Options
  extends Pick<NodeOptions, "name" | "direct" | "hybridOnly" | "slowStrangers" | "listen" | "wasm"> {
  /**
   * Where identity, contacts and messages are kept: a database's name in a browser, else a folder. With null nothing
   * is. Default: "tom" in a browser, else null. All tabs of an origin with the same `data` are one node.
   */
  data?: string | null;
  /** The identity's 32 secret bytes. Default: those in `data`, or else new ones. */
  secret?: Uint8Array;
  /**
   * Called with true when `connect` or a request has waited about 3 s for another tab that holds the node and does not
   * answer, and with false once it answers or the node has moved. The waits go on. Default: a warning on the console.
   */
  onStall?(isStalled: boolean): void;
}

export type Name = Pick<Message, "from" | "id">;

/**
 * What a node tells everybody who uses it. After `restarted`, it has no services, streams or subscriptions.
 * `closing` comes from `close`, before that waits for the handlers. `lost` says that a running node has stopped.
 */
export type Notice =
  | { closing: true }
  | { message: Message }
  | { confirmed: Name }
  | { event: api.Event }
  | { broadcast: Broadcast }
  | { lost: "for now" | "for good" }
  | { restarted: true };

/** A message that the outbox has taken. */
export interface Accepted {
  id: string;
  /** The node's own answer with the state at the end of the wait. It gives nothing if the node stops first. */
  answer?: Promise<api.State | undefined>;
}

export interface Backend {
  readonly address: string;
  readonly secret: Uint8Array;
  readonly hasStore: boolean;
  request<R extends api.Request>(request: R, signal?: AbortSignal): Promise<Answer<R>>;
  /** Submits a message and asks for its end, if the node's events may skip. `wait_ms` is the time for both. */
  send?(request: api.SubmitRequest, signal?: AbortSignal): Promise<Accepted>;
  /** Says that a port has a handler, if the node needs to know. */
  listen?(port: string | null): void;
  confirm(message: Name): void;
  close(): Promise<void>;
}

const MAX_INVITES = 8;

/** The half of an id that tells one sender's messages apart. The other changes if the node is upgraded from 0.7. */
export const referenceOf = (id: string) => id.slice(0, 16);
export const keyOf = ({ from, id }: Name) => `${from}/${referenceOf(id)}`;
const record = (key: string, bytes: Uint8Array) => ({ key, version: 1, expires: null, bytes });

export function expectIdentity(given: Uint8Array | undefined, secret: Uint8Array): void {
  if (given && toHex(given) !== toHex(secret))
    throw new RequestError("`data` holds another identity than `secret`", true, "other_identity");
}

async function restore(store: Store | undefined, given: Uint8Array | undefined) {
  const records = new Map((await store?.load())?.map(({ key, bytes }) => [key, bytes]));
  const secret = records.get("secret") ?? given ?? crypto.getRandomValues(new Uint8Array(32));
  if (typeof secret === "string" || secret.length !== 32) throw wrongArgument("secret", "32 bytes, in a Uint8Array");
  expectIdentity(given, secret);
  if (!records.has("secret")) await store?.write([record("secret", secret)]);
  const invites: string[] = JSON.parse(new TextDecoder().decode(records.get("invites")) || "[]");
  return { secret, invites };
}

/** Those by which a request has made the node join. */
function invitesIn(request: api.Request): string[] {
  if (request.do === "join") return [request.invite];
  if (request.do === "submit" && request.quiet) return [];
  const recipients = request.do === "invite_member" ? request.address : "to" in request ? request.to : [];
  return [recipients ?? []].flat().filter((text) => /:\/\//.test(text));
}

/** Otherwise a browser may erase the identity when its disk runs low. Some ask their user, so nothing waits for it. */
function askToKeepStorage(): void {
  globalThis.navigator?.storage?.persist?.().catch(() => {});
}

/** Runs the node here. */
export async function startNode(options: Options, notify: (notice: Notice) => void): Promise<Backend> {
  const store = options.data ? await openStore(options.data) : undefined;
  try {
    let { secret, invites } = await restore(store, options.secret);
    const node = await Node.start({
      ...options,
      secret,
      store,
      disk: openDisk(options.data ?? "tom"),
      onMessage: (message) => notify({ message }),
      onEvent: (event) => notify({ event }),
      onBroadcast: (broadcast) => notify({ broadcast }),
    });
    // A tab dials a private address only if an invite names it, so its contacts would not do.
    // The replies wait for the store, which must not hold up the start.
    void Promise.allSettled(invites.map((invite) => node.connect(invite)));
    return {
      address: node.address,
      secret,
      hasStore: !!store,
      async request(request, signal) {
        const answer = await node.request(request, signal);
        const added = invitesIn(request).filter((invite) => !invites.includes(invite));
        if (added.length > 0) {
          invites = [...invites, ...added].slice(-MAX_INVITES);
          await store?.write([record("invites", toBytes(JSON.stringify(invites)))]);
          if (store) askToKeepStorage();
        }
        return answer;
      },
      confirm({ from, id }) {
        node.confirm({ from, id });
        notify({ confirmed: { from, id } });
      },
      close: () => node.close().finally(() => store?.close()),
    };
  } catch (error) {
    await store?.close();
    throw error;
  }
}
