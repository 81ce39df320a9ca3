/** All conversations, for all tabs of this page. The node itself keeps no message once it is confirmed. */

import { openDatabase, result, type Stores, storesOf } from "./database.js";
import {
  type Conversation,
  type Entry,
  include,
  isGroup,
  keyOf,
  marked,
  type NewEntry,
  newConversation,
  nextTime,
  type Order,
  type Send,
} from "./entry.js";

/** Nothing is ever pushed out. But somebody whom the user has not chosen cannot fill the disk. */
const MAX_BYTES_OF_STRANGER = 16_000_000;
const MAX_BYTES_OF_STRANGERS = 64_000_000;
/** A node whose clock has jumped keeps a post beyond its expiry. */
const POSTS_KNOWN_FOR_S = 2 * 86_400;
/** More than somebody sends in the time that a browser takes to store the removal of a draft. */
const SENDS_KNOWN = 32;

export class StrangersFullError extends Error {}

/** An array sorts behind every number and text. */
const BEHIND_ALL: IDBValidKey = [];
const upTo = (id: string, order: IDBValidKey = BEHIND_ALL) => IDBKeyRange.bound([id], [id, order]);
const inOrder = (entries: IDBObjectStore, id: string) => entries.index(isGroup(id) ? "posts" : "messages");

export class History {
  conversations = new Map<string, Conversation>();
  /** Those of all tabs, when the conversations were loaded. */
  sends: Send[] = [];
  /** Called after each change, also one that another tab has made. */
  onChange: () => void = () => {};
  readonly #others = new BroadcastChannel("history");

  private constructor(private readonly database: IDBDatabase) {
    this.#others.onmessage = () => this.onChange();
  }

  static async open(onBlocked: () => void): Promise<History> {
    const history = new History(await openDatabase(onBlocked));
    await history.#forgetExpiredPosts();
    await history.loadConversations();
    return history;
  }

  async loadConversations(): Promise<void> {
    const { conversations, sends } = this.#stores();
    const [all, unfinished] = await Promise.all([
      result<Conversation[]>(conversations.getAll()),
      result<Send[]>(sends.getAll()),
    ]);
    this.sends = unfinished;
    this.conversations = new Map(all.map((conversation) => [conversation.id, conversation]));
  }

  /** The last `count` entries of a conversation, up to `end`. */
  async before(id: string, end: Order | undefined, count: number): Promise<Entry[]> {
    const request = inOrder(this.#stores().entries, id).openCursor(upTo(id, end), "prev");
    const found: Entry[] = [];
    for (let cursor = await result(request); cursor; cursor = await result(request)) {
      if (found.push(cursor.value) === count) break;
      cursor.continue();
    }
    return found.reverse();
  }

  /** The first `count` entries of a conversation, behind `start`. */
  after(id: string, start: Order | undefined, count: number): Promise<Entry[]> {
    const range = start === undefined ? upTo(id) : IDBKeyRange.bound([id, start], [id, BEHIND_ALL], true);
    return result(inOrder(this.#stores().entries, id).getAll(range, count));
  }

  unsettled(): Promise<Entry[]> {
    return result(this.#stores().entries.index("unsettled").getAll());
  }

  /** Resolves once it is durable, with the entry if it is new. Every tab adds what arrives, and the first one counts. */
  add(fresh: NewEntry, isUnread = !fresh.mine): Promise<Entry | undefined> {
    return this.#write((stores) => this.#insert(stores, fresh, isUnread));
  }

  /** Whether a send with this id has begun, and was not refused. */
  hasTaken(peer: string, id: string): boolean {
    return this.sends.some((send) => send.id === id) || !!this.conversations.get(peer)?.sent?.includes(id);
  }

  /** Oldest first. */
  async sendsTo(peer: string): Promise<Send[]> {
    const all = await result<Send[]>(this.#stores().sends.getAll(upTo(peer)));
    return all.sort((a, b) => a.time - b.time);
  }

  /** Resolves once it is durable, or with false if some tab has begun it before. */
  async beginSend(send: Send): Promise<boolean> {
    const key = await this.#write(async ({ conversations, sends }) => {
      const { sent } = await conversationOf(conversations, send.peer);
      if (sent?.includes(send.id) || (await result(sends.count([send.peer, send.id])))) return undefined;
      return result(sends.put(send));
    });
    return key !== undefined;
  }

  /** Replaces a send by its entry, in one step. */
  async finishSend({ id, peer }: Send, fresh: NewEntry): Promise<void> {
    await this.#write(async (stores) => {
      const { entries, conversations, sends } = stores;
      // The node hands out own posts too, but without the place of their files.
      const known = await result<Entry | undefined>(entries.get(keyOf(fresh)));
      if (known) entries.put({ ...known, saved: fresh.saved }, keyOf(fresh));
      else await this.#insert(stores, fresh, false);
      const conversation = await conversationOf(conversations, peer);
      conversations.put({ ...conversation, sent: [...(conversation.sent ?? []), id].slice(-SENDS_KNOWN) });
      return sends.delete([peer, id]);
    });
  }

  /** The node has refused it. */
  async dropSend({ id, peer }: Send): Promise<void> {
    await this.#write(async ({ sends }) => sends.delete([peer, id]));
  }

  /** Applies the changes that `edit` returns, if the entry is still there. */
  async change(key: string, edit: (entry: Entry) => Partial<Entry>): Promise<void> {
    await this.#write(async ({ entries }) => {
      const entry = await result<Entry | undefined>(entries.get(key));
      const changed = entry && marked({ ...entry, ...edit(entry) });
      if (JSON.stringify(changed) === JSON.stringify(entry)) return undefined;
      return entries.put(changed, key);
    });
  }

  /** Notes a group that the user is in, or somebody whose invite the user has followed. */
  async choose(id: string, details: Pick<Conversation, "title" | "hasInvited">): Promise<void> {
    await this.#write(async ({ conversations }) => {
      const conversation = await conversationOf(conversations, id);
      return conversations.put({ ...conversation, ...details, isChosen: true });
    });
  }

  /** Notes that `count` unread entries were seen, and that `order` is the last of them. */
  async markRead(id: string, order: Order, count: number): Promise<void> {
    await this.#write(async ({ conversations }) => {
      const conversation = await result<Conversation | undefined>(conversations.get(id));
      if (!conversation) return undefined;
      const unread = conversation.last?.order === order ? 0 : Math.max(conversation.unread - count, 0);
      return conversations.put({ ...conversation, unread, readUpTo: order });
    });
  }

  /** Deletes one conversation, and returns its entries. */
  clear(id: string): Promise<Entry[]> {
    return this.#write(async ({ entries, conversations, sends }) => {
      const all = await result<Entry[]>(inOrder(entries, id).getAll(upTo(id)));
      for (const entry of all) entries.delete(keyOf(entry));
      conversations.delete(id);
      sends.delete(upTo(id));
      return all;
    });
  }

  async clearAll(): Promise<void> {
    await this.#write(async ({ entries, conversations, sends }) => {
      entries.clear();
      sends.clear();
      return conversations.clear();
    });
  }

  async #insert(stores: Stores, fresh: NewEntry, isUnread: boolean): Promise<Entry | undefined> {
    const { entries, conversations, posts } = stores;
    const key = keyOf(fresh);
    // An unconfirmed post may come again long after its day.
    if ((await result(entries.count(key))) || (fresh.post && (await result(posts.count(key))))) return undefined;
    const conversation = await conversationOf(conversations, fresh.peer);
    const entry = marked({ ...fresh, time: nextTime(conversation) });
    include(conversation, entry, isUnread);
    if (!conversation.isChosen && !this.#hasRoomFor(conversation)) throw new StrangersFullError();
    if (entry.post) posts.put(entry.post.expires, key);
    entries.put(entry, key);
    conversations.put(conversation);
    return entry;
  }

  #hasRoomFor(stranger: Conversation): boolean {
    const others = [...this.conversations.values()].filter(({ id, isChosen }) => !isChosen && id !== stranger.id);
    const total = others.reduce((sum, { bytes }) => sum + bytes, stranger.bytes);
    return stranger.bytes <= MAX_BYTES_OF_STRANGER && total <= MAX_BYTES_OF_STRANGERS;
  }

  async #forgetExpiredPosts(): Promise<void> {
    const { posts } = this.#stores("readwrite");
    const [keys, expiries] = await Promise.all([result(posts.getAllKeys()), result<number[]>(posts.getAll())]);
    for (const [at, key] of keys.entries()) {
      if ((expiries[at] ?? 0) + POSTS_KNOWN_FOR_S < Date.now() / 1_000) posts.delete(key);
    }
  }

  #stores(mode: IDBTransactionMode = "readonly"): Stores {
    return storesOf(this.database.transaction([...this.database.objectStoreNames], mode, { durability: "strict" }));
  }

  /** Runs `work` in one transaction. It returns undefined if it has changed nothing. */
  async #write<T>(work: (stores: Stores) => Promise<T>): Promise<T> {
    const stores = this.#stores("readwrite");
    const { transaction } = stores.entries;
    const durable = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    const [outcome] = await Promise.all([work(stores), durable]);
    if (outcome !== undefined) {
      this.#others.postMessage(null);
      this.onChange();
    }
    return outcome;
  }
}

async function conversationOf(conversations: IDBObjectStore, id: string): Promise<Conversation> {
  return (await result<Conversation | undefined>(conversations.get(id))) ?? newConversation(id, Date.now());
}
