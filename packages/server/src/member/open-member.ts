/**
 * Opens a data directory, which may be empty, and loads the state machine and the log that follows it.
 *
 *   store  →  the applied index A, and all state up to it
 *   WAL    →  the hard state, and entries starting at or before A + 1
 *
 * The running member reapplies the entries after A once they are known to be committed.
 */
import type { Env } from "../base/env/env.ts";
import { formatId, type ClusterMember } from "../store/membership/member.ts";
import {
  createWal,
  hasWal,
  type OpenedWal,
  openWal,
  type WalOptions,
} from "../consensus/wal/open-wal.ts";
import type { WalContent } from "../consensus/wal/wal-reader.ts";
import type { Wal } from "../consensus/wal/wal.ts";
import { StateMachine } from "../store/state/state-machine.ts";
import { continueLog, checkStoreNotStale } from "./continue-log.ts";
import { bootstrap, type BootstrapState, StartError } from "./bootstrap/bootstrap.ts";
import { adviseOnDamage, describeMissingLog, howToKeepIntact } from "./bootstrap/recovery-hints.ts";
import { isUnusedRestore, checkNoEarlierRestore } from "./bootstrap/repeated-restore.ts";
import { checkRestoreRecord, removeRestoreRecord } from "./bootstrap/restore-record.ts";
import { checkRestoredMembership } from "./bootstrap/restored-membership.ts";
import { checkNoUnfinishedRestore } from "./bootstrap/unfinished-restore.ts";
import { StableLog } from "./log/stable-log.ts";
import { Measurements } from "./measurements.ts";
import {
  getFlagValues,
  type Identity,
  leaseTtlSecondsMin,
  type MemberSettings,
  type MemberStore,
  type MemberDeps,
} from "./member-options.ts";

export interface OpenedMember extends LoadedMember {
  readonly identity: Identity;
  readonly wal: Wal;
  readonly stableLog: StableLog;
  /** Peers to connect to before they appear in the log. */
  readonly remotes: readonly ClusterMember[];
  /** See `BootstrapState.joinsEtcd`. */
  readonly joinsEtcd: boolean;
  /** True if the data directory had no WAL. */
  readonly isFirstStart: boolean;
  /** True if the log had no entries before this start. */
  readonly wasLogEmpty: boolean;
}

/** Additional steps in opening a data directory. A rejection fails the start. */
export interface OpenSteps {
  /** Called for a directory that has a WAL, before anything is written. */
  checkRestart?(dataDirectory: string): Promise<void>;
  /** Called before Raft reads the log, so it may append entries. */
  open?(opened: OpenedMember): Promise<void>;
}

/** Large enough that the WAL never rejects an entry. Raft already bounds the entries in flight. */
const WAL_QUEUE_BYTES_MAX = 1024 * 1024 * 1024;

/** Rejects with StartError for problems that need operator action, and with CorruptionError for corrupt files. */
export async function openMember(
  settings: MemberSettings,
  deps: MemberDeps,
  steps: readonly OpenSteps[],
  onFatal: (error: unknown) => void,
): Promise<OpenedMember> {
  const { dataDirectory } = deps.bootstrap;
  if (dataDirectory !== undefined) await checkNoUnfinishedRestore(deps.env.fs, dataDirectory);
  const advise = (error: unknown, dataDir = ""): unknown =>
    adviseOnDamage(error, { dataDir, walDir: settings.walDirectory });
  // Open the store first, because that acquires the data directory lock.
  const store = await deps.openStore().catch((error: unknown) => {
    throw advise(error, dataDirectory);
  });
  const measurements = new Measurements();
  let isAborted = false;
  // Load the store and the WAL concurrently, to overlap disk I/O with CPU work.
  const loading = loadState(settings, deps, store, (error) => {
    // An aborted start closes the store, which makes a resumed compaction fail.
    if (!isAborted) onFatal(error);
  });
  const opening = openExistingWal(settings, deps, { measurements, store, loading, steps });
  try {
    const [state, log] = await Promise.all([loading, opening]);
    state.store.onCompacted = (durationMs) => measurements.compactionMs.observe(durationMs);
    const opened =
      log === undefined
        ? await start(settings, deps, { measurements, store, state })
        : await restart(deps, { measurements, store, state }, log);
    for (const step of steps) await step.open?.(opened);
    return opened;
  } catch (error) {
    isAborted = true;
    const [loaded] = await Promise.allSettled([loading, opening]);
    if (loaded.status === "fulfilled") loaded.value.store.close();
    throw advise(await store.reject(error), store.dataDirectory);
  }
}

function loadState(
  settings: MemberSettings,
  { env }: MemberDeps,
  store: MemberStore,
  onFatal: (error: unknown) => void,
): Promise<StateMachine> {
  const { historyRetentionMs: retentionMs, historyBytesMax: bytesMax } = getFlagValues(settings);
  return StateMachine.load({
    backend: store.backend,
    clock: env.clock,
    leaseTtlSecondsMin: leaseTtlSecondsMin(settings),
    tokenTtlMs: settings.tokenTtlMs,
    leaseCheckpoints: settings.leaseCheckpoints,
    longDeleteKeysMin: settings.longDeleteKeysMin,
    cacheBytesMax: settings.cacheBytesMax,
    history: {
      fs: env.fs,
      deflate: env.deflate,
      directory: `${store.dataDirectory}/member/history`,
      retentionMs,
      bytesMax,
    },
    images: {
      env,
      directory: () => store.directory,
      changesMin: settings.imageChangesMin,
    },
    log: env.log,
    onFatal,
  });
}

interface LoadingMember {
  readonly measurements: Measurements;
  readonly store: MemberStore;
  readonly loading: Promise<StateMachine>;
  readonly steps: readonly OpenSteps[];
}

/**
 * Opens the WAL, or returns undefined if there is none yet. Writes nothing until the store and the WAL are
 * known to match.
 */
async function openExistingWal(
  settings: MemberSettings,
  deps: MemberDeps,
  { measurements, store, loading, steps }: LoadingMember,
): Promise<OpenedWal | undefined> {
  const { walDirectory } = settings;
  const env = walEnv(deps);
  const location = { dataDir: store.dataDirectory, walDir: walDirectory };
  if (await hasWal(env.fs, walDirectory)) {
    const beforeWriting = async (content: WalContent): Promise<void> => {
      for (const step of steps) await step.checkRestart?.(store.dataDirectory);
      await checkRestoreRecord(env.fs, location, content);
      const state = await loading;
      try {
        checkStoreNotStale(state, content, { store, walDirectory });
      } catch (error) {
        if (error instanceof StartError && state.applied.index < content.checkpoint.index) {
          error.message += `; without a quorum, ${howToKeepIntact(location)}`;
        }
        throw error;
      }
      await store.accept();
    };
    return openWal(env, walDirectory, { ...walOptions(settings, measurements), beforeWriting });
  }
  if (store.backend.loadApplied() !== undefined) {
    throw new StartError(describeMissingLog(location));
  }
  await loading;
  await store.accept();
  return undefined;
}

export interface LoadedMember {
  readonly measurements: Measurements;
  readonly store: MemberStore;
  readonly state: StateMachine;
}

/** Returns an environment in which WAL writes wait for free space when the disk is full. */
function walEnv({ disks, env }: MemberDeps): Env {
  return disks === undefined ? env : { ...env, fs: disks.log.files };
}

function walOptions(settings: MemberSettings, measurements: Measurements): WalOptions {
  const { walSegmentBytes: segmentBytes } = settings;
  return {
    queueBytesMax: WAL_QUEUE_BYTES_MAX,
    observe: ({ bytes, durationSeconds }) => {
      measurements.walBytes += bytes;
      measurements.walSync.observe(durationSeconds);
    },
    ...(segmentBytes !== undefined && { segmentBytes }),
  };
}

async function start(
  settings: MemberSettings,
  deps: MemberDeps,
  loaded: LoadedMember,
): Promise<OpenedMember> {
  const initial = await bootstrap(deps.bootstrap);
  const { memberId, clusterId, entries, hardState, remotes, joinsEtcd = false } = initial;
  const metadata = { nodeId: memberId, clusterId };
  const options = walOptions(settings, loaded.measurements);
  await removeRestoreRecord(deps.env.fs, loaded.store.dataDirectory);
  const wal = await createWal(walEnv(deps), settings.walDirectory, metadata, options);
  if (entries.length > 0) await wal.append({ entries, hardState }, { sync: true });
  const stableLog = new StableLog({
    previous: { index: 0, term: 0 },
    entries,
    hardState,
    checkpoint: loaded.state.applied,
  });
  const identity = { memberId, clusterId };
  return {
    identity,
    ...loaded,
    wal,
    stableLog,
    remotes,
    joinsEtcd,
    isFirstStart: true,
    wasLogEmpty: true,
  };
}

async function restart(
  deps: MemberDeps,
  loaded: LoadedMember,
  { wal, ...content }: OpenedWal,
): Promise<OpenedMember> {
  const { nodeId: memberId, clusterId } = content.metadata;
  const stableLog = await continueLog(wal, content, loaded.state.applied);
  const identity = { memberId, clusterId };
  const { fetchMembership } = deps.bootstrap;
  if (isUnusedRestore(stableLog)) {
    const members = loaded.state.cluster.members();
    await checkNoEarlierRestore(identity, members, fetchMembership);
    await checkRestoredMembership({ clusterId, members }, deps.bootstrap, deps.env.log);
  }
  const wasLogEmpty = stableLog.lastIndex() === 0;
  const initial = wasLogEmpty
    ? await retryBootstrap(deps, identity, { wal, stableLog })
    : undefined;
  const { remotes = [], joinsEtcd = false } = initial ?? {};
  return {
    identity,
    ...loaded,
    wal,
    stableLog,
    remotes,
    joinsEtcd,
    isFirstStart: false,
    wasLogEmpty,
  };
}

/**
 * Repeats the bootstrap when the log is empty: either the first start was interrupted, or the member joined
 * but has not received any entries yet.
 */
async function retryBootstrap(
  deps: MemberDeps,
  identity: Identity,
  log: { wal: Wal; stableLog: StableLog },
): Promise<BootstrapState> {
  const initial = await bootstrap(deps.bootstrap, { hasLog: true }).catch(
    async (error: unknown) => {
      await log.wal.close();
      throw error;
    },
  );
  if (initial.memberId !== identity.memberId || initial.clusterId !== identity.clusterId) {
    throw new StartError(
      `the data directory belongs to member ${formatId(identity.memberId)} of cluster ` +
        `${formatId(identity.clusterId)}, not to member ${formatId(initial.memberId)} of cluster ` +
        formatId(initial.clusterId),
    );
  }
  const { entries, hardState } = initial;
  if (entries.length > 0) {
    await log.wal.append({ entries, hardState }, { sync: true });
    log.stableLog.append(entries);
    log.stableLog.setHardState(hardState);
  }
  return initial;
}
