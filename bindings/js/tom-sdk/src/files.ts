import { type api, type Disk, RequestError } from "tom-protocol";
import { expectFunction, readOptions, timeLimit, wrongArgument } from "./arguments.js";
import { type Link, patiently } from "./link.js";
import { offers, Watches } from "./transfers.js";

/** A node has only so many transfers under way. */
interface WaitingForRoom {
  /** How long to wait for room, before the error `busy` or `limit`. Default: without end, since files may be large. */
  timeout_ms?: number;
  /** Ends the wait, which then throws the signal's reason. An attached node may still begin the transfer. */
  signal?: AbortSignal;
}

/** Files and folders of any size. Each piece is verified, and a transfer resumes by itself, also after a restart. */
export class Files {
  readonly #link: Link;
  readonly #disk: Disk;
  readonly #watches: Watches;

  constructor(link: Link, disk: Disk) {
    this.#link = link;
    this.#disk = disk;
    this.#watches = new Watches(link);
  }

  /** The path by which requests refer to `source`: a `File` in a browser, or else the full path of a file or folder. */
  async pathOf(source: File | string): Promise<string> {
    if (typeof source === "string") return source;
    if (!this.#disk.add) throw new RequestError("outside a browser, `source` must be the whole path of a file", true);
    if (typeof source?.name !== "string") throw wrongArgument("source", "a File, or a path");
    return this.#disk.add(source);
  }

  /** The folder in which to put a received transfer. `into` is optional only in a browser. */
  folderFor(id: string, into: string | undefined): string {
    if (into === undefined && !this.#disk.open)
      throw new RequestError("`into` must be the whole path of a folder to put it in", true);
    return into ?? `/received/${id}`;
  }

  /** Offers a file. The transfer starts once the recipient asks for it. `more` files follow that belong with it. */
  async offer(
    to: string,
    source: File | string,
    options: { more?: number } & WaitingForRoom = {},
  ): Promise<api.Transfer> {
    const { more = 0, timeout_ms, signal } = readOptions(options, "more", "timeout_ms", "signal");
    const [wait_ms, path] = [timeLimit(timeout_ms ?? Infinity), await this.pathOf(source)];
    return this.#watches.follow(await this.#link.request({ do: "send_file", to, path, more, wait_ms }, signal));
  }

  /** Yields the unanswered offers, and then each new one, until `signal` or `close`. Anybody can send one. */
  offers(options: { signal?: AbortSignal } = {}): AsyncIterableIterator<api.Transfer> {
    return offers(this.#link, readOptions(options, "signal").signal);
  }

  /** Accepts an offer, or resumes a transfer that has failed. It never overwrites a file. */
  async accept(id: string, into?: string, options: WaitingForRoom = {}): Promise<api.Transfer> {
    const { timeout_ms, signal } = readOptions(options, "timeout_ms", "signal");
    const wait_ms = timeLimit(timeout_ms ?? Infinity);
    const request = { do: "get_file", transfer: id, into: this.folderFor(id, into), wait_ms } as const;
    return this.#watches.follow(await patiently(this.#link, request, signal));
  }

  /** Declines an offer, or ends a transfer. */
  cancel(id: string): Promise<api.Transfer> {
    return this.#link.request({ do: "cancel_transfer", transfer: id });
  }

  /** The offers and transfers in both directions, with the last 256 that have ended. The event `transfer` reports each change of state. */
  list(): Promise<api.Transfer[]> {
    return patiently(this.#link, { do: "transfers" });
  }

  /**
   * Waits until the recipient has the whole transfer, verified and durable. Throws if it ends in another way. The
   * outcome is known while you hold what `offer` or `accept` has returned; the node keeps its last 16,384.
   */
  async done(
    id: string,
    onProgress?: (transfer: api.Transfer) => void,
    options: { signal?: AbortSignal } = {},
  ): Promise<api.Transfer> {
    const { signal } = readOptions(options, "signal");
    if (typeof id !== "string") throw wrongArgument("id", "the id of a transfer");
    if (onProgress) expectFunction("onProgress", onProgress);
    const transfer = await this.#watches.of(id).end(onProgress, signal);
    if (transfer.state === "done") return transfer;
    throw new RequestError(transfer.error ?? `the transfer was ${transfer.state}`, false, transfer.code ?? undefined);
  }

  /** In a browser: the file at a finished transfer's `path`, or all files of that folder. */
  async open(path: string): Promise<File[]> {
    if (!this.#disk.open) throw new RequestError("outside a browser, read the file at its path", true);
    if (typeof path !== "string") throw wrongArgument("path", "a string");
    return this.#disk.open(path);
  }

  /**
   * In a browser: deletes what has arrived at a path, or all of it. The path `/added` holds the copies of what was
   * offered or posted, which nobody can fetch afterwards.
   */
  async remove(path = "/received"): Promise<void> {
    await this.#disk.remove?.(path);
  }
}
