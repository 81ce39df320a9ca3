/** Records, and their way to a store. */

import type { Feed } from "./engine.js";

/** A record in a {@link Store}. Its bytes hold keys and messages, so keep them secret. */
export interface StoredRecord {
  key: string;
  version: number;
  /** The Unix time, in seconds, from which the record is removed. */
  expires: number | null;
  bytes: Uint8Array;
}

/** A record that replaces any other with its key, or the key of one to remove. */
export type Change = StoredRecord | string;

export interface Store {
  /** All records, in any order. */
  load(): Promise<StoredRecord[]>;
  /** Makes all changes or none, and resolves once they would survive a power cut. */
  write(changes: Change[]): Promise<void>;
  close(): Promise<void>;
}

/** A store may also hold an application's records, under other keys. */
const IS_THE_ENGINES = /^[0-9a-f]{34}$/;
/** The key of the empty record for which the replies to requests wait. */
const BARRIER = "9e".repeat(17);
/** The key of the empty record by which a store says that it is a copy, until a node has started from it. */
export const COPIED = "tom-protocol/copied";
/** The keys of the empty records by which a store says that its folder's `config.toml` sets these options. */
export const CONTACTS_ONLY = "tom-protocol/contacts-only";
export const HYBRID_ONLY = "tom-protocol/hybrid-only";
const RETRY_MS = 1_000;

/** Writes in batches: what comes during one write goes into the next. */
export class Writer {
  readonly #expiries = new Map<string, number>();
  #changes: Change[] = [];
  #writing: Promise<void> | undefined;
  #isClosed = false;

  constructor(
    private readonly store: Store,
    private readonly feed: Feed,
  ) {}

  /** The records that have not expired, in the order in which the engine takes them. */
  adopt(all: StoredRecord[]): StoredRecord[] {
    const records = all.filter(({ key }) => IS_THE_ENGINES.test(key));
    for (const { key, expires } of records) if (expires !== null) this.#expiries.set(key, expires);
    const expired = new Set(this.sweep());
    return records.filter(({ key }) => !expired.has(key)).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Removes what has expired, and returns its keys. */
  sweep(): string[] {
    const expired = [...this.#expiries].flatMap(([key, expires]) => (1_000 * expires <= Date.now() ? key : []));
    for (const key of expired) this.add(key);
    return expired;
  }

  add(change: Change): void {
    if (typeof change === "string") this.#expiries.delete(change);
    else if (change.expires === null) this.#expiries.delete(change.key);
    else this.#expiries.set(change.key, change.expires);
    this.#changes.push(change);
    this.#writing ??= Promise.resolve().then(() => this.#write());
  }

  async #write(): Promise<void> {
    let fails = false;
    while (this.#changes.length > 0) {
      const changes = this.#changes.splice(0);
      const failed = await this.store.write(changes).then(
        () => false,
        () => true,
      );
      if (failed !== fails) this.feed({ store_fails: failed });
      if (failed && fails) this.#failReplies(changes);
      fails = failed;
      if (!failed) {
        for (const it of changes) if (typeof it !== "string") this.feed({ stored: [it.key, it.version, true] });
      } else if (!this.#isClosed) {
        this.#changes = changes.concat(this.#changes);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
    this.#writing = undefined;
  }

  /** A store that has failed twice in a row may never recover, and no request must wait for it for ever. */
  #failReplies(changes: Change[]): void {
    for (const change of changes) {
      if (typeof change !== "string" && change.key === BARRIER) this.feed({ stored: [BARRIER, change.version, false] });
    }
  }

  /** Waits for what is being written, but tries nothing again. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
  }
}
