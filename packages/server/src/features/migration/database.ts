/** Converts between a store and the database of an etcd member. Unlike a snapshot file, both belong to the same cluster. */

import type { EtcdUsage } from "@kvorum/proto";
import type { RandomAccessSource } from "../../base/env/random-access-source.ts";
import { Cluster, CLUSTER_VERSION_KEY, isMigratingStore } from "../../store/membership/cluster.ts";
import { decodeMember, encodeMember } from "../../store/membership/member-codec.ts";
import { formatId } from "../../store/membership/member.ts";
import type { Snapshot, SnapshotMetadata } from "../../consensus/raft/messages.ts";
import {
  type BucketEntry,
  type BucketSource,
  memoryBucket,
} from "../../store/snapshot-file/bolt/bucket-source.ts";
import {
  type BucketReference,
  ImageReader,
  readImage,
} from "../../store/snapshot-file/bolt/image-reader.ts";
import { planImage, writeImage } from "../../store/snapshot-file/bolt/image-writer.ts";
import { PageSlabs } from "../../store/snapshot-file/bolt/page-slabs.ts";
import { META_KEY } from "../../store/snapshot-file/buckets/meta-bucket.ts";
import { BUCKET_NAME } from "../../store/snapshot-file/buckets/names.ts";
import { etcdBuckets } from "../../store/snapshot-file/etcd-buckets.ts";
import { StoreImport, toImportTarget } from "../../store/snapshot-file/store-import.ts";
import { decodeApplied, encodeApplied } from "../../store/state/applied.ts";
import type { Backend, FrozenView } from "../../store/storage/backend.ts";
import { buckets } from "../../store/storage/buckets.ts";
import { encodeV2Store, type Membership } from "./etcd-protocol/v2-store.ts";

/** Holds an etcd database's log position, members and cluster version. */
export interface DatabaseHeader extends Membership {
  /** The size of the database, without preallocated space. */
  readonly bytes: number;
  readonly index: number;
  /** 0 before etcd 3.5. */
  readonly term: number;
  /** Undefined until the cluster has decided it. */
  readonly version: string | undefined;
  readonly usage: EtcdUsage;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

async function toMap(
  batches: AsyncIterable<readonly BucketEntry[]> | undefined,
): Promise<Map<string, Buffer>> {
  const map = new Map<string, Buffer>();
  for await (const entries of batches ?? []) {
    for (const { key, value } of entries) map.set(text(key), Buffer.from(value));
  }
  return map;
}

/** Throws `CorruptionError`. */
export async function readDatabaseHeader(source: RandomAccessSource): Promise<DatabaseHeader> {
  const image = await ImageReader.open(source);
  const byName = new Map<string, BucketReference>();
  for await (const bucket of image.buckets()) byName.set(bucket.name, bucket);
  const read = (name: string): Promise<Map<string, Buffer>> => {
    const bucket = byName.get(name);
    return toMap(bucket && image.entries(bucket));
  };
  const meta = await read(BUCKET_NAME.meta);
  const number = (key: string): number => Number(meta.get(key)?.readBigUInt64BE() ?? 0n);
  return {
    bytes: image.bytes,
    index: number(META_KEY.consistentIndex),
    term: number(META_KEY.term),
    members: [...(await read(BUCKET_NAME.members)).values()].map((record) =>
      decodeMember(text(record)),
    ),
    removed: [...(await read(BUCKET_NAME.membersRemoved)).keys()],
    version: (await read(BUCKET_NAME.cluster)).get(text(CLUSTER_VERSION_KEY))?.toString(),
    usage: {
      hasAuth: (await read(BUCKET_NAME.auth)).get("authEnabled")?.[0] === 1,
      hasAlarm: (await read(BUCKET_NAME.alarm)).size > 0,
    },
  };
}

/** Fills an empty store, with the members in `header` in place of the database's own. The caller takes the last checkpoint. */
export async function importDatabase(
  source: RandomAccessSource,
  header: DatabaseHeader,
  position: SnapshotMetadata,
  backend: Backend,
): Promise<void> {
  const cluster = await Cluster.load(backend);
  cluster.beginMigration();
  if (header.version !== undefined) cluster.setVersion(header.version);
  for (const member of header.members) {
    backend.put(
      buckets.members,
      Buffer.from(formatId(member.id)),
      Buffer.from(encodeMember(member)),
    );
  }
  for (const id of header.removed) {
    backend.put(buckets.membersRemoved, Buffer.from(id), Buffer.from("removed"));
  }
  const flush = (): Promise<void> => backend.checkpoint(() => encodeApplied(position));
  const target = new StoreImport(toImportTarget(backend, flush));
  for await (const [bucket, entries] of readImage(source)) {
    // If etcd was restored from a snapshot of Kvorum, this bucket has settings that etcd does not enforce.
    if (bucket !== BUCKET_NAME.cluster) await target.write(bucket, entries);
  }
  await target.finish();
}

export interface ExportedDatabase {
  readonly snapshot: Snapshot;
  /** Each is valid until the next one is requested. */
  readonly chunks: AsyncGenerator<Buffer>;
}

/** Describes the view as a Raft snapshot for etcd. The view must stay open until the chunks have been read. */
export async function exportDatabase(view: FrozenView): Promise<ExportedDatabase> {
  if (!isMigratingStore(view)) throw new Error("the migration from etcd has been finalized");
  const value = view.get(buckets.cluster, CLUSTER_VERSION_KEY);
  const version = value && text(value);
  // The other records of this bucket are Kvorum's.
  const cluster = memoryBucket(
    BUCKET_NAME.cluster,
    value === undefined ? [] : [{ key: CLUSTER_VERSION_KEY, value }],
  );
  const sources = (await etcdBuckets(view)).map((source) =>
    source.name === cluster.name ? cluster : source,
  );
  const read = (name: string): Promise<Map<string, Buffer>> =>
    toMap(sources.find((source) => source.name === name)?.entries());
  const members = [...(await read(BUCKET_NAME.members)).values()].map((record) =>
    decodeMember(text(record)),
  );
  const data = encodeV2Store(
    members,
    [...(await read(BUCKET_NAME.membersRemoved)).keys()],
    version,
  );
  return {
    snapshot: { metadata: decodeApplied(view.applied), data },
    chunks: await writeDatabase(sources),
  };
}

async function writeDatabase(sources: readonly BucketSource[]): Promise<AsyncGenerator<Buffer>> {
  const plan = await planImage(sources);
  const slabs = new PageSlabs();
  return (async function* () {
    for await (const chunk of writeImage(sources, plan, slabs)) {
      yield chunk;
      slabs.release(chunk);
    }
  })();
}
