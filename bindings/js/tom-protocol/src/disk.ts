/** What the engine does to files. `FileStep` in `tom-engine` says what each step has to do. */

import { type Bytes, concat } from "./bytes.js";
import type { Feed } from "./engine.js";
import { messageOf } from "./errors.js";

export type Read = { do: "read"; path: string; size: number; version: number; offset: number; len: number };
export type Write = { do: "write"; path: string; executable: boolean; offset: number; len: number };
/** `modified` counts microseconds since 1970. */
export type SetAttributes = { do: "set_attributes"; path: string; mode: number; modified: number | null };
export type Step =
  | Read
  | Write
  | SetAttributes
  | { do: "mark_received"; path: string }
  | { do: "rename"; path: string; to: string }
  | { do: "scan" | "make_folder" | "sync" | "expect_free" | "remove_folder" | "unknown"; path: string };

export const [FOLDER, FILE, EXECUTABLE] = [0, 1, 2];
export type Found = [
  path: string,
  kind: number,
  size: number,
  version: number,
  mode?: number,
  modified?: number | null,
];

/** The mode that takes no right away. */
export const ALL_RIGHTS = 0o777;

/** A file is gone, or is not as it was. */
export class Changed extends Error {}

export const taken = (path: string) => new Error(`${path} exists already; move it away, or choose another folder`);

/** The steps of transfers. */
export interface Steps {
  /** It may leave out what cannot be sent, and then adds a line for people to `skipped`. */
  scan(path: string, skipped?: string[]): Promise<Found[]>;
  read(step: Read): Promise<Uint8Array>;
  write(step: Write, bytes: Bytes): Promise<void>;
  rename(path: string, to: string): Promise<void>;
  make_folder(path: string): Promise<void>;
  sync(path: string): Promise<void>;
  expect_free(path: string): Promise<void>;
  remove_folder(path: string): Promise<void>;
  mark_received?(path: string): Promise<void>;
  set_attributes?(step: SetAttributes): Promise<void>;
}

/** The storage for transferred files. The optional methods exist only in a browser. */
export interface Disk {
  /** The file operations of transfers. Only the node uses them. */
  steps: Steps;
  /** Stores a file for two days, and returns the path by which requests refer to it. */
  add?(file: File): Promise<string>;
  /** Returns the file at a path, or all files in that folder. */
  open?(path: string): Promise<File[]>;
  /** Deletes a file or a folder. */
  remove?(path: string): Promise<void>;
}

/** A write that follows another in the same file joins it, since each may cost a transaction. */
function joined(steps: Step[]): Step[] {
  return steps.reduce<Step[]>((all, step) => {
    const last = all.at(-1);
    if (
      last?.do === "write" &&
      step.do === "write" &&
      last.path === step.path &&
      last.offset + last.len === step.offset
    ) {
      last.len += step.len;
    } else all.push(step);
    return all;
  }, []);
}

/** The engine takes all fields. */
function completed([path, kind, size, version, mode = ALL_RIGHTS, modified = null]: Found): Found {
  return [path, kind, size, version, mode, modified];
}

export async function runJob(disk: Steps, ticket: number, steps: Step[], body: Bytes, feed: Feed): Promise<void> {
  let found: Found[] = [];
  const skipped: string[] = [];
  const read: Uint8Array[] = [];
  try {
    for (const step of joined(steps)) {
      if (step.do === "unknown") throw new Error("this program cannot do that to a file");
      if (step.do === "scan") found = found.concat(await disk.scan(step.path, skipped));
      else if (step.do === "read") read.push(await disk.read(step));
      else if (step.do === "rename") await disk.rename(step.path, step.to);
      else if (step.do === "write") await disk.write(step, body.subarray(0, step.len));
      else if (step.do === "set_attributes") await disk.set_attributes?.(step);
      else await disk[step.do]?.(step.path);
      if (step.do === "write") body = body.subarray(step.len);
    }
  } catch (error) {
    return feed({ file_failed: [ticket, error instanceof Changed ? null : messageOf(error)] });
  }
  feed({ file_done: [ticket, found.map(completed), skipped] }, concat(read));
}
