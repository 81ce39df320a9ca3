/** Keeps the order of the messages to each port of a recipient, while they wait to be accepted. */

import type { api } from "tom-protocol";

/** So many share one wait for the disk. If the node is killed, it is unknown whether it has taken them. */
const WINDOW = 64;

interface Lane {
  /** Resolves when the last message in line lets the next one start. */
  turn: Promise<void>;
  /** The ends of the messages that have started, oldest first. */
  unanswered: Set<Promise<unknown>>;
  messages: number;
  /** The ends of the messages that had started when one asked to be alone. */
  held?: Promise<unknown>;
}

/** A message's turn in its lane. */
export interface Turn {
  /** Waits until every earlier message has its answer. No further one starts until this one has its own. */
  alone(): Promise<unknown>;
  /** Lets later messages start. Call it once this one is on a connection that keeps their order. */
  release(): void;
}

export class Lanes {
  readonly #lanes = new Map<string, Lane>();

  inTurn<T>({ to, port }: api.SubmitRequest, submit: (turn: Turn) => Promise<T>): Promise<T> {
    const key = `${to}/${port ?? ""}`;
    const lane: Lane = this.#lanes.get(key) ?? { turn: Promise.resolve(), unanswered: new Set(), messages: 0 };
    this.#lanes.set(key, lane);
    lane.messages++;
    const before = lane.turn;
    let release!: () => void;
    lane.turn = new Promise((resolve) => {
      release = resolve;
    });
    const start = async () => {
      await before;
      while (lane.unanswered.size >= WINDOW) await lane.unanswered.values().next().value;
      await lane.held;
      const earlier = [...lane.unanswered];
      const alone = () => {
        lane.held = Promise.all(lane.unanswered);
        return Promise.all(earlier);
      };
      const submitted = submit({ alone, release });
      const ended: Promise<unknown> = Promise.allSettled([submitted]).then(() => {
        lane.unanswered.delete(ended);
        if (--lane.messages === 0) this.#lanes.delete(key);
        release();
      });
      lane.unanswered.add(ended);
      return submitted;
    };
    return start();
  }

  /** Resolves once every message that is in line now has its answer. */
  async drained(): Promise<void> {
    const drain = (lane: Lane) => lane.turn.then(() => Promise.all(lane.unanswered));
    await Promise.all([...this.#lanes.values()].map(drain));
  }
}
