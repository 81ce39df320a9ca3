/** Who is in a room. One address has several visits if several tabs of its node have entered. */

/** A visit ends when it stays silent for more than so many of this node's own heartbeats. */
const MAX_SILENT_BEATS = 3;
export const MAX_MEMBERS = 128;
export const MAX_VISITS_OF_MEMBER = 8;

interface Visit {
  silentBeats: number;
  /** It is remembered for a while, since a heartbeat may arrive after the goodbye. */
  hasEnded: boolean;
}

export class Members {
  /** For each address, its visits by their ids, with the one that was heard last at the end. */
  readonly #visits = new Map<string, Map<string, Visit>>();
  readonly #present = new Set<string>();

  constructor(private readonly onChange: (address: string, isPresent: boolean) => void) {}

  list(): string[] {
    return [...this.#present];
  }

  /** Notes a sign of life, or a goodbye. Returns false if there is no room for that address. */
  hear(address: string, visitId: string, isGoodbye: boolean): boolean {
    if (!this.#visits.has(address) && this.#visits.size >= MAX_MEMBERS) return false;
    const visits = this.#visits.get(address) ?? new Map<string, Visit>();
    this.#visits.set(address, visits);
    const hasEnded = isGoodbye || visits.get(visitId)?.hasEnded === true;
    visits.delete(visitId);
    visits.set(visitId, { silentBeats: 0, hasEnded });
    const [oldest] = visits.keys();
    if (oldest !== undefined && visits.size > MAX_VISITS_OF_MEMBER) visits.delete(oldest);
    this.#report(address, visits);
    return true;
  }

  /** Silence is counted in heartbeats and not in time, so that a tab that wakes up does not see everybody leave. */
  countBeat(): void {
    for (const [address, visits] of this.#visits) {
      for (const [visitId, visit] of visits) {
        visit.silentBeats++;
        if (visit.silentBeats > MAX_SILENT_BEATS) visits.delete(visitId);
      }
      if (visits.size === 0) this.#visits.delete(address);
      this.#report(address, visits);
    }
  }

  #report(address: string, visits: Map<string, Visit>): void {
    const isPresent = [...visits.values()].some((visit) => !visit.hasEnded);
    if (isPresent === this.#present.has(address)) return;
    if (isPresent) this.#present.add(address);
    else this.#present.delete(address);
    this.onChange(address, isPresent);
  }
}
