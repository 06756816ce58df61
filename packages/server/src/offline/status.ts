/** The status of a snapshot file, after the checks that a restore makes. */
import { DigestSource, hasDigest, isBareImage } from "../backup/digest.ts";
import { FileSource, type RandomAccessSource } from "../backup/random-access-source.ts";
import { readSnapshotStatus, type SnapshotStatus } from "../backup/snapshot-status.ts";
import type { FileSystem } from "../env/file-system.ts";
import { CorruptionError } from "../lib/corruption-error.ts";
import { StoreImport } from "./store-import.ts";

export type { SnapshotStatus } from "../backup/snapshot-status.ts";

export async function readStatus(fs: FileSystem, path: string): Promise<SnapshotStatus> {
  const source = await FileSource.open(fs, path);
  try {
    if (isBareImage(source.size)) return await dryRun(source);
    if (!hasDigest(source.size)) {
      const reason = "the file is truncated or has extra bytes; use another backup";
      throw new CorruptionError(path, source.size, reason);
    }
    const digest = new DigestSource(source);
    try {
      return await dryRun(digest);
    } finally {
      // A wrong digest explains any other error, so it takes precedence.
      await digest.verify();
    }
  } finally {
    await source.close();
  }
}

const discard = (): Promise<void> => Promise.resolve();

/** Runs the import of a restore without an engine, so that both reject the same records. */
function dryRun(source: RandomAccessSource): Promise<SnapshotStatus> {
  const store = new StoreImport({ write: discard, finish: discard, close: discard });
  return readSnapshotStatus(source, (bucket, entries) => store.write(bucket, entries));
}
