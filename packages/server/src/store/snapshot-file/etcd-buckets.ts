/**
 * Exposes a frozen view of the backend as the buckets of an etcd database, for snapshot files and the whole-store
 * hash. Most records are already stored in etcd's format; those in `meta` and `members` are generated here.
 */
import { encodeAuth, INITIAL_AUTH } from "../auth/auth-records.ts";
import { type BucketEntry, type BucketSource, memoryBucket } from "./bolt/bucket-source.ts";
import { encodeMeta } from "./buckets/meta-bucket.ts";
import { BUCKET_NAME } from "./buckets/names.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { STORAGE_VERSION } from "../../base/lib/version.ts";
import { toEtcdRecord } from "../membership/member-codec.ts";
import {
  finishedCompactKey,
  readCompactRevision,
  scheduledCompactKey,
} from "../mvcc/compaction/compact-marks.ts";
import type { VersionId } from "../mvcc/records/corrupt-records.ts";
import { etcdRecordLengths, etcdRecords, salvagedRecords } from "../mvcc/records/etcd-records.ts";
import type { FrozenView } from "../storage/backend.ts";
import { type Bucket, buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { decodeApplied } from "../state/applied.ts";
import { CLUSTER_VERSION_KEY, isMigratingStore } from "../membership/cluster.ts";

/**
 * Returns all top-level buckets, sorted by name. The view must outlive the sources. Reading a corrupt record throws a
 * `CorruptRecordError`. If `omitted` is given, corrupt records are skipped instead, and are appended to `omitted` while
 * the lengths are read.
 */
export async function etcdBuckets(
  view: FrozenView,
  omitted?: VersionId[],
  storageVersion: string = getStorageVersion(view),
): Promise<BucketSource[]> {
  const auth = await readAll(view, buckets.auth);
  return [
    passthroughBucket(view, BUCKET_NAME.alarm, buckets.alarm),
    memoryBucket(BUCKET_NAME.auth, auth.length > 0 ? auth : encodeAuth(INITIAL_AUTH)),
    passthroughBucket(view, BUCKET_NAME.authRoles, buckets.authRoles),
    passthroughBucket(view, BUCKET_NAME.authUsers, buckets.authUsers),
    passthroughBucket(view, BUCKET_NAME.cluster, buckets.cluster),
    omitted === undefined ? allRevisions(view) : intactRevisions(view, omitted),
    passthroughBucket(view, BUCKET_NAME.lease, buckets.lease),
    memoryBucket(BUCKET_NAME.members, await memberEntries(view)),
    passthroughBucket(view, BUCKET_NAME.membersRemoved, buckets.membersRemoved),
    memoryBucket(BUCKET_NAME.meta, metaEntries(view, storageVersion)),
  ];
}

/** Records of `meta` that may differ between members with the same state; the whole-store hash omits them. */
const UNHASHED_META: ReadonlySet<string> = new Set(["consistent_index", "term", "storageVersion"]);

/** CRC-32C over the names, keys and values of all buckets (etcd's Maintenance.Hash). */
export async function hashBuckets(sources: readonly BucketSource[]): Promise<number> {
  let hash = 0;
  for (const source of sources) {
    hash = crc32c(Buffer.from(source.name), hash);
    for await (const entries of source.entries()) {
      for (const { key, value } of entries) {
        const unhashed =
          source.name === BUCKET_NAME.meta && UNHASHED_META.has(Buffer.from(key).toString());
        if (!unhashed) hash = crc32c(value, crc32c(key, hash));
      }
    }
  }
  return hash;
}

function allRevisions(view: FrozenView): BucketSource {
  return {
    name: BUCKET_NAME.key,
    lengths: () => etcdRecordLengths(view),
    entries: () => etcdRecords(view),
  };
}

/** Reads all records twice, because the file length depends on which records are corrupt. */
function intactRevisions(view: FrozenView, omitted: VersionId[]): BucketSource {
  return {
    name: BUCKET_NAME.key,
    async *lengths() {
      for await (const records of salvagedRecords(view, (version) => omitted.push(version))) {
        yield records.flatMap(({ keyLength, valueLength }) => [keyLength, valueLength]);
      }
    },
    entries: () => salvagedRecords(view, () => undefined),
  };
}

/** During a migration, the cluster's own version of etcd must be able to open the file. Before 3.6, etcd has no storage version. */
function getStorageVersion(view: FrozenView): string {
  if (!isMigratingStore(view)) return STORAGE_VERSION;
  const version = Buffer.from(view.get(buckets.cluster, CLUSTER_VERSION_KEY) ?? []).toString();
  return /^3\.[0-5]\./.test(version) ? "" : version;
}

function metaEntries(view: FrozenView, storageVersion: string): BucketEntry[] {
  const applied = decodeApplied(view.applied);
  return encodeMeta({
    consistentIndex: applied.index,
    term: applied.term,
    confState: applied.confState,
    storageVersion: storageVersion || undefined,
    scheduledCompactRev: readCompactRevision(view, scheduledCompactKey),
    finishedCompactRev: readCompactRevision(view, finishedCompactKey),
  });
}

async function memberEntries(view: FrozenView): Promise<BucketEntry[]> {
  const records = await readAll(view, buckets.members);
  return records.map(({ key, value }) => ({ key, value: toEtcdRecord(value) }));
}

function passthroughBucket(view: FrozenView, name: string, bucket: Bucket): BucketSource {
  return {
    name,
    async *lengths() {
      for await (const batch of readBatches(view, bucket)) {
        yield batch.flatMap(({ key, value }) => [key.length, value.length]);
      }
    },
    entries: () => readBatches(view, bucket),
  };
}

async function readAll(view: FrozenView, bucket: Bucket): Promise<BucketEntry[]> {
  const all: BucketEntry[] = [];
  for await (const batch of readBatches(view, bucket)) all.push(...batch);
  return all;
}

async function* readBatches(view: FrozenView, bucket: Bucket): AsyncGenerator<BucketEntry[]> {
  for await (const entries of entryBatches(view.iterate(bucket))) {
    yield entries.map(([key, value]) => ({ key, value }));
  }
}
