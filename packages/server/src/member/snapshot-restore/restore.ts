/**
 * Turns a backup into the data directory of a member of a new cluster, for every command that does so. Each member in
 * `initialCluster` restores the same backup and reaches the same state: its keys, leases and
 * users, a new membership, and a log that starts after the bootstrap entries. Because the log omits those
 * entries, a member that joins later cannot be built from the log alone and must receive the restored data.
 *
 * The cluster id depends on the restored data, so a member with different data, or none, is rejected as
 * belonging to another cluster.
 */
import { SettingsChangeRequest } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Env } from "../../base/env/env.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { parseInitialCluster } from "../../base/lib/initial-cluster.ts";
import { parseUrlList } from "../../base/lib/member-url.ts";
import { ClusterSettings, TLS_REQUIRED_RECORD } from "../../store/state/cluster-settings.ts";
import { encodeApplied } from "../../store/state/applied.ts";
import { writeProvisionalRevision } from "../../store/state/revision-bump.ts";
import { recordSourceCas } from "../../store/state/source-cluster.ts";
import { bootstrap, type BootstrapState } from "../bootstrap/bootstrap.ts";
import { writeRestoreRecord } from "../bootstrap/restore-record.ts";
import { Cluster } from "../../store/membership/cluster.ts";
import { decodeMemberChange } from "../../store/membership/member-change.ts";
import { computeRestoredClusterId, formatId } from "../../store/membership/member.ts";
import {
  bumpRevision,
  readCompactRevision,
  scheduledCompactKey,
} from "../../store/mvcc/compaction/compact-marks.ts";
import { decodeConfChangeV1 } from "../../consensus/raft/codec.ts";
import { createConfState } from "../../consensus/raft/messages.ts";
import type { Backend } from "../../store/storage/backend.ts";
import type { Engines } from "../../store/storage/engine.ts";
import { openBackend } from "../../store/storage/open-backend.ts";
import { storeName, writePointer } from "../../store/storage/store-pointer.ts";
import { createWal } from "../../consensus/wal/open-wal.ts";
import { formatLoss, type RestoreInvocation } from "./format-loss.ts";
import {
  DEFAULT_PEER_URL,
  planBump,
  planSecurity,
  RefusedRestoreError,
  type RevisionRequest,
  type SecurityPlan,
  type SourceRevisions,
  type TlsSetup,
} from "./plan.ts";
import type { SourceSecurity } from "./source-security.ts";
import { type Directories, RestoreTargets, type TryLock } from "./restore-targets.ts";

/** The options that describe the new member. */
export interface MemberOptions {
  readonly name: string;
  /** Must be empty or missing. */
  readonly dataDir: string;
  /** Must be empty or missing. An empty string selects `member/wal` in `dataDir`. */
  readonly walDir: string;
  /** `name=url,name=url,…`, as in the daemon's `--initial-cluster`. */
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: readonly string[];
  /** Lets the data of a cluster that required mTLS be served without it. */
  readonly allowsPlaintext?: boolean | undefined;
  readonly log: (message: string, fields: Readonly<Record<string, string>>) => void;
  /** `warn` is told what the restore cannot bring back, before the data directory holds a member. */
  readonly advice?: (RestoreInvocation & { readonly warn: (message: string) => void }) | undefined;
}

export interface MemberRequest extends MemberOptions {
  readonly tls: TlsSetup;
  readonly revision: RevisionRequest;
  /** Is told if the clock gives no usable revision. */
  readonly warn?: (message: string) => void;
}

export interface RestoreDeps {
  readonly env: Env;
  readonly engines: Engines;
  readonly tryLock: TryLock;
}

/** Describes the data that was written to a new store. */
export interface StoreContents {
  /** Equal on members that restored the same data. */
  readonly digest: Uint8Array;
  /** That of the last write. */
  readonly revision: number;
  /** The highest revision that clients may have seen, if the backup knows of later ones. */
  readonly highestRevision?: number;
  readonly security: SourceSecurity;
}

/** A snapshot file, or a point in an archive. */
export interface RestoreSource<Contents extends StoreContents = StoreContents> {
  readonly deps: RestoreDeps;
  /** Names the source in the log. */
  readonly name: string;
  /** Writes nothing. An archive has no preview, because only a replay tells its state. */
  readonly preview?: () => Promise<SourceSecurity | undefined>;
  /** Writes the engine's files to an empty directory. */
  readonly load: (directory: string, log: MemberOptions["log"]) => Promise<Contents>;
}

interface Revisions {
  /** The revision of the backup. */
  readonly revision: number;
  readonly newRevision: number;
}

/** Returns the options for a cluster that starts with one member. */
export function soleMember(
  name: string,
  peerUrls: readonly string[],
  token: string,
): Omit<MemberOptions, "dataDir" | "walDir" | "log"> {
  return {
    name,
    initialCluster: peerUrls.map((url) => `${name}=${url}`).join(","),
    initialClusterToken: token,
    initialAdvertisePeerUrls: peerUrls,
  };
}

/** A failure leaves no files behind. */
export async function restoreMember<Contents extends StoreContents>(
  source: RestoreSource<Contents>,
  request: MemberRequest,
): Promise<Contents & Revisions> {
  const requested = await planBootstrap(request);
  const { deps } = source;
  const { fs } = deps.env;
  const { dataDir, log } = request;
  const walDir = request.walDir || `${dataDir}/member/wal`;
  const fields = { path: source.name, "wal-dir": walDir, "data-dir": dataDir };
  fs.setMemberDirectories?.(dataDir, walDir);
  const targets = new RestoreTargets(fs, deps.tryLock, { dataDir, walDir });
  // The advice moves the directory aside, so it must not be given for that of an existing member.
  await targets.check();
  const preview = await source.preview?.();
  const earlyPlan = preview && announcePlan(preview, request);
  const restored = await targets.populate(async (staged) => {
    log("restoring snapshot", fields);
    const memberDir = `${staged.dataDir}/member`;
    const directory = `${memberDir}/${storeName(1)}`;
    await createPrivateDirectory(fs, directory);
    const contents = await source.load(directory, log);
    const plan = earlyPlan ?? announcePlan(contents.security, request);
    const savesTlsMode = plan.requirement === "saved";
    const bootstrap = savesTlsMode ? await planBootstrap(withHttps(request)) : requested;
    const { clusterId, ...revisions } = await finishStore(deps, directory, {
      dropsTls: plan.requirement === "dropped",
      request,
      bootstrap,
      contents,
    });
    await writePointer(fs, memberDir, 1);
    await writeWal(deps, staged, { ...bootstrap, clusterId });
    if (savesTlsMode) await targets.saveTlsMode({ mode: "required" });
    return { ...contents, ...revisions };
  });
  log("restored snapshot", fields);
  return restored;
}

/** Throws `RefusedRestoreError`. */
function announcePlan(security: SourceSecurity, request: MemberRequest): SecurityPlan {
  const { advice, initialCluster, tls, allowsPlaintext } = request;
  const peerUrls = parseInitialCluster(initialCluster).flatMap(({ peerURLs }) => peerURLs);
  const plan = planSecurity(security, tls, peerUrls, allowsPlaintext);
  if (plan.loss === undefined) return plan;
  const isRefused = plan.requirement === "refused";
  const member = advice?.destination ?? request;
  const text = formatLoss(plan.loss, member, advice ?? { initFlags: {} }, isRefused);
  if (isRefused) throw new RefusedRestoreError(text);
  advice?.warn(text);
  return plan;
}

/** A member that is listed with the default URL would make its cluster's backups look like those of a plaintext one. */
function withHttps(options: MemberOptions): MemberOptions {
  const replace = (urls: string): string =>
    urls.replace(DEFAULT_PEER_URL, DEFAULT_PEER_URL.replace("http:", "https:"));
  return {
    ...options,
    initialCluster: replace(options.initialCluster),
    initialAdvertisePeerUrls: options.initialAdvertisePeerUrls.map(replace),
  };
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

interface LoadedStore {
  readonly dropsTls: boolean;
  readonly request: MemberRequest;
  readonly bootstrap: BootstrapState;
  readonly contents: StoreContents;
}

/** Gives the loaded data its new revision and membership. */
async function finishStore(
  { env, engines }: RestoreDeps,
  directory: string,
  { request, bootstrap, contents, dropsTls }: LoadedStore,
): Promise<Revisions & { readonly clusterId: bigint }> {
  const backend = await openBackend(await engines.open(directory));
  try {
    const { revision: lastWrite, highestRevision = 0, digest } = contents;
    // A store without writes is at revision 1.
    const current = Math.max(lastWrite, readCompactRevision(backend, scheduledCompactKey) ?? 0, 1);
    const revisions = { lastWrite, current, highest: Math.max(current, highestRevision) };
    const bump = planBump(revisions, request.revision, env.clock.wallMs(), (text) =>
      request.warn?.(text),
    );
    const clusterId = computeRestoredClusterId(bootstrap.clusterId, digest, bump);
    // Leave the cluster version unset. The first leader sets it, and that request also assigns the cluster's origin id.
    const cluster = await Cluster.load(backend);
    if (dropsTls) {
      const unset = [TLS_REQUIRED_RECORD];
      new ClusterSettings(backend).change(SettingsChangeRequest.create({ unset }));
    }
    applyBump(backend, request, revisions, bump);
    await writeBootstrapState(backend, cluster, request, { ...bootstrap, clusterId });
    return {
      clusterId,
      revision: current,
      newRevision: Math.max(current, lastWrite + Number(bump)),
    };
  } finally {
    await backend.close();
  }
}

/** Writes the membership, and takes a checkpoint at the bootstrap log position. */
async function writeBootstrapState(
  backend: Backend,
  cluster: Cluster,
  options: MemberOptions,
  bootstrap: BootstrapState,
): Promise<void> {
  const changes = bootstrap.entries.map((entry) =>
    decodeMemberChange(decodeConfChangeV1(entry.data).context),
  );
  recordSourceCas(backend);
  for (const change of changes) {
    cluster.apply("add", change);
    options.log("added member", {
      "cluster-id": formatId(bootstrap.clusterId),
      "local-member-id": "0",
      "added-peer-id": formatId(change.member.id),
      "added-peer-peer-urls": `[${change.member.peerURLs.map(quote).join(" ")}]`,
    });
  }
  const { commit: index, term } = bootstrap.hardState;
  const confState = { ...createConfState(), voters: changes.map(({ member }) => member.id) };
  await backend.checkpoint(() => encodeApplied({ index, term, confState }));
}

function applyBump(
  backend: Backend,
  options: MemberRequest,
  { lastWrite: latest, highest: highestRevision }: SourceRevisions,
  bump: bigint,
): void {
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
  const isFinal = options.revision.kind !== "provisional";
  if (!isFinal) {
    options.log("the revision is provisional, and the cluster raises it at its first start", {});
  }
  writeProvisionalRevision(backend, { revision, highestRevision, isFinal });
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
