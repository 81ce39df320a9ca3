import type { Code } from "./api.js";
import { RETRY_CODES } from "./fields.js";

/** Any failure of a node. */
export class CodedError extends Error {
  /** The cause. Unlike the message, it never changes. */
  readonly code: Code;

  constructor(message?: string, options: { code?: Code | undefined; cause?: unknown } = {}) {
    super(message, options);
    this.code = options.code ?? "failed";
  }

  /** Whether the same request may succeed later. */
  get retry(): boolean {
    return RETRY_CODES.includes(this.code);
  }
}

/** A node has refused a request, or could not carry it out. */
export class RequestError extends CodedError {
  override name = "RequestError";

  /** @param input The request was at fault, so repeating it cannot help. */
  constructor(
    message: string,
    readonly input: boolean,
    code: Code = input ? "invalid" : "failed",
  ) {
    super(message, { code });
  }
}

/** The node stopped before it answered. The request may have been carried out. */
export class ClosedError extends CodedError {
  override name = "ClosedError";
  override readonly code: Code = "node_stopped";
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
