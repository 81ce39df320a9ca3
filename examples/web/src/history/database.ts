/** The history's layout in IndexedDB. */

import { type Conversation, type Entry, include, isSettled, keyOf, marked, newConversation } from "./entry.js";

export interface Stores {
  entries: IDBObjectStore;
  conversations: IDBObjectStore;
  /** When each post of the last days expires. The node hands them out at every start, also after they were cleared. */
  posts: IDBObjectStore;
  /** What is being handed to the node, by conversation and id. */
  sends: IDBObjectStore;
}

export const result = <T>(request: IDBRequest<T>) =>
  new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export const storesOf = (transaction: IDBTransaction): Stores => ({
  entries: transaction.objectStore("entries"),
  conversations: transaction.objectStore("conversations"),
  posts: transaction.objectStore("posts"),
  sends: transaction.objectStore("sends"),
});

/** Version 1, of release 0.3, had only entries, each with its own mark as unread. */
async function migrate({ entries, conversations }: Stores): Promise<void> {
  const all = await result<(Entry & { unread?: boolean })[]>(entries.getAll());
  const found = new Map<string, Conversation>();
  for (const { unread = false, ...entry } of all.sort((a, b) => a.time - b.time)) {
    const conversation = found.get(entry.peer) ?? newConversation(entry.peer, entry.time);
    found.set(entry.peer, conversation);
    include(conversation, entry, unread);
    if (conversation.unread === 0) conversation.readUpTo = entry.time;
    if (!isSettled(entry)) entries.put(marked(entry), keyOf(entry));
  }
  for (const conversation of found.values()) conversations.put(conversation);
}

/** `onBlocked`: a tab with an older page has it open. The wait goes on. */
export function openDatabase(onBlocked: () => void): Promise<IDBDatabase> {
  const request = indexedDB.open("history", 3);
  request.onblocked = onBlocked;
  request.onupgradeneeded = ({ oldVersion }) => {
    const database = request.result;
    database.createObjectStore("sends", { keyPath: ["peer", "id"] });
    if (oldVersion === 2) return;
    if (oldVersion < 1) database.createObjectStore("entries");
    database.createObjectStore("conversations", { keyPath: "id" });
    database.createObjectStore("posts");
    const transaction = request.transaction as IDBTransaction;
    const stores = storesOf(transaction);
    stores.entries.createIndex("messages", ["peer", "time"]);
    stores.entries.createIndex("posts", ["peer", "post.order"]);
    stores.entries.createIndex("unsettled", "unsettled");
    migrate(stores).catch(() => transaction.abort());
  };
  return result(request);
}
