/** The conversations with single people, in IndexedDB. The node itself keeps no message once it is confirmed. */

import type { api } from "tom-sdk";

const MAX_ENTRIES = 2_000;

export interface Entry {
  /** That of the message or the transfer. */
  id: string;
  peer: string;
  mine: boolean;
  time: number;
  text?: string;
  file?: api.Transfer;
  unread?: boolean;
  state?: api.State;
  holders?: number;
  path?: api.Path | null;
  /** The last node on the way of a message that has come. */
  neighbour?: string;
  relays?: api.Relay[];
}

const result = <T>(request: IDBRequest<T>) =>
  new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** A sender chooses its ids, so they must not meet those of this tab's messages. */
export const keyOf = ({ id, peer, mine }: Pick<Entry, "id" | "peer" | "mine">) => (mine ? id : `${peer}/${id}`);

/** The oldest entry of the longest conversation. All those whom the user has never written to count as one. */
function firstToGo(entries: Entry[]): Entry {
  const answered = new Set(entries.filter(({ mine }) => mine).map(({ peer }) => peer));
  const party = largestGroup(entries, ({ peer }) => (answered.has(peer) ? peer : "strangers"));
  return largestGroup(party, ({ peer }) => peer)[0] as Entry;
}

function largestGroup(entries: Entry[], nameOf: (entry: Entry) => string): Entry[] {
  const groups = new Map(entries.map((entry): [string, Entry[]] => [nameOf(entry), []]));
  for (const entry of entries) groups.get(nameOf(entry))?.push(entry);
  return [...groups.values()].reduce((largest, group) => (group.length > largest.length ? group : largest));
}

export class History {
  readonly entries = new Map<string, Entry>();
  /** Other tabs of this page show the same. */
  readonly #others = new BroadcastChannel("history");
  #database!: IDBDatabase;

  constructor(private readonly onChange: () => void) {}

  async open(): Promise<void> {
    const request = indexedDB.open("history", 1);
    request.onupgradeneeded = () => request.result.createObjectStore("entries");
    this.#database = await result(request);
    const all: Entry[] = await result(this.#database.transaction("entries").objectStore("entries").getAll());
    for (const entry of all.sort((a, b) => a.time - b.time)) this.entries.set(keyOf(entry), entry);
    this.#others.onmessage = ({ data }: MessageEvent<Entry>) => this.#show(data);
  }

  /** Resolves once it is durable. A message that comes again changes nothing. */
  async add(entry: Entry): Promise<void> {
    const added = this.#show(entry);
    this.#others.postMessage(added);
    await this.#write((store) => store.put(added, keyOf(added)));
    if (this.entries.size > MAX_ENTRIES) await this.remove([keyOf(firstToGo([...this.entries.values()]))]);
  }

  async change(key: string, changes: Partial<Entry>): Promise<void> {
    const entry = this.entries.get(key);
    if (!entry || JSON.stringify(entry) === JSON.stringify({ ...entry, ...changes })) return;
    Object.assign(entry, changes);
    this.onChange();
    await this.#write((store) => store.put(entry, key));
  }

  async remove(keys: string[]): Promise<void> {
    for (const key of keys) this.entries.delete(key);
    this.onChange();
    await this.#write((store) => keys.map((key) => store.delete(key)));
  }

  #show(entry: Entry): Entry {
    const shown = this.entries.get(keyOf(entry)) ?? entry;
    this.entries.set(keyOf(shown), shown);
    this.onChange();
    return shown;
  }

  #write(work: (store: IDBObjectStore) => unknown): Promise<unknown> {
    const transaction = this.#database.transaction("entries", "readwrite", { durability: "strict" });
    work(transaction.objectStore("entries"));
    return new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
  }
}
