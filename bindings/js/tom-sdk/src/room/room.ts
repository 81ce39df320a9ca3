/**
 * A room is a private topic whose subscribers publish heartbeats. Each publication is one byte for its kind, eight
 * random bytes that name the publisher's visit, and then any data.
 */

import { type Bytes, ClosedError, toBytes, toHex } from "tom-protocol";
import { readOptions, wrongArgument } from "../arguments.js";
import { pause } from "../link.js";
import type { Publication, Topic, Topics } from "../topics.js";
import { Members } from "./members.js";

const HEARTBEAT = 0;
const GOODBYE = 1;
const MESSAGE = 2;
const VISIT_ID_LENGTH = 8;
const HEADER_LENGTH = 1 + VISIT_ID_LENGTH;
const MAX_DATA_LENGTH = 16_000;
const BEAT_EVERY_MS = 5_000;
const LOOK_EVERY_MS = 500;
/** Keeps a room apart from a plain topic with the same name and secret. */
const SECRET_PREFIX = "room:";

export interface RoomMessage {
  /** The address that signed the message. */
  from: string;
  data: Bytes;
  text: string;
}

export interface RoomOptions {
  /** Whoever knows the name and this can enter. Choose one that nobody can guess. */
  secret: string;
  /** Called for each other member, also for those who were there first. */
  onJoin?(address: string): unknown;
  /** Called when a member has said goodbye, or has been silent for about 20 s. */
  onLeave?(address: string): unknown;
  /** Called for each message but those of this `Room`. */
  onMessage?(message: RoomMessage): unknown;
}

/** Those who are online with the same name and secret. Nothing in a room is proven or stored. */
export interface Room {
  /** The addresses of the other members. */
  members(): string[];
  /** Sends up to 16,000 bytes to all members. */
  send(data: string | Uint8Array): Promise<void>;
  /** Says goodbye, and leaves. */
  close(): Promise<void>;
}

class OpenRoom implements Room {
  readonly #visitId = crypto.getRandomValues(new Uint8Array(VISIT_ID_LENGTH));
  readonly #members = new Members((address, isPresent) => {
    this.#tell(isPresent ? this.options.onJoin : this.options.onLeave, address);
  });
  readonly #timer = setInterval(() => this.#beatIfDue(), LOOK_EVERY_MS);
  readonly #ending = new AbortController();
  #nextBeatAt = 0;

  constructor(
    private readonly topic: Topic,
    private readonly ownAddress: string,
    private readonly options: RoomOptions,
  ) {}

  start(nodeClosed: AbortSignal): void {
    nodeClosed.addEventListener("abort", () => void this.close(), { signal: this.#ending.signal });
    this.#beatIfDue();
    this.#read()
      .catch((error) => console.error("a room has ended:", error))
      .finally(() => clearInterval(this.#timer));
  }

  members(): string[] {
    return this.#members.list();
  }

  async send(data: string | Uint8Array): Promise<void> {
    if (this.#ending.signal.aborted) throw new ClosedError("the room has been closed");
    const bytes = toBytes(data);
    if (bytes.length > MAX_DATA_LENGTH) throw wrongArgument("data", `at most ${MAX_DATA_LENGTH} bytes`);
    await this.#publish(MESSAGE, bytes);
  }

  async close(): Promise<void> {
    if (this.#ending.signal.aborted) return;
    this.#ending.abort();
    clearInterval(this.#timer);
    // Without it, the others learn the same from the silence.
    await this.#publish(GOODBYE).catch(() => {});
    await this.topic.close();
  }

  #publish(kind: number, data: Uint8Array = new Uint8Array()): Promise<void> {
    const body = new Uint8Array(HEADER_LENGTH + data.length);
    body.set([kind, ...this.#visitId]);
    body.set(data, HEADER_LENGTH);
    return this.topic.publish(body);
  }

  #beatIfDue(): void {
    if (performance.now() < this.#nextBeatAt) return;
    // While the node does not answer, no heartbeats pile up and nobody counts as silent.
    this.#nextBeatAt = Number.POSITIVE_INFINITY;
    this.#members.countBeat();
    void this.#publish(HEARTBEAT)
      // The next one makes up for it.
      .catch(() => {})
      .then(() => {
        this.#nextBeatAt = performance.now() + BEAT_EVERY_MS;
      });
  }

  async #read(): Promise<void> {
    // A callback may use the room, so its caller must have it first.
    await pause(0);
    for await (const publication of this.topic) {
      if (this.#ending.signal.aborted) return;
      this.#hear(publication);
      // A hidden tab's timers may run only once a minute.
      this.#beatIfDue();
    }
  }

  #hear({ publisher, data: body }: Publication): void {
    if (body.length < HEADER_LENGTH) return;
    const [kind] = body;
    const visitId = toHex(body.subarray(1, HEADER_LENGTH));
    const isHeard =
      publisher === this.ownAddress
        ? visitId !== toHex(this.#visitId)
        : this.#members.hear(publisher, visitId, kind === GOODBYE);
    if (!isHeard || kind !== MESSAGE) return;
    const data = body.slice(HEADER_LENGTH);
    this.#tell(this.options.onMessage, { from: publisher, data, text: new TextDecoder().decode(data) });
  }

  #tell<T>(callback: ((value: T) => unknown) | undefined, value: T): void {
    Promise.resolve(value)
      .then(callback)
      .catch((error) => console.error("a callback of a room has failed:", error));
  }
}

export async function enterRoom(
  topics: Topics,
  nodeClosed: AbortSignal,
  ownAddress: string,
  name: string,
  options: RoomOptions,
): Promise<Room> {
  options = readOptions(options, "secret", "onJoin", "onLeave", "onMessage");
  if (typeof options.secret !== "string" || !options.secret) throw wrongArgument("secret", "a string, and not empty");
  // In a topic with an owner, nobody else's heartbeat would be heard.
  if (String(name).includes("@")) throw wrongArgument("name", "a name without an owner");
  const room = new OpenRoom(await topics.subscribe(name, SECRET_PREFIX + options.secret), ownAddress, options);
  room.start(nodeClosed);
  return room;
}
