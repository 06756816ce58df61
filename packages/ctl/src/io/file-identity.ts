/** Finds out which file a path on the command line refers to. */
import { type BigIntStats, fstatSync } from "node:fs";
import { lstat, readlink, realpath, stat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, sep } from "node:path";

const DESCRIPTOR_PATH = /^\/(?:dev|proc\/\d+)\/fd\/\d+$/;

/** Returns undefined if the path is inaccessible, leaving the caller's next operation to report the error. */
export function tryStat(path: string): Promise<BigIntStats | undefined> {
  return stat(path, { bigint: true }).catch(() => undefined);
}

/**
 * True if `fd` is open on the file with these stats. False on file systems without inode numbers, which report inode 0.
 */
export function isSameFile(fd: number, stats: BigIntStats | undefined): boolean {
  if (stats === undefined || stats.ino === 0n) return false;
  const { dev, ino } = fstatSync(fd, { bigint: true });
  // Wine reports no device for a file that was renamed while open.
  return (dev === 0n || stats.dev === dev) && stats.ino === ino;
}

/** Reports whether a path returned by `followLinks` names a file descriptor, such as /dev/fd/3. */
export function isDescriptorPath(path: string): boolean {
  return DESCRIPTOR_PATH.test(path);
}

/** Resolves a chain of symbolic links. Unlike with `realpath`, the target need not exist and may be a descriptor. */
export async function followLinks(path: string): Promise<string> {
  const entry = await lstat(path).catch(() => undefined);
  if (entry?.isSymbolicLink() !== true) return path;
  // The kernel decides whether the link may be followed: it rejects loops, and other users' links in /tmp.
  await stat(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  });
  const directory = await realpath(dirname(path));
  const link = join(directory, basename(path));
  if (isDescriptorPath(link)) return link;
  const target = await readlink(link);
  return followLinks(isAbsolute(target) ? target : `${directory}${sep}${target}`);
}
