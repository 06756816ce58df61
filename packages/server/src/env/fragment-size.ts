/**
 * The unit of the block counts of `statfs`, `f_frsize`. On Linux, `f_bsize` is the preferred transfer size, which
 * FUSE and virtiofs volumes may report as hundreds of times larger.
 */
import { promisify } from "node:util";

/** File systems that report at most this transfer size use it as their fragment size too. */
const USUAL_BLOCK_BYTES = 4096;
const STAT_TIMEOUT_MS = 5_000;

interface BlockSizes {
  readonly bsize: number;
  /** Only recent releases of Node.js report it. */
  readonly frsize?: number;
}

const sizeByPath = new Map<string, Promise<number | undefined>>();

export async function fragmentSize(path: string, { bsize, frsize }: BlockSizes): Promise<number> {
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
