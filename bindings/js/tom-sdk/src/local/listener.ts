/** The messages of one port of a running node. */

import { type api, fromHex, type Message } from "tom-protocol";
import { keyOf, type Name } from "../backend.js";
import { type Connection, failureIn } from "./connection.js";

/** The most that the node allows. Messages whose handler fails stay among these, and must leave room for others. */
const WINDOW = 1_024;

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

export class Listener {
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
