/**
 * Fills a new store from a snapshot file. Records keep etcd's format, except that the `key` bucket is
 * split into metadata and records.
 *
 * The file's members, cluster version, planned downgrade and Raft log position belong to the source cluster and are
 * omitted. Cluster-wide settings and the backup lineage carry over to the new cluster.
 */
import { readImage } from "./bolt/image-reader.ts";
import { BUCKET_NAME } from "./buckets/names.ts";
import { type ContentDigest, DigestSource } from "./digest.ts";
import type { RandomAccessSource } from "../../base/env/random-access-source.ts";
import type { EntrySlice } from "../../base/lib/entry-slice.ts";
import {
  finishedCompactKey,
  scheduledCompactKey,
  bumpedRevisionKey,
} from "../mvcc/compaction/compact-marks.ts";
import { type HistoryTarget, importEtcdRecord } from "../mvcc/records/etcd-records.ts";
import { checkRevisionKey, revisionMain } from "../mvcc/revision.ts";
import { type Bucket, buckets } from "../storage/buckets.ts";
import { backupOriginKey } from "../state/backup-store.ts";
import { restoredPointKey } from "../state/restored-point.ts";
import { clusterSettingsKey } from "../state/cluster-settings.ts";
import { recordSourceMembers } from "../state/source-cluster.ts";
import type { Backend } from "../storage/backend.ts";
import { META_KEY } from "./buckets/meta-bucket.ts";

/** The bytes buffered before each write of all buckets to the engine. */
const BATCH_BYTES = 1024 * 1024;

/** Buckets that are copied without changes. */
const COPIED_BUCKETS: Readonly<Record<string, Bucket>> = {
  [BUCKET_NAME.alarm]: buckets.alarm,
  [BUCKET_NAME.auth]: buckets.auth,
  [BUCKET_NAME.authRoles]: buckets.authRoles,
  [BUCKET_NAME.authUsers]: buckets.authUsers,
  [BUCKET_NAME.lease]: buckets.lease,
};

export const COMPACT_MARKS: ReadonlySet<string> = new Set(
  [finishedCompactKey, scheduledCompactKey].map((key) => Buffer.from(key).toString()),
);

const CLUSTER_KEYS = [clusterSettingsKey, backupOriginKey, restoredPointKey];

/** The store that an import fills. The bytes passed to it are valid only during the call. */
export interface ImportTarget extends HistoryTarget {
  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void;
  /** May write some of the buffered entries, between two flushes. */
  drain?(): Promise<void>;
  /** Writes the buffered entries. */
  flush(): Promise<void>;
  /** Resolves when everything that was flushed is durable. */
  finish(): Promise<void>;
  close(): Promise<void>;
}

/** Imports into an open backend. `flush` must take a checkpoint. */
export function toImportTarget(backend: Backend, flush: () => Promise<void>): ImportTarget {
  return {
    put: (bucket, key, value) => backend.put(bucket, Buffer.from(key), Buffer.from(value)),
    append: ({ key, value }) => backend.append(key, value),
    tryExtendMeta: () => false,
    packMeta: (key, entry) => backend.pack(buckets.keyMeta, key, entry),
    flush,
    finish: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

export interface ImportResult {
  /** The main revision of the last write, or 0 if there was none. */
  readonly revision: number;
  /** Empty if the file has none. */
  readonly storageVersion: string;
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
  readonly #store: ImportTarget;
  readonly #digest: ContentDigest | undefined;
  /** The size of the buffered entries that have not been written to the engine. */
  #bufferedBytes = 0;
  #revision = 0;
  #storageVersion = "";
  #bumpedRevision: Uint8Array | undefined;

  /** `digest` receives the imported entries, but not the omitted ones. */
  constructor(store: ImportTarget, digest?: ContentDigest) {
    this.#digest = digest;
    this.#store = store;
  }

  async write(bucket: string, entries: readonly EntrySlice[]): Promise<void> {
    if (bucket === BUCKET_NAME.key) {
      this.#importKeys(entries);
    } else {
      this.#importBucket(bucket, entries);
    }
    if (this.#bufferedBytes >= BATCH_BYTES) await this.#flush();
    else await this.#store.drain?.();
  }

  async finish(): Promise<ImportResult> {
    const bumpedRevision = this.#bumpedRevision;
    if (bumpedRevision !== undefined) {
      this.#store.put(buckets.meta, bumpedRevisionKey, bumpedRevision);
    }
    this.writeLast?.(this.#store);
    await this.#flush();
    await this.#store.finish();
    return { revision: this.#revision, storageVersion: this.#storageVersion };
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  /** Adds records whose keys follow all others in their buckets, as a bulk load requires. */
  protected writeLast?(store: ImportTarget): void;

  async #flush(): Promise<void> {
    this.#bufferedBytes = 0;
    await this.#store.flush();
    await this.#digest?.ready();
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
    this.#digest?.add(BUCKET_NAME.key, entries);
    const last = entries.at(-1);
    if (last !== undefined) this.#revision = revisionMain(last.key);
  }

  #importBucket(name: string, entries: readonly EntrySlice[]): void {
    const imported: EntrySlice[] = [];
    for (const entry of entries) {
      const { key, value } = entry;
      if (name === BUCKET_NAME.meta && Buffer.from(key).toString() === META_KEY.storageVersion) {
        this.#storageVersion = Buffer.from(value).toString();
      }
      const bucket = findTargetBucket(name, key);
      if (bucket === undefined) continue;
      if (bucket === buckets.meta) checkRevisionKey(value);
      this.#bufferedBytes += key.length + value.length;
      this.#store.put(bucket, key, value);
      imported.push(entry);
    }
    this.#digest?.add(name, imported);
  }
}

/** Also records the file's members as those of the cluster that is being restored. */
export class RestoreImport extends StoreImport {
  readonly #members: string[] = [];

  override write(bucket: string, entries: readonly EntrySlice[]): Promise<void> {
    if (bucket === BUCKET_NAME.members) {
      for (const { value } of entries) this.#members.push(Buffer.from(value).toString());
    }
    return super.write(bucket, entries);
  }

  protected override writeLast(store: ImportTarget): void {
    recordSourceMembers(store, this.#members);
  }
}

/** Returns the store bucket for an entry of the file's bucket `name`, or undefined if the entry is omitted. */
function findTargetBucket(name: string, key: Uint8Array): Bucket | undefined {
  if (name === BUCKET_NAME.cluster && CLUSTER_KEYS.some((kept) => kept.equals(key))) {
    return buckets.cluster;
  }
  if (name === BUCKET_NAME.meta && COMPACT_MARKS.has(Buffer.from(key).toString())) {
    return buckets.meta;
  }
  return COPIED_BUCKETS[name];
}

/**
 * Passes every entry of a snapshot file to the import and closes it, in one pass that also validates the file's
 * structure. Throws `CorruptionError` and the import's errors.
 */
export async function importSnapshot(
  source: RandomAccessSource,
  bucketImport: BucketImport,
): Promise<ImportResult> {
  try {
    for await (const [bucket, entries] of readImage(source)) {
      await bucketImport.write(bucket, entries);
    }
    return await bucketImport.finish();
  } finally {
    await bucketImport.close();
  }
}

/** Also verifies the file's digest, in the same pass. A mismatch takes precedence over any error from the import. */
export async function importVerifiedSnapshot(
  source: RandomAccessSource,
  bucketImport: BucketImport,
  onHashed?: (bytes: number) => void,
): Promise<ImportResult> {
  const digest = new DigestSource(source, onHashed);
  const importing = importSnapshot(digest, bucketImport);
  await importing.catch(() => undefined);
  await digest.verify();
  return importing;
}
