/** The part of a conversation that is on the page. */

import { type Entry, type Order, orderOf, timeOfWriting } from "./entry.js";
import type { History } from "./history.js";

const PAGE = 200;
const MAX_SHOWN = 3 * PAGE;

/** Messages keep the order that the node has given them, and an answer stays behind all that came before it. */
function belongsBefore(entry: Entry, earlier: Entry | undefined): boolean {
  if (!earlier || earlier.mine || entry.mine || !(earlier.file || entry.file)) return false;
  return timeOfWriting(entry) < timeOfWriting(earlier);
}

/** Offers of files travel apart from messages, so only the sender's clock tells where they belong among those. */
export function inOrderOfWriting(entries: Entry[]): Entry[] {
  const ordered: Entry[] = [];
  for (const entry of entries) {
    let at = ordered.length;
    while (belongsBefore(entry, ordered[at - 1])) at--;
    ordered.splice(at, 0, entry);
  }
  return ordered;
}

export class Transcript {
  entries: Entry[] = [];
  hasEarlier = false;
  hasLater = false;
  /** The last entry to show. Without it, the transcript follows the newest. */
  #end: Order | undefined;
  #length = PAGE;

  constructor(
    private readonly history: History,
    readonly id: string,
  ) {}

  async load(): Promise<void> {
    const end = this.#end;
    const length = this.#length;
    const found = await this.history.before(this.id, end, length + 1);
    this.entries = found.slice(-length);
    this.hasEarlier = found.length > length;
    this.hasLater = end !== undefined;
    // It was cleared.
    if (found.length === 0 && this.hasLater) {
      this.goToNewest();
      await this.load();
    }
  }

  goEarlier(): void {
    if (this.#length < MAX_SHOWN) this.#length += PAGE;
    else this.#endAt(this.entries.at(-1 - PAGE));
  }

  async goLater(): Promise<void> {
    if (this.#end === undefined) return;
    await this.#endPageAfter(this.#end);
    this.#length = Math.min(this.#length + PAGE, MAX_SHOWN);
  }

  async goToFirst(): Promise<void> {
    await this.#endPageAfter(undefined);
    this.#length = PAGE;
  }

  goToNewest(): void {
    this.#end = undefined;
    this.#length = PAGE;
  }

  async #endPageAfter(start: Order | undefined): Promise<void> {
    const next = await this.history.after(this.id, start, PAGE + 1);
    this.#endAt(next.length > PAGE ? next.at(-2) : undefined);
  }

  #endAt(last: Entry | undefined): void {
    this.#end = last && orderOf(last);
  }
}
