export type Bytes = Uint8Array<ArrayBuffer>;

const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
const PAIRS = new Uint16Array(new TextEncoder().encode(DIGITS.join("")).buffer);
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Converts data to bytes. Text is encoded as UTF-8. */
export function toBytes(data: string | Uint8Array): Uint8Array {
  if (typeof data === "string") return encoder.encode(data);
  if (data instanceof Uint8Array) return data;
  throw new TypeError("`data` must be a string or a Uint8Array");
}

/** Invalid UTF-8 becomes U+FFFD. */
export const toText = (bytes: Uint8Array | Uint16Array): string => decoder.decode(bytes);

/** Encodes data as hexadecimal text, the form in which requests take bytes. */
export function toHex(data: string | Uint8Array): string {
  const bytes = toBytes(data);
  const pairs = new Uint16Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) pairs[at] = PAIRS[bytes[at] as number] as number;
  return toText(pairs);
}

/** Decodes hexadecimal text from {@link toHex} or from a node. */
export function fromHex(hex: string): Bytes {
  const value = (at: number) => (hex.charCodeAt(at) & 15) + 9 * (hex.charCodeAt(at) >> 6);
  return new Uint8Array(hex.length >> 1).map((_, at) => (value(2 * at) << 4) | value(2 * at + 1));
}

export function concat(parts: Uint8Array[]): Bytes {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
