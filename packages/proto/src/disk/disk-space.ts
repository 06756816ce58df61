/** Measures a file system, and defines when a member is low on space. */
import { statfs } from "node:fs";
import { promisify } from "node:util";

const MIB = 1024 * 1024;
/** If `f_bsize` is at most this value, `f_frsize` is assumed to equal it (see `fragmentSize`). */
const USUAL_BLOCK_BYTES = 4096;
const STAT_TIMEOUT_MS = 5_000;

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
  const stats = await promisify(statfs)(path);
  const unit = await fragmentSize(path, stats);
  return { totalBytes: stats.blocks * unit, freeBytes: stats.bavail * unit };
}

interface BlockSizes {
  readonly bsize: number;
  /** Only recent releases of Node.js report this field. */
  readonly frsize?: number;
}

const sizeByPath = new Map<string, Promise<number | undefined>>();

/**
 * Returns `f_frsize`, the unit of the block counts of `statfs`. On Linux, `f_bsize` is the preferred transfer
 * size, which FUSE and virtiofs volumes may report as hundreds of times larger.
 */
async function fragmentSize(path: string, { bsize, frsize }: BlockSizes): Promise<number> {
  if (frsize !== undefined && frsize > 0) return frsize;
  if (process.platform !== "linux" || bsize <= USUAL_BLOCK_BYTES) return bsize;
  if (!sizeByPath.has(path)) sizeByPath.set(path, runStat(path));
  return (await sizeByPath.get(path)) ?? bsize;
}

/** Runs `stat` of coreutils or busybox. Resolves to undefined if it is missing or fails. */
async function runStat(path: string): Promise<number | undefined> {
  try {
    const { execFile } = await import("node:child_process");
    const args = ["-f", "-c", "%S", "--", path];
    const { stdout } = await promisify(execFile)("stat", args, { timeout: STAT_TIMEOUT_MS });
    return Number(stdout) || undefined;
  } catch {
    return undefined;
  }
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
