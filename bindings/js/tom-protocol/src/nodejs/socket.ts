/** The UDP socket of a node in Node.js. */

import { createSocket, type Socket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { toBytes, toText } from "../bytes.js";
import type { Feed } from "../engine.js";
import { CodedError, messageOf, RequestError } from "../errors.js";
import type { Network } from "../platform.js";
import type { Store } from "../store.js";
import { codeOf } from "./disk.js";

const BUFFER_BYTES = 4 << 20;
const MAX_CANDIDATES = 8;
const ADVERTISE_MS = 10_000;
/** The key of the record that holds the last port. */
const PORT = "tom-protocol/port";

const place = (host: string, port: number) => (host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`);

async function bind(host: string, port: number): Promise<Socket> {
  const socket = createSocket({
    type: host.includes(":") ? "udp6" : "udp4",
    // The engine gives only IP addresses. The usual lookup would put each packet off.
    lookup: (address, _, done) => done(null, address, isIP(address)),
  });
  const listening = once(socket, "listening");
  socket.bind(port, host);
  await listening.catch((error) => {
    socket.close();
    throw error;
  });
  try {
    socket.setRecvBufferSize(BUFFER_BYTES);
  } catch {
    // It works with less.
  }
  return socket;
}

function parse(listen: string): [host: string, port: number] {
  const [, host = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(listen) ?? [];
  if (!isIP(host)) throw new RequestError(`\`${listen}\` is no IP:PORT; write for example 127.0.0.1:4433`, true);
  return [host, Number(port)];
}

function bindTo(host: string | undefined, port: number): Promise<Socket> {
  if (host !== undefined) return bind(host, port);
  // Half of a port that is in use would not be the same place.
  return bind("::", port).catch((error) =>
    codeOf(error) === "EADDRINUSE" ? Promise.reject(error) : bind("0.0.0.0", port),
  );
}

/** An invite names the port, so a node that may take any prefers the one that it had. */
async function bindLasting(host: string | undefined, store: Store | undefined): Promise<Socket> {
  const record = (await store?.load())?.find(({ key }) => key === PORT);
  const last = record ? Number(toText(record.bytes)) : 0;
  const socket = await bindTo(host, last).catch(() => bindTo(host, 0));
  const { port } = socket.address();
  if (port === last) return socket;
  if (last)
    console.warn(`port ${last} is not free, so the node listens on ${port}; its earlier invites name the old one`);
  // The node reports a store that fails, and runs all the same.
  await store?.write([{ key: PORT, version: 1, expires: null, bytes: toBytes(String(port)) }]).catch(() => {});
  return socket;
}

function candidates(socket: Socket): string[] {
  const { address, port, family } = socket.address();
  if (address !== "::" && address !== "0.0.0.0") return [place(address, port)];
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const useful = all.filter((it) => !it.internal && !it.scopeid && (family === "IPv6" || it.family === family));
  const hosts = useful.length > 0 ? useful.map((it) => it.address) : ["127.0.0.1"];
  return hosts.slice(0, MAX_CANDIDATES).map((host) => place(host, port));
}

async function resolve([host, port]: [string, number]): Promise<string[]> {
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.map(({ address }) => place(address, port));
}

export async function openSocket(feed: Feed, listen: string | undefined, store: Store | undefined): Promise<Network> {
  const [host, port] = listen === undefined ? [undefined, 0] : parse(listen);
  const socket = await (port ? bindTo(host, port) : bindLasting(host, store)).catch((cause) => {
    throw new CodedError(`cannot listen: ${messageOf(cause)}`, { code: "cannot_start", cause });
  });
  const isDual = socket.address().family === "IPv6";
  const advertise = () => feed({ advertise: candidates(socket) });
  const timer = setInterval(advertise, ADVERTISE_MS);
  socket.on("message", (packet, { address, port }) => feed({ packet: place(address, port) }, packet));
  // A packet that cannot be sent is lost like any other.
  socket.on("error", () => {});
  advertise();
  return {
    carryOut(output, body) {
      if (output.is === "packet" && output.port !== 0) {
        socket.send(body, output.port, isDual && !output.host.includes(":") ? `::ffff:${output.host}` : output.host);
      } else if (output.is === "resolve") {
        void Promise.all(output.hosts.map(resolve)).then((found) => feed({ resolved: [output.peer, found.flat()] }));
      }
    },
    close() {
      clearInterval(timer);
      socket.close();
    },
  };
}
