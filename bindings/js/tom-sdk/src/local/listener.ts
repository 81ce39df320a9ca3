/** The messages of the ports of a running node. */

import { type api, ClosedError, fromHex, type Message } from "tom-protocol";
import { keyOf, type Name } from "../backend.js";
import { type Connection, failureIn } from "./connection.js";
import type { Session } from "./session.js";

/** The most that the node allows. Messages whose handler fails stay among these, and must leave room for others. */
const WINDOW = 1_024;
/** A node that is killed forgets the confirmations that are not on its disk yet. So many are remembered here. */
const MAX_HANDLED = 16 * WINDOW;

interface Received extends Name, Pick<Message, "neighbour" | "protection"> {
  hex: string;
  time: string | null;
  late?: boolean;
  declared: api.Relay[];
}

function toMessage(port: string | null, received: Received): Message {
  const { from, id, hex, time, late = false, neighbour, protection, declared: relays } = received;
  const data = fromHex(hex);
  const written = Math.floor(Date.parse(time ?? "") / 1_000) || 0;
  return { from, id, port, late, protection, written, neighbour, relays, data, text: new TextDecoder().decode(data) };
}

/** One port, in one run of the node. */
class Listener {
  readonly #unconfirmed = new Set<string>();
  #onStopped = () => {};

  constructor(private readonly connection: Connection) {}

  async start(port: string | null, onMessage: (message: Message) => void): Promise<void> {
    this.connection.onLine = (line: { message?: Received; listening?: boolean }) => {
      if (line.message) {
        this.#unconfirmed.add(keyOf(line.message));
        onMessage(toMessage(port, line.message));
      } else if (line.listening === false) this.#onStopped();
      // An error ends the stream.
      else if (failureIn(line)) this.connection.close();
    };
    await this.connection.ask({ do: "listen", port, confirm: true, window: WINDOW });
  }

  /** Passes over the message of another port, since naming it would end the stream. */
  confirm({ from, id }: Name): void {
    if (this.#unconfirmed.delete(keyOf({ from, id }))) this.connection.tell({ do: "taken", from, id });
  }

  /** Resolves once the confirmations are on the node's disk. What is not confirmed goes to the next listener. */
  async stop(): Promise<void> {
    this.#unconfirmed.clear();
    await new Promise<void>((resolve) => {
      this.#onStopped = resolve;
      void this.connection.ended.then(resolve);
      this.connection.tell({ do: "stop" });
    });
  }
}

/** All ports that have had a handler, across the node's restarts. */
export class Listeners {
  readonly #ports = new Map<string | null, Promise<Listener | undefined> | undefined>();
  /** The latest messages that were confirmed, oldest first. */
  readonly #handled = new Set<string>();

  constructor(private readonly onMessage: (message: Message) => void) {}

  add(port: string | null, session: Session | undefined): void {
    if (!this.#ports.has(port)) this.#ports.set(port, session && this.#start(port, session));
  }

  startIn(session: Session): void {
    for (const port of this.#ports.keys()) this.#ports.set(port, this.#start(port, session));
  }

  confirm(name: Name): void {
    this.#handled.add(keyOf(name));
    if (this.#handled.size > MAX_HANDLED) this.#handled.delete(this.#handled.values().next().value ?? "");
    // If the node has gone, the message comes again at its next start.
    for (const started of this.#ports.values()) started?.then((it) => it?.confirm(name)).catch(() => {});
  }

  async stop(): Promise<void> {
    await Promise.allSettled([...this.#ports.values()].map((started) => started?.then((it) => it?.stop())));
  }

  async #start(port: string | null, session: Session): Promise<Listener | undefined> {
    try {
      const listener = new Listener(await session.openLasting());
      await listener.start(port, (message) => {
        if (this.#handled.has(keyOf(message))) this.confirm(message);
        else this.onMessage(message);
      });
      return listener;
    } catch (error) {
      if (error instanceof ClosedError) session.end();
      else console.error("a handler gets no messages:", error);
      return undefined;
    }
  }
}
