/** Transfers on the file system. */

import { isUtf8 } from "node:buffer";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { constants, type Stats } from "node:fs";
import {
  access,
  chmod,
  type FileHandle,
  link,
  lstat,
  lutimes,
  mkdir,
  open,
  readdir,
  rename,
  rmdir,
  stat,
  unlink,
  writeFile,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import {
  ALL_RIGHTS,
  Changed,
  EXECUTABLE,
  FILE,
  FOLDER,
  type Found,
  type SetAttributes,
  type Steps,
  taken,
} from "../disk.js";

const GROUP_AND_OTHERS = 0o077;
/** A manifest has room for no more. */
const MAX_FOUND = 1 << 20;
/** Windows takes these for streams of another file, for devices, or for other names. */
const SPECIAL = /(?<!^[a-z]):|[. ](\/|$)|\/(con|prn|aux|nul|conin\$|conout\$|(com|lpt)\p{N}) *([./]|$)/iu;

export const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code;
const versionOf = ({ mtimeMs }: Stats) => Math.max(Math.round(1_000 * mtimeMs), 0);

function plain(path: string): string {
  if (process.platform === "win32" && SPECIAL.test(path)) throw new Error(`Windows cannot have a file ${path}`);
  return path;
}

function explained(error: unknown, path: string): unknown {
  if (codeOf(error) !== "EFBIG") return error;
  return new Error(`cannot write ${path}: its disk takes no file that large, as FAT32 ends at 4 GiB`);
}

async function using<T>(opening: Promise<FileHandle>, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await opening.catch((error) => Promise.reject(codeOf(error) === "ENOENT" ? new Changed() : error));
  return work(file).finally(() => file.close());
}

export async function sync(path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  if (isWindows && (await stat(path)).isDirectory()) return;
  await using(open(path, isWindows ? "r+" : "r"), async (file) => {
    try {
      await file.sync();
    } catch (error) {
      // Some file systems cannot sync a folder.
      if (codeOf(error) !== "EINVAL" || !(await file.stat()).isDirectory()) throw error;
    }
  });
}

function describe(inner: string, about: Stats): Found {
  const mode = about.mode & ALL_RIGHTS;
  const modified = Math.round(1_000 * about.mtimeMs);
  if (about.isDirectory()) return [inner, FOLDER, 0, versionOf(about), mode, modified];
  return [inner, about.mode & 0o100 ? EXECUTABLE : FILE, about.size, versionOf(about), mode, modified];
}

/** Why an entry cannot be sent, if it cannot. */
async function obstacleOf(path: string, about: Stats): Promise<string | undefined> {
  if (!about.isDirectory() && !about.isFile()) return `${path} is a link or a special file`;
  const refusal = await access(path, constants.R_OK).catch(codeOf);
  return refusal === "EACCES" ? `${path} may not be read` : undefined;
}

/** Only the path itself may be a link. One inside could lead to what the user does not mean to send. */
async function scan(root: string, skipped: string[] = []): Promise<Found[]> {
  const found: Found[] = [];
  const waiting = [""];
  for (const inner of waiting) {
    const path = root + inner;
    const about = await (inner ? lstat : stat)(path);
    const obstacle = await obstacleOf(path, about);
    if (obstacle) {
      if (!inner) throw new Error(obstacle);
      skipped.push(obstacle);
      continue;
    }
    found.push(describe(inner, about));
    if (!about.isDirectory()) continue;
    for (const name of await readdir(path, "buffer")) {
      if (isUtf8(name)) waiting.push(`${inner}/${name}`);
      else skipped.push(`${path}/${name} has a name that is not UTF-8`);
    }
    if (waiting.length + skipped.length > MAX_FOUND) {
      throw new Error(`${root} has too many files; send it in parts, or as an archive`);
    }
  }
  return found;
}

/** Sets the mark for which Gatekeeper or SmartScreen looks. A disk without such marks is no reason to refuse a file. */
async function markReceived(root: string): Promise<void> {
  if (process.platform === "darwin") {
    // Node.js has no call for extended attributes.
    const value = `0001;${Math.floor(Date.now() / 1_000).toString(16)};tom;`;
    await promisify(execFile)("/usr/bin/xattr", ["-r", "-w", "com.apple.quarantine", value, root]).catch(() => {});
  } else if (process.platform === "win32") {
    for (const [inner] of await scan(root)) {
      await writeFile(`${root}${inner}:Zone.Identifier`, "[ZoneTransfer]\r\nZoneId=3\r\n").catch(() => {});
    }
  }
}

/** Sets what it can. FAT, for one, has no modes. */
async function setAttributes({ path, mode, modified }: SetAttributes): Promise<void> {
  const about = await lstat(path).catch(() => null);
  if (!about || about.isSymbolicLink()) return;
  const excess = about.mode & GROUP_AND_OTHERS & ~mode;
  if (excess !== 0) await chmod(path, about.mode & ~excess).catch(() => {});
  if (modified === null) return;
  // Node.js takes a negative number for the present, but not a date.
  const time = modified < 0 ? new Date(modified / 1_000) : modified / 1_000_000;
  await lutimes(path, about.atime, time).catch(() => {});
}

/** FAT and network shares show the owner that they were mounted with, whoever makes a file. */
async function ownerOfNewFile(folder: string): Promise<number> {
  const path = join(folder, `.tom-${randomUUID()}`);
  const about = await using(open(path, "wx"), (file) => file.stat());
  await unlink(path);
  return about.uid;
}

/** In a shared folder, somebody else may have made it first. */
async function isOwnFolder(path: string): Promise<boolean> {
  const about = await lstat(path);
  if (!about.isDirectory()) return false;
  return about.uid === (process.geteuid?.() ?? about.uid) || about.uid === (await ownerOfNewFile(dirname(path)));
}

async function expectFree(path: string): Promise<void> {
  const about = await lstat(plain(path)).catch((error) => (codeOf(error) === "ENOENT" ? null : Promise.reject(error)));
  if (about) throw taken(path);
}

export const steps: Steps = {
  scan,
  read: ({ path, size, version, offset, len }) =>
    using(open(path), async (file) => {
      const { buffer, bytesRead } = await file.read(new Uint8Array(len), 0, len, offset);
      // Afterwards, so that a change during the read shows too.
      const about = await file.stat();
      if (bytesRead !== len || about.size !== size || versionOf(about) !== version) throw new Changed();
      return buffer;
    }),
  write({ path, executable, offset }, bytes) {
    const flags = constants.O_WRONLY | constants.O_NOFOLLOW | (offset === 0 ? constants.O_CREAT : 0);
    return using(open(plain(path), flags, executable ? 0o777 : 0o666), async (file) => {
      if ((await file.stat()).size < offset) throw new Changed();
      for (let at = 0; at < bytes.length; ) {
        const writing = file.write(bytes, at, bytes.length - at, offset + at);
        at += (await writing.catch((error) => Promise.reject(explained(error, path)))).bytesWritten;
      }
    });
  },
  async rename(path, to) {
    // A link fails if the name is taken. Folders have none, nor do some file systems.
    await link(path, plain(to)).then(
      () => unlink(path),
      () => expectFree(to).then(() => rename(path, to)),
    );
  },
  async make_folder(path) {
    await mkdir(plain(path)).catch(async (error) => {
      if (!(await isOwnFolder(path).catch(() => false))) throw error;
    });
  },
  sync,
  expect_free: expectFree,
  remove_folder: (path) => rmdir(path).catch(() => {}),
  mark_received: markReceived,
  set_attributes: setAttributes,
};
