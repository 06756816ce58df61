/** Decides how much of its disk the history may take. It is dispensable, so it yields to the data and to backups. */
import { lowDiskClearBytes } from "../../../base/env/disk-space-monitor.ts";
import type { DiskSpace } from "../../../base/env/file-system.ts";

const GIB = 1024 ** 3;
/** The history always leaves this fraction of the disk free, up to a GiB. */
const RESERVE_FRACTION = 1 / 20;
/** It also tries to leave this fraction for new data and the WAL, up to a GiB. */
const GROWTH_FRACTION = 1 / 4;
/** And this many times the store's size, which a live restore needs. That also fits a snapshot file. */
const STORE_COPIES = 3;
/** Dropping a history that is small beside the free space would make little more room, so it keeps this ratio to it. */
const KEPT_RATIO = 1 / 7;

/** Returns how many bytes the history must give up, or 0. */
export async function bytesToFree(
  space: DiskSpace,
  historyBytes: number,
  storeBytes: () => Promise<number>,
): Promise<number> {
  const { totalBytes, freeBytes } = space;
  // The history must never be what makes the disk low.
  const reserve = Math.max(Math.min(GIB, totalBytes * RESERVE_FRACTION), lowDiskClearBytes(space));
  const required = Math.max(0, reserve - freeBytes);
  const dispensable = (historyBytes - freeBytes * KEPT_RATIO) / (1 + KEPT_RATIO);
  if (dispensable <= required) return required;
  const room = Math.min(GIB, totalBytes * GROWTH_FRACTION) + STORE_COPIES * (await storeBytes());
  return Math.max(required, Math.min(dispensable, reserve + room - freeBytes));
}
