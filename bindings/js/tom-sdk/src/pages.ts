/**
 * Reads the publications of topics and the posts of groups. The node keeps them, and a reader holds only one page, so a
 * slow reader costs no memory and holds up nobody. All readers of one topic or group share one request that waits.
 */

import type { Answer, api } from "tom-protocol";
import { type Link, unlessAborted } from "./link.js";

type PageRequest = (api.PublicationsRequest | api.PostsRequest) & { after: number };

/** Readers at the same position get the same page. */
const positionOf = (request: PageRequest) =>
  JSON.stringify([request.after, ("cursor" in request && request.cursor) || null]);

/** A request that is cancelled when its last reader leaves. */
class SharedRequest {
  readonly after: number;
  readonly position: string;
  readonly #ending = new AbortController();
  readonly #page: Promise<unknown[]>;
  /** Readers with the same signal share a listener, since Node.js warns of more than ten. */
  readonly #readers = new Map<AbortSignal | undefined, Promise<unknown[]>>();

  /** It stays in `table` for as long as others may join it. */
  constructor(
    link: Link,
    request: PageRequest,
    private readonly table: Map<string, SharedRequest>,
    private readonly key: string,
  ) {
    this.after = request.after;
    this.position = positionOf(request);
    table.set(key, this);
    this.#page = link
      .request(request, this.#ending.signal)
      .catch((error) => (this.#ending.signal.aborted ? [] : Promise.reject(error)))
      .finally(() => this.#leaveTable());
  }

  join(signal: AbortSignal | undefined): Promise<unknown[]> {
    const joined =
      this.#readers.get(signal) ??
      unlessAborted(this.#page, signal).catch((error) => {
        this.#readers.delete(signal);
        if (this.#readers.size === 0) this.cancel();
        throw error;
      });
    this.#readers.set(signal, joined);
    return joined;
  }

  /** Its readers get an empty page. */
  cancel(): void {
    this.#leaveTable();
    this.#ending.abort();
  }

  #leaveTable(): void {
    if (this.table.get(this.key) === this) this.table.delete(this.key);
  }
}

export class Pages {
  /** By topic or group. */
  readonly #waits = new Map<string, SharedRequest>();
  /** The requests that do not wait, by topic or group and position. */
  readonly #looks = new Map<string, SharedRequest>();

  constructor(private readonly link: Link) {}

  /** Waits for what follows the place `after`. An empty page means: ask again. */
  next<R extends PageRequest>(request: R, signal: AbortSignal | undefined): Promise<Answer<R>> {
    return this.#next(request, signal) as Promise<Answer<R>>;
  }

  async #next(request: PageRequest, signal: AbortSignal | undefined): Promise<unknown[]> {
    signal?.throwIfAborted();
    const key = request.do === "posts" ? `group ${request.group}` : `topic ${request.topic}`;
    const startWait = () => new SharedRequest(this.link, { ...request, wait: true }, this.#waits, key);
    const wait = this.#waits.get(key) ?? startWait();
    const position = positionOf(request);
    if (wait.position === position) return wait.join(signal);

    const place = `${key} ${position}`;
    const page = await (this.#looks.get(place) ?? new SharedRequest(this.link, request, this.#looks, place)).join(
      signal,
    );
    if (page.length > 0 || this.#waits.get(key) !== wait) return page;
    // Only a wait at the lowest place ends at whatever comes next.
    if (request.after < wait.after) {
      wait.cancel();
      return startWait().join(signal);
    }
    // That page is for another place, and its error for another reader.
    await wait.join(signal).catch(() => {});
    return [];
  }
}
