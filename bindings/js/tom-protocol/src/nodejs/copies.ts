/** Tells a store's file from a copy of it. The file says when it was created, and with which inode. */

import type { BigIntStats } from "node:fs";
import { chmod, stat } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import type { Change } from "../store.js";

const IS_MARK = /^this file is (\d+) (\d+)$/;
/** Longer than a tick of the clock that files get their times from. */
const TICK_MS = 20;

/**
 * A mark has the form of a key to remove. So an earlier release reads past it, and leaves it out of the next file that
 * it writes, which would otherwise look like a copy.
 */
export const markOf = ({ birthtimeNs, ino }: BigIntStats): string => `this file is ${birthtimeNs} ${ino}`;

/** The time counts where it is known, since inodes are reused, and change on some file systems. */
export async function isCopy(path: string, firstChange: Change | undefined): Promise<boolean> {
  const [, time, inode] = (typeof firstChange === "string" && IS_MARK.exec(firstChange)) || [];
  if (time === undefined) return false;
  const found = await stat(path, { bigint: true });
  const hasOtherInode = String(found.ino) !== inode;
  if (time === "0" || found.birthtimeNs === 0n) return hasOtherInode;
  if (String(found.birthtimeNs) === time) return false;
  // Where Node.js cannot ask for the time of creation, it gives that of the last change. One more change shows that.
  await pause(TICK_MS);
  await chmod(path, Number(found.mode) & 0o777).catch(() => {});
  return (await stat(path, { bigint: true })).birthtimeNs === found.birthtimeNs || hasOtherInode;
}
