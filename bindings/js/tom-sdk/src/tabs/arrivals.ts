/** Which requests of one tab have reached the leader, so that a repeated one is carried out only once. */

/** A request that is missed beyond these is never carried out. */
const MAX_MISSED = 4_096;

export class Arrivals {
  readonly #missed = new Set<number>();
  #highest = 0;

  /** Notes a request's number. Returns false if it has come before. */
  add(number: number): boolean {
    if (number <= this.#highest) return this.#missed.delete(number);
    const firstMissed = Math.max(this.#highest + 1, number - MAX_MISSED);
    for (let missed = firstMissed; missed < number; missed++) this.#missed.add(missed);
    for (const oldest of this.#missed) {
      if (this.#missed.size <= MAX_MISSED) break;
      this.#missed.delete(oldest);
    }
    this.#highest = number;
    return true;
  }
}
