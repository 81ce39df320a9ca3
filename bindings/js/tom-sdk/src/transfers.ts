/** How a program learns of a transfer's end and of offers: from requests that wait in the node. */

import { type Answer, type api, ClosedError, RequestError } from "tom-protocol";
import { type Link, patiently, pauseUntil, unlessAborted } from "./link.js";

/** Progress has no event. */
const LOOK_EVERY_MS = 200;
/** Thousands of offers may wait, and the event that one has been accepted is seldom skipped. */
const LOOK_AT_OFFER_EVERY_MS = 30_000;

const hasEnded = ({ state }: api.Transfer) => state === "done" || state === "failed" || state === "cancelled";
const isForgotten = (error: unknown) => error instanceof RequestError && error.code === "not_found";

/** Repeats a waiting request after each restart of the node. */
async function acrossRestarts<R extends api.Request>(link: Link, request: R, signal?: AbortSignal): Promise<Answer<R>> {
  for (;;) {
    try {
      return await link.request(request, signal);
    } catch (error) {
      if (!(error instanceof ClosedError) || link.closed.aborted) throw error;
      // This throws unless the node comes back.
      await patiently(link, { do: "ports" }, signal);
    }
  }
}

/** One transfer. All who wait for it share one request, since an attached node cannot cancel a single one. */
class Watch {
  /** Wakes those who show its progress. */
  readonly wakers = new Set<() => void>();
  #asking: Promise<api.Transfer> | undefined;
  #outcome: api.Transfer | undefined;

  constructor(
    private readonly link: Link,
    private readonly id: string,
  ) {}

  /** Only `done` is final: a transfer that has failed can be resumed. */
  ask(): Promise<api.Transfer> {
    if (this.#outcome?.state === "done") return Promise.resolve(this.#outcome);
    this.#asking ??= this.#waitInNode().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #waitInNode(): Promise<api.Transfer> {
    try {
      this.#outcome = await acrossRestarts(this.link, { do: "transfer_status", transfer: this.id, wait: true });
    } catch (error) {
      if (!this.#outcome || !isForgotten(error)) throw error;
    }
    return this.#outcome;
  }

  async end(onProgress?: (transfer: api.Transfer) => void, signal?: AbortSignal): Promise<api.Transfer> {
    signal?.throwIfAborted();
    const end = this.ask();
    if (onProgress) await this.#showProgress(end, onProgress, signal);
    const transfer = await unlessAborted(end, signal);
    onProgress?.(transfer);
    return transfer;
  }

  async #showProgress(end: Promise<unknown>, show: (transfer: api.Transfer) => void, signal?: AbortSignal) {
    let [isOver, hasNews, wake] = [false, false, () => {}];
    const onNews = () => {
      hasNews = true;
      wake();
    };
    void Promise.allSettled([end]).then(() => {
      isOver = true;
      onNews();
    });
    this.wakers.add(onNews);
    try {
      while (!isOver) {
        hasNews = false;
        const look = patiently(this.link, { do: "transfer_status", transfer: this.id }, signal);
        // `end` has the error too, or else the outcome.
        const transfer = await look.catch(() => undefined);
        if (!transfer || hasEnded(transfer)) return;
        show(transfer);
        if (hasNews) continue;
        const pauseMs = transfer.state === "offered" ? LOOK_AT_OFFER_EVERY_MS : LOOK_EVERY_MS;
        const rest = pauseUntil(performance.now() + pauseMs, signal);
        wake = rest.wake;
        await rest.woken;
      }
    } finally {
      this.wakers.delete(onNews);
    }
  }
}

/** A transfer is watched while it is under way. Its outcome then lasts as long as an object that stands for it. */
export class Watches {
  readonly #byId = new Map<string, WeakRef<Watch>>();
  readonly #byObject = new WeakMap<api.Transfer, Watch>();
  readonly #collected = new FinalizationRegistry<string>((id) => {
    if (!this.#byId.get(id)?.deref()) this.#byId.delete(id);
  });

  constructor(private readonly link: Link) {
    link.listen((notice) => {
      if (!("event" in notice) || notice.event.event !== "transfer") return;
      for (const wake of this.#byId.get(notice.event.id)?.deref()?.wakers ?? []) wake();
    });
  }

  of(id: string): Watch {
    let watch = this.#byId.get(id)?.deref();
    if (!watch) {
      watch = new Watch(this.link, id);
      this.#byId.set(id, new WeakRef(watch));
      this.#collected.register(watch, id);
    }
    return watch;
  }

  follow(transfer: api.Transfer): api.Transfer {
    const watch = this.of(transfer.id);
    this.#byObject.set(transfer, watch);
    // Whoever waits for it asks again, and then gets the error.
    watch.ask().catch(() => {});
    return transfer;
  }
}

/** Yields each unanswered offer once. It asks before each, since an offer may be withdrawn while the program is busy. */
export async function* offers(link: Link, signal = link.closed): AsyncGenerator<api.Transfer, void> {
  let seen: string[] = [];
  while (!signal.aborted && !link.closed.aborted) {
    let present: api.Transfer[];
    try {
      // It waits for news if the offers are those that are known.
      present = await acrossRestarts(link, { do: "offers", known: seen, wait: true }, signal);
    } catch (error) {
      if (signal.aborted || link.closed.aborted) return;
      throw error;
    }
    seen = seen.filter((id) => present.some((offer) => offer.id === id));
    const next = present.find(({ id }) => !seen.includes(id));
    if (!next) continue;
    seen.push(next.id);
    yield next;
  }
}
