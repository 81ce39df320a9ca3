/** The local API's `send` with a tag. It answers for each message twice, and unlike the events it skips nothing. */

import { type api, ClosedError } from "tom-protocol";
import type { Accepted } from "../backend.js";
import { type Connection, failureIn } from "./connection.js";

interface Delivery {
  tag: number;
  id: string;
  state: api.State;
}

const isText = (value: unknown) => typeof value === "string" && !/\p{Surrogate}/u.test(value);

export class TaggedSends {
  /** For each tag, what takes its next answer. It gets nothing if the connection ends. */
  readonly #takers = new Map<number, (answer?: Delivery) => void>();
  #tags = 0;

  constructor(
    private readonly connection: Connection,
    private readonly store: string,
  ) {
    connection.onLine = (answer: Delivery) => {
      const take = this.#takers.get(answer.tag);
      this.#takers.delete(answer.tag);
      take?.(answer);
    };
    void connection.ended.then(() => {
      for (const take of this.#takers.values()) take();
      this.#takers.clear();
    });
  }

  canCarry(request: api.SubmitRequest): boolean {
    // Without a store, `send` would wait for room without a limit. Such a node remembers more ends than it has
    // messages under way, so it can be asked for them.
    if (this.store === "off") return false;
    const { to, port, life_s, require_hybrid = false, quiet = false, trace = false, automatic = false } = request;
    // The error for a field of the wrong kind would have no tag.
    return (
      isText(to) &&
      isText(port ?? "") &&
      ((life_s ?? null) === null || (Number.isSafeInteger(life_s) && Number(life_s) > 0)) &&
      [require_hybrid, quiet, trace, automatic].every((flag) => typeof flag === "boolean")
    );
  }

  send(request: api.SubmitRequest, wait_ms: number): Promise<Accepted> {
    const { to, hex, port, life_s, require_hybrid, quiet, trace, automatic } = request;
    const tag = ++this.#tags;
    return new Promise((resolve, reject) => {
      this.connection.tell({
        do: "send",
        to,
        hex,
        port,
        life_s,
        require_hybrid,
        quiet,
        trace,
        automatic,
        wait_ms,
        tag,
      });
      this.#takers.set(tag, (first) => {
        const failure = failureIn(first);
        if (!first || failure) return reject(failure ?? new ClosedError("the connection to the node has ended"));
        const answer = new Promise<api.State | undefined>((end) => this.#takers.set(tag, (last) => end(last?.state)));
        resolve({ id: first.id, answer });
      });
    });
  }
}
