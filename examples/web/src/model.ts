/** All that the page shows, kept up to date from the node. */

import type { api, Message, Post, Tom } from "tom-sdk";
import { History, keyOf } from "./history.js";

/** Only a message's recipient sees its relays, so this page tells them to the sender's page here. */
const PATHS = "org.tom.page.paths";
const REFRESH_MS = 500;
const MAX_EARLY = 64;

export class Model {
  readonly history = new History(() => this.changed());
  readonly posts = new Map<string, Map<string, Post>>();
  /** For each of this node's posts. */
  readonly proofs = new Map<string, api.Proof[]>();
  status!: api.Status;
  peers: api.KnownPeer[] = [];
  groups: api.Group[] = [];
  transfers: api.Transfer[] = [];
  /** An address, or a group's id. */
  open = "";
  /** The events that came before their message was in the history. */
  #early: api.Event[] = [];
  #isDrawing = false;

  constructor(
    readonly tom: Tom,
    private readonly draw: (model: Model) => void,
  ) {}

  async start(): Promise<void> {
    await Promise.all([this.history.open(), this.tom.request({ do: "open_port", port: PATHS, public: true })]);
    await this.refresh();
    this.tom.onEvent((event) => this.#hear(event));
    this.tom.onMessage((message) => this.#receive(message));
    this.tom.onMessage((message) => this.#learnPath(message), { port: PATHS });
    const again = () => setTimeout(() => this.refresh().finally(again), REFRESH_MS);
    again();
  }

  /** What somebody calls themselves, or else the end of their address. A handle's first digits will do. */
  nameOf(who: string): string {
    if (who === this.tom.address) return "You";
    const known = this.#known(who);
    const address = known?.address ?? who;
    if (known?.name) return known.name;
    return localStorage.getItem(`name of ${who}`) ?? `Node ${address.slice(-6)}`;
  }

  postsOfOthers(group: string): number {
    return [...(this.posts.get(group)?.values() ?? [])].filter(({ author }) => author !== this.tom.address).length;
  }

  changed(): void {
    if (this.#isDrawing) return;
    this.#isDrawing = true;
    requestAnimationFrame(() => {
      this.#isDrawing = false;
      if (this.status) this.draw(this);
    });
  }

  async refresh(): Promise<void> {
    const { tom } = this;
    [this.status, this.peers, this.groups, this.transfers] = await Promise.all([
      tom.status(),
      tom.peers(),
      tom.groups(),
      tom.files.list(),
    ]);
    for (const { group, state } of this.groups)
      if (state === "member" && !this.posts.has(group)) void this.#follow(group);
    this.#keepNames();
    for (const file of this.transfers) {
      const entry = { id: file.id, peer: file.peer, mine: file.outgoing, time: Date.now(), file };
      if (this.history.entries.has(keyOf(entry))) void this.history.change(keyOf(entry), { file });
      else if (!file.outgoing && file.state === "offered") void this.history.add({ ...entry, unread: true });
    }
    this.changed();
  }

  /** The history outlives the peer records that name its people and relays. */
  #keepNames(): void {
    const named = [...this.history.entries.values()].flatMap(({ peer, relays = [], path }) => [
      peer,
      ...relays.map(({ relay }) => relay),
      ...(path?.attempts ?? []).map(({ neighbour }) => neighbour),
    ]);
    for (const who of new Set(named)) {
      const name = this.#known(who)?.name;
      if (name) localStorage.setItem(`name of ${who}`, name);
    }
  }

  #known(who: string): api.KnownPeer | undefined {
    return this.peers.find(({ address, handle }) => address === who || handle.startsWith(who));
  }

  async send(peer: string, text: string): Promise<void> {
    const id = await this.tom.submit(peer, text, { trace: true });
    const added = this.history.add({ id, peer, mine: true, time: Date.now(), text, state: "pending" });
    for (const event of this.#early.splice(0)) void this.#hear(event);
    await added;
  }

  async #receive({ id, from, text, neighbour, relays }: Message): Promise<void> {
    // `tom trace` sends empty ones.
    if (!text) return;
    await this.history.add({ id, peer: from, mine: false, time: Date.now(), text, neighbour, relays, unread: true });
    if (relays.length === 0) return;
    this.tom.submit(from, JSON.stringify({ id, relays }), { port: PATHS, life_s: 60, quiet: true }).catch(() => {});
  }

  async #learnPath({ from, text }: Message): Promise<void> {
    try {
      const { id, relays } = JSON.parse(text);
      const plain = (it: api.Relay) => ({ relay: String(it.relay).slice(0, 8), held_ms: Number(it.held_ms) });
      if (this.history.entries.get(id)?.peer === from)
        await this.history.change(id, { relays: relays.slice(0, 8).map(plain) });
    } catch {
      // Anybody can write to the port.
    }
  }

  async #hear(event: api.Event): Promise<void> {
    if (event.event === "proven") await this.#readProofs(event.group, event.id);
    if (event.event !== "message" && event.event !== "kept") return;
    if (!this.history.entries.has(event.id)) this.#early = [...this.#early.slice(-MAX_EARLY), event];
    else if (event.event === "kept") await this.history.change(event.id, { holders: event.holders });
    else {
      void this.history.change(event.id, { state: event.state });
      const path = event.state !== "read" && (await this.tom.request({ do: "path", id: event.id }));
      if (path) await this.history.change(event.id, { path });
    }
  }

  async #readProofs(group: string, post: string): Promise<void> {
    // A change of the members is proven like a post, but is not shown.
    this.proofs.set(
      post,
      await this.tom
        .group(group)
        .proofs(post)
        .catch(() => []),
    );
    this.changed();
  }

  async #follow(group: string): Promise<void> {
    const posts = new Map<string, Post>();
    this.posts.set(group, posts);
    try {
      for await (const post of this.tom.group(group).posts()) {
        posts.set(post.id, post);
        if (post.author === this.tom.address) await this.#readProofs(group, post.id);
        this.changed();
      }
    } catch {
      // This node has left it.
      this.posts.delete(group);
    }
  }
}
