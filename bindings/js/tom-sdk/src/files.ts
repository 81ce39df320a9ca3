import { type api, type Disk, RequestError } from "tom-protocol";
import { expectFunction, readOptions, wrongArgument } from "./arguments.js";
import { type Link, patiently, pause } from "./link.js";

const LOOK_EVERY_MS = 200;

/** Files and folders of any size. Each piece is verified, and a transfer resumes by itself, also after a restart. */
export class Files {
  readonly #link: Link;
  readonly #disk: Disk;

  constructor(link: Link, disk: Disk) {
    this.#link = link;
    this.#disk = disk;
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
  async offer(to: string, source: File | string, options: { more?: number } = {}): Promise<api.Transfer> {
    const { more = 0 } = readOptions(options, "more");
    return this.#link.request({ do: "send_file", to, path: await this.pathOf(source), more });
  }

  /** Accepts an offer, or resumes a transfer that has failed. It never overwrites a file. */
  async accept(id: string, into?: string): Promise<api.Transfer> {
    return this.#link.request({ do: "get_file", transfer: id, into: this.folderFor(id, into) });
  }

  /** Declines an offer, or ends a transfer. */
  cancel(id: string): Promise<api.Transfer> {
    return this.#link.request({ do: "cancel_transfer", transfer: id });
  }

  /** The offers and transfers in both directions. The event `transfer` reports each change of state. */
  list(): Promise<api.Transfer[]> {
    return patiently(this.#link, { do: "transfers" });
  }

  /** Waits until the recipient has the whole transfer, verified and durable. Throws if it fails or is cancelled. */
  async done(
    id: string,
    onProgress?: (transfer: api.Transfer) => void,
    options: { signal?: AbortSignal } = {},
  ): Promise<api.Transfer> {
    const { signal } = readOptions(options, "signal");
    if (typeof id !== "string") throw wrongArgument("id", "the id of a transfer");
    if (onProgress) expectFunction("onProgress", onProgress);
    for (; ; await pause(LOOK_EVERY_MS)) {
      const transfer = (await patiently(this.#link, { do: "transfers" }, signal)).find((it) => it.id === id);
      if (!transfer) throw new RequestError("that transfer is not known here any more", true, "not_found");
      onProgress?.(transfer);
      if (transfer.state === "done") return transfer;
      if (transfer.state === "failed" || transfer.state === "cancelled") {
        throw new RequestError(
          transfer.error ?? `the transfer was ${transfer.state}`,
          false,
          transfer.code ?? undefined,
        );
      }
    }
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
