/** A node has refused a request, or could not carry it out. */
export class RequestError extends Error {
  override name = "RequestError";

  /** @param input The request was at fault, so repeating it cannot help. */
  constructor(
    message: string,
    readonly input: boolean,
  ) {
    super(message);
  }
}

/** The node stopped before it answered. The request may have been carried out. */
export class ClosedError extends Error {
  override name = "ClosedError";
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
