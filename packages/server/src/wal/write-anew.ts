/**
 * After a failed write or sync the kernel may keep the data in its cache and treat it as written. The next
 * start then reads it from the cache, but no sync brings it to the disk any more: only another write does.
 *
 * Only the last group can be in this state: each group is durable before the next one begins, and a start
 * writes the last group again before it appends to the log. The zeros after that group are on the disk, because
 * a file gets its name only when all of it is durable. To keep it so, a file with a torn tail is replaced
 * rather than changed.
 */
import type { File, FileSystem } from "../env/file-system.ts";
import { writeFully } from "../env/file-io.ts";
import { preparedName } from "./segment-allocator.ts";
import { BROKEN_SUFFIX } from "./segment-files.ts";
import type { ReadSegmentInfo } from "./wal-reader.ts";

/**
 * Opens a segment for durable writes and writes its last group again. It takes the group from `bytes`, the file
 * as it was read, because a second read might return something else. A crash meanwhile does no harm, because
 * the new bytes equal the old ones.
 */
export async function openDurably(
  fs: FileSystem,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<File> {
  const { unsure, end } = segment.content;
  const file = await fs.open(segment.path, { access: "read-write", dataSync: true });
  if (unsure < end) await writeFully(file, bytes.subarray(unsure, end), unsure);
  await file.sync();
  return file;
}

/**
 * Replaces the segment by a file with zeros after the last good record, and keeps a copy of the old file for
 * inspection. Changes `bytes`, the file as it was read, in the same way.
 */
export async function cutTornTail(
  fs: FileSystem,
  directory: string,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<void> {
  await writeNewFile(fs, `${segment.path}${BROKEN_SUFFIX}`, bytes);
  bytes.fill(0, segment.content.goodEnd);
  const prepared = `${directory}/${preparedName}`;
  await writeNewFile(fs, prepared, bytes);
  await fs.syncDirectory(directory);
  await fs.rename(prepared, segment.path);
  await fs.syncDirectory(directory);
}

async function writeNewFile(fs: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  const file = await fs.open(path, { access: "read-write", create: "may", truncate: true });
  try {
    await writeFully(file, bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}
