/** All that the page shows, kept up to date from the node and the history. */

import type { api, Tom } from "tom-sdk";
import { AddressBook, isAddress } from "./address-book.js";
import { coalesced } from "./coalesced.js";
import { type Conversation, type Entry, isGroup, orderOf } from "./history/entry.js";
import { type History, StrangersFullError } from "./history/history.js";
import { Recorder } from "./history/recorder.js";
import { Sender } from "./history/sender.js";
import { Transcript } from "./history/transcript.js";
import { Names } from "./names.js";
import { patiently } from "./patiently.js";

const REFRESH_MS = 1_000;
const REFRESH_HIDDEN_MS = 10_000;
const CATCH_UP_MS = 60_000;
const GRACE_MS = 4_000;
/** Between two readings of the history, so that a flood of messages has time to be written. */
const REST_MS = 40;

export interface View {
  draw(model: Model): void;
  announce(model: Model, entry: Entry): void;
  withdraw(conversation: string): void;
}

export class Model {
  readonly book: AddressBook;
  readonly names: Names;
  readonly recorder: Recorder;
  readonly sender: Sender;
  status!: api.Status;
  peers: api.KnownPeer[] = [];
  groups: api.Group[] = [];
  transfers: api.Transfer[] = [];
  blocked: string[] = [];
  retired: string[] = [];
  /** Those of the open group. */
  members: api.Member[] = [];
  /** Whether the person in the open conversation gets nothing, since they have lost their hybrid encryption. */
  isPinInTheWay = false;
  /** The open conversation. */
  transcript: Transcript | undefined;
  /** When the last link ended, on the clock of `performance.now`. */
  aloneSince: number | undefined = performance.now();
  /** Why the last dial failed. */
  unreachable = "";
  /** Why messages wait in the node instead of entering the history. */
  obstacle: "strangers" | "storage" | undefined;
  readonly refresh = coalesced(() => patiently(() => this.#refresh()));
  readonly reload = coalesced(() => this.#reload());
  #snapshot = "";

  constructor(
    readonly tom: Tom,
    readonly history: History,
    private readonly view: View,
  ) {
    this.book = new AddressBook(tom);
    this.names = new Names(tom.address, this.book);
    this.recorder = new Recorder(tom, history, {
      onNews: (entry) => view.announce(this, entry),
      onFailure: (error) => this.#noteFailure(error),
    });
    this.sender = new Sender(tom, history, {
      onEntry: this.recorder.catchUp,
      onFailure: (error) => this.#noteFailure(error),
    });
  }

  async start(): Promise<void> {
    this.history.onChange = this.reload;
    this.tom.onEvent((event) => this.#hear(event));
    // First, since those sends are older than the messages that wait.
    await this.sender.recover();
    await this.recorder.start();
    await this.recorder.catchUp();
    await this.refresh();
    this.#keepRefreshing();
    setInterval(this.recorder.catchUp, CATCH_UP_MS);
    addEventListener("storage", () => this.draw());
    document.addEventListener("visibilitychange", () => {
      void this.recorder.catchUp();
      void this.reload();
    });
  }

  /** An address or a group's id, or nothing if the list is shown. */
  get open(): string {
    return this.transcript?.id ?? "";
  }

  get openGroup(): api.Group | undefined {
    return this.groups.find(({ group }) => group === this.open);
  }

  /** A few seconds without a link are no news. */
  get isOffline(): boolean {
    return this.aloneSince !== undefined && (!navigator.onLine || performance.now() - this.aloneSince > GRACE_MS);
  }

  /** Invitations first, and then the latest. */
  get conversations(): Pick<Conversation, "id" | "time" | "unread" | "last">[] {
    const known = this.history.conversations;
    const invitations = this.groups
      .filter(({ state }) => state === "invited" || state === "joining")
      .map(({ group, state }) => ({ ...known.get(group), id: group, time: 0, unread: Number(state === "invited") }));
    const others = [...known.values()].filter(({ id }) => !invitations.some((invitation) => invitation.id === id));
    return [...invitations, ...others.sort((a, b) => b.time - a.time)];
  }

  isShutOut(address: string): boolean {
    return this.blocked.includes(address) || this.retired.includes(address);
  }

  async show(id: string): Promise<void> {
    this.transcript = id ? new Transcript(this.history, id) : undefined;
    this.members = [];
    this.isPinInTheWay = false;
    this.draw();
    await Promise.all([this.reload(), this.refresh()]);
  }

  draw(): void {
    if (!this.status) return;
    this.#updateNames();
    this.view.draw(this);
  }

  takeWaitingMessages(): void {
    if (!this.obstacle) return;
    this.obstacle = undefined;
    void this.reload().then(() => this.recorder.retry());
  }

  #noteFailure(error: unknown): void {
    if (error instanceof StrangersFullError) this.obstacle ??= "strangers";
    else if (error instanceof DOMException) this.obstacle = "storage";
    else console.warn("the history has missed some news, and catches up later:", error);
    this.draw();
  }

  #hear(event: api.Event): void {
    if (event.event === "unreachable") this.unreachable = `${this.names.labelOf(event.peer)}: ${event.reason}.`;
    if (event.event === "store_fails") this.obstacle = "storage";
    if (event.event === "store_works") this.takeWaitingMessages();
    if (event.event !== "message" && event.event !== "traced") void this.#refreshQuietly();
  }

  #refreshQuietly(): Promise<void> {
    return this.refresh().catch((error) => this.#noteFailure(error));
  }

  #keepRefreshing(): void {
    const again = () => this.#refreshQuietly().then(() => this.#keepRefreshing());
    setTimeout(again, document.hidden ? REFRESH_HIDDEN_MS : REFRESH_MS);
  }

  async #refresh(): Promise<void> {
    const { tom } = this;
    [this.status, this.peers, this.groups, this.transfers, this.blocked] = await Promise.all([
      tom.status(),
      tom.peers(),
      tom.groups(),
      tom.files.list(),
      tom.request({ do: "blocked" }),
    ]);
    await this.#refreshRetired();
    const group = this.openGroup;
    const members = group?.state === "member" ? await tom.group(group.group).members() : [];
    if (group?.group === this.open) this.members = members;
    await this.#refreshPin();
    await this.book.load([tom.address, ...this.#updateNames()].filter(isAddress));
    if (this.status.links.length === 0) this.aloneSince ??= performance.now();
    else this.aloneSince = undefined;
    this.#drawIfChanged();
    await this.sender.recover();
    await this.recorder.noteGroups(this.groups);
    await this.recorder.noteTransfers(this.transfers);
  }

  /** Fetches a person's key, so that the first message need not wait for it. That message asks again if this fails. */
  prepare(id: string): void {
    if (!isGroup(id)) this.tom.request({ do: "prepare", address: id }).catch(() => {});
  }

  async #refreshRetired(): Promise<void> {
    const all = await this.tom.request({ do: "retirements" });
    this.retired = all.map(({ address }) => address);
  }

  async #refreshPin(): Promise<void> {
    const address = this.open;
    if (isGroup(address)) return;
    const { pinned, peer_is_classical } = await this.tom.request({ do: "encryption", address });
    if (address === this.open) this.isPinInTheWay = pinned && peer_is_classical;
  }

  /** Drawing every second would cost a phone's battery. */
  #drawIfChanged(): void {
    const { status, peers, groups, transfers, blocked, members, obstacle } = this;
    const links = status.links.map(({ peer, transport }) => [peer, transport]);
    const minute = Math.floor(Date.now() / 60_000);
    const state = [links, status.twin, this.isOffline, navigator.onLine, obstacle, this.isPinInTheWay, minute];
    const snapshot = JSON.stringify([
      state,
      peers,
      groups,
      transfers,
      blocked,
      this.retired,
      members,
      [...this.book.people.values()],
    ]);
    if (snapshot !== this.#snapshot) this.draw();
    this.#snapshot = snapshot;
  }

  async #reload(): Promise<void> {
    await Promise.all([this.history.loadConversations(), this.transcript?.load()]);
    this.draw();
    await this.#markRead();
    // A hidden tab's timers are slow, and its title has to be right.
    if (!document.hidden) await new Promise((resolve) => setTimeout(resolve, REST_MS));
  }

  /** Only a message that is on the page gets a read receipt. */
  async #markRead(): Promise<void> {
    const { transcript } = this;
    const { unread = 0, readUpTo } = this.history.conversations.get(this.open) ?? {};
    const last = transcript?.entries.at(-1);
    if (!transcript || !last || transcript.hasLater || unread === 0 || document.hidden) return;
    for (const { id, peer, mine, time, post, file } of transcript.entries) {
      if (mine || post || file || time <= Number(readUpTo ?? 0)) continue;
      // The node may have forgotten an old one.
      this.tom.markRead({ from: peer, id }).catch(() => {});
    }
    this.view.withdraw(transcript.id);
    await this.history.markRead(transcript.id, orderOf(last), unread);
  }

  /** Returns all addresses and ids that the page may show. */
  #updateNames(): Set<string> {
    const conversations = [...this.history.conversations.values()];
    const titles = new Map(conversations.map(({ id, title = "" }) => [id, title]));
    for (const { group, name } of this.groups) titles.set(group, name);
    const entries = this.transcript?.entries ?? [];
    const named = new Set([...conversations.map(({ id }) => id), ...entries.flatMap(namedIn)]);
    const others = [...this.peers, ...this.members].map(({ address }) => address);
    const shown = new Set([...named, ...others, ...this.blocked, ...this.retired, ...titles.keys()]);
    this.names.update(this.peers, titles, shown);
    for (const who of named) this.names.keep(who);
    return shown;
  }
}

function namedIn({ post, proofs = [], relays = [], path }: Entry): string[] {
  return [
    ...(post ? [post.author] : []),
    ...proofs.map(({ address }) => address),
    ...relays.map(({ relay }) => relay),
    ...(path?.attempts ?? []).map(({ neighbour }) => neighbour),
  ];
}
