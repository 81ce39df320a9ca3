/** Names the argument that is at fault. The engine decides what is valid, but its errors name no field. */

import type { Request } from "./api.js";
import { RequestError } from "./errors.js";
import { EXCEPTIONS, FIELDS } from "./fields.js";

interface Kind {
  description: string;
  fits(value: unknown): boolean;
}

const KINDS: Record<string, Kind> = {
  string: { description: "a string", fits: (value) => typeof value === "string" },
  boolean: { description: "true or false", fits: (value) => typeof value === "boolean" },
  integer: { description: "a whole number from 0", fits: (value) => Number.isInteger(value) && Number(value) >= 0 },
  hex: {
    description: "a string of hexadecimal digits, two for each byte",
    fits: (value) => typeof value === "string" && value.length % 2 === 0 && !/[^0-9a-f]/i.test(value),
  },
};
const LIST = "[]";

/** What a value should be, unless it is of that kind. */
function mismatch(value: unknown, kindName: string): string | undefined {
  const kind = KINDS[kindName.replace(LIST, "")];
  if (!kind) return undefined;
  if (!kindName.endsWith(LIST)) return kind.fits(value) ? undefined : kind.description;
  return Array.isArray(value) && value.every(kind.fits) ? undefined : `an array, each item ${kind.description}`;
}

/** Throws if one of these values is given, and is not of its kind. */
export function checkKinds(values: object, kinds: Record<string, string>): void {
  for (const [name, value] of Object.entries(values)) {
    const expected = value === undefined || value === null ? undefined : mismatch(value, kinds[name] ?? "");
    if (expected) throw new RequestError(`\`${name}\` must be ${expected}`, true, "unreadable");
  }
}

/** Throws the error of a request again, with the name of the field that the engine could not read, if any. */
export function blameField(request: Request, error: unknown): never {
  if (!(error instanceof RequestError) || error.code !== "unreadable") throw error;
  if (typeof request?.do !== "string")
    throw new RequestError("`request` must be an object with the field `do`", true, "unreadable");
  if (error.message.includes("missing field")) throw error;
  const kinds = { ...FIELDS, ...EXCEPTIONS[request.do] };
  checkKinds(request, kinds);
  const why = error.message.slice(error.message.indexOf(":") + 1).trim();
  const isQuoted = (value: unknown) => (value === null ? why.includes("type: null") : why.includes(`\`${value}\``));
  const suspects = Object.entries(request).filter(([name, value]) => name in kinds && [value].flat().some(isQuoted));
  if (suspects.length === 0) throw error;
  throw new RequestError(`in ${suspects.map(([name]) => `\`${name}\``).join(" or ")}: ${why}`, true, "unreadable");
}
