/**
 * Hands what the user writes to the node. Node and history have separate databases, and the page may stop at any
 * moment. So each send is in the history before the node hears of it, and none is ever repeated.
 */

import { type api, CodedError, RequestError, type Tom, toHex } from "tom-sdk";
import { entryOfPost, isGroup, type NewEntry, nameOf, type Send } from "./entry.js";
import type { History } from "./history.js";

export interface Listener {
  /** A send has become an entry. Its first events may have come before that. */
  onEntry(): void;
  onFailure(error: unknown): void;
}

/** A tab shares this lock while it sends. Whoever has it alone knows that the remaining sends were interrupted. */
const lockOf = (peer: string) => `sending to ${peer}`;

/** Where a message's id is until the history has it. Unlike a transaction, this write survives a reload. */
const noteOf = ({ id }: Send) => `sent as ${id}`;

const mayHaveLeft = (error: unknown) =>
  error instanceof CodedError && (error.code === "node_stopped" || error.code === "not_stored");

function entryOfMessage({ peer, text }: Send, id: string): NewEntry {
  return { id, peer, mine: true, text, state: "pending" };
}

const entryOfOffer = (file: api.Transfer): NewEntry => ({ id: file.id, peer: file.peer, mine: true, file });

export class Sender {
  constructor(
    private readonly tom: Tom,
    private readonly history: History,
    private readonly listener: Listener,
  ) {}

  /** Does nothing if that draft was sent before. Throws only if nothing has left. */
  sendText(peer: string, draftId: string, text: string): Promise<void> {
    const send = { ...this.#newSend(peer), id: draftId, text };
    return this.#carryOut(send, async () => {
      if (isGroup(peer)) return this.#entryOfPost(send, await this.tom.group(peer).post(text));
      const id = nameOf(await this.tom.submit(peer, text, { trace: true }));
      try {
        localStorage.setItem(noteOf(send), id);
      } catch {
        // The message is under way, and only a reload at this moment would need the note.
      }
      return entryOfMessage(send, id);
    });
  }

  /** `more` files follow that belong with it. Throws only if nothing has left. */
  async sendFile(peer: string, source: File, more: number): Promise<void> {
    const path = await this.tom.files.pathOf(source);
    const send = { ...this.#newSend(peer), file: { name: source.name, size: source.size, path } };
    await this.#carryOut(send, async () => {
      if (isGroup(peer)) return this.#entryOfPost(send, await this.tom.group(peer).postFile(path));
      return entryOfOffer(await this.tom.files.offer(peer, path, { more }));
    });
  }

  /** Makes entries of the sends that no tab is carrying out any more. */
  async recover(): Promise<void> {
    for (const peer of new Set(this.history.sends.map((send) => send.peer))) {
      await navigator.locks
        .request(lockOf(peer), { ifAvailable: true }, (lock) => lock && this.#recoverSendsTo(peer))
        .catch(this.listener.onFailure);
    }
  }

  #newSend(peer: string): Send {
    const after = String(this.history.conversations.get(peer)?.last?.order ?? "");
    return { id: crypto.randomUUID(), peer, time: Date.now(), after, text: "" };
  }

  async #carryOut(send: Send, request: () => Promise<NewEntry>): Promise<void> {
    await navigator.locks.request(lockOf(send.peer), { mode: "shared" }, async () => {
      if (!(await this.history.beginSend(send))) return;
      let entry: NewEntry;
      try {
        entry = await request();
      } catch (error) {
        // `recover` finds out.
        if (mayHaveLeft(error)) return;
        await this.history.dropSend(send);
        throw error;
      }
      await this.#finish(send, entry).catch(this.listener.onFailure);
    });
  }

  async #finish(send: Send, entry: NewEntry): Promise<void> {
    await this.history.finishSend(send, entry);
    localStorage.removeItem(noteOf(send));
    this.listener.onEntry();
  }

  async #recoverSendsTo(peer: string): Promise<void> {
    for (const send of await this.history.sendsTo(peer)) {
      const transfers = send.file ? await this.tom.files.list() : [];
      const transfer = transfers.find(({ path }) => path === send.file?.path);
      // Another tab's node is still reading the file, and posts it then.
      if (isGroup(peer) && transfer?.state === "hashing") continue;
      const entry = (await this.#findInNode(send, transfer)) ?? this.#entryOfInterrupted(send);
      await this.#finish(send, { written: send.time, ...entry });
    }
  }

  async #findInNode(send: Send, transfer: api.Transfer | undefined): Promise<NewEntry | undefined> {
    if (isGroup(send.peer)) return this.#findPost(send);
    if (transfer) return entryOfOffer(transfer);
    // The outbox shows no contents. A message that only looks like this one could make it seem delivered.
    const id = localStorage.getItem(noteOf(send));
    return id ? entryOfMessage(send, id) : undefined;
  }

  async #findPost(send: Send): Promise<NewEntry | undefined> {
    const hex = toHex(send.text);
    const isIt = (post: api.Post) =>
      post.author === this.tom.address &&
      post.order > send.after &&
      post.hex === hex &&
      post.file?.name === send.file?.name &&
      post.file?.size === send.file?.size;
    // The node refuses if it is no longer in the group.
    const noneIfRefused = (error: unknown) => (error instanceof RequestError ? [] : Promise.reject(error));
    let after: number | undefined = 0;
    while (after !== undefined) {
      // Only the recorder confirms posts.
      const request: api.PostsRequest = { do: "posts", group: send.peer, after, handled: 0 };
      const page: api.Post[] = await this.tom.request(request).catch(noneIfRefused);
      const post = page.find(isIt);
      if (post) return this.#entryOfPost(send, post);
      after = page.at(-1)?.place;
    }
    return undefined;
  }

  #entryOfPost({ peer, text, file }: Send, post: api.Post): NewEntry {
    return { ...entryOfPost(this.tom.address, peer, post), text, saved: file?.path };
  }

  /** A node sends before it has stored, and forgets what is proven. So what it does not know may still have left. */
  #entryOfInterrupted({ id, peer, time, after, text, file }: Send): NewEntry {
    const post = isGroup(peer) && { author: this.tom.address, order: `${after}-${time}`, expires: 0, file: null };
    const contents = { text: file?.name ?? text, saved: file?.path };
    return { id, peer, mine: true, isInterrupted: true, ...contents, ...(post && { post }) };
  }
}
