/**
 * Turns a snapshot file into the data directory of a member of a new cluster. Every member in
 * `initialCluster` restores the same file and reaches the same state: the file's keys, leases, alarms and
 * users, a new membership, and a log that starts after the bootstrap entries. Because the log omits those
 * entries, a member that joins later cannot be built from the log alone and must receive the restored data.
 *
 * The cluster id depends on the restored data, so a member with different data, or none, is rejected as
 * belonging to another cluster.
 */
import { ImageReader } from "../backup/bolt/image-reader.ts";
import { PageUsage } from "../backup/bolt/page-usage.ts";
import { DigestSource } from "../backup/digest.ts";
import { FileSource, type RandomAccessSource } from "../backup/random-access-source.ts";
import type { Env } from "../env/env.ts";
import { createPrivateDirectory } from "../env/private-directory.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import { parseUrlList } from "../lib/member-url.ts";
import { quote } from "../lib/value-error.ts";
import { encodeApplied } from "../member/apply/applied.ts";
import { bootstrap, type BootstrapState } from "../member/bootstrap/bootstrap.ts";
import { Cluster } from "../membership/cluster.ts";
import { decodeMemberChange, type MemberChange } from "../membership/member-change.ts";
import { computeRestoredClusterId, formatId } from "../membership/member.ts";
import {
  scheduledCompactKey,
  bumpedRevisionKey,
  writeCompactRevision,
} from "../mvcc/compaction/compact-marks.ts";
import { decodeConfChangeV1 } from "../raft/codec.ts";
import { createConfState, type SnapshotMetadata } from "../raft/messages.ts";
import type { Backend } from "../storage/backend.ts";
import type { Engines } from "../storage/engine.ts";
import { openBackend } from "../storage/open-backend.ts";
import { storeName, writePointer } from "../storage/store-pointer.ts";
import { createWal } from "../wal/open-wal.ts";
import { RestoreTargets, type TryLock } from "./restore-targets.ts";
import type { BucketImport, ImportResult } from "./store-import.ts";

export interface RestoreOptions {
  readonly snapshotPath: string;
  readonly name: string;
  /** Must be empty or missing. */
  readonly dataDir: string;
  /** Must be empty or missing. An empty string selects `member/wal` in `dataDir`. */
  readonly walDir: string;
  /** `name=url,name=url,…`, as in the daemon's `--initial-cluster`. */
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: readonly string[];
  /** Accepts a file with a missing or wrong digest, such as a file copied from a data directory. */
  readonly skipHashCheck: boolean;
  /** Added to the revision of the last write; 0 leaves that revision unchanged. */
  readonly bumpRevision: bigint;
  /** Must be true if and only if the revision is bumped. All revisions up to the new one then read as compacted. */
  readonly markCompacted: boolean;
  readonly log: (message: string, fields: Readonly<Record<string, string>>) => void;
}

export interface RestoreDeps {
  readonly env: Env;
  readonly engines: Engines;
  readonly tryLock: TryLock;
  /** Creates the storage engine's files in an existing, empty directory. */
  readonly startImport: (directory: string) => BucketImport;
}

export async function restoreInto(deps: RestoreDeps, options: RestoreOptions): Promise<void> {
  const bootstrap = await planBootstrap(options);
  const { fs } = deps.env;
  const { dataDir, snapshotPath } = options;
  const walDir = options.walDir || `${dataDir}/member/wal`;
  const fields = { path: snapshotPath, "wal-dir": walDir, "data-dir": dataDir };
  await new RestoreTargets(fs, deps.tryLock, { dataDir, walDir }).populate(async (staged) => {
    options.log("restoring snapshot", fields);
    const source = await FileSource.open(fs, snapshotPath);
    try {
      const restored = await writeVerifiedStore(
        deps,
        { ...options, ...staged },
        { source, bootstrap },
      );
      await writeWal(deps, staged.walDir, restored);
      await fs.matchOwner?.(staged.walDir, dataDir);
    } finally {
      await source.close();
    }
  });
  options.log("restored snapshot", fields);
}

/** Rejects with `StartError` or `ValueError` when the options do not describe a cluster. */
function planBootstrap(options: RestoreOptions): Promise<BootstrapState> {
  const advertised = parseUrlList(options.initialAdvertisePeerUrls.join(","));
  return bootstrap({
    name: options.name,
    advertisePeerURLs: advertised.map(({ text }) => text),
    initialCluster: parseInitialCluster(options.initialCluster),
    initialClusterState: "new",
    initialClusterToken: options.initialClusterToken,
    fetchMembership: () => Promise.resolve(undefined),
  });
}

/**
 * Computes the digest while the import reads the file. A digest mismatch takes precedence over any error from
 * the import.
 */
async function writeVerifiedStore(
  deps: RestoreDeps,
  options: RestoreOptions,
  { source, bootstrap }: StoreContent,
): Promise<BootstrapState> {
  if (options.skipHashCheck) return writeStore(deps, options, { source, bootstrap });
  const digest = new DigestSource(source);
  const writing = writeStore(deps, options, { source: digest, bootstrap });
  await writing.catch(() => undefined);
  await digest.verify();
  return writing;
}

interface StoreContent {
  readonly source: RandomAccessSource;
  readonly bootstrap: BootstrapState;
}

/** Resolves to `bootstrap` with the id of the restored cluster. */
async function writeStore(
  deps: RestoreDeps,
  options: RestoreOptions,
  { source, bootstrap }: StoreContent,
): Promise<BootstrapState> {
  const { env, engines } = deps;
  const memberDir = `${options.dataDir}/member`;
  const directory = `${memberDir}/${storeName(1)}`;
  await createPrivateDirectory(env.fs, directory);
  const { revision, digest } = await importFile(source, deps.startImport(directory));
  const bump = options.markCompacted ? options.bumpRevision : 0n;
  const clusterId = computeRestoredClusterId(bootstrap.clusterId, digest, bump);
  const restored = { ...bootstrap, clusterId };
  const backend = await openBackend(await engines.open(directory));
  try {
    await writeBootstrapState(backend, options, { bootstrap: restored, revision });
  } finally {
    await backend.close();
    await env.fs.matchOwner?.(directory);
  }
  await writePointer(env.fs, memberDir, 1);
  return restored;
}

async function importFile(
  source: RandomAccessSource,
  bucketImport: BucketImport,
): Promise<ImportResult> {
  try {
    await importBuckets(source, bucketImport);
    return await bucketImport.finish();
  } finally {
    await bucketImport.close();
  }
}

/** Writes the membership and the revision bump, and checkpoints them at the bootstrap log position. */
async function writeBootstrapState(
  backend: Backend,
  options: RestoreOptions,
  { bootstrap, revision }: { readonly bootstrap: BootstrapState; readonly revision: number },
): Promise<void> {
  const changes = bootstrap.entries.map((entry) =>
    decodeMemberChange(decodeConfChangeV1(entry.data).context),
  );
  // Leave the cluster version unset. The first leader sets it, and that request also assigns the cluster's origin id.
  const cluster = await Cluster.load(backend);
  bumpRevision(backend, options, revision);
  for (const change of changes) {
    cluster.apply("add", change);
    logAddedMember(options, bootstrap, change);
  }
  const applied = encodeApplied(toAppliedState(bootstrap, changes));
  await backend.checkpoint(() => applied);
}

/** Returns the log position and membership right after bootstrap. */
function toAppliedState(
  { hardState }: BootstrapState,
  changes: readonly MemberChange[],
): SnapshotMetadata {
  const voters = changes.map(({ member }) => member.id);
  const confState = { ...createConfState(), voters };
  return { index: hardState.commit, term: hardState.term, confState };
}

/** The store derives its revision from the latest record or the compaction mark, whichever is higher. */
function bumpRevision(backend: Backend, options: RestoreOptions, latest: number): void {
  if (options.bumpRevision === 0n || !options.markCompacted) return;
  const bumped = BigInt(latest) + options.bumpRevision;
  if (bumped > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new RangeError(`revision ${latest} cannot be bumped by ${options.bumpRevision}`);
  }
  options.log("bumping latest revision", {
    "latest-revision": String(latest),
    "bump-amount": String(options.bumpRevision),
    "new-latest-revision": String(bumped),
  });
  options.log("marking revision compacted", { revision: String(bumped) });
  writeCompactRevision(backend, scheduledCompactKey, Number(bumped));
  writeCompactRevision(backend, bumpedRevisionKey, Number(bumped));
}

function logAddedMember(
  options: RestoreOptions,
  bootstrap: BootstrapState,
  { member }: MemberChange,
): void {
  options.log("added member", {
    "cluster-id": formatId(bootstrap.clusterId),
    "local-member-id": "0",
    "added-peer-id": formatId(member.id),
    "added-peer-peer-urls": `[${member.peerURLs.map(quote).join(" ")}]`,
  });
}

async function writeWal(
  { env }: RestoreDeps,
  walDir: string,
  { memberId, clusterId, hardState }: BootstrapState,
): Promise<void> {
  const position = { index: hardState.commit, term: hardState.term };
  const start = { position, hardState };
  const wal = await createWal(env, walDir, { nodeId: memberId, clusterId }, { start });
  await wal.close();
}

/**
 * Passes every entry of a snapshot file to the import, in one pass that also validates the file's structure.
 * Throws `CorruptionError` and the import's errors.
 */
async function importBuckets(
  source: RandomAccessSource,
  bucketImport: BucketImport,
): Promise<void> {
  const image = await ImageReader.open(source);
  const usage = new PageUsage(image.meta.highWater);
  for await (const bucket of image.buckets(usage)) {
    for await (const entries of image.entries(bucket, usage)) {
      await bucketImport.write(bucket.name, entries);
    }
  }
  await usage.finish(image.pages);
}
