/** A tab's connections. Each moves packets, and the engine decides all else. */

import { type Bytes, concat, toBytes } from "../bytes.js";
import type { Feed, Happened, NetworkOutput } from "../engine.js";
import type { Network } from "../platform.js";

const MAX_PACKET = 65_563;
/** Little more than two long packets, since the engine's queue is fair and the browser's is not. */
const QUEUE_BYTES = 160_000;
/** How long to look for this end's addresses, unless a STUN server answers earlier. */
const GATHER_MS = 1_000;

type Report = (happened: Happened, body?: Uint8Array) => void;

interface Carrier {
  send(packet: Bytes): void;
  accept?(answer: string): void;
  close(): void;
}

function webTransport(url: string, hashes: Bytes, report: Report): Carrier {
  const serverCertificateHashes = [0, 32, 64].map((at) => ({ algorithm: "sha-256", value: hashes.slice(at, at + 32) }));
  const transport = new WebTransport(url, { serverCertificateHashes });
  const end = () => report("closed");
  let writer: WritableStreamDefaultWriter<Uint8Array> | undefined;
  const unsent: Uint8Array[] = [];
  let queued = 0;

  async function read(): Promise<void> {
    await transport.ready;
    const stream = await transport.createBidirectionalStream();
    const reader: ReadableStreamDefaultReader<Uint8Array> = stream.readable.getReader();
    writer = stream.writable.getWriter();
    report("opened");
    for (let rest = new Uint8Array(), chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      for (rest = concat([rest, chunk.value]); rest.length >= 4; ) {
        const length = new DataView(rest.buffer, rest.byteOffset).getUint32(0, true);
        if (length > MAX_PACKET) return;
        if (rest.length < 4 + length) break;
        report("received", rest.subarray(4, 4 + length));
        rest = rest.subarray(4 + length);
      }
    }
  }

  async function write(): Promise<void> {
    const bytes = concat(unsent.splice(0));
    const { length } = bytes;
    await writer?.write(bytes);
    queued -= length;
    if (queued < QUEUE_BYTES && queued + length >= QUEUE_BYTES) report("writable");
  }

  read().then(end, end);
  transport.closed.then(end, end);
  return {
    send(packet) {
      const length = new DataView(new ArrayBuffer(4));
      length.setUint32(0, packet.length, true);
      // Each write crosses to another process, so those of one turn go together.
      if (unsent.length === 0) queueMicrotask(() => write().catch(end));
      unsent.push(new Uint8Array(length.buffer), packet);
      queued += 4 + packet.length;
      if (queued >= QUEUE_BYTES) report("full");
    },
    close: () => transport.close(),
  };
}

/** What a WebSocket and a data channel have in common. Neither says reliably when it has room again. */
function messages(socket: WebSocket | RTCDataChannel, report: Report): Carrier["send"] {
  let isFull = false;
  const check = () => {
    const isOpen = socket.readyState === "open" || socket.readyState === WebSocket.OPEN;
    isFull = isOpen && socket.bufferedAmount >= QUEUE_BYTES;
    if (isFull) setTimeout(check, 4);
    else report("writable");
  };
  socket.binaryType = "arraybuffer";
  socket.onopen = () => report("opened");
  socket.onclose = () => report("closed");
  socket.onmessage = ({ data }: MessageEvent) => {
    if (data instanceof ArrayBuffer && data.byteLength <= MAX_PACKET) report("received", new Uint8Array(data));
  };
  return (packet) => {
    socket.send(packet);
    if (isFull || socket.bufferedAmount < QUEUE_BYTES) return;
    report("full");
    check();
  };
}

function webSocket(url: string, report: Report): Carrier {
  const socket = new WebSocket(url);
  return { send: messages(socket, report), close: () => socket.close() };
}

function channel(stun: string[], offer: string | null, report: Report): Carrier {
  const connection = new RTCPeerConnection({ iceServers: stun.map((urls) => ({ urls })) });
  const send = messages(connection.createDataChannel("tom", { negotiated: true, id: 0 }), report);
  const end = () => report("closed");

  async function describe(): Promise<void> {
    const gathered = new Promise((resolve) => {
      setTimeout(resolve, GATHER_MS);
      connection.onicecandidate = ({ candidate }) => {
        if (!candidate || candidate.candidate.includes(" typ srflx")) resolve(undefined);
      };
    });
    if (offer) await connection.setRemoteDescription({ type: "offer", sdp: offer });
    await connection.setLocalDescription();
    await gathered;
    report("described", toBytes(connection.localDescription?.sdp ?? ""));
  }

  connection.onconnectionstatechange = () => connection.connectionState === "failed" && end();
  describe().catch(end);
  return {
    send,
    accept: (sdp) => connection.setRemoteDescription({ type: "answer", sdp }).catch(end),
    close: () => connection.close(),
  };
}

export function openCarriers(feed: Feed): Network {
  const carriers = new Map<number, Carrier>();

  function obey(order: Extract<NetworkOutput, { carrier: number }>, body: Bytes, report: Report): void {
    const [id, known] = [order.carrier, carriers.get(order.carrier)];
    if (order.is === "send") known?.send(body);
    else if (order.is === "web_transport") carriers.set(id, webTransport(order.url, body, report));
    else if (order.is === "web_socket") carriers.set(id, webSocket(order.url, report));
    else if (order.is === "channel") carriers.set(id, channel(order.stun, order.offer, report));
    else if (order.is === "accept") known?.accept?.(order.answer);
    else if (carriers.delete(id)) known?.close();
  }

  return {
    carryOut(output, body) {
      if (!("carrier" in output)) return;
      const report: Report = (happened, bytes) => feed({ carrier: [output.carrier, happened] }, bytes);
      try {
        obey(output, body, report);
      } catch {
        // The browser lacks or forbids this kind, or has just closed it.
        report("closed");
      }
    },
    close() {
      for (const carrier of [...carriers.keys()]) {
        try {
          obey({ is: "close", carrier }, new Uint8Array(), () => {});
        } catch {
          // Some browsers refuse to close what has failed.
        }
        feed({ carrier: [carrier, "closed"] });
      }
    },
  };
}
