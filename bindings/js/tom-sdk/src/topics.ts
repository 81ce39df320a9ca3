import { type Bytes, fromHex, toHex } from "tom-protocol";
import { afterRestart, type Link, unlessEnded, type Waiting, waitUntil } from "./link.js";

export interface Publication {
  /** The address that signed the publication. */
  publisher: string;
  data: Bytes;
  text: string;
}

/** A subscription. Iterating it yields the publications, with this node's own. Nothing in a topic is proven. */
export interface Topic extends AsyncIterable<Publication> {
  /** Publishes up to 16,384 bytes. In a topic that has an owner, pass the owner's `grant`. */
  publish(data: string | Uint8Array, grant?: string): Promise<void>;
  /** The number of subscribers that this node exchanges publications with. While it is 0, nobody receives them. */
  peers(): Promise<number>;
  /** Waits until that number is above 0. Throws with the code `awaits_peer` if the time is up. */
  waitForPeer(options?: Waiting): Promise<void>;
  close(): Promise<void>;
}

export async function subscribe(link: Link, name: string, secret: string | undefined): Promise<Topic> {
  const renew = () => link.request({ do: "subscribe", name, secret });
  const { topic } = await renew();
  const ending = new AbortController();
  const unlisten = link.listen((notice) => {
    if ("restarted" in notice) void renew().catch(() => {});
  });
  const peers = async (signal?: AbortSignal) =>
    (await link.request({ do: "subscriptions" }, signal)).find((it) => it.topic === topic)?.peers ?? 0;
  return {
    async publish(data, grant) {
      await link.request({ do: "publish", topic, hex: toHex(data), grant });
    },
    peers: () => peers(),
    waitForPeer: (options = {}) => waitUntil(peers, options, "awaits_peer", "no other subscriber was found"),
    async close() {
      if (ending.signal.aborted) return;
      ending.abort();
      unlisten();
      await link.request({ do: "unsubscribe", topic }).catch((error) => unlessEnded(error, link.closed));
    },
    async *[Symbol.asyncIterator]() {
      for (let after = 0; !ending.signal.aborted && !link.closed.aborted; ) {
        try {
          for (const it of await link.request({ do: "publications", topic, after, wait: true }, ending.signal)) {
            const data = fromHex(it.hex);
            after = it.place;
            yield { publisher: it.publisher, data, text: new TextDecoder().decode(data) };
          }
        } catch (error) {
          await afterRestart(error, link, ending.signal);
          after = 0;
        }
      }
    },
  };
}
