/**
 * Creates the storage engine's files from a snapshot file. Records keep etcd's format, except that the `key` bucket is
 * split into metadata and records.
 *
 * The file's members, cluster version, planned downgrade and Raft log position belong to the source cluster and are
 * omitted. Cluster-wide settings carry over to the new cluster.
 */
import { BUCKET_NAME } from "../backup/buckets/names.ts";
import { ContentDigest } from "../backup/digest.ts";
import type { EntrySlice } from "../lib/entry-slice.ts";
import { clusterSettingsKey } from "../member/settings/cluster-settings.ts";
import {
  finishedCompactKey,
  scheduledCompactKey,
  bumpedRevisionKey,
} from "../mvcc/compaction/compact-marks.ts";
import { importEtcdRecord } from "../mvcc/records/etcd-records.ts";
import { checkRevisionKey, revisionMain } from "../mvcc/revision.ts";
import { type Bucket, buckets } from "../storage/buckets.ts";
import type { EngineBulkLoader } from "../storage/engine.ts";
import { StoreBulkLoader } from "../storage/store-bulk-loader.ts";

/** The bytes buffered before each write to the engine, sized to fit in the CPU cache. */
const BATCH_BYTES = 1024 * 1024;

/** Buckets that are copied without changes. */
const COPIED_BUCKETS: Readonly<Record<string, Bucket>> = {
  [BUCKET_NAME.alarm]: buckets.alarm,
  [BUCKET_NAME.auth]: buckets.auth,
  [BUCKET_NAME.authRoles]: buckets.authRoles,
  [BUCKET_NAME.authUsers]: buckets.authUsers,
  [BUCKET_NAME.lease]: buckets.lease,
};

const COMPACT_MARKS: ReadonlySet<string> = new Set(
  [finishedCompactKey, scheduledCompactKey].map((key) => Buffer.from(key).toString()),
);

export interface ImportResult {
  /** The main revision of the last write, or 0 if there was none. */
  readonly revision: number;
  /** The digest of the imported entries. Omitted entries are not included. */
  readonly digest: Uint8Array;
}

export interface BucketImport {
  /**
   * Imports the next entries of a bucket, in key order. Resolves when it is ready for more and is done with
   * these. Rejects with `CorruptionError` or `DecodeError`, or if an earlier write has failed.
   */
  write(bucket: string, entries: readonly EntrySlice[]): Promise<void>;
  /** Resolves when everything is durable. */
  finish(): Promise<ImportResult>;
  /** Must always be called, even after a failure. */
  close(): Promise<void>;
}

export class StoreImport implements BucketImport {
  readonly #engine: EngineBulkLoader;
  readonly #store: StoreBulkLoader;
  readonly #digest = new ContentDigest();
  /** The size of the buffered entries that have not been written to the engine. */
  #bufferedBytes = 0;
  #revision = 0;
  #bumpedRevision: Uint8Array | undefined;

  constructor(engine: EngineBulkLoader) {
    this.#engine = engine;
    this.#store = new StoreBulkLoader(engine);
  }

  async write(bucket: string, entries: readonly EntrySlice[]): Promise<void> {
    if (bucket === BUCKET_NAME.key) {
      this.#importKeys(entries);
    } else {
      this.#importBucket(bucket, entries);
    }
    if (this.#bufferedBytes >= BATCH_BYTES) await this.#flush();
  }

  async finish(): Promise<ImportResult> {
    const bumpedRevision = this.#bumpedRevision;
    if (bumpedRevision !== undefined) {
      this.#store.put(buckets.meta, bumpedRevisionKey, bumpedRevision);
    }
    await this.#flush();
    await this.#engine.finish();
    return { revision: this.#revision, digest: this.#digest.finish() };
  }

  close(): Promise<void> {
    return this.#engine.close();
  }

  async #flush(): Promise<void> {
    this.#bufferedBytes = 0;
    await this.#store.flush();
  }

  #importKeys(entries: readonly EntrySlice[]): void {
    for (const entry of entries) {
      this.#bufferedBytes += entry.end - entry.start;
      checkRevisionKey(entry.bytes, entry.start, entry.valueStart);
      if (entry.valueLength > 0) {
        importEtcdRecord(this.#store, entry);
      } else {
        // `etcdutl snapshot restore --bump-revision` writes a record without a key at the bumped revision, and a
        // compaction mark with the same revision.
        this.#bumpedRevision = Buffer.from(entry.key);
      }
    }
    this.#digest.add(BUCKET_NAME.key, entries);
    const last = entries.at(-1);
    if (last !== undefined) this.#revision = revisionMain(last.key);
  }

  #importBucket(name: string, entries: readonly EntrySlice[]): void {
    for (const entry of entries) {
      const { key, value } = entry;
      const bucket = findTargetBucket(name, key);
      if (bucket === undefined) continue;
      if (bucket === buckets.meta) checkRevisionKey(value);
      this.#bufferedBytes += key.length + value.length;
      this.#store.put(bucket, key, value);
      this.#digest.add(name, [entry]);
    }
  }
}

/** Returns the store bucket for an entry of the file's bucket `name`, or undefined if the entry is omitted. */
function findTargetBucket(name: string, key: Uint8Array): Bucket | undefined {
  if (name === BUCKET_NAME.cluster && clusterSettingsKey.equals(key)) return buckets.cluster;
  if (name === BUCKET_NAME.meta && COMPACT_MARKS.has(Buffer.from(key).toString())) {
    return buckets.meta;
  }
  return COPIED_BUCKETS[name];
}
