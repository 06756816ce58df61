/**
 * Turns a snapshot file into the data directory of a member of a new cluster. Every member in
 * `initialCluster` restores the same file and reaches the same state: the file's keys, leases and
 * users, a new membership, and a log that starts after the bootstrap entries. Because the log omits those
 * entries, a member that joins later cannot be built from the log alone and must receive the restored data.
 *
 * The cluster id depends on the restored data, so a member with different data, or none, is rejected as
 * belonging to another cluster.
 */
import {
  AlarmMember,
  AlarmType,
  provisionalRestoreRevision,
  type StorageEngine,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { FileSource } from "../env/random-access-source.ts";
import type { Env } from "../env/env.ts";
import { createPrivateDirectory } from "../env/private-directory.ts";
import { createSha256 } from "../env/sha256.ts";
import { BUCKET_NAME } from "../snapshot-file/buckets/names.ts";
import { ContentDigest } from "../snapshot-file/digest.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import { parseUrlList } from "../lib/member-url.ts";
import { encodeApplied } from "../state/applied.ts";
import { writeProvisionalRevision } from "../state/revision-bump.ts";
import { recordSourceCas } from "../state/source-cluster.ts";
import { bootstrap, type BootstrapState } from "../member/bootstrap/bootstrap.ts";
import { writeRestoreRecord } from "../member/bootstrap/restore-record.ts";
import {
  type BucketImport,
  type ImportResult,
  importSnapshot,
  importVerifiedSnapshot,
  RestoreImport,
} from "../snapshot-file/store-import.ts";
import { Cluster } from "../membership/cluster.ts";
import { decodeMemberChange, type MemberChange } from "../membership/member-change.ts";
import { computeRestoredClusterId, formatId } from "../membership/member.ts";
import {
  bumpRevision,
  readCompactRevision,
  scheduledCompactKey,
} from "../mvcc/compaction/compact-marks.ts";
import { decodeConfChangeV1 } from "../raft/codec.ts";
import { createConfState, type SnapshotMetadata } from "../raft/messages.ts";
import type { Backend } from "../storage/backend.ts";
import { createBulkLoader } from "../storage/create-bulk-loader.ts";
import type { Engines } from "../storage/engine.ts";
import { openBackend } from "../storage/open-backend.ts";
import { StoreBulkLoader } from "../storage/store-bulk-loader.ts";
import { storeName, writePointer } from "../storage/store-pointer.ts";
import { createWal } from "../wal/open-wal.ts";
import {
  countReads,
  type ProgressListener,
  withProgress,
} from "../snapshot-file/offline/read-progress.ts";
import { type Directories, RestoreTargets, type TryLock } from "./restore-targets.ts";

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
  /** Defaults to LevelDB. */
  readonly storageEngine?: StorageEngine | undefined;
  /** Accepts a file with a missing or wrong digest, such as a file copied from a data directory. */
  readonly skipHashCheck: boolean;
  /** Added to the revision of the last write; 0 leaves that revision unchanged. */
  readonly bumpRevision: bigint;
  /** Must be true if and only if the revision is bumped. All revisions up to the new one then read as compacted. */
  readonly markCompacted: boolean;
  /** Replaces the two options above: the cluster takes its revision from the clock when it first starts. */
  readonly autoBump?: boolean | undefined;
  readonly log: (message: string, fields: Readonly<Record<string, string>>) => void;
  readonly onProgress?: ProgressListener | undefined;
}

/** The options that describe the new member. */
export type MemberOptions = Omit<
  RestoreOptions,
  | "snapshotPath"
  | "storageEngine"
  | "skipHashCheck"
  | "bumpRevision"
  | "markCompacted"
  | "autoBump"
  | "onProgress"
>;

export interface RestoreDeps {
  readonly env: Env;
  readonly engines: Engines;
  readonly tryLock: TryLock;
}

/** Describes the data that was written to a new store. */
export interface StoreContents {
  /** Equal on members that restored the same data. */
  readonly digest: Uint8Array;
  readonly revision: number;
  /** Added to the revision, which is then marked compacted, unless this is 0. */
  readonly bump: bigint;
  /** If set, `bump` is ignored. The revision is provisional, and the cluster raises it above this one at its first start. */
  readonly autoBumpAbove?: number | undefined;
}

export function restoreInto(deps: RestoreDeps, options: RestoreOptions): Promise<void> {
  const { snapshotPath, skipHashCheck, markCompacted, bumpRevision: bump, onProgress } = options;
  return createDataDir(deps, options, snapshotPath, async (directory) => {
    const source = await FileSource.open(deps.env.fs, snapshotPath);
    const hash = createSha256(source.size);
    try {
      const digest = new ContentDigest(hash);
      const target = withoutAlarms(createImport(deps.engines, directory, digest), options.log);
      const { revision } = await importSource(source, target, skipHashCheck, onProgress);
      return {
        revision,
        digest: await digest.finish(),
        bump: markCompacted ? bump : 0n,
        autoBumpAbove: options.autoBump === true ? revision : undefined,
      };
    } finally {
      hash.close();
      await source.close();
    }
  });
}

/** `fill` writes the engine's files to an empty directory. `path` names their source in the log. */
export async function createDataDir(
  deps: RestoreDeps,
  options: MemberOptions,
  path: string,
  fill: (directory: string) => Promise<StoreContents>,
): Promise<void> {
  const bootstrap = await planBootstrap(options);
  const { fs } = deps.env;
  const { dataDir } = options;
  const walDir = options.walDir || `${dataDir}/member/wal`;
  const fields = { path, "wal-dir": walDir, "data-dir": dataDir };
  fs.setMemberDirectories?.(dataDir, walDir);
  await new RestoreTargets(fs, deps.tryLock, { dataDir, walDir }).populate(async (staged) => {
    options.log("restoring snapshot", fields);
    const restored = await writeStore(deps, { ...options, ...staged }, bootstrap, fill);
    await writeWal(deps, staged, restored);
  });
  options.log("restored snapshot", fields);
}

/** Writes the engine's files for a snapshot file to an empty directory. */
export async function importFile(
  { env, engines }: RestoreDeps,
  path: string,
  directory: string,
  skipHashCheck = false,
): Promise<ImportResult> {
  const source = await FileSource.open(env.fs, path);
  try {
    return await importSource(source, createImport(engines, directory), skipHashCheck);
  } finally {
    await source.close();
  }
}

function createImport(engines: Engines, directory: string, digest?: ContentDigest): BucketImport {
  return new RestoreImport(new StoreBulkLoader(createBulkLoader(engines, directory)), digest);
}

/**
 * Alarms describe the old members' disks, and would block the writes of the new cluster. The digest omits them too, so
 * that a member whose restore kept them has another cluster ID.
 */
function withoutAlarms(target: BucketImport, log: RestoreOptions["log"]): BucketImport {
  return {
    async write(bucket, entries) {
      if (bucket !== BUCKET_NAME.alarm) return target.write(bucket, entries);
      for (const { key } of entries) {
        const { memberID, alarm } = AlarmMember.decode(key);
        const name = Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0];
        log("cleared an alarm of the old cluster", {
          "member-id": formatId(memberID),
          alarm: name ?? String(alarm),
        });
      }
    },
    finish: () => target.finish(),
    close: () => target.close(),
  };
}

function importSource(
  source: FileSource,
  target: BucketImport,
  skipHashCheck: boolean,
  onProgress?: ProgressListener,
): Promise<ImportResult> {
  return withProgress(source.size, onProgress, (report) =>
    skipHashCheck
      ? importSnapshot(countReads(source, report), target)
      : importVerifiedSnapshot(source, target, report),
  );
}

/** Rejects with `StartError` or `ValueError` when the options do not describe a cluster. */
function planBootstrap(options: MemberOptions): Promise<BootstrapState> {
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

/** Resolves to `bootstrap` with the id of the restored cluster. */
async function writeStore(
  { env, engines }: RestoreDeps,
  options: MemberOptions,
  bootstrap: BootstrapState,
  fill: (directory: string) => Promise<StoreContents>,
): Promise<BootstrapState> {
  const memberDir = `${options.dataDir}/member`;
  const directory = `${memberDir}/${storeName(1)}`;
  await createPrivateDirectory(env.fs, directory);
  const filled = await fill(directory);
  const backend = await openBackend(await engines.open(directory));
  let restored: BootstrapState;
  try {
    const contents = withProvisionalBump(backend, filled);
    const clusterId = computeRestoredClusterId(bootstrap.clusterId, contents.digest, contents.bump);
    restored = { ...bootstrap, clusterId };
    await writeBootstrapState(backend, options, restored, contents);
  } finally {
    await backend.close();
  }
  await writePointer(env.fs, memberDir, 1);
  return restored;
}

/** Writes the membership and the revision bump, and checkpoints them at the bootstrap log position. */
async function writeBootstrapState(
  backend: Backend,
  options: MemberOptions,
  bootstrap: BootstrapState,
  contents: StoreContents,
): Promise<void> {
  const changes = bootstrap.entries.map((entry) =>
    decodeMemberChange(decodeConfChangeV1(entry.data).context),
  );
  // Leave the cluster version unset. The first leader sets it, and that request also assigns the cluster's origin id.
  const cluster = await Cluster.load(backend);
  recordSourceCas(backend);
  applyBump(backend, options, contents);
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

/** Returns the contents with the bump to their provisional revision, if they need one. */
function withProvisionalBump(backend: Backend, contents: StoreContents): StoreContents {
  if (contents.autoBumpAbove === undefined) return contents;
  // A compaction may have removed the last write, if that was a deletion.
  const latest = Math.max(
    contents.revision,
    readCompactRevision(backend, scheduledCompactKey) ?? 0,
  );
  const autoBumpAbove = Math.max(latest, contents.autoBumpAbove);
  const bump = BigInt(provisionalRestoreRevision(latest, autoBumpAbove) - contents.revision);
  return { ...contents, bump, autoBumpAbove };
}

function applyBump(backend: Backend, options: MemberOptions, contents: StoreContents): void {
  const { revision: latest, bump, autoBumpAbove: highestRevision } = contents;
  if (bump === 0n) return;
  const bumped = BigInt(latest) + bump;
  if (bumped > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new RangeError(`revision ${latest} cannot be bumped by ${bump}`);
  }
  options.log("bumping latest revision", {
    "latest-revision": String(latest),
    "bump-amount": String(bump),
    "new-latest-revision": String(bumped),
  });
  options.log("marking revision compacted", { revision: String(bumped) });
  const revision = Number(bumped);
  bumpRevision(backend, revision);
  if (highestRevision !== undefined) {
    options.log("the revision is provisional, and the cluster raises it at its first start", {});
    writeProvisionalRevision(backend, { revision, highestRevision });
  }
}

function logAddedMember(
  options: MemberOptions,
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
  { dataDir, walDir }: Directories,
  { memberId, clusterId, hardState }: BootstrapState,
): Promise<void> {
  const position = { index: hardState.commit, term: hardState.term };
  const start = { position, hardState };
  // Zero stands for a log without a restore ID.
  const metadata = { nodeId: memberId, clusterId, restoreId: env.random.nextUint64() | 1n };
  await writeRestoreRecord(env.fs, dataDir, metadata);
  const wal = await createWal(env, walDir, metadata, { start });
  await wal.close();
}
