import { ampleBytes } from "../../env/disk-room.ts";
import type { SegmentFiles } from "./segment-files.ts";

/**
 * The history leaves this much of the disk to everything else, or a twentieth of a small disk: at least so much that the
 * member never runs short of room because of its history.
 */
const RESERVE_BYTES = 1024 ** 3;
const RESERVE_SHARE = 1 / 20;

/** Bytes that the history has to free, or would have to after growing; 0 if the disk has room, or its room is unknown. */
export async function missingBytes({ fs, directory }: SegmentFiles, growth = 0): Promise<number> {
  // `DiskRoom` measures the same disk and logs the failure.
  const space = await fs.space?.(directory).catch(() => undefined);
  if (space === undefined) return 0;
  const share = Math.min(RESERVE_BYTES, space.totalBytes * RESERVE_SHARE);
  const reserve = Math.max(share, ampleBytes(space));
  return Math.max(0, reserve + growth - space.freeBytes);
}
