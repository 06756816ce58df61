import type { BucketEntry } from "../bolt/bucket-source.ts";
import { readImage } from "../bolt/image-reader.ts";
import { DigestSource, hasDigest, isBareImage, SnapshotDigestError } from "../digest.ts";
import { FileSource, type RandomAccessSource } from "../../../base/env/random-access-source.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { countReads, type ProgressListener, withProgress } from "./read-progress.ts";

/**
 * Reads a snapshot file and verifies its digest in the same pass. Resolves to the result of `read`, or rejects if the
 * digest is wrong. A copy of etcd's database file has no digest and is accepted.
 */
export async function readVerified<T>(
  fs: FileSystem,
  path: string,
  read: (source: RandomAccessSource) => Promise<T>,
  onProgress?: ProgressListener,
): Promise<T> {
  await using source = await FileSource.open(fs, path);
  return await withProgress(source.size, onProgress, (report) =>
    isBareImage(source.size)
      ? read(countReads(source, report))
      : readAndVerify(source, read, report),
  );
}

async function readAndVerify<T>(
  source: RandomAccessSource,
  read: (source: RandomAccessSource) => Promise<T>,
  onHashed: (bytes: number) => void,
): Promise<T> {
  const path = source.name;
  if (!hasDigest(source.size)) {
    const reason = "the file is truncated or has extra bytes; use another backup";
    throw new CorruptionError(path, source.size, reason);
  }
  const digest = new DigestSource(source, onHashed);
  try {
    return await read(digest);
  } finally {
    // A wrong digest explains any other error, so it takes precedence.
    await digest.verify().catch((cause: unknown) => {
      if (!(cause instanceof SnapshotDigestError)) throw cause;
      throw new Error(`${path} is corrupt; use another backup: ${cause.message}`, { cause });
    });
  }
}

/** Calls `visit` for every entry of every bucket of a snapshot file, in order, and validates the file's structure. */
export async function walkSnapshot(
  source: RandomAccessSource,
  visit: (bucket: string, entry: BucketEntry) => void,
): Promise<void> {
  for await (const [bucket, entries] of readImage(source)) {
    for (const entry of entries) visit(bucket, entry);
  }
}
