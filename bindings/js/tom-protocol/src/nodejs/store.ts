/** Records in one file, `records`. Each line is a batch of changes in JSON, after the start of its SHA-256. */

import { createHash } from "node:crypto";
import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  realpath,
  rename,
  rmdir,
  stat,
  writeFile,
} from "node:fs/promises";
import { join } from "node:path";
import { isMainThread, threadId } from "node:worker_threads";
import { RequestError } from "../errors.js";
import type { Change, Store, StoredRecord } from "../store.js";
import { codeOf, sync } from "./disk.js";

/** What was removed is overwritten after this time, or once the file has doubled. */
const REWRITE_MS = 60_000;
const LEAST_GROWTH = 1 << 20;

const checksum = (json: string) => createHash("sha256").update(json).digest("hex").slice(0, 16);

function line(changes: Change[]): string {
  const written = (it: Change) =>
    typeof it === "string" ? it : { ...it, bytes: Buffer.from(it.bytes).toString("base64") };
  const json = JSON.stringify(changes.map(written));
  return `${checksum(json)}${json}\n`;
}

const isWhole = (line: string) => checksum(line.slice(16)) === line.slice(0, 16);

/**
 * Only the last line can have been cut off, and nobody was told that it is durable. It then lacks its end, or has
 * blocks that were never written. Any other damage may hide a block or a revocation.
 */
function parse(path: string, text: string): Change[] {
  const lines = text.split("\n").filter((it) => it !== "");
  return lines.flatMap((it, at) => {
    if (isWhole(it)) {
      return JSON.parse(it.slice(16), (key, value) => (key === "bytes" ? Buffer.from(value, "base64") : value));
    }
    const lacksItsEnd = !text.endsWith("\n") && !isWhole(it.slice(0, -1));
    if (at === lines.length - 1 && (lacksItsEnd || it.includes("\0\0"))) return [];
    throw new Error(`${path} is damaged in line ${at + 1}; restore it, or remove that line to lose what it held`);
  });
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/** The locks of this thread. */
const held = new Set<string>();
const OWN = isMainThread ? String(process.pid) : `${process.pid}.${threadId}`;

/** This process's id may be left over from an earlier one, as in a container. */
async function hasEnded(path: string, owner: string): Promise<boolean> {
  const pid = Number.parseInt(owner, 10);
  if (pid !== process.pid) return !isRunning(pid);
  if (owner === OWN) return true;
  const startedAt = Date.now() - 1_000 * process.uptime();
  const entry = await stat(join(path, owner)).catch(() => undefined);
  return entry !== undefined && entry.mtimeMs < startedAt;
}

/** Only an empty folder, so that nobody loses files that happen to lie there. */
const remove = (path: string) => rmdir(path).catch(() => {});

/**
 * Node.js has no file locks. A lock is a folder whose one entry is named after its thread: a stale entry can be
 * removed without touching a newer one, and a rename replaces no folder that has an entry.
 */
async function lock(path: string): Promise<void> {
  const owners = () => readdir(path).catch(() => []);
  const inUse = (owner: string) =>
    new Error(`process ${owner} uses this folder; end it, or remove ${path} if it is no node`);
  if (held.has(path)) throw inUse(OWN);
  held.add(path);
  const draft = `${path}.${OWN}`;
  try {
    for (const owner of await owners()) if (await hasEnded(path, owner)) await remove(join(path, owner));
    await mkdir(join(draft, OWN), { recursive: true });
    // Windows does not replace even an empty one.
    await remove(path);
    await rename(draft, path);
  } catch (error) {
    await remove(join(draft, OWN));
    await remove(draft);
    held.delete(path);
    const [owner] = await owners();
    throw owner ? inUse(owner) : error;
  }
}

class FileStore implements Store {
  readonly #records = new Map<string, StoredRecord>();
  #file: FileHandle | undefined;
  #room = 0;
  #timer: NodeJS.Timeout | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(private readonly folder: string) {}

  apply(changes: Change[], to = this.#records): void {
    for (const it of changes) typeof it === "string" ? to.delete(it) : to.set(it.key, it);
  }

  async load(): Promise<StoredRecord[]> {
    return [...this.#records.values()];
  }

  write(changes: Change[]): Promise<void> {
    return this.#inTurn(async () => {
      const text = line(changes);
      const room = this.#room - text.length;
      // After a failure the file may end in half a line.
      this.#room = 0;
      if (this.#file && room >= 0) {
        await this.#file.appendFile(text);
        await this.#file.datasync();
        this.#room = room;
        this.#timer ??= setTimeout(() => this.#inTurn(() => this.#rewrite([])).catch(() => {}), REWRITE_MS).unref();
      } else await this.#rewrite(changes);
      this.apply(changes);
    });
  }

  close(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#timer) await this.#rewrite([]).catch(() => {});
      await this.#file?.close();
      const path = join(this.folder, "owner");
      if (held.has(path)) await remove(join(path, OWN)).finally(() => held.delete(path));
    });
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => {});
    return done;
  }

  async #rewrite(changes: Change[]): Promise<void> {
    clearTimeout(this.#timer);
    [this.#timer, this.#room] = [undefined, 0];
    const [path, records] = [join(this.folder, "records"), new Map(this.#records)];
    this.apply(changes, records);
    const text = [...records.values()].map((record) => line([record])).join("");
    await writeFile(`${path}.new`, text, { mode: 0o600, flush: true });
    await this.#file?.close();
    await rename(`${path}.new`, path);
    await sync(this.folder);
    this.#file = await open(path, "a");
    this.#room = Math.max(text.length, LEAST_GROWTH);
  }
}

/** The command `tom` keeps its identity in another form, so a store beside that would get a second one. */
async function refuseNativeFolder(folder: string): Promise<void> {
  const names: string[] = await readdir(folder).catch(() => []);
  // Release 0.3 did not refuse, and what it has stored must still open.
  if (names.includes("records")) return;
  const identity = await readFile(join(folder, "identity"), "utf8").catch(() => "");
  if (!identity.startsWith("tom-identity-") && !names.includes("store.decisions")) return;
  throw new RequestError(
    `${folder} is the folder of a native node; give \`data\` a folder of its own, or use that node's local API`,
    true,
  );
}

export async function openStore(name: string): Promise<Store> {
  await refuseNativeFolder(name);
  await mkdir(name, { recursive: true, mode: 0o700 });
  const folder = await realpath(name);
  await lock(join(folder, "owner"));
  const [store, path] = [new FileStore(folder), join(folder, "records")];
  try {
    store.apply(parse(path, await readFile(path, "utf8")));
  } catch (error) {
    if (codeOf(error) === "ENOENT") return store;
    await store.close();
    throw error;
  }
  return store;
}
