import { type api, type Bytes, ClosedError, CodedError, fromHex, RequestError, toBytes, toHex } from "tom-protocol";
import { readOptions, timeLimit } from "./arguments.js";
import { afterRestart, type Link, unlessEnded, untilRestart } from "./link.js";

/** The most bytes of one request to the node. */
const MAX_CHUNK = 120_000;

/** A service call has not run, and never will. */
export class RefusedError extends CodedError {
  override name = "RefusedError";
}

/** A service call got no reply, but may have run. */
export class UnknownOutcomeError extends CodedError {
  override name = "UnknownOutcomeError";
}

/**
 * A service has taken a call and ended it without a reply, as when its handler throws. The exception's text stays with
 * the provider. The handler may have done part of its work, so this is an {@link UnknownOutcomeError}, also by `name`.
 */
export class ServiceError extends UnknownOutcomeError {}

/** A service's options. Only this node, those in `allow` and holders of a grant may use it, unless it is `public`. */
export type ServeOptions = Omit<api.ServeRequest, "do" | "service">;
/** The options of a service call. Without `to`, the providers come from the directory. */
export type CallOptions = Omit<api.CallRequest, "do" | "service" | "hex" | "deadline_ms"> & {
  /** How long to wait for the reply, or for a stream to open. Default: 10,000. */
  timeout_ms?: number;
  /** The earlier name of `timeout_ms`. */
  deadline_ms?: number | null;
  /** Ends the wait. A call may have run all the same. A stream that is open is not affected. */
  signal?: AbortSignal;
};

/**
 * A two-way byte stream. Closing `writable` resolves once the other application has read up to the end. Nothing else
 * proves that.
 */
export interface Stream {
  /** The authenticated other end. */
  peer: string;
  readable: ReadableStream<Bytes>;
  writable: WritableStream<Uint8Array>;
}

export interface Call {
  /** The authenticated caller. */
  from: string;
  /** The rights bits of the caller's grant. */
  rights: number;
  data: Bytes;
  text: string;
}

/** A service's handlers. If one is missing or throws, the caller is told at once that the service has failed. */
export interface Handlers {
  /** Handles a call, and returns the reply: up to 120,000 bytes. */
  onCall?(call: Call): string | Uint8Array | Promise<string | Uint8Array>;
  onStream?(stream: Stream, rights: number): unknown;
}

export interface Service {
  /** Ends the service and frees its name. Calls and streams that were already accepted continue. */
  close(): Promise<void>;
}

const SERVE_OPTIONS = [
  "allow",
  "deferred",
  "description",
  "grant",
  "input_schema",
  "list",
  "no_calls",
  "public",
  "tags",
  "onCall",
  "onStream",
] as const;

const letGo = (link: Link, stream: number) => void link.request({ do: "stream_close", stream }).catch(() => {});

function wrap(link: Link, stream: number, peer: string): Stream {
  let halves = 2;
  const reset = () => letGo(link, stream);
  const endHalf = () => --halves === 0 && reset();
  const ask: Link["request"] = (request) =>
    link.request(request).catch((error) => {
      reset();
      throw error;
    });
  const readable = new ReadableStream<Bytes>(
    {
      async pull(controller) {
        const { hex, ended } = await ask({ do: "stream_read", stream });
        if (hex) controller.enqueue(fromHex(hex));
        if (!ended) return;
        controller.close();
        endHalf();
      },
      cancel: reset,
    },
    // Reading ahead would tell the writer that the application has the bytes.
    { highWaterMark: 0 },
  );
  const writable = new WritableStream<Uint8Array>({
    async write(bytes) {
      for (let at = 0; at < bytes.length; at += MAX_CHUNK) {
        await ask({ do: "stream_write", stream, hex: toHex(bytes.subarray(at, at + MAX_CHUNK)) });
      }
    },
    async close() {
      await ask({ do: "stream_write", stream, hex: "", end: true });
      await ask({ do: "stream_wait", stream });
      endHalf();
    },
    abort: reset,
  });
  return { peer, readable, writable };
}

/** The options as fields of a request, and the signal. */
function fieldsOf(options: CallOptions): Omit<CallOptions, "timeout_ms"> {
  const { timeout_ms, ...fields } = readOptions(
    options,
    "to",
    "grant",
    "tags",
    "idempotent",
    "timeout_ms",
    "deadline_ms",
    "signal",
  );
  return timeout_ms === undefined ? fields : { ...fields, deadline_ms: timeLimit(timeout_ms) };
}

/** A link for a caller's stream, whose other end is a service. */
function blamingService(link: Link): Link {
  return {
    ...link,
    request: (request, signal) =>
      link.request(request, signal).catch((error) => {
        if (!(error instanceof RequestError) || error.code !== "aborted") throw error;
        throw new RequestError(
          `the service has failed, or has cancelled the stream: the other end has given up`,
          false,
          error.code,
        );
      }),
  };
}

export async function openStream(
  link: Link,
  service: string,
  options: Omit<CallOptions, "idempotent">,
): Promise<Stream> {
  const { signal, ...fields } = fieldsOf(options);
  const { stream, provider } = await link.request({ ...fields, do: "connect", service }, signal);
  return wrap(blamingService(untilRestart(link)), stream, provider);
}

export async function call(
  link: Link,
  service: string,
  data: string | Uint8Array,
  options: CallOptions,
): Promise<Bytes> {
  const { signal, ...fields } = fieldsOf(options);
  const called = await link.request({ ...fields, do: "call", service, hex: toHex(data) }, signal);
  const { outcome, hex, reason } = called;
  const code = called.code ?? undefined;
  if (outcome === "refused") throw new RefusedError(`the call has not run: ${reason}`, { code });
  if (code === "aborted")
    throw new ServiceError(`the service ${service} has failed; the call may have run in part`, { code });
  if (outcome !== "replied") throw new UnknownOutcomeError(`the call may have run: ${reason}`, { code });
  return fromHex(hex);
}

function replyToHex(reply: string | Uint8Array): string {
  if (typeof reply !== "string" && !(reply instanceof Uint8Array)) {
    throw new TypeError("`onCall` must return a string or a Uint8Array");
  }
  const bytes = toBytes(reply);
  if (bytes.length > MAX_CHUNK) throw new RangeError(`\`onCall\` must return at most ${MAX_CHUNK} bytes`);
  return toHex(bytes);
}

async function handle(
  link: Link,
  { stream, from, rights, request }: api.Accepted,
  { onCall, onStream }: Handlers,
): Promise<void> {
  try {
    if (typeof request === "string" && onCall) {
      const data = fromHex(request);
      const hex = replyToHex(await onCall({ from, rights, data, text: new TextDecoder().decode(data) }));
      // A caller may leave at any time, and must not be able to fill the log that way.
      return await link.request({ do: "reply", stream, hex }).then(
        () => {},
        () => letGo(link, stream),
      );
    }
    if (typeof request !== "string" && onStream) return void (await onStream(wrap(link, stream, from), rights));
  } catch (error) {
    console.error("the handler of a service has failed:", error);
  }
  letGo(link, stream);
}

export async function serve(link: Link, service: string, options: ServeOptions & Handlers): Promise<Service> {
  const { onCall, onStream, ...settings } = readOptions(options, ...SERVE_OPTIONS);
  const renew = () => link.request({ ...settings, do: "serve", service });
  await renew();
  const ending = new AbortController();
  const unlisten = link.listen((notice) => {
    if ("restarted" in notice) renew().catch(endUnlessStopped);
    // New callers are refused, and so can turn to another provider.
    if ("closing" in notice) close().catch(() => {});
  });
  /** Another program may have taken the name, and its calls are not for this one. */
  function endUnlessStopped(error: unknown): void {
    if (error instanceof ClosedError || ending.signal.aborted) return;
    console.error(`the service ${service} has ended:`, error);
    ending.abort();
    unlisten();
  }
  async function accept(): Promise<void> {
    while (!ending.signal.aborted && !link.closed.aborted) {
      await link.request({ do: "accept", service }, ending.signal).then(
        (accepted) => {
          const handled = handle(untilRestart(link), accepted, { onCall, onStream });
          // A stream may never end.
          if (typeof accepted.request === "string") link.finishBeforeClose(handled);
        },
        (error) => afterRestart(error, link, ending.signal),
      );
    }
  }
  accept().catch((error) => console.error(`the service ${service} has ended:`, error));
  async function close(): Promise<void> {
    if (ending.signal.aborted) return;
    ending.abort();
    unlisten();
    await link.request({ do: "unserve", service }).catch((error) => {
      // A service ends with its node.
      if (!(error instanceof ClosedError)) unlessEnded(error, link.closed);
    });
  }
  return { close };
}
