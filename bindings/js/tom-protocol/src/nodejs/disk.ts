/** Transfers on the file system. */

import { constants, type Stats } from "node:fs";
import { type FileHandle, link, lstat, mkdir, open, readdir, rename, rmdir, stat, unlink } from "node:fs/promises";
import { Changed, EXECUTABLE, FILE, FOLDER, type Found, type Steps, taken } from "../disk.js";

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

async function using<T>(opening: Promise<FileHandle>, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await opening.catch((error) => Promise.reject(codeOf(error) === "ENOENT" ? new Changed() : error));
  return work(file).finally(() => file.close());
}

export async function sync(path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  if (isWindows && (await stat(path)).isDirectory()) return;
  await using(open(path, isWindows ? "r+" : "r"), (file) => file.sync());
}

/** Only the path itself may be a link. One inside could lead to what the user does not mean to send. */
async function scan(root: string): Promise<Found[]> {
  const [found, waiting]: [Found[], string[]] = [[], [""]];
  for (const inner of waiting) {
    const about = await (inner ? lstat : stat)(root + inner);
    if (about.isDirectory()) {
      found.push([inner, FOLDER, 0, versionOf(about)]);
      for (const name of await readdir(root + inner)) waiting.push(`${inner}/${name}`);
    } else if (about.isFile())
      found.push([inner, about.mode & 0o100 ? EXECUTABLE : FILE, about.size, versionOf(about)]);
    else throw new Error(`${root + inner} is a link or a special file; move it away, or send an archive`);
    if (waiting.length > MAX_FOUND) throw new Error(`${root} has too many files; send it in parts, or as an archive`);
  }
  return found;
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
      for (let at = 0; at < bytes.length; )
        at += (await file.write(bytes, at, bytes.length - at, offset + at)).bytesWritten;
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
      // In a shared folder, somebody else may have made it first.
      const about = await lstat(path).catch(() => null);
      if (!about?.isDirectory() || about.uid !== (process.geteuid?.() ?? about.uid)) throw error;
    });
  },
  sync,
  expect_free: expectFree,
  remove_folder: (path) => rmdir(path).catch(() => {}),
};
