/** The UDP socket of a node in Node.js. */

import { createSocket, type Socket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import type { Feed } from "../engine.js";
import { RequestError } from "../errors.js";
import type { Network } from "../platform.js";

const BUFFER_BYTES = 4 << 20;
const MAX_CANDIDATES = 8;
const ADVERTISE_MS = 10_000;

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

function bindTo(listen: string | undefined): Promise<Socket> {
  if (listen === undefined) return bind("::", 0).catch(() => bind("0.0.0.0", 0));
  const [, host = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(listen) ?? [];
  if (!isIP(host)) throw new RequestError(`\`${listen}\` is no IP:PORT; write for example 127.0.0.1:4433`, true);
  return bind(host, Number(port));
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

export async function openSocket(feed: Feed, listen: string | undefined): Promise<Network> {
  const socket = await bindTo(listen);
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
