/** Files in IndexedDB: an entry under each path, and the chunks of a file under its id and their offsets. */

import { Changed, type Disk, FILE, FOLDER, type Steps, taken } from "../disk.js";
import { change, openDatabase, result } from "./database.js";

const ADDED = "/added";
/** The node serves a file until it has rested for a day. */
const ADDED_FOR_MS = 48 * 3_600_000;

interface Entry {
  path: string;
  id: string;
  kind: number;
  size: number;
  /** When it last changed. */
  version: number;
}

const entries = (transaction: IDBTransaction) => transaction.objectStore("entries");
const chunks = (transaction: IDBTransaction) => transaction.objectStore("chunks");
const from = (id: string, offset: number) => IDBKeyRange.bound([id, offset], [id, Number.POSITIVE_INFINITY]);
const fresh = (path: string, kind: number): Entry => ({
  path,
  kind,
  id: crypto.randomUUID(),
  size: 0,
  version: Date.now(),
});
const get = (transaction: IDBTransaction, path: string) => result<Entry | undefined>(entries(transaction).get(path));

/** The entry of a path, and all below it. "0" follows "/". */
async function tree(transaction: IDBTransaction, path: string): Promise<Entry[]> {
  const below = result<Entry[]>(entries(transaction).getAll(IDBKeyRange.bound(`${path}/`, `${path}0`, false, true)));
  return [(await get(transaction, path)) ?? [], await below].flat();
}

function drop(transaction: IDBTransaction, all: Entry[]): void {
  for (const { path, id } of all) {
    entries(transaction).delete(path);
    chunks(transaction).delete(from(id, 0));
  }
}

/** Each chunk is the latest word on its bytes, up to the next chunk. */
async function contents(transaction: IDBTransaction, id: string, start: number, end: number): Promise<Blob[]> {
  const first = await result(chunks(transaction).openKeyCursor(IDBKeyRange.bound([id, 0], [id, start]), "prev"));
  if (!first) return [];
  const found = await result<{ offset: number; blob: Blob }[]>(
    chunks(transaction).getAll(IDBKeyRange.bound(first.key, [id, end])),
  );
  return found.map(({ offset, blob }, at) =>
    blob.slice(Math.max(start - offset, 0), (found[at + 1]?.offset ?? end) - offset),
  );
}

function steps(database: () => Promise<IDBDatabase>): Steps {
  const reading = async () => (await database()).transaction(["entries", "chunks"]);
  const changing = async (work: (transaction: IDBTransaction) => unknown) => change(await database(), work);
  return {
    async scan(path) {
      const found = await tree(await reading(), path);
      if (found.length === 0) throw new Error(`there is no file ${path}`);
      return found.map((it) => [it.path.slice(path.length), it.kind, it.size, it.version]);
    },
    async read({ path, size, version, offset, len }) {
      const transaction = await reading();
      const entry = await get(transaction, path);
      if (entry?.size !== size || entry.version !== version) throw new Changed();
      const blob = new Blob(await contents(transaction, entry.id, offset, offset + len));
      // A file that the user has picked may have changed since.
      const bytes = await blob.arrayBuffer().catch(() => Promise.reject<ArrayBuffer>(new Changed()));
      return new Uint8Array(bytes);
    },
    write: ({ path, offset }, bytes) =>
      changing(async (transaction) => {
        const entry = (await get(transaction, path)) ?? fresh(path, FILE);
        if (entry.size < offset) throw new Changed();
        // The engine goes back only to write all the rest again.
        chunks(transaction).delete(from(entry.id, offset));
        chunks(transaction).put({ offset, blob: new Blob([bytes]) }, [entry.id, offset]);
        entries(transaction).put({ ...entry, size: offset + bytes.length, version: Date.now() }, path);
      }),
    rename: (path, to) =>
      changing(async (transaction) => {
        if (await get(transaction, to)) throw taken(to);
        for (const entry of await tree(transaction, path)) {
          const moved = to + entry.path.slice(path.length);
          entries(transaction).delete(entry.path);
          entries(transaction).put({ ...entry, path: moved }, moved);
        }
      }),
    make_folder: (path) => changing((transaction) => entries(transaction).put(fresh(path, FOLDER), path)),
    // Each change is durable already.
    sync: async () => {},
    async expect_free(path) {
      if (await get(await reading(), path)) throw taken(path);
    },
    remove_folder: (path) =>
      changing(async (transaction) => {
        const found = await tree(transaction, path);
        if (found.length === 1) drop(transaction, found);
      }),
  };
}

export function openDisk(name: string): Disk {
  let opened: Promise<IDBDatabase> | undefined;
  const database = () => {
    opened ??= openDatabase(`${name}/files`, ["entries", "chunks"]);
    return opened;
  };
  return {
    steps: steps(database),
    async add(file) {
      const entry = {
        ...fresh(`${ADDED}/${crypto.randomUUID()}/${file.name.replaceAll("/", "_")}`, FILE),
        size: file.size,
      };
      await change(await database(), async (transaction) => {
        const isOld = ({ version }: Entry) => version + ADDED_FOR_MS < Date.now();
        drop(transaction, (await tree(transaction, ADDED)).filter(isOld));
        entries(transaction).put(entry, entry.path);
        chunks(transaction).put({ offset: 0, blob: file }, [entry.id, 0]);
      });
      return entry.path;
    },
    async open(path) {
      const transaction = (await database()).transaction(["entries", "chunks"]);
      const files = (await tree(transaction, path)).filter(({ kind }) => kind !== FOLDER);
      const nameOf = (entry: Entry) => entry.path.slice(path.lastIndexOf("/") + 1);
      return Promise.all(files.map(async (it) => new File(await contents(transaction, it.id, 0, it.size), nameOf(it))));
    },
    remove: async (path) =>
      change(await database(), async (transaction) => drop(transaction, await tree(transaction, path))),
  };
}
