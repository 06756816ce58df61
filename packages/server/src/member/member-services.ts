/** Creates the components of a member from the parts that they share. */
import { AlarmType, type EtcdStatus, GrpcCode, MEMORY_REFUSAL } from "@kvorum/proto";
import { requiresTls } from "../store/state/requires-tls.ts";
import { TimeSlicer } from "../base/scheduler/time-slicer.ts";
import { CACHE_BYTES_MAX } from "../store/mvcc/store-state.ts";
import { Passwords } from "../store/auth/passwords.ts";
import { SignedTokenProvider } from "../store/auth/signed-token-provider.ts";
import { LeaderTransfer } from "./leader-transfer/leader-transfer.ts";
import { requestTimeoutMs } from "./member-options.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import { AuthService, type PasswordTimer } from "./services/auth-service.ts";
import { KvService } from "./services/kv-service.ts";
import { LeaseService } from "./services/lease-service.ts";
import { LastBackup } from "./last-backup.ts";
import { MaintenanceService } from "./services/maintenance-service.ts";
import { MembershipService } from "./services/membership-service.ts";
import { ReconfigurationGuard } from "./services/reconfiguration-guard.ts";
import { SimpleTokenProvider } from "./services/simple-token-provider.ts";
import type { MemberParts } from "./feature.ts";
import { type HeaderFields } from "./interfaces.ts";
import { WatchableStore } from "../store/mvcc/watch/watchable-store.ts";
import { NONE } from "../consensus/raft/messages.ts";
import { DivergenceMonitor } from "./divergence/divergence-monitor.ts";
import { bumpRestoredRevision } from "./routines/bump-restored-revision.ts";
import { Publisher } from "./routines/publisher.ts";
import { ReleaseTracker } from "./routines/release-tracker.ts";
import { measureData } from "./memory/measure-data.ts";
import type { HealthMonitor } from "./health/health-monitor.ts";
import { Redirector } from "./health/redirector.ts";
import { MemoryGuard } from "./memory/memory-guard.ts";
import { MemoryReclaimer } from "./memory/memory-reclaimer.ts";
import { LOG_BYTES_MAX } from "./snapshots/checkpointer.ts";

export function createKv(parts: MemberParts): KvService {
  const { txnOpsMax, requestBytesMax } = parts.settings;
  return new KvService({ ...parts, txnOpsMax, requestBytesMax });
}

export function createLeases(parts: MemberParts, expiry: LeaseExpiry): LeaseService {
  const { driver, transport, lookahead } = parts.core;
  const { random, clock } = parts.deps.env;
  const timeoutMs = requestTimeoutMs(parts.settings);
  const options = { driver, transport, random, clock, timeoutMs };
  const isRevoking = (id: bigint): boolean => expiry.isRevoking(id);
  return new LeaseService({ ...parts, lookahead, ...options, isRevoking });
}

export function createAuth(parts: MemberParts, timer: PasswordTimer): AuthService {
  const { env, passwordHashing, tokenSigner } = parts.deps;
  const passwords = new Passwords(
    {
      hash: (password) => passwordHashing.hash(password),
      matches: (password, hash) => timer.time(() => passwordHashing.matches(password, hash)),
    },
    env.clock,
  );
  const { usesCertificates = false } = parts.settings;
  const options = { ...parts, lookahead: parts.core.lookahead };
  const tokens =
    tokenSigner === undefined
      ? new SimpleTokenProvider({ ...options, random: env.random })
      : new SignedTokenProvider(tokenSigner, env.clock);
  return new AuthService({ ...options, passwords, tokens, usesCertificates });
}

export function createMembership(components: MemberParts): MembershipService {
  const { settings, deps, opened, core } = components;
  const { ids, driver, proposals, reads, transport } = core;
  const { clock } = deps.env;
  const { flags, strictReconfigCheck: strict } = settings;
  const localId = opened.identity.memberId;
  const cluster = () => opened.state.cluster;
  const guard = new ReconfigurationGuard({ localId, clock, transport, cluster, strict });
  const parts = { clock, ids, cluster, driver, proposals, reads, transport, guard };
  const invitations = () => opened.state.invitations;
  return new MembershipService({
    ...parts,
    invitations,
    requiresTls: () => requiresTls(opened.state),
    rules: components.rules,
    memory: components.memory,
    learnersMax: flags["max-learners"],
    flags,
  });
}

export function createLeaderTransfer(
  { settings, deps, opened, core }: MemberParts,
  maintenance: MaintenanceService,
): LeaderTransfer {
  const { state, wal, identity } = opened;
  const { electionTicks, tickMs, leaderPriority = 0 } = settings;
  return new LeaderTransfer({
    memberId: identity.memberId,
    voters: () => state.cluster.voters(),
    driver: core.driver,
    transport: core.transport,
    reads: core.reads,
    clock: deps.env.clock,
    wal,
    maintenance,
    electionTicks,
    tickMs,
    priority: leaderPriority,
    log: deps.env.log,
  });
}

export function createLastBackup({ deps, opened, core }: MemberParts): LastBackup {
  const { state, store, identity } = opened;
  return new LastBackup({
    env: deps.env,
    directory: `${store.dataDirectory}/member`,
    peerIds: () =>
      state.cluster.members().flatMap(({ id }) => (id === identity.memberId ? [] : id)),
    transport: core.transport,
    archivedMs: () => state.backup.progress.snapshotTime,
  });
}

export function createMaintenance(parts: MemberParts): MaintenanceService {
  const { settings, deps, opened, core } = parts;
  const { state, store, measurements } = opened;
  return new MaintenanceService({
    ...parts,
    measurements,
    driver: core.driver,
    clock: deps.env.clock,
    clusterId: opened.identity.clusterId,
    transport: core.transport,
    isRehearsal: deps.isRehearsal,
    log: deps.env.log,
    transferTimeoutMs: requestTimeoutMs(settings),
    openSnapshotFile: (checkpoint, options) =>
      deps.openSnapshotFile?.(store.directory, checkpoint, state.scheduler.completed, options),
  });
}

/** A watch message may exceed the size limit for requests by this much, as in etcd. */
const FRAGMENT_OVERHEAD_BYTES = 512 * 1024;

export function createWatches(
  { settings, deps, state }: Pick<MemberParts, "settings" | "deps" | "state">,
  headerFields: () => HeaderFields,
  hasDiverged: () => boolean,
  onFatal: (error: unknown) => void,
): WatchableStore {
  return new WatchableStore({
    ...deps.env,
    store: state.store,
    scheduler: state.scheduler,
    headerFields,
    isSuspect: () => hasDiverged() || state.alarms.isActive(AlarmType.CORRUPT),
    fragmentBytes: settings.requestBytesMax + FRAGMENT_OVERHEAD_BYTES,
    budgetBytes: settings.eventBytesMax,
    changeSource: settings.changeSource,
    progressIntervalMs: settings.watchProgressIntervalMs,
    onFatal,
  });
}

export function createMemoryGuard(
  { settings, deps, opened, core }: Pick<MemberParts, "settings" | "deps" | "opened" | "core">,
  watches: WatchableStore,
  halt: (reason: EtcdStatus) => void,
): MemoryGuard {
  const { state, identity } = opened;
  const { memberId } = identity;
  const { logBytesMax = LOG_BYTES_MAX, cacheBytesMax = CACHE_BYTES_MAX } = settings;
  const reclaimer =
    deps.memory &&
    new MemoryReclaimer({
      process: deps.memory.process,
      cachedBytesMax: logBytesMax + cacheBytesMax,
      limitCaches: (fraction) => {
        state.store.state.cache.limitTo(fraction);
        core.checkpointer.catchupBytesMax = fraction < 1 ? logBytesMax * fraction : Infinity;
      },
      repackIndex: (cachedBytesMax) => {
        const { store, clock, scheduler } = state;
        store.state.index.cacheBytesMax = cachedBytesMax;
        store.state.checksumBytesMax = cachedBytesMax;
        void store.state.index.repack(new TimeSlicer(clock, scheduler), () => store.isClosed);
      },
    });
  return new MemoryGuard({
    memberId,
    name: settings.name,
    local: deps.memory,
    reclaimer,
    isLearner: () => state.cluster.member(memberId)?.isLearner,
    measureData: () => measureData(state),
    indexBytes: () => state.store.state.index.memory.allocatedBytes,
    watcherBytes: () => watches.watcherBytes,
    expediteCompactions: () => state.store.expediteCompactions(),
    halt: (message) => halt({ code: GrpcCode.Unavailable, message: MEMORY_REFUSAL + message }),
    peers: () =>
      state.cluster.member(memberId) === undefined
        ? opened.remotes
        : state.cluster.members().filter(({ id }) => id !== memberId),
    transport: core.transport,
    log: deps.env.log,
  });
}

export function createRedirector(
  { settings, deps, opened, state, core, disk }: MemberParts,
  health: Pick<HealthMonitor, "faults">,
): Redirector {
  return new Redirector({
    voters: () => {
      const voters = state.cluster.voters();
      const others = voters.filter(({ id }) => id !== opened.identity.memberId);
      return { others, count: voters.length };
    },
    transport: core.transport,
    faults: () => health.faults,
    isLagging: () => core.replication.isLagging(state.applied.index),
    isCutOff: () => core.replication.isCutOff,
    needsSpaceAlarm: () => disk.needsAlarm,
    onChange: (error) => {
      core.proposals.refusal = error;
      core.reads.refuse(error, core.driver.leader !== NONE);
    },
    electionTicks: settings.electionTicks,
    tickMs: settings.tickMs,
    log: deps.env.log,
  });
}

export function createDivergenceMonitor(
  { deps, opened, core: { node, transport, driver } }: MemberParts,
  halt: () => void,
): DivergenceMonitor {
  return new DivergenceMonitor({
    ...opened,
    ...deps.env,
    memberId: opened.identity.memberId,
    node,
    transport,
    deliver: (messages) => driver.receive(messages),
    halt,
  });
}

export function createReleases(parts: MemberParts): ReleaseTracker {
  const { deps, opened, core } = parts;
  return new ReleaseTracker({
    ...parts,
    memberId: opened.identity.memberId,
    transport: core.transport,
    hasLeader: () => core.driver.leader !== NONE,
    log: deps.env.log,
  });
}

export function createPublisher(parts: MemberParts, releases: ReleaseTracker): Publisher {
  const { settings, deps, opened, core } = parts;
  return new Publisher({
    ...parts,
    ...deps.env,
    memberId: opened.identity.memberId,
    name: settings.name,
    clientURLs: settings.clientURLs,
    isLeader: () => core.driver.isLeader,
    isForced: settings.flags["force-new-cluster"],
    prepare: () => bumpRestoredRevision({ ...parts, ...deps.env, releases }),
  });
}
