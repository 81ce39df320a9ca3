/** Tells a store's file from a copy of it. The file says when it was created, and with which inode. */

import type { BigIntStats } from "node:fs";
import { chmod, stat, statfs } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import type { Change } from "../store.js";

const IS_MARK = /^this file is (\d+) (\d+)$/;
/** Longer than a tick of the clock that files get their times from. */
const TICK_MS = 20;
/** Linux's numbers for FAT, exFAT, FUSE, CIFS, SMB2 and 9P. */
const RENUMBERING_KINDS = [0x4d44, 0x2011bab0, 0x65735546, 0xff534d42, 0xfe534d42, 0x01021997];
/** FAT and exFAT keep the time of creation in such steps, and NTFS in far smaller ones. */
const FAT_STEP_NS = 10_000_000n;

/** Whether a file may get another inode when it is renamed, or when its file system is mounted. */
async function renumbersInodes(path: string, { birthtimeNs }: BigIntStats): Promise<boolean> {
  if (process.platform === "win32") return birthtimeNs % FAT_STEP_NS === 0n;
  return RENUMBERING_KINDS.includes((await statfs(path)).type >>> 0);
}

/**
 * A mark has the form of a key to remove. So an earlier release reads past it, and leaves it out of the next file that
 * it writes, which would otherwise look like a copy.
 */
export const markOf = ({ birthtimeNs, ino }: BigIntStats): string => `this file is ${birthtimeNs} ${ino}`;

/** Both count where they are known: inodes are reused, and backup programs put creation times back. Spec DRV-51. */
export async function isCopy(path: string, firstChange: Change | undefined): Promise<boolean> {
  const [, time, inode] = (typeof firstChange === "string" && IS_MARK.exec(firstChange)) || [];
  if (time === undefined) return false;
  const found = await stat(path, { bigint: true });
  const hasOtherInode = String(found.ino) !== inode;
  if (time === "0" || found.birthtimeNs === 0n) return hasOtherInode;
  if (String(found.birthtimeNs) === time) return hasOtherInode && !(await renumbersInodes(path, found));
  // Where Node.js cannot ask for the time of creation, it gives that of the last change. One more change shows that.
  await pause(TICK_MS);
  await chmod(path, Number(found.mode) & 0o777).catch(() => {});
  return (await stat(path, { bigint: true })).birthtimeNs === found.birthtimeNs || hasOtherInode;
}
