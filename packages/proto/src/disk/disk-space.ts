/** Measures a file system, and defines when a member is low on space. */
import { statfs } from "node:fs";
import { promisify } from "node:util";

const MIB = 1024 * 1024;

export interface DiskSpace {
  readonly totalBytes: number;
  /** The bytes available to users other than root. */
  readonly freeBytes: number;
}

/** The low-disk threshold: 1/64 of the disk, clamped to 16 to 256 MiB, or 1/8 of a tiny disk. */
export function lowDiskBytes({ totalBytes }: DiskSpace): number {
  const minimum = Math.min(16 * MIB, totalBytes / 8);
  return Math.min(256 * MIB, Math.max(minimum, totalBytes / 64));
}

export async function measureDisk(path: string): Promise<DiskSpace> {
  const { frsize, blocks, bavail } = await promisify(statfs)(path);
  // The counts are in units of `f_frsize`. On Linux, `f_bsize` is the preferred transfer size, which FUSE and virtiofs
  // volumes may report as hundreds of times larger.
  return { totalBytes: blocks * frsize, freeBytes: bavail * frsize };
}

/** Returns a clause for an error if a smaller history would free `missingBytes`, and otherwise "". */
export function adviseOnHistory(historyBytes: number, missingBytes: number): string {
  if (historyBytes < missingBytes) return "";
  const limitMib = Math.max(1, Math.floor((historyBytes - missingBytes) / MIB));
  return (
    `; the member's history takes ${Math.ceil(historyBytes / MIB)} MiB, and ` +
    `"kvorumctl config set history-max-bytes ${limitMib}MiB" drops its oldest part`
  );
}
