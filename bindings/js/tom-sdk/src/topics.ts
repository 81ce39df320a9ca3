import { type api, type Bytes, ClosedError, CodedError, fromHex, toHex } from "tom-protocol";
import { afterRestart, type Link, patiently, pause, unlessEnded, type Waiting, waitUntil } from "./link.js";
import type { Pages } from "./pages.js";

const WAIT_FOR_ROOM_MS = 10_000;
const TRY_AGAIN_MS = 10;

export interface Publication {
  /** The address that signed the publication. */
  publisher: string;
  data: Bytes;
  text: string;
  /** How long ago it was published, to about a second. */
  age_ms: number;
  /** Whether a later one of its publisher has come before it, or may have before the node's restart. */
  late: boolean;
  /** How many publications are known to be lost just before it: on their way, or because this loop was too slow. */
  missed: number;
}

/**
 * A subscription. Iterating it yields the publications, with this node's own. Loops that run together each get all of
 * them, and a new loop goes on where the last has ended. Nothing in a topic is proven.
 */
export interface Topic extends AsyncIterable<Publication> {
  /** Publishes up to 16,384 bytes, and waits up to 10 s for room. In a topic that has an owner, pass the owner's `grant`. */
  publish(data: string | Uint8Array, grant?: string): Promise<void>;
  /** The number of subscribers that this node exchanges publications with. While it is 0, nobody receives them. */
  peers(): Promise<number>;
  /** Waits until that number is above 0. Throws with the code `awaits_peer` if the time is up. */
  waitForPeer(options?: Waiting): Promise<void>;
  close(): Promise<void>;
}

/** One subscription at the node, for all who have subscribed with its name and secret. */
interface Subscription {
  users: number;
  /** The topic's id, once the node has subscribed in its present run. */
  ready: Promise<string>;
  lastPublish: Promise<void>;
  release(): Promise<void>;
}

/** How far a loop has read. */
interface Progress {
  /** The run of the node, which numbers its places anew. */
  restarts: number;
  place: number;
  /** What the node has given with the last page. */
  cursor?: string | null;
  /** That page, which may go beyond `place`. */
  page: api.Publication[];
  /** When it came, as a time of `Date.now()`. */
  fetchedAt: number;
}

/** Moves a loop over a publication of its page. */
function read(progress: Progress, it: api.Publication): Publication {
  progress.place = it.place;
  const data = fromHex(it.hex);
  return {
    publisher: it.publisher,
    data,
    text: new TextDecoder().decode(data),
    age_ms: it.age_ms + Math.max(Date.now() - progress.fetchedAt, 0),
    late: it.late,
    missed: it.missed,
  };
}

export class Topics {
  readonly #subscriptions = new Map<string, Subscription>();

  constructor(
    private readonly link: Link,
    private readonly pages: Pages,
  ) {}

  async subscribe(name: string, secret: string | undefined): Promise<Topic> {
    const key = JSON.stringify([name, secret]);
    const subscription = this.#subscriptions.get(key) ?? this.#begin(key, { do: "subscribe", name, secret });
    subscription.users++;
    try {
      return this.#open(subscription, await subscription.ready);
    } catch (error) {
      await subscription.release();
      throw error;
    }
  }

  #begin(key: string, request: api.SubscribeRequest): Subscription {
    const { link } = this;
    let isAsking = false;
    const ask = async () => {
      isAsking = true;
      try {
        return (await patiently(link, request)).topic;
      } finally {
        isAsking = false;
      }
    };
    const unlisten = link.listen((notice) => {
      // A request that has waited for the node goes to its new run.
      if (!("restarted" in notice) || isAsking) return;
      subscription.ready = ask();
      // The loops throw it.
      subscription.ready.catch(() => {});
    });
    const subscription: Subscription = {
      users: 0,
      ready: ask(),
      lastPublish: Promise.resolve(),
      release: async () => {
        if (--subscription.users > 0) return;
        this.#subscriptions.delete(key);
        unlisten();
        const topic = await subscription.ready.catch(() => undefined);
        if (topic === undefined) return;
        // A subscription ends with its node.
        await link.request({ do: "unsubscribe", topic }).catch((error) => {
          if (!(error instanceof ClosedError)) unlessEnded(error, link.closed);
        });
      },
    };
    this.#subscriptions.set(key, subscription);
    return subscription;
  }

  #open(subscription: Subscription, topic: string): Topic {
    const { link, pages } = this;
    const ending = new AbortController();
    let ended: Progress = { restarts: link.restarts(), place: 0, page: [], fetchedAt: 0 };
    const peers = async (signal?: AbortSignal) =>
      (await link.request({ do: "subscriptions" }, signal)).find((it) => it.topic === topic)?.peers ?? 0;

    async function fetchPage(progress: Progress): Promise<void> {
      const restarts = link.restarts();
      if (progress.restarts !== restarts) Object.assign(progress, { restarts, place: 0 });
      progress.page = [];
      const { place: after, cursor } = progress;
      try {
        await subscription.ready;
        const page = await pages.next({ do: "publications", topic, after, cursor }, ending.signal);
        if (link.restarts() !== restarts) return;
        Object.assign(progress, { page, cursor: page.at(-1)?.cursor ?? cursor, fetchedAt: Date.now() });
      } catch (error) {
        if (link.restarts() === restarts) await afterRestart(error, link, ending.signal);
      }
    }

    async function publishBy(request: api.PublishRequest, until: number): Promise<void> {
      for (; ; await pause(TRY_AGAIN_MS)) {
        try {
          await link.request(request);
          return;
        } catch (error) {
          const lacksRoom = error instanceof CodedError && error.code === "busy";
          if (!lacksRoom || performance.now() >= until) throw error;
        }
      }
    }

    return {
      async publish(data, grant) {
        const request: api.PublishRequest = { do: "publish", topic, hex: toHex(data), grant };
        const until = performance.now() + WAIT_FOR_ROOM_MS;
        // They take turns, so that none passes one that waits for room.
        const published = subscription.lastPublish.then(() => publishBy(request, until));
        subscription.lastPublish = published.catch(() => {});
        await published;
      },
      peers: () => peers(),
      waitForPeer: (options = {}) => waitUntil(peers, options, "awaits_peer", "no other subscriber was found"),
      async close() {
        if (ending.signal.aborted) return;
        ending.abort();
        await subscription.release();
      },
      async *[Symbol.asyncIterator]() {
        const progress = { ...ended };
        try {
          while (!ending.signal.aborted && !link.closed.aborted) {
            const unread = progress.page.filter((it) => it.place > progress.place);
            if (unread.length === 0) await fetchPage(progress);
            for (const it of unread) {
              const publication = read(progress, it);
              if (!it.repeat) yield publication;
            }
          }
        } finally {
          if ((progress.restarts - ended.restarts || progress.place - ended.place) > 0) ended = progress;
        }
      },
    };
  }
}
