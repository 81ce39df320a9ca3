/** Records in one file, `records`. Each line is a batch of changes in JSON, after the start of its SHA-256. */

import { createHash } from "node:crypto";
import { type FileHandle, mkdir, open, readdir, readFile, realpath, rename } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, messageOf, RequestError } from "../errors.js";
import { type Change, COPIED, type Store, type StoredRecord } from "../store.js";
import { isCopy, markOf } from "./copies.js";
import { codeOf, sync } from "./disk.js";
import { lock } from "./lock.js";
import { readSettings } from "./settings.js";

/** What was removed is overwritten after this time, or once the file has doubled. */
const REWRITE_MS = 60_000;
const LEAST_GROWTH = 1 << 20;
/** The engine's record that, if it is empty, shuts all earlier grants. Spec DRV-36. */
const DOUBT = "9f".repeat(17);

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

class FileStore implements Store {
  readonly #records = new Map<string, StoredRecord>();
  #file: FileHandle | undefined;
  #room = 0;
  #timer: NodeJS.Timeout | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly folder: string,
    private readonly unlock: () => Promise<void>,
  ) {}

  apply(changes: Change[], to = this.#records): void {
    for (const it of changes) typeof it === "string" ? to.delete(it) : to.set(it.key, it);
  }

  async load(): Promise<StoredRecord[]> {
    return [...this.#records.values(), ...(await readSettings(this.folder))];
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
      await this.unlock();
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
    const draft = await open(`${path}.new`, "w", 0o600);
    try {
      await draft.writeFile(line([markOf(await draft.stat({ bigint: true }))]) + text);
      await draft.sync();
    } finally {
      await draft.close();
    }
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
  // What is stored there already must still open.
  if (names.includes("records")) return;
  const identity = await readFile(join(folder, "identity"), "utf8").catch(() => "");
  if (!identity.startsWith("tom-identity-") && !names.includes("store.decisions")) return;
  throw new RequestError(
    `${folder} is the folder of a native node; give \`data\` a folder of its own, or use that node's local API`,
    true,
  );
}

/** A revocation may be missing from a copy, and its keys may have been used since. */
function distrust(store: FileStore, folder: string): void {
  // These are written together with the next file's mark. Until then, each start finds the copy anew.
  store.apply([DOUBT, COPIED].map((key) => ({ key, version: 1, expires: null, bytes: new Uint8Array() })));
  console.warn(
    `${folder} was copied or put back from a backup: see to it that the other copy does not run. Earlier grants are ` +
      "shut, because a revocation may have been lost: revoke what you had revoked, and make the request `confirm_grants`",
  );
}

async function openFolder(name: string): Promise<Store> {
  await mkdir(name, { recursive: true, mode: 0o700 });
  const folder = await realpath(name);
  const [store, path] = [new FileStore(folder, await lock(folder)), join(folder, "records")];
  try {
    const changes = parse(path, await readFile(path, "utf8"));
    store.apply(changes);
    if (await isCopy(path, changes[0])) distrust(store, folder);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return store;
    await store.close();
    throw error;
  }
  return store;
}

export async function openStore(name: string): Promise<Store> {
  await refuseNativeFolder(name);
  return openFolder(name).catch((cause) => {
    throw cause instanceof CodedError ? cause : new CodedError(messageOf(cause), { code: "cannot_start", cause });
  });
}
