/** The WebAssembly module. Its source, in `bindings/js/wasm`, says what the body of each input and output is. */

import type { Relay } from "./api.js";
import { type Bytes, toBytes, toText } from "./bytes.js";
import type { Found, Step } from "./disk.js";
import { RequestError } from "./errors.js";

export type Happened = "described" | "opened" | "received" | "full" | "writable" | "closed";

export type Input =
  | {
      start: {
        is_tab: boolean;
        durable: boolean;
        direct: boolean;
        hybrid_only?: boolean;
        name: string | undefined;
        copied?: boolean;
        contacts_only?: boolean;
      };
    }
  | { tick: number }
  | { clock: number }
  | "announce_stop"
  | { restore: [key: string, version: number] }
  | { stored: [key: string, version: number, ok: boolean] }
  | { store_fails: boolean }
  | { request: number }
  | { cancel: number }
  | { confirm: [from: string, id: string] }
  | { carrier: [carrier: number, happened: Happened] }
  | { page: "online" | "offline" | "shown" | "hidden" }
  | { packet: string }
  | { advertise: string[] }
  | { resolved: [peer: string, addresses: string[]] }
  | { file_done: [ticket: number, found: Found[], skipped: string[]] }
  | { file_failed: [ticket: number, why: string | null] };

export type NetworkOutput =
  | { is: "packet"; host: string; port: number }
  | { is: "resolve"; peer: string; hosts: [host: string, port: number][] }
  | { is: "web_transport" | "web_socket"; carrier: number; url: string }
  | { is: "channel"; carrier: number; stun: string[]; offer: string | null }
  | { is: "accept"; carrier: number; answer: string }
  | { is: "send" | "close"; carrier: number };

/** All of a message but its payload. */
export interface Heading {
  /** The message's id, which is the same at both ends and in each repeat. No other sender can use it. */
  id: string;
  /** The authenticated sender. */
  from: string;
  /** The name of the message's port, or null for the default one. */
  port: string | null;
  /** Whether a later message from the same sender has already been delivered. */
  late: boolean;
  /** `hybrid` if the message would stay secret against a quantum computer. */
  protection: "classical" | "hybrid";
  /**
   * When the message was written, by the sender's clock, in Unix seconds. It is the time of arrival for a small device,
   * and if less than an hour of the message's life was left then.
   */
  written: number;
  /** The neighbour that the message came from: the sender itself, or a relay. */
  neighbour: string;
  /** The relays that named themselves, if the sender asked for a trace. Nothing verifies this. */
  relays: Relay[];
}

export type Output =
  | NetworkOutput
  | ({ is: "message" } & Heading)
  | { is: "event" }
  | { is: "broadcast"; neighbour: string }
  | { is: "reply"; number: number; ok: boolean }
  | { is: "store"; key: string; version: number; expires: number | null }
  | { is: "forget"; key: string }
  | { is: "file"; ticket: number; steps: Step[] };

export type Feed = (input: Input, body?: Uint8Array) => void;

interface Exports {
  memory: WebAssembly.Memory;
  reserve(length: number): number;
  input(now: number, headLength: number): number;
  poll(): number;
  buffer(): number;
  head_len(): number;
  deadline(): number;
  entropy(): number;
}

export class Engine {
  readonly #exports: Exports;

  /** It takes no `WebAssembly.Instance`, since only TypeScript's library "dom" declares that. */
  constructor(instanceExports: object) {
    this.#exports = instanceExports as Exports;
  }

  feed(input: Input, body: Uint8Array = new Uint8Array()): void {
    // A machine that is put back from a snapshot must not repeat its keys.
    crypto.getRandomValues(this.#view(this.#exports.entropy(), 32));
    const head = toBytes(JSON.stringify(input));
    const length = head.length + body.length;
    const buffer = this.#view(this.#exports.reserve(length), length);
    buffer.set(head);
    buffer.set(body, head.length);
    const error = this.#exports.input(performance.now(), head.length);
    if (error) throw new RequestError(toText(this.#view(this.#exports.buffer(), error)), true);
  }

  poll(): [Output, Bytes] | undefined {
    const length = this.#exports.poll();
    if (!length) return undefined;
    const [buffer, head] = [this.#view(this.#exports.buffer(), length), this.#exports.head_len()];
    return [JSON.parse(toText(buffer.subarray(0, head))), buffer.slice(head)];
  }

  /** When the next tick is due, on the clock of `performance.now`. */
  deadline(): number {
    return this.#exports.deadline();
  }

  /** Valid until the next call, since the memory may grow. */
  #view(at: number, length: number): Bytes {
    return new Uint8Array(this.#exports.memory.buffer, at >>> 0, length);
  }
}
