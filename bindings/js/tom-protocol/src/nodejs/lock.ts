/**
 * Node.js has no file locks. But a socket stops listening when its program ends, however that happens, and one in the
 * folder is reached from every container that has the folder.
 *
 * The lock is the folder `owner`, whose one entry is such a socket with a random name. A stale entry can be removed
 * without touching a newer one, and a rename replaces no folder that has an entry.
 */

import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { lstat, mkdir, open, readdir, rename, rmdir, symlink, unlink, writeFile } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { basename, dirname, join } from "node:path";
import { CodedError } from "../errors.js";
import { codeOf } from "./disk.js";

/** Node.js cuts a longer path of a socket short, without an error. */
const MAX_SOCKET_PATH = 100;
const IS_ENTRY = /^lock-[0-9a-f]{16}$/;
/** A node that still runs from before an upgrade may have named an empty folder after its process and thread. */
const IS_EARLIER_ENTRY = /^\d+(\.\d+)?$/;

const newName = () => `lock-${randomBytes(8).toString("hex")}`;
const ignore = () => {};

/** Calls `use` with a path to the same place that is short enough for a socket. */
async function withShortPath<T>(path: string, use: (short: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(path) <= MAX_SOCKET_PATH) return use(path);
  if (existsSync("/proc/self/fd")) {
    const folder = await open(dirname(path));
    return use(`/proc/self/fd/${folder.fd}/${basename(path)}`).finally(() => folder.close());
  }
  const link = join("/tmp", `tom-${newName()}`);
  await symlink(dirname(path), link);
  return use(join(link, basename(path))).finally(() => unlink(link));
}

/** Where the socket is if the folder can hold none, as on Windows or FAT. The entry is then an empty file. */
function placeOutside(folder: string, name: string): string {
  // A copy of the folder has the same entry, and is not in use.
  const id = `tom-${createHash("sha256").update(join(folder, name)).digest("hex").slice(0, 32)}`;
  if (process.platform === "win32") return `\\\\.\\pipe\\${id}`;
  return process.platform === "linux" ? `\0${id}` : join("/tmp", id);
}

async function listenAt(path: string, writableAll = false): Promise<Server> {
  const server = createServer((socket) => socket.destroy()).unref();
  // Without `exclusive`, the socket of a cluster's worker would belong to its primary.
  await once(server.listen({ path, exclusive: true, writableAll }), "listening");
  return server.on("error", ignore);
}

async function makeEntry(folder: string, path: string): Promise<Server> {
  if (process.platform !== "win32") {
    // The next owner may be another user, and has to be able to tell that this one has ended.
    const server = await withShortPath(path, (short) => listenAt(short, true)).catch(ignore);
    if (server) return server;
  }
  await writeFile(path, "");
  return listenAt(placeOutside(folder, basename(path)));
}

/** Any other failure, such as a full backlog, leaves open whether somebody listens. */
async function isDeaf(path: string): Promise<boolean> {
  const socket = connect(path);
  const failure = await once(socket, "connect").then(ignore, codeOf);
  socket.destroy();
  return failure === "ECONNREFUSED" || failure === "ENOENT";
}

/** This process's own id may be left over from an earlier one, as in a container. */
function hasEarlierReleaseEnded(pid: number, lockedAt: number): boolean {
  if (pid === process.pid) return lockedAt < Date.now() - 1_000 * process.uptime();
  try {
    return pid === 0 || !process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) !== "EPERM";
  }
}

/** Whatever is no entry of a lock stays, so that nobody loses files that happen to lie there. */
async function removeIfStale(folder: string, name: string): Promise<void> {
  const path = join(folder, "owner", name);
  const entry = await lstat(path);
  if (IS_ENTRY.test(name)) {
    if (await (entry.isSocket() ? withShortPath(path, isDeaf) : isDeaf(placeOutside(folder, name)))) await unlink(path);
  } else if (IS_EARLIER_ENTRY.test(name) && hasEarlierReleaseEnded(Number.parseInt(name, 10), entry.mtimeMs)) {
    await rmdir(path);
  }
}

/** Takes a folder for this node alone. Returns what gives it back. */
export async function lock(folder: string): Promise<() => Promise<void>> {
  const [path, name] = [join(folder, "owner"), newName()];
  const draft = `${path}.${name}`;
  const owners = () => readdir(path).catch(() => []);
  let server: Server | undefined;
  async function release(from: string): Promise<void> {
    await unlink(join(from, name)).catch(ignore);
    server?.close();
  }
  try {
    for (const owner of await owners()) await removeIfStale(folder, owner).catch(ignore);
    await mkdir(draft);
    // It listens before anybody can see it, or it would be taken for stale.
    server = await makeEntry(folder, join(draft, name));
    // Windows does not replace even an empty folder.
    await rmdir(path).catch(ignore);
    await rename(draft, path);
    return () => release(path);
  } catch (error) {
    await release(draft);
    await rmdir(draft).catch(ignore);
    if ((await owners()).length === 0) throw error;
    const why = `another program uses this folder; end it, or remove ${path} if no node runs there`;
    throw new CodedError(why, { code: "cannot_start" });
  }
}
