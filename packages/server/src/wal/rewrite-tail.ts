/**
 * After a failed write or sync, the kernel may keep the data in the page cache and mark it clean. The next
 * start then reads the data from the cache, but no sync will flush it to disk; only rewriting it does.
 *
 * Only the last group can be in this state: each group is durable before the next one begins, and startup
 * rewrites the last group before appending to the log. The zeros after that group are on disk, because a file
 * gets its final name only once all of it is durable. To preserve this invariant, a file with a torn tail is
 * replaced rather than modified in place.
 */
import type { File, FileSystem } from "../env/file-system.ts";
import { writeFully } from "../env/file-io.ts";
import { PREALLOCATED_NAME } from "./segment-allocator.ts";
import { BROKEN_SUFFIX } from "./segment-files.ts";
import type { ReadSegmentInfo } from "./wal-reader.ts";

/**
 * Opens a segment for durable writes and rewrites its last group. The group is taken from `bytes`, the file
 * as it was read, because a second read might return different data. A crash during the rewrite is harmless,
 * because the new bytes equal the old ones.
 */
export async function openDurably(
  fs: FileSystem,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<File> {
  const { maybeUnsyncedStart, end } = segment.content;
  const file = await fs.open(segment.path, { access: "read-write", dataSync: true });
  if (maybeUnsyncedStart < end) {
    await writeFully(file, bytes.subarray(maybeUnsyncedStart, end), maybeUnsyncedStart);
  }
  await file.sync();
  return file;
}

/**
 * Replaces the segment with a file that is zeroed after the last good record, and keeps a copy of the old file for
 * inspection. `bytes` holds the file as it was read, and is zeroed in place.
 */
export async function truncateTornTail(
  fs: FileSystem,
  directory: string,
  segment: ReadSegmentInfo,
  bytes: Uint8Array,
): Promise<void> {
  await writeNewFile(fs, `${segment.path}${BROKEN_SUFFIX}`, bytes);
  bytes.fill(0, segment.content.goodEnd);
  const tempPath = `${directory}/${PREALLOCATED_NAME}`;
  await writeNewFile(fs, tempPath, bytes);
  await fs.syncDirectory(directory);
  await fs.rename(tempPath, segment.path);
  await fs.syncDirectory(directory);
}

async function writeNewFile(fs: FileSystem, path: string, bytes: Uint8Array): Promise<void> {
  const file = await fs.open(path, { access: "read-write", create: "if-missing", truncate: true });
  try {
    await writeFully(file, bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}
