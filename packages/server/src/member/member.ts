/**
 * A running member: the core, the services used by clients and peers, and the features. `start` returns once the
 * member is participating in Raft, and `ready` resolves once it can serve clients.
 */
import type { EtcdStatus, MemberDetails } from "@kvorum/proto";
import { ignoreNoSpace, isOutOfSpace } from "../base/env/out-of-space.ts";
import { toError } from "../base/lib/error-code.ts";
import { formatId } from "../store/membership/member.ts";
import type { MetricFamily } from "../base/metrics/metric-family.ts";
import type { SelfChecking } from "../base/lib/invariants.ts";
import type { WatchableStore } from "../store/mvcc/watch/watchable-store.ts";
import { LostEntriesError } from "../consensus/raft/errors.ts";
import { NONE } from "../consensus/raft/messages.ts";
import { StartError } from "./bootstrap/bootstrap.ts";
import { describeLostEntries } from "./bootstrap/recovery-hints.ts";
import { DIVERGED, type DivergenceMonitor } from "./divergence/divergence-monitor.ts";
import { HealthMonitor } from "./health/health-monitor.ts";
import type { LogPosition } from "./log/stable-log.ts";
import { MemberCore } from "./member-core.ts";
import { memberMetrics } from "./member-metrics.ts";
import {
  electionTimeoutMs,
  type Identity,
  type MemberSettings,
  type MemberDeps,
} from "./member-options.ts";
import {
  createAuth,
  createDivergenceMonitor,
  createKv,
  createLastBackup,
  createLeaderTransfer,
  createLeases,
  createMaintenance,
  createMembership,
  createMemoryGuard,
  createPublisher,
  createRedirector,
  createReleases,
  createWatches,
} from "./member-services.ts";
import type { Component, Feature, FeatureHost, MemberParts, RunningFeature } from "./feature.ts";
import { ExtensionPoint } from "./extension-point.ts";
import { type OpenedMember, openMember } from "./open-member.ts";
import type { ApiExtension, HeaderFields, MemberInterface } from "./interfaces.ts";
import type { CorruptionCheck } from "./routines/corruption-check.ts";
import { maybeDefragment } from "./routines/maybe-defragment.ts";
import { LeaderLossMonitor } from "./routines/leader-loss-monitor.ts";
import {
  createCorruptionCheck,
  createLeaderRoutines,
  createLeaseExpiry,
} from "./routines/leader-routines.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import { WriteEpoch } from "./routines/write-epoch.ts";
import type { Publisher } from "./routines/publisher.ts";
import type { ReleaseTracker } from "./routines/release-tracker.ts";
import type { AuthService, PasswordTimer } from "./services/auth-service.ts";
import type { KvService } from "./services/kv-service.ts";
import type { LeaseService } from "./services/lease-service.ts";
import type { MaintenanceService } from "./services/maintenance-service.ts";
import type { MembershipService } from "./services/membership-service.ts";
import { PeerService } from "./services/peer-service.ts";
import type { LastBackup } from "./last-backup.ts";
import { ComponentTicker } from "./component-ticker.ts";
import { onAuthChange } from "./watch-access.ts";
import { CatchUpLog } from "./snapshots/catch-up-log.ts";
import { SpaceReclaimer } from "./space/space-reclaimer.ts";
import { LowDiskMonitor } from "./space/low-disk-monitor.ts";
import type { Redirector } from "./health/redirector.ts";
import type { MemoryGuard } from "./memory/memory-guard.ts";
import { SpaceGuard } from "./space/space-guard.ts";
import type { LeaderTransfer } from "./leader-transfer/leader-transfer.ts";
import { type ClusterRules, NATIVE_RULES } from "./cluster-rules.ts";

type Features = Readonly<Record<string, RunningFeature>>;
export type Unattached<F extends Features> = { readonly [Name in keyof F]: Feature<F[Name]> };

export class Member<F extends Features = Features> {
  readonly identity: Identity;
  readonly core: MemberCore;
  readonly peerService: PeerService;
  readonly kv: KvService;
  readonly leases: LeaseService;
  readonly auth: AuthService;
  readonly membership: MembershipService;
  readonly lastBackup: LastBackup;
  readonly maintenance: MaintenanceService;
  readonly watches: WatchableStore;
  readonly leaderLoss: LeaderLossMonitor;
  readonly leaderTransfer: LeaderTransfer;
  readonly disk: LowDiskMonitor;
  readonly memory: MemoryGuard;
  readonly health: HealthMonitor;
  readonly redirector: Redirector;
  readonly releases: ReleaseTracker;
  readonly divergence: DivergenceMonitor;
  readonly features: F;
  readonly #settings: MemberSettings;
  readonly #deps: MemberDeps;
  readonly #opened: OpenedMember;
  readonly #passwordTimer = new ExtensionPoint<PasswordTimer>({ time: (check) => check() });
  readonly #clusterRules = new ExtensionPoint<ClusterRules>(NATIVE_RULES);
  readonly rules: ClusterRules = this.#clusterRules.methods;
  readonly #space: SpaceGuard;
  readonly #leaseExpiry: LeaseExpiry;
  readonly #publisher: Publisher;
  readonly #corruptionCheck: CorruptionCheck;
  readonly #features: RunningFeature[] = [];
  /** Ticked and stopped in this order. */
  readonly #components: readonly Component[];
  readonly #ticker: ComponentTicker;
  #stopping: Promise<void> | undefined;
  #isRemoved = false;
  #hasFailed = false;
  #headerFields: HeaderFields | undefined;

  /**
   * Loads or bootstraps the member and starts it. Rejects with StartError for problems that need operator
   * action, and with CorruptionError or an engine error if the data directory is unusable.
   */
  static async start<F extends Features>(
    settings: MemberSettings,
    deps: MemberDeps,
    features: Unattached<F>,
  ): Promise<Member<F>> {
    const started: { member?: Member<F> } = {};
    const onFatal = (error: unknown): void => {
      if (started.member === undefined) deps.onStopped(toError(error));
      else started.member.#fail(error);
    };
    const opened = await openMember(settings, deps, Object.values(features), onFatal);
    const member = new Member({ settings, deps, opened }, features, onFatal);
    started.member = member;
    opened.state.startHistory();
    // Measure the size before serving any Status request, because etcdctl divides by it.
    await member.#space.measure();
    await member.lastBackup.load();
    member.core.connect();
    for (const feature of member.#features) feature.start?.();
    if (settings.initialCorruptCheck === true) await member.#corruptionCheck.checkAtStart();
    member.core.driver.start();
    member.#publisher.start();
    void member.ready.then(() => member.#space.onReady());
    void member.#defragment(settings.flags["bootstrap-defrag-threshold-megabytes"] * 1024 ** 2);
    // The previous run may have applied this member's removal and stopped before acting on it.
    if (opened.state.cluster.isRemoved(member.identity.memberId)) member.#onRemoved();
    return member;
  }

  private constructor(
    base: Pick<MemberParts, "settings" | "deps" | "opened">,
    features: Unattached<F>,
    onFatal: (error: unknown) => void,
  ) {
    const { settings, deps, opened } = base;
    const { state } = opened;
    this.identity = opened.identity;
    this.#settings = settings;
    this.#deps = deps;
    this.#opened = opened;
    this.peerService = this.#createPeerService();
    this.core = this.#createCore(onFatal);
    this.disk = this.#createLowDiskMonitor();
    this.#space = this.#createSpaceGuard();
    const { core, disk, rules } = this;
    const { proposals, reads } = core;
    const space = this.#space;
    this.watches = createWatches(
      { ...base, state },
      () => this.headerFields(),
      () => this.divergence.isHalted,
      onFatal,
    );
    const memory = createMemoryGuard({ ...base, core }, this.watches, (reason) =>
      this.#halt(reason),
    );
    this.memory = memory;
    const parts = { ...base, state, proposals, reads, core, space, disk, memory, rules };
    this.health = new HealthMonitor(parts, this);
    this.redirector = createRedirector(parts, this.health);
    this.redirector.onRedirect(() => this.watches.awaitReturn());
    this.kv = createKv(parts);
    this.#leaseExpiry = createLeaseExpiry(parts);
    this.leases = createLeases(parts, this.#leaseExpiry);
    this.auth = createAuth(parts, this.#passwordTimer.methods);
    this.releases = createReleases(parts);
    this.membership = createMembership(parts);
    this.lastBackup = createLastBackup(parts);
    this.maintenance = createMaintenance(parts);
    const hasLeader = (): boolean => this.leaderId !== NONE;
    this.leaderLoss = new LeaderLossMonitor({ electionTicks: settings.electionTicks, hasLeader });
    this.leaderTransfer = createLeaderTransfer(parts, this.maintenance);
    this.#publisher = createPublisher(parts, this.releases);
    this.divergence = createDivergenceMonitor(parts, () => this.#halt(DIVERGED));
    this.#corruptionCheck = createCorruptionCheck(parts, this.maintenance);
    this.features = this.#attach(features, parts);
    this.#components = this.#listComponents(parts);
    this.#ticker = new ComponentTicker({
      components: this.#components,
      tickCounters: [state, this.leaderTransfer, this.redirector, this.leaderLoss],
      status: () => core.driver.basicStatus(),
      lastIndex: () => opened.stableLog.lastIndex(),
      isShortOfMemory: () => memory.shortage !== undefined,
    });
  }

  #listComponents(parts: MemberParts): Component[] {
    const { deps, state, core, disk, memory, space } = parts;
    return [
      state,
      disk,
      memory,
      this.health,
      space,
      new SpaceReclaimer({ ...parts, maintenance: this.maintenance, log: deps.env.log }),
      { tick: () => core.checkpointer.tick() },
      { tick: () => core.failover.tick((id) => state.cluster.isRemoved(id)) },
      onAuthChange(state, () => this.watches.recheckAccess()),
      core.catchUps,
      this.#createCatchUpLog(),
      this.#leaseExpiry,
      this.leaderTransfer,
      this.#publisher,
      this.releases,
      new WriteEpoch(parts),
      this.lastBackup,
      this.divergence,
      this.redirector,
      this.leaderLoss,
      ...createLeaderRoutines(parts, this.#corruptionCheck),
      ...this.#features,
    ];
  }

  #attach(features: Unattached<F>, parts: MemberParts): F {
    const { auth, membership, maintenance, releases, ready } = this;
    const host: FeatureHost = {
      ...parts,
      auth,
      membership,
      maintenance,
      releases,
      ready,
      health: this.health,
      peerService: this.peerService,
      clusterRules: this.#clusterRules,
      passwordTimer: this.#passwordTimer,
      halt: (reason) => this.#halt(reason),
      stop: (failure) => this.#stopWith(failure),
    };
    const entries = Object.entries<Feature>(features).map(([name, feature]) => {
      const running = feature.attach(host);
      this.#features.push(running);
      return [name, running];
    });
    return Object.fromEntries(entries) as F;
  }

  /**
   * Measures live data, then defragments if that would free at least `gainBytesMin` bytes (0 disables defragmentation).
   * Never rejects.
   */
  async #defragment(gainBytesMin: number): Promise<void> {
    await this.#space.live.refresh();
    if (gainBytesMin === 0) return;
    await maybeDefragment(gainBytesMin, {
      space: this.#space,
      defragment: () => this.maintenance.defragment(),
      log: this.#deps.env.log,
    });
  }

  /** Resolves once this member's name and client URLs have been published through the log. */
  get ready(): Promise<void> {
    return this.#publisher.published;
  }

  /** The parts that a test can ask to check their bookkeeping. */
  get selfChecking(): SelfChecking[] {
    const { proposals, duplicates, reads, applyQueue, checkpointer, state } = this.core;
    const stored = [state.store, state.lessor, state.backup, this.watches];
    return [proposals, duplicates, reads, applyQueue, checkpointer, this.#space, ...stored];
  }

  /** 0n when no leader is known. */
  get leaderId(): bigint {
    return this.core.driver.leader;
  }

  get isLeader(): boolean {
    return this.core.driver.isLeader;
  }

  /** True if the member does not vote, so also for a read replica. */
  get isLearner(): boolean {
    return this.#opened.state.cluster.member(this.identity.memberId)?.isLearner ?? false;
  }

  get isReadReplica(): boolean {
    return this.#opened.state.cluster.member(this.identity.memberId)?.isReadReplica ?? false;
  }

  /** True once the member knows that it was removed. It then stops. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** E.g. `3.7.0`; undefined until decided. */
  get clusterVersion(): string | undefined {
    return this.#opened.state.cluster.version;
  }

  get dataDirectory(): string {
    return this.#opened.store.dataDirectory;
  }

  get storageEngine(): string {
    return this.#opened.store.engineName;
  }

  /** The last entry of the log, committed or not. */
  get lastEntry(): LogPosition {
    const { stableLog } = this.#opened;
    const index = stableLog.lastIndex();
    return { index, term: stableLog.term(index) };
  }

  get originId(): bigint | undefined {
    return this.#opened.state.cluster.originId;
  }

  /** When the latest revision was written, in ms since the Unix epoch, or undefined if unknown. */
  get lastWriteMs(): number | undefined {
    return this.#opened.state.revisionMeta.lastWriteMs;
  }

  /** The header fields for every response. The object is cached until one of them changes. */
  headerFields(): HeaderFields {
    const raftTerm = this.core.node.term;
    const { restorePoint } = this.#opened.state;
    const cached = this.#headerFields;
    if (cached?.raftTerm === raftTerm && cached.restorePoint === restorePoint) return cached;
    this.#headerFields = { ...this.identity, raftTerm, restorePoint };
    return this.#headerFields;
  }

  metrics(): MetricFamily[] {
    const own = memberMetrics({
      opened: this.#opened,
      core: this.core,
      watches: this.watches,
      space: this.#space,
      disk: this.disk,
      lastBackupMs: this.lastBackup.timeMs,
      leaseExpiry: this.#leaseExpiry,
      leaderTransfer: this.leaderTransfer,
      membership: this.membership,
      maintenance: this.maintenance,
    });
    return [
      ...own,
      ...this.memory.metrics(),
      ...this.#features.flatMap((feature) => feature.metrics?.() ?? []),
    ];
  }

  featureDetails(): Partial<MemberDetails> {
    return this.#features.reduce<Partial<MemberDetails>>(
      (details, feature) => ({ ...details, ...feature.details?.() }),
      {},
    );
  }

  apiExtensions(api: MemberInterface): ApiExtension[] {
    return this.#features.flatMap((feature) => feature.api?.(api) ?? []);
  }

  /** Call before a planned shutdown, after the last client request. Never rejects. */
  async flush(): Promise<void> {
    await Promise.all(this.#features.map(async (feature) => feature.flush?.()));
  }

  /** Transfers leadership if this member is the leader and there is another voter. Never rejects. */
  async transferLeadership(): Promise<void> {
    if (this.#stopping === undefined) await this.leaderTransfer.resign();
  }

  /** See `FeatureHost.halt`. */
  #halt(reason: EtcdStatus): void {
    this.#publisher.stop();
    this.core.proposals.stop(reason);
    this.core.reads.stop(reason);
    this.core.driver.halt();
    this.leaderLoss.declareLost();
  }

  /**
   * Persists all applied state and releases the data directory. In-flight requests fail with
   * `server stopped`. Idempotent.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#shutDown();
    return this.#stopping;
  }

  async #shutDown(): Promise<void> {
    this.disk.stopWaiting();
    await this.core.stop(Promise.all(this.#components.map(async (part) => part.stop?.())));
    for (const feature of this.#features) await feature.close?.();
    // On a full disk, the unwritten data is either in the WAL or not needed.
    if (!this.#hasFailed) await ignoreNoSpace(this.#persistState());
    await ignoreNoSpace(this.#opened.wal.close());
    await this.core.snapshots.activateDeferred();
    await this.#opened.store.close();
  }

  async #persistState(): Promise<void> {
    const { state } = this.#opened;
    await state.checkpoint();
    await state.store.saveImage();
  }

  /**
   * Waits one election timeout before stopping so that, if this member is the leader, it can tell the others
   * about the removal.
   */
  #onRemoved(): void {
    const { clock, log } = this.#deps.env;
    if (this.#stopping !== undefined || this.#isRemoved) return;
    this.#isRemoved = true;
    log.warn("this member was removed from the cluster; stopping", {
      "local-member-id": formatId(this.identity.memberId),
      "data-dir": this.#opened.store.dataDirectory,
      remedy: this.#settings.flags["auto-join"]
        ? "to retire it, disable this member's service; with --auto-join, a start discards its data and rejoins"
        : "keep the obsolete data directory until you have checked that the cluster has its writes; to rejoin, " +
          'run the command that "kvorumctl member invite" prints',
    });
    this.#deps.onStopping?.();
    clock.setTimer(electionTimeoutMs(this.#settings), () => this.#stopWith(undefined));
  }

  #fail(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    // ENOSPC is expected during shutdown, which does not wait for free disk space.
    if (this.#stopping !== undefined && isOutOfSpace(error)) return;
    if (!(error instanceof LostEntriesError)) return this.#stopWith(toError(error));
    const { advertisePeerURLs: peerURLs } = this.#deps.bootstrap;
    const local = { id: this.identity.memberId, name: this.#settings.name, peerURLs };
    this.#stopWith(new StartError(describeLostEntries(error, local, this.dataDirectory)));
  }

  #stopWith(failure: Error | undefined): void {
    this.#deps.onStopping?.();
    this.stop().then(
      () => this.#deps.onStopped(failure),
      (error: unknown) => this.#deps.onStopped(failure ?? toError(error)),
    );
  }

  #createPeerService(): PeerService {
    return new PeerService({
      ...this.#opened,
      ...this.#deps.env,
      member: () => this,
      fetchMembership: this.#deps.bootstrap.fetchMembership,
      onRemoved: () => this.#onRemoved(),
    });
  }

  #createCore(onFatal: (error: unknown) => void): MemberCore {
    return new MemberCore({
      settings: this.#settings,
      deps: this.#deps,
      opened: this.#opened,
      rules: this.rules,
      host: this.peerService,
      onTick: (nowMs) => this.#ticker.tick(nowMs),
      isApplyThrottled: () => this.#space.isApplyThrottled,
      storeBytes: () => this.#space.sizeInUseBytes,
      onSnapshotApplied: () => this.#publisher.onSnapshotApplied(),
      delegateSnapshots: () => !this.#hasFailed && this.leaderTransfer.delegateSnapshots(),
      onRemoved: () => this.#onRemoved(),
      onFatal,
    });
  }

  #createCatchUpLog(): CatchUpLog {
    const { snapshots, node, state } = this.core;
    return new CatchUpLog({
      log: this.#deps.env.log,
      snapshot: () => snapshots.progress,
      appliedIndex: () => state.applied.index,
      leaderCommit: () => node.raft.log.announcedCommit,
    });
  }

  #createSpaceGuard(): SpaceGuard {
    return new SpaceGuard({
      memberId: this.identity.memberId,
      quotaBytes: this.#settings.quotaBytes,
      minRevisions: this.#settings.flags["early-compaction-keep"],
      keepsVersions: this.#deps.isRehearsal,
      state: this.#opened.state,
      rules: this.rules,
      replayedIndex: this.#opened.stableLog.lastIndex(),
      proposals: this.core.proposals,
      disk: this.disk,
      getRedirect: () => this.redirector.spaceError,
      isLeader: () => this.isLeader,
      isConnected: (id) => this.core.transport.activeSince(id) !== undefined,
      onApplyResumed: () => this.core.applyQueue.resume(),
      log: this.#deps.env.log,
    });
  }

  #createLowDiskMonitor(): LowDiskMonitor {
    const { disks, env } = this.#deps;
    return new LowDiskMonitor({
      memberId: this.identity.memberId,
      disks: disks === undefined ? [] : [...new Set([disks.data, disks.log])],
      state: this.#opened.state,
      transport: this.core.transport,
      transferLeadership: (transferees) => this.leaderTransfer.transferLeadership(transferees),
      log: env.log,
    });
  }
}
