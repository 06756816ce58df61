/** Computes the status of a snapshot file, applying the same checks as a restore. */
import type { RandomAccessSource } from "../../env/random-access-source.ts";
import { readSnapshotStatus, type SnapshotStatus } from "../snapshot-status.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { StoreImport } from "../store-import.ts";
import { StoreBulkLoader } from "../../storage/store-bulk-loader.ts";
import { type ProgressListener, readWithProgress } from "./read-progress.ts";
import { readVerified } from "./read-snapshot.ts";

export type { SnapshotStatus } from "../snapshot-status.ts";

export function readStatus(
  fs: FileSystem,
  path: string,
  onProgress?: ProgressListener,
): Promise<SnapshotStatus> {
  return readVerified(fs, path, (source) => readWithProgress(source, onProgress, dryRun));
}

const discard = (): Promise<void> => Promise.resolve();

/** Runs the restore's import without an engine, so that status and restore reject the same records. */
function dryRun(source: RandomAccessSource): Promise<SnapshotStatus> {
  const store = new StoreImport(
    new StoreBulkLoader({ write: discard, finish: discard, close: discard }),
  );
  return readSnapshotStatus(source, (bucket, entries) => store.write(bucket, entries));
}
