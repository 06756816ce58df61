/**
 * Reads how much has been written to a block device. Linux only. The counter in /proc/<pid>/io is no substitute,
 * because it charges a whole large folio for each partial write.
 */
import { existsSync, readFileSync, statSync } from "node:fs";
import { runCommand } from "../test/harness/run-command.ts";

/** The index of the sectors written among the fields of the device's `stat` file. */
const SECTORS_WRITTEN = 6;
/** The kernel counts in this unit, regardless of the device's sector size. */
const SECTOR_BYTES = 512;
const SYNC_TIMEOUT_MS = 300_000;

/** Converts a device number from glibc's encoding to MAJOR:MINOR. */
export function formatDevice(device: bigint): string {
  const major = ((device >> 8n) & 0xfffn) | ((device >> 32n) & 0xfffff000n);
  const minor = (device & 0xffn) | ((device >> 12n) & 0xffffff00n);
  return `${major}:${minor}`;
}

/**
 * Flushes dirty pages, then returns the bytes that all processes have written to the device that holds `dir`. Returns
 * undefined if the file system has no block device, as with tmpfs and overlayfs.
 */
export async function flushedDiskBytes(dir: string): Promise<number | undefined> {
  await runCommand("sync", [], { timeoutMs: SYNC_TIMEOUT_MS });
  const path = `/sys/dev/block/${formatDevice(statSync(dir, { bigint: true }).dev)}/stat`;
  if (!existsSync(path)) return undefined;
  return Number(readFileSync(path, "utf8").trim().split(/\s+/)[SECTORS_WRITTEN]) * SECTOR_BYTES;
}
