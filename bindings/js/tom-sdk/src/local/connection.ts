/** A connection to the local API of a running node: one JSON value in each line. */

import { once } from "node:events";
import { readFile, stat } from "node:fs/promises";
import { connect, type NetConnectOpts, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type api, ClosedError, CodedError, RequestError } from "tom-protocol";

/** The node closes a connection that sends a longer line. */
const MAX_REQUEST_BYTES = 256 << 10;

/** Where a node is, and over TCP what the two ends show each other. */
export interface Access {
  place: NetConnectOpts;
  token?: string;
  node_token?: string;
}

/** `path` is a node's data folder, or its `api.json`. */
export async function findNode(path: string): Promise<Access> {
  const found = await stat(path);
  if (found.isDirectory()) return { place: { path: join(path, "control") } };
  if (process.platform !== "win32" && found.mode & 0o077) throw new Error("others can read the file with its token");
  const { address, token, node_token } = JSON.parse(await readFile(path, "utf8"));
  // The connection is not encrypted, so the token must not leave this machine.
  const [, ipv4, ipv6, port] = /^(?:(127(?:\.\d+){3})|\[(::1)\]):(\d+)$/.exec(address) ?? [];
  if (!port || !token || !node_token) throw new Error("the file names no address on loopback with two tokens");
  return { place: { host: ipv4 ?? ipv6, port: Number(port), noDelay: true }, token, node_token };
}

/** The failure that a line reports, if any. A transfer has an `error` too, but no `input`. */
export function failureIn(line: unknown): RequestError | ClosedError | undefined {
  const { error, input, code } = (line ?? {}) as { error?: string; input?: boolean; code?: api.Code };
  if (error === undefined || input === undefined) return undefined;
  // A node that is stopping still answers.
  return code === "node_stopped" ? new ClosedError(error) : new RequestError(error, input, code);
}

export class Connection {
  /** Gets the lines that no request waits for. */
  onLine: (line: never) => void = () => {};
  /** Resolves when the connection has ended, for whatever reason. */
  readonly ended: Promise<void>;
  readonly #callers: { resolve(answer: never): void; reject(error: unknown): void }[] = [];

  private constructor(private readonly socket: Socket) {
    // The end follows each error.
    createInterface({ input: socket.on("error", () => {}) })
      .on("error", () => {})
      .on("line", (text) => this.#hear(text));
    this.ended = new Promise((resolve) => socket.once("close", () => resolve()));
    void this.ended.then(() => {
      for (const caller of this.#callers.splice(0))
        caller.reject(new ClosedError("the connection to the node has ended"));
    });
  }

  /** `onConnect` gets the connection before the node has answered anything, so that it can end that wait. */
  static async open(
    { place, token, node_token }: Access,
    onConnect: (opened: Connection) => void,
  ): Promise<Connection> {
    const socket = connect(place);
    await once(socket, "connect");
    const connection = new Connection(socket);
    onConnect(connection);
    if (!token) return connection;
    try {
      const answer = await connection.ask<{ node_token?: string }>({ do: "auth", token });
      if (answer?.node_token === node_token) return connection;
      throw new CodedError("another program has taken the node's port", { code: "node_stopped" });
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Writes a line that has no answer, or whose answer goes to {@link onLine}. */
  tell(request: object): void {
    const line = `${JSON.stringify(request)}\n`;
    if (Buffer.byteLength(line) > MAX_REQUEST_BYTES)
      throw new RequestError("the request is too long", true, "too_large");
    if (!this.socket.writable) throw new ClosedError("the connection to the node has ended");
    this.socket.write(line);
  }

  /** The node answers in the order of the requests. */
  ask<T>(request: object): Promise<T> {
    return new Promise((resolve, reject) => {
      this.tell(request);
      this.#callers.push({ resolve, reject });
    });
  }

  close(): void {
    this.socket.destroy();
  }

  #hear(text: string): void {
    let line: unknown;
    try {
      line = JSON.parse(text);
    } catch {
      // A node that is killed leaves half a line.
      this.close();
      return;
    }
    const [caller, failure] = [this.#callers.shift(), failureIn(line)];
    if (!caller) this.onLine(line as never);
    else if (failure) caller.reject(failure);
    else caller.resolve(line as never);
  }
}
