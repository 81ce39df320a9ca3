/** The tab that holds the lock runs the node, and serves the others over a BroadcastChannel. */

import { type api, ClosedError, type Message, RequestError } from "tom-protocol";
import { type Backend, keyOf, type Name, type Notice, type Options, startNode } from "../backend.js";
import { Arrivals } from "./arrivals.js";

/** `term` names one run of the node, and `tab` is also the name of a lock that the tab holds while it lives. */
export interface Asked {
  term: string;
  tab: string;
  number: number;
  request?: api.Request;
}

/** `again` repeats a request that may have been lost. */
export type ToLeader = { hello: true } | { ping: true } | { confirm: Name } | Asked | { again: Asked };

export type FromLeader =
  | { leader: string; address: string; secret: Uint8Array; unconfirmed: Message[] }
  | { notice: Notice }
  | { pong: true }
  | { to: string; number: number; answer?: unknown; error?: string; input?: boolean; code?: api.Code };

/** What another tab has begun, and how to end it if the tab goes. */
interface Follower {
  arrivals: Arrivals;
  waiting: Map<number, AbortController>;
  undo: api.Request[];
}

function track({ undo }: Follower, request: api.Request, answer: unknown): void {
  const { stream, topic } = (answer ?? {}) as { stream: number; topic: string };
  if (request.do === "serve") undo.push({ do: "unserve", service: request.service });
  else if (request.do === "subscribe") undo.push({ do: "unsubscribe", topic });
  else if (request.do === "accept" || request.do === "connect") undo.push({ do: "stream_close", stream });
  else if (undo.length > 0) {
    const done = JSON.stringify(request.do === "reply" ? { do: "stream_close", stream: request.stream } : request);
    const at = undo.findIndex((it) => JSON.stringify(it) === done);
    if (at >= 0) undo.splice(at, 1);
  }
}

export async function lead(
  options: Options,
  channel: BroadcastChannel,
  notify: (notice: Notice) => void,
): Promise<Backend> {
  const [term, followers, unconfirmed] = [crypto.randomUUID(), new Map<string, Follower>(), new Map<string, Message>()];
  const post = (message: FromLeader) => channel.postMessage(message);
  // A leader answers while it starts too, since downloading the module may take long.
  channel.addEventListener("message", ({ data }: MessageEvent<ToLeader | FromLeader>) => {
    if ("ping" in data) post({ pong: true });
  });
  // The previous leader may have left a ping unanswered.
  post({ pong: true });
  const node = await startNode(options, (notice) => {
    if ("message" in notice) unconfirmed.set(keyOf(notice.message), notice.message);
    if ("confirmed" in notice) unconfirmed.delete(keyOf(notice.confirmed));
    post({ notice });
    notify(notice);
  });
  const announce = () =>
    post({ leader: term, address: node.address, secret: node.secret, unconfirmed: [...unconfirmed.values()] });

  function admit(tab: string): Follower {
    const follower: Follower = { arrivals: new Arrivals(), waiting: new Map(), undo: [] };
    followers.set(tab, follower);
    void navigator.locks.request(tab, () => {
      followers.delete(tab);
      for (const waiting of follower.waiting.values()) waiting.abort();
      return Promise.allSettled(follower.undo.map((request) => node.request(request)));
    });
    return follower;
  }

  async function serve(to: string, number: number, request: api.Request | undefined): Promise<void> {
    const [follower, waiting] = [followers.get(to) ?? admit(to), new AbortController()];
    if (!request) return follower.waiting.get(number)?.abort();
    if (!follower.arrivals.add(number)) return;
    follower.waiting.set(number, waiting);
    try {
      const answer = await node.request(request, waiting.signal);
      track(follower, request, answer);
      post({ to, number, answer });
    } catch (error) {
      if (error instanceof RequestError)
        post({ to, number, error: error.message, input: error.input, code: error.code });
      // If the node has closed, the next leader's announcement ends the wait.
      else if (!(error instanceof ClosedError)) post({ to, number, error: String(error) });
    }
    follower.waiting.delete(number);
  }

  channel.onmessage = ({ data }: MessageEvent<ToLeader | FromLeader>) => {
    const asked = "again" in data ? data.again : data;
    if ("hello" in data) announce();
    else if ("confirm" in data) node.confirm(data.confirm);
    else if ("term" in asked && asked.term === term) void serve(asked.tab, asked.number, asked.request);
  };
  announce();
  return node;
}
