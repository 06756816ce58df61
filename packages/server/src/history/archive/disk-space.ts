import { lowDiskClearBytes } from "../../env/disk-space-monitor.ts";
import type { SegmentFiles } from "./segment-files.ts";

/**
 * The history leaves this much disk space free, or 5% of a small disk. The reserve is always large enough
 * that the history never causes a low-disk condition.
 */
const RESERVE_BYTES = 1024 ** 3;
const RESERVE_FRACTION = 1 / 20;

/** Returns the bytes that the history must free to grow by `growth`; 0 if free space is sufficient or unknown. */
export async function bytesToFree({ fs, directory }: SegmentFiles, growth = 0): Promise<number> {
  // `DiskSpaceMonitor` measures the same disk and logs the failure.
  const space = await fs.space?.(directory).catch(() => undefined);
  if (space === undefined) return 0;
  const baseReserve = Math.min(RESERVE_BYTES, space.totalBytes * RESERVE_FRACTION);
  const reserve = Math.max(baseReserve, lowDiskClearBytes(space));
  return Math.max(0, reserve + growth - space.freeBytes);
}
