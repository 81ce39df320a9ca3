import { type api, type Bytes, fromHex, RequestError, toHex } from "tom-protocol";
import { readOptions, timeLimit } from "./arguments.js";
import type { Files } from "./files.js";
import { afterRestart, type Link, patiently, pause, type Waiting } from "./link.js";
import type { Pages } from "./pages.js";

const LOOK_EVERY_MS = 50;

/** A post in a group. Sorting posts by `order` gives every member the same order. */
export interface Post extends api.Post {
  data: Bytes;
  text: string;
}

/** A group, or an invitation to one. Its admins are set with `request`. */
export class Group {
  readonly #link: Link;
  readonly #files: Files;
  readonly #pages: Pages;
  /** The furthest place up to which a loop has handled the posts. */
  #endedAt = 0;

  constructor(
    link: Link,
    files: Files,
    pages: Pages,
    readonly id: string,
  ) {
    this.#link = link;
    this.#files = files;
    this.#pages = pages;
  }

  /** Invites somebody, who has a day to answer. Only the owner or an admin may invite. */
  async invite(address: string): Promise<void> {
    await this.#link.request({ do: "invite_member", group: this.id, address });
  }

  /**
   * Accepts the invitation, and resolves once this node is a member and can post. That takes the inviter's answer.
   * Without one in `timeout_ms` (default: 10,000) it throws, but the acceptance stands.
   */
  async accept(options: Waiting = {}): Promise<void> {
    const { timeout_ms, signal } = readOptions(options, "timeout_ms", "signal");
    const until = performance.now() + timeLimit(timeout_ms);
    const accepted = await this.#link.request({ do: "accept_invitation", group: this.id }, signal);
    let state: api.GroupState | undefined = accepted.state;
    while (state === "joining" && performance.now() < until) {
      await pause(LOOK_EVERY_MS);
      const groups = await patiently(this.#link, { do: "groups" }, signal);
      state = groups.find(({ group }) => group === accepted.group)?.state;
    }
    if (state === "member") return;
    if (state !== "joining")
      throw new RequestError("the invitation has been withdrawn, or has expired", false, "not_found");
    throw new RequestError(
      "the inviter has not answered yet; the acceptance stands, and the event `group` tells when you can post",
      false,
      "awaits_peer",
    );
  }

  async decline(): Promise<void> {
    await this.#link.request({ do: "decline_invitation", group: this.id });
  }

  async remove(address: string): Promise<void> {
    await this.#link.request({ do: "remove_member", group: this.id, address });
  }

  /** Leaves the group. Throws while some of this node's posts are not proven, unless `force` is set. */
  async leave(force = false): Promise<void> {
    await this.#link.request({ do: "leave_group", group: this.id, force });
  }

  members(): Promise<api.Member[]> {
    return patiently(this.#link, { do: "members", group: this.id });
  }

  /** Posts up to 16,384 bytes. It is delivered to a member only once {@link proofs} says so. */
  post(data: string | Uint8Array): Promise<api.Post> {
    return this.#link.request({ do: "post", group: this.id, hex: toHex(data) });
  }

  /** Says for each member whether it has proven one of this node's posts, and if not, why. */
  proofs(post: string): Promise<api.Proof[]> {
    return patiently(this.#link, { do: "proofs", group: this.id, post });
  }

  async postFile(source: File | string): Promise<api.Post> {
    return this.#link.request({ do: "post_file", group: this.id, path: await this.#files.pathOf(source) });
  }

  /** Fetches a post's file from any member that has it, and resolves when it is complete. */
  async fetchFile(post: string, into?: string, options: { signal?: AbortSignal } = {}): Promise<api.Transfer> {
    const { signal } = readOptions(options, "signal");
    return this.#link.request(
      { do: "fetch_file", group: this.id, post, into: this.#files.folderFor(post, into) },
      signal,
    );
  }

  /**
   * Yields the unread posts and those of the last day in the order of arrival, with this node's own, and then each new
   * one. A post is handled once the loop asks for the next, and until then the node keeps it, also beyond its day.
   *
   * Without `after`, it goes on where the last loop over this object has ended. With a store it begins with the post at
   * which that loop was left, since a generator cannot tell `break` from an exception.
   */
  async *posts(options: { after?: number; signal?: AbortSignal } = {}): AsyncGenerator<Post, void> {
    const { after = this.#endedAt, signal } = readOptions(options, "after", "signal");
    let handled: number | undefined;
    try {
      while (!signal?.aborted && !this.#link.closed.aborted) {
        const request = { do: "posts", group: this.id, after: handled ?? after } as const;
        const page = await this.#pages.next(request, signal).catch((error) => afterRestart(error, this.#link, signal));
        for (const post of page ?? []) {
          const data = fromHex(post.hex);
          if (!this.#link.hasStore()) handled = post.place;
          yield { ...post, data, text: new TextDecoder().decode(data) };
          handled = post.place;
        }
      }
    } finally {
      this.#endedAt = Math.max(this.#endedAt, handled ?? 0);
    }
  }
}
