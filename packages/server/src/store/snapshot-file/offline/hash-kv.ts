/**
 * Computes the HashKV of a snapshot file, which equals that of the member it was taken from. Reads the file
 * three times: to find the compact revision, to find the latest version of each key, and to compute the hash.
 */
import { KeyValue } from "@kvorum/proto";
import type { BucketEntry } from "../bolt/bucket-source.ts";
import { BUCKET_NAME } from "../buckets/names.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { checkRevisionKey, isTombstoneKey, revisionMain } from "../../mvcc/revision.ts";
import { COMPACT_MARKS } from "../store-import.ts";
import { walkSnapshot } from "./read-snapshot.ts";

export interface FileHash {
  readonly hash: number;
  readonly hashRevision: number;
  /** −1 before the first compaction. */
  readonly compactRevision: number;
}

/** The compact and current revisions that a member would have after loading the file. */
class RevisionRange {
  compactRevision = -1;
  currentRevision = 1;

  visit(bucket: string, { key, value }: BucketEntry): void {
    if (bucket === BUCKET_NAME.key) {
      checkRevisionKey(key);
      this.currentRevision = Math.max(this.currentRevision, revisionMain(key));
    } else if (bucket === BUCKET_NAME.meta && COMPACT_MARKS.has(Buffer.from(key).toString())) {
      checkRevisionKey(value);
      this.compactRevision = Math.max(this.compactRevision, revisionMain(value));
    }
  }

  /** Resolves the revision to hash at. Throws with etcd's messages if it is compacted or in the future. */
  revision(requested: number): number {
    const current = Math.max(this.currentRevision, this.compactRevision);
    if (requested > 0 && requested < this.compactRevision) {
      throw new Error("mvcc: required revision has been compacted");
    }
    if (requested > current) throw new Error("mvcc: required revision is a future revision");
    return requested === 0 ? current : requested;
  }
}

/** Returns the keys of the records that a compaction to `revision` keeps. As in etcd, an empty set keeps everything. */
async function findRetainedKeys(source: FileSource, revision: number): Promise<Set<string>> {
  const latest = new Map<string, string>();
  await walkSnapshot(source, (bucket, { key, value }) => {
    if (bucket !== BUCKET_NAME.key || revisionMain(key) > revision) return;
    const userKey = bytesToKey(KeyValue.decode(value).key);
    if (isTombstoneKey(key)) latest.delete(userKey);
    else latest.set(userKey, bytesToKey(key));
  });
  return new Set(latest.values());
}

/** A `revision` of 0 means the latest. Throws `CorruptionError` if the file is not a valid bbolt database. */
export async function readHashKv(
  fs: FileSystem,
  path: string,
  revision: number,
): Promise<FileHash> {
  await using source = await FileSource.open(fs, path);
  const history = new RevisionRange();
  await walkSnapshot(source, (bucket, entry) => history.visit(bucket, entry));
  const hashRevision = history.revision(revision);
  const retainedKeys = await findRetainedKeys(source, hashRevision);
  const { compactRevision } = history;
  let crc = crc32c(Buffer.from(BUCKET_NAME.key));
  await walkSnapshot(source, (bucket, { key, value }) => {
    if (bucket !== BUCKET_NAME.key) return;
    const main = revisionMain(key);
    const isCompacted =
      main <= compactRevision && retainedKeys.size > 0 && !retainedKeys.has(bytesToKey(key));
    const isOldTombstone = main === compactRevision && isTombstoneKey(key);
    if (main > hashRevision || isCompacted || isOldTombstone) return;
    crc = crc32c(value, crc32c(key, crc));
  });
  return { hash: crc, hashRevision, compactRevision };
}
