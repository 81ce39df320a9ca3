/** Writes what the node reports into the history, and catches up on what it has reported to nobody. */

import type { api, Message, Tom } from "tom-sdk";
import { coalesced } from "../coalesced.js";
import { patiently } from "../patiently.js";
import { takeOldSeenCount } from "../upgrade.js";
import {
  type Entry,
  entryOfPost,
  isProven,
  isSettled,
  keyOf,
  LIFE_MS,
  type NewEntry,
  nameOf,
  type State,
} from "./entry.js";
import type { History } from "./history.js";

/** Only a message's recipient sees its relays, so this page tells them to the sender's page here. */
const PATHS = "org.tom.page.paths";
const MAX_RELAYS = 8;
/** A message's state only moves on. A proof may come after the expiry. */
const STATES: State[] = ["unknown", "pending", "sent", "relayed", "passed", "expired", "delivered", "read"];

export interface Listener {
  onNews(entry: Entry): void;
  /** Something could not be written. A message then waits in the node, until {@link Recorder.retry}. */
  onFailure(error: unknown): void;
}

const advance =
  (state: State) =>
  ({ state: known = "pending" }: Entry) => ({ state: STATES.indexOf(state) > STATES.indexOf(known) ? state : known });

/** The node refuses a question about a transfer or a post that it has forgotten. */
const ifUnknown = (error: { input?: boolean }) => (error.input ? undefined : Promise.reject(error));

const STRICT_UTF8 = new TextDecoder("utf-8", { fatal: true });

/** The text alone would lose the bytes that are no UTF-8, and the node keeps nothing that is confirmed. */
function contentsOf({ text, data }: Pick<Message, "text" | "data">): Pick<Entry, "text" | "data"> {
  try {
    STRICT_UTF8.decode(data);
    return { text };
  } catch {
    // A view would be stored with all of its buffer.
    return { text, data: data.slice() };
  }
}

/** Anybody can write to the port. */
function parsePath(text: string): { id: string; relays: api.Relay[] } | undefined {
  try {
    const told = JSON.parse(text);
    const plain = ({ relay, held_ms }: api.Relay) => ({ relay: String(relay).slice(0, 8), held_ms: Number(held_ms) });
    return { id: String(told.id), relays: told.relays.slice(0, MAX_RELAYS).map(plain) };
  } catch {
    return undefined;
  }
}

export class Recorder {
  /** Compares each entry that is still under way with what the node knows of it. */
  readonly catchUp = coalesced(() => this.#catchUp().catch(this.listener.onFailure));
  readonly #followed = new Set<string>();
  /** How each transfer looked when it was last recorded. */
  #transfers = new Map<string, string>();
  #stopReading = () => {};

  constructor(
    private readonly tom: Tom,
    private readonly history: History,
    private readonly listener: Listener,
  ) {}

  async start(): Promise<void> {
    this.tom.onEvent((event) => this.#hear(event).catch(this.listener.onFailure));
    this.tom.onMessage((message) => this.#learnPath(message), { port: PATHS });
    this.retry();
    await patiently(() => this.tom.request({ do: "open_port", port: PATHS, public: true }));
  }

  /** Takes the messages that wait in the node. */
  retry(): void {
    this.#transfers.clear();
    this.#stopReading();
    this.#stopReading = this.tom.onMessage((message) => this.#receive(message));
  }

  async fetchFile(entry: Entry): Promise<void> {
    const { path } = await this.tom.group(entry.peer).fetchFile(entry.id);
    await this.history.change(keyOf(entry), () => ({ saved: path ?? undefined }));
  }

  async noteTransfers(transfers: api.Transfer[]): Promise<void> {
    const before = this.#transfers;
    this.#transfers = new Map(transfers.map((file) => [file.id, JSON.stringify(file)]));
    const hasLostOne = [...before.keys()].some((id) => !this.#transfers.has(id));
    if (hasLostOne) void this.catchUp();
    for (const file of transfers.filter(({ id }) => before.get(id) !== this.#transfers.get(id))) {
      const entry = {
        id: file.id,
        peer: file.peer,
        mine: file.outgoing,
        file,
        ...(file.sent && { written: 1_000 * file.sent }),
      };
      if (!file.outgoing && file.state === "offered") await this.#add(entry).catch(this.listener.onFailure);
      await this.history.change(keyOf(entry), () => ({ file }));
    }
  }

  async noteGroups(groups: api.Group[]): Promise<void> {
    // Somebody who was removed still gets the posts that their node has proven.
    for (const { group, name } of groups.filter(({ state, unread }) => state === "member" || unread > 0)) {
      if (!this.#followed.has(group)) void this.#follow(group);
      if (this.history.conversations.get(group)?.title !== name) await this.history.choose(group, { title: name });
    }
  }

  async #add(fresh: NewEntry, isUnread = !fresh.mine): Promise<void> {
    const entry = await this.history.add(fresh, isUnread);
    if (entry && isUnread) this.listener.onNews(entry);
  }

  async #receive(message: Message): Promise<void> {
    const { from, data, written, late, neighbour, relays, protection } = message;
    const id = nameOf(message.id);
    // `tom trace` sends empty ones.
    if (data.length === 0) return;
    const way = { late, neighbour, relays, protection };
    try {
      await this.#add({ id, peer: from, mine: false, written: 1_000 * written, ...contentsOf(message), ...way });
    } catch (error) {
      this.listener.onFailure(error);
      throw error;
    }
    if (relays.length === 0) return;
    const options = { port: PATHS, life_s: 60, quiet: true, automatic: true };
    this.tom.submit(from, JSON.stringify({ id, relays }), options).catch(() => {});
  }

  async #learnPath({ from, text }: Message): Promise<void> {
    const told = parsePath(text);
    if (!told) return;
    await this.history.change(told.id, ({ peer, mine }) => (mine && peer === from ? { relays: told.relays } : {}));
  }

  async #hear(event: api.Event): Promise<void> {
    if (event.event === "proven" || event.event === "missed") await this.catchUp();
    if (event.event === "kept") await this.history.change(nameOf(event.id), () => ({ holders: event.holders }));
    if (event.event !== "message") return;
    const id = nameOf(event.id);
    await this.#advance(id, event.state);
    if (event.state !== "read") await this.#readPath(id);
  }

  /** The node recalls all mail for a retired key, and reports that as an expiry. */
  async #advance(id: string, state: State, edit?: (entry: Entry) => Partial<Entry>): Promise<void> {
    const retired = state === "expired" ? await this.#retired() : [];
    await this.history.change(id, (entry) => {
      const isRecalled = retired.includes(entry.peer) && !isSettled(entry) && Date.now() - entry.time < LIFE_MS;
      return { ...advance(state)(entry), ...edit?.(entry), ...(isRecalled && { cutShortBy: "retirement" }) };
    });
  }

  async #retired(): Promise<string[]> {
    const all = await this.tom.request({ do: "retirements" });
    return all.map(({ address }) => address);
  }

  /** Returns whether the node still knows the message. */
  async #readPath(id: string): Promise<boolean> {
    const path = await this.tom.request({ do: "path", id });
    if (!path) return false;
    await this.#advance(id, path.state, (entry) => {
      // After a recall or a restart, the node knows no attempts.
      const knowsLess = path.attempts.length === 0 && !!entry.path?.attempts.length;
      return knowsLess ? {} : { path };
    });
    return true;
  }

  async #catchUp(): Promise<void> {
    // The entries first: each of them is then in the node's lists, or has ended.
    const entries = await this.history.unsettled();
    if (entries.length === 0) return;
    const [outbox, transfers] = await Promise.all([this.tom.request({ do: "outbox" }), this.tom.files.list()]);
    for (const entry of entries) {
      const isFile = ({ id }: api.Transfer) => id === entry.id;
      const isMessage = ({ id }: api.Unsettled) => nameOf(id) === entry.id;
      if (entry.post) await this.#catchUpOnPost(entry, entry.post.expires);
      else if (entry.file) await this.#catchUpOnFile(entry, transfers.find(isFile));
      else await this.#catchUpOnMessage(entry, outbox.find(isMessage));
    }
  }

  async #catchUpOnMessage({ id, time, state, holders = 0 }: Entry, waiting: api.Unsettled | undefined): Promise<void> {
    const isOver = Date.now() - time >= LIFE_MS;
    if (waiting) {
      // The node no longer sends it then, but keeps it until a neighbour has confirmed the time.
      const reached = isOver ? "expired" : waiting.state;
      if (reached === state && waiting.holders === holders) return;
      await this.#advance(id, reached, () => ({ holders: waiting.holders }));
      await this.#readPath(id);
    } else if (!(await this.#readPath(id))) {
      // A message that has left the outbox early may have been delivered, however long ago that is.
      const end = state !== "unknown" && isOver ? "expired" : "unknown";
      await this.history.change(id, (entry) => (isProven(entry) || entry.state === "expired" ? {} : { state: end }));
    }
  }

  async #catchUpOnFile(entry: Entry, listed: api.Transfer | undefined): Promise<void> {
    // The list has only the latest of those that have ended.
    const file = listed ?? (await this.tom.request({ do: "transfer_status", transfer: entry.id }).catch(ifUnknown));
    await this.history.change(keyOf(entry), () => (file ? { file } : { state: "expired" }));
  }

  async #catchUpOnPost(entry: Entry, expires: number): Promise<void> {
    const group = this.tom.group(entry.peer);
    const proofs = await group.proofs(entry.id).catch(ifUnknown);
    const isOver = !proofs || 1_000 * expires <= Date.now();
    await this.history.change(keyOf(entry), (known) => ({
      proofs: proofs ?? known.proofs,
      state: isOver ? "expired" : undefined,
    }));
  }

  async #follow(group: string): Promise<void> {
    this.#followed.add(group);
    let seen = takeOldSeenCount(group);
    try {
      for await (const post of this.tom.group(group).posts()) {
        const entry = { ...entryOfPost(this.tom.address, group, post), ...contentsOf(post) };
        await this.#add(entry, !entry.mine && --seen < 0);
        // Its first proofs may have come before there was an entry for them.
        if (entry.mine) void this.catchUp();
      }
    } catch (error) {
      // Any other error says that this node has left the group.
      if (error instanceof DOMException) this.listener.onFailure(error);
    }
    this.#followed.delete(group);
  }
}
