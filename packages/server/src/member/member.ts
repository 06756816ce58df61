/**
 * A running member: the core, plus the services used by clients and peers. `start` returns once the member is
 * participating in Raft, and `ready` resolves once it can serve clients.
 */
import type { EtcdStatus } from "@kvorum/proto";
import { ignoreNoSpace, isOutOfSpace } from "../env/out-of-space.ts";
import { toError } from "../lib/error-code.ts";
import { formatId } from "../membership/member.ts";
import type { MetricFamily } from "../metrics/metric-family.ts";
import { WatchableStore } from "../mvcc/watch/watchable-store.ts";
import { LostEntriesError } from "../raft/errors.ts";
import { NONE } from "../raft/messages.ts";
import { BackupService } from "../backup/archiver/backup-service.ts";
import { StartError } from "./bootstrap/bootstrap.ts";
import { describeLostEntries } from "./bootstrap/recovery-hints.ts";
import { DIVERGED, DivergenceMonitor } from "./divergence/divergence-monitor.ts";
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
  createErasure,
  createHistory,
  createInvitations,
  createKv,
  createLeaderTransfer,
  createLeases,
  createMaintenance,
  createMembership,
  createRestores,
  createSettings,
  createTraffic,
} from "./member-services.ts";
import { type OpenedMember, openMember } from "./open-member.ts";
import type { HeaderFields } from "./interfaces.ts";
import { createRescueMonitor } from "../rescue/create-rescue-monitor.ts";
import type { RescueMonitor } from "../rescue/rescue-monitor.ts";
import type { AutoCompactor } from "./routines/auto-compactor.ts";
import type { CorruptionCheck } from "./routines/corruption-check.ts";
import { maybeDefragment } from "./routines/maybe-defragment.ts";
import { HistoryBackfill } from "../history/service/history-backfill.ts";
import { LeaderLossMonitor } from "./routines/leader-loss-monitor.ts";
import type { LeaderRoutine } from "./routines/leader-routine.ts";
import {
  createAutoCompactor,
  createCorruptionCheck,
  createLeaderRoutines,
  createLeaseExpiry,
} from "./routines/leader-routines.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import { Publisher } from "./routines/publisher.ts";
import { ReleaseTracker } from "./routines/release-tracker.ts";
import type { AuthService } from "./services/auth-service.ts";
import type { ErasureService } from "../history/service/erasure-service.ts";
import type { HistoryService } from "../history/service/history-service.ts";
import type { InvitationService } from "../join/invitation-service.ts";
import type { KvService } from "./services/kv-service.ts";
import type { LeaseService } from "./services/lease-service.ts";
import type { MaintenanceService } from "./services/maintenance-service.ts";
import type { MembershipService } from "./services/membership-service.ts";
import { PeerService } from "./services/peer-service.ts";
import type { RestoreService } from "../backup/live-restore/restore-service.ts";
import type { SettingsService } from "../settings/settings-service.ts";
import type { TrafficService } from "../traffic/traffic-service.ts";
import { getFlagValues, logOverriddenFlags } from "../settings/local-flags.ts";
import { SpaceReclaimer } from "./space/space-reclaimer.ts";
import { LowDiskMonitor } from "./space/low-disk-monitor.ts";
import { SpaceGuard } from "./space/space-guard.ts";
import type { LeaderTransfer } from "./leader-transfer/leader-transfer.ts";

export class Member {
  readonly identity: Identity;
  readonly core: MemberCore;
  readonly kv: KvService;
  readonly leases: LeaseService;
  readonly auth: AuthService;
  readonly history: HistoryService;
  readonly erasure: ErasureService;
  readonly backfill: HistoryBackfill;
  readonly membership: MembershipService;
  readonly invitations: InvitationService;
  readonly settings: SettingsService;
  readonly traffic: TrafficService;
  readonly maintenance: MaintenanceService;
  readonly backup: BackupService;
  readonly restores: RestoreService;
  readonly watches: WatchableStore;
  readonly leaderLoss: LeaderLossMonitor;
  readonly leaderTransfer: LeaderTransfer;
  readonly disk: LowDiskMonitor;
  readonly health: HealthMonitor;
  readonly releases: ReleaseTracker;
  readonly rescues: RescueMonitor;
  readonly divergence: DivergenceMonitor;
  /** Set by the daemon, because the report includes its listeners and certificates. */
  diagnose: PeerService["diagnose"] | undefined;
  readonly #settings: MemberSettings;
  readonly #deps: MemberDeps;
  readonly #opened: OpenedMember;
  readonly #space: SpaceGuard;
  readonly #reclaimer: SpaceReclaimer;
  readonly #leaseExpiry: LeaseExpiry;
  readonly #publisher: Publisher;
  readonly #compactor: AutoCompactor;
  readonly #corruptionCheck: CorruptionCheck;
  readonly #routines: readonly LeaderRoutine[];
  #stopping: Promise<void> | undefined;
  #isRemoved = false;
  #hasFailed = false;
  #headerFields: HeaderFields | undefined;

  /**
   * Loads or bootstraps the member and starts it. Rejects with StartError for problems that need operator
   * action, and with CorruptionError or an engine error if the data directory is unusable.
   */
  static async start(settings: MemberSettings, deps: MemberDeps): Promise<Member> {
    const started: { member?: Member } = {};
    const onFatal = (error: unknown): void => {
      if (started.member === undefined) deps.onStopped(toError(error));
      else started.member.#fail(error);
    };
    const opened = await openMember(settings, deps, onFatal);
    const member = new Member(settings, deps, opened, onFatal);
    started.member = member;
    opened.state.startHistory();
    logOverriddenFlags(getFlagValues(settings), opened.state.settings.rawValues, deps.env.log);
    // Measure the size before serving any Status request, because etcdctl divides by it.
    await member.#space.measure();
    member.core.connect();
    member.rescues.start();
    if (settings.initialCorruptCheck === true) await member.#corruptionCheck.checkAtStart();
    member.core.start();
    member.#publisher.start();
    void member.#defragment(settings.defragmentGainBytesMin ?? 0);
    // The previous run may have applied this member's removal and stopped before acting on it.
    if (opened.state.cluster.isRemoved(member.identity.memberId)) member.#onRemoved();
    return member;
  }

  private constructor(
    settings: MemberSettings,
    deps: MemberDeps,
    opened: OpenedMember,
    onFatal: (error: unknown) => void,
  ) {
    this.identity = opened.identity;
    this.#settings = settings;
    this.#deps = deps;
    this.#opened = opened;
    const { state } = opened;
    this.core = new MemberCore({
      settings,
      deps,
      opened,
      host: this.#createPeerService(),
      onTick: (nowMs) => this.#tick(nowMs),
      isApplyThrottled: () => this.#space.isApplyThrottled,
      retainedAfter: () => this.backup.retainedAfter,
      isArchived: (index) => this.backup.isArchived(index),
      onSnapshotApplied: () => this.#publisher.onSnapshotApplied(),
      delegateSnapshots: () => !this.#hasFailed && this.leaderTransfer.delegateSnapshots(),
      onRemoved: () => this.#onRemoved(),
      onFatal,
    });
    this.disk = this.#createLowDiskMonitor();
    this.#space = this.#createSpaceGuard();
    const components = { core: this.core, space: this.#space, disk: this.disk };
    const parts = { settings, deps, opened, ...components };
    this.health = new HealthMonitor(parts, this);
    this.kv = createKv(parts);
    this.#leaseExpiry = createLeaseExpiry(parts);
    this.leases = createLeases(parts, this.#leaseExpiry);
    this.traffic = createTraffic(parts, () => this.auth);
    this.auth = createAuth(parts, this.traffic);
    this.history = createHistory(parts);
    this.membership = createMembership(parts);
    this.invitations = createInvitations(parts, this.membership);
    this.settings = createSettings(parts);
    this.maintenance = createMaintenance(parts);
    this.backup = new BackupService({ ...parts, member: this });
    this.restores = createRestores(parts, () => this.releases.unproven("live-restore"));
    this.erasure = createErasure(parts, this.maintenance, this.backup);
    const { transport } = this.core;
    this.backfill = new HistoryBackfill({ state, transport, log: deps.env.log });
    this.#reclaimer = new SpaceReclaimer({
      state,
      space: this.#space,
      disk: this.disk,
      maintenance: this.maintenance,
      log: deps.env.log,
    });
    this.watches = this.#createWatches(onFatal);
    this.leaderLoss = new LeaderLossMonitor({
      electionTimeoutMs: electionTimeoutMs(settings),
      hasLeader: () => this.leaderId !== NONE,
    });
    this.leaderTransfer = createLeaderTransfer(parts, this.maintenance);
    this.#publisher = this.#createPublisher();
    this.releases = this.#createReleases();
    this.rescues = createRescueMonitor(parts, this, () => this.#stopWith(undefined));
    this.divergence = this.#createDivergenceMonitor();
    this.#compactor = createAutoCompactor(parts);
    this.#corruptionCheck = createCorruptionCheck(parts, this.maintenance);
    this.#routines = createLeaderRoutines(parts, this.#corruptionCheck, this.membership);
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

  /** 0n when no leader is known. */
  get leaderId(): bigint {
    return this.core.driver.leader;
  }

  get isLeader(): boolean {
    return this.core.driver.isLeader;
  }

  get isLearner(): boolean {
    return this.#opened.state.cluster.member(this.identity.memberId)?.isLearner ?? false;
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

  /** When the latest revision was written, in ms since the Unix epoch, or undefined if unknown. */
  get lastWriteMs(): number | undefined {
    return this.#opened.state.revisionMeta.lastWriteMs;
  }

  /** The header fields for every response. The object is cached until the term changes. */
  headerFields(): HeaderFields {
    const raftTerm = this.core.node.term;
    if (this.#headerFields?.raftTerm !== raftTerm) {
      this.#headerFields = { ...this.identity, raftTerm };
    }
    return this.#headerFields;
  }

  metrics(): MetricFamily[] {
    return memberMetrics({
      opened: this.#opened,
      core: this.core,
      watches: this.watches,
      space: this.#space,
      disk: this.disk,
      leaseExpiry: this.#leaseExpiry,
      leaderTransfer: this.leaderTransfer,
      membership: this.membership,
      maintenance: this.maintenance,
      backup: this.backup,
    });
  }

  /** Transfers leadership if this member is the leader and there is another voter. Never rejects. */
  async transferLeadership(): Promise<void> {
    if (!this.#hasFailed) await this.leaderTransfer.transferLeadership();
  }

  /** Leaves Raft but keeps running, so that the member can report why. Requests that need a quorum fail with `reason`. */
  halt(reason: EtcdStatus): void {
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
    const { proposals, reads, driver, applyQueue, checkpointer, snapshots, transport } = this.core;
    this.disk.stopWaiting();
    this.health.stop();
    this.#publisher.stop();
    this.backfill.stop();
    const backupStopped = this.backup.stop();
    driver.stop();
    applyQueue.stop();
    proposals.stop();
    reads.stop();
    await Promise.all([transport.close(), this.rescues.stop(), this.core.restorer.stop()]);
    await driver.waitForInstall();
    await checkpointer.stop();
    await snapshots.close();
    this.#opened.state.store.close();
    await backupStopped;
    // On a full disk, the unwritten data is either in the WAL or not needed.
    if (!this.#hasFailed) await ignoreNoSpace(this.#persistState());
    await ignoreNoSpace(this.#opened.wal.close());
    await this.#opened.store.close();
  }

  async #persistState(): Promise<void> {
    const { state } = this.#opened;
    await state.checkpoint();
    await state.store.saveImage();
  }

  #tick(nowMs: number): void {
    this.#opened.state.leaseClock.tick();
    this.disk.tick(nowMs);
    this.traffic.control.tick(nowMs);
    this.health.tick(nowMs);
    this.#space.tick(nowMs);
    this.#reclaimer.tick(nowMs);
    this.core.checkpointer.tick();
    this.#leaseExpiry.tick(nowMs);
    this.leaderTransfer.tick(nowMs);
    this.#publisher.tick();
    this.releases.tick(nowMs);
    this.divergence.tick(nowMs);
    this.leaderLoss.tick(nowMs);
    this.#compactor.tick(nowMs);
    for (const routine of this.#routines) routine.tick(nowMs);
    this.watches.tick();
    void this.#opened.state.history?.tick(this.#opened.state.scheduler);
    this.backfill.tick(nowMs);
    this.backup.tick(nowMs);
    this.core.restorer.tick(nowMs, this.#space.quotaBytes);
    this.#opened.state.tokens.tick(nowMs);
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
      remedy:
        "delete the obsolete data directory, unless the cluster was rescued and lacks its writes; to rejoin, " +
        'run the command that "kvorumctl member invite" prints',
    });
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
    this.#stopping ??= this.#shutDown();
    this.#stopping.then(
      () => this.#deps.onStopped(failure),
      (error: unknown) => this.#deps.onStopped(failure ?? toError(error)),
    );
  }

  #createPeerService(): PeerService {
    const { clock, log } = this.#deps.env;
    return new PeerService({
      ...this.#opened,
      member: () => this,
      fetchMembership: this.#deps.bootstrap.fetchMembership,
      clock,
      log,
      onRemoved: () => this.#onRemoved(),
    });
  }

  #createWatches(onFatal: (error: unknown) => void): WatchableStore {
    const { clock, random } = this.#deps.env;
    return new WatchableStore({
      store: this.#opened.state.store,
      scheduler: this.#opened.state.scheduler,
      clock,
      random,
      headerFields: () => this.headerFields(),
      fragmentBytes: this.#settings.requestBytesMax + FRAGMENT_OVERHEAD_BYTES,
      progressIntervalMs: this.#settings.watchProgressIntervalMs,
      onFatal,
    });
  }

  #createSpaceGuard(): SpaceGuard {
    return new SpaceGuard({
      memberId: this.identity.memberId,
      quotaBytes: this.#settings.quotaBytes,
      state: this.#opened.state,
      replayedIndex: this.#opened.stableLog.lastIndex(),
      proposals: this.core.proposals,
      disk: this.disk,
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

  #createDivergenceMonitor(): DivergenceMonitor {
    const { node, transport, driver } = this.core;
    return new DivergenceMonitor({
      ...this.#opened,
      ...this.#deps.env,
      memberId: this.identity.memberId,
      node,
      transport,
      deliver: (messages) => driver.receive(messages),
      halt: () => this.halt(DIVERGED),
    });
  }

  #createReleases(): ReleaseTracker {
    const { proposals, transport } = this.core;
    return new ReleaseTracker({
      memberId: this.identity.memberId,
      state: this.#opened.state,
      transport,
      proposals,
      hasLeader: () => this.leaderId !== NONE,
      log: this.#deps.env.log,
    });
  }

  #createPublisher(): Publisher {
    const { clock, log } = this.#deps.env;
    return new Publisher({
      memberId: this.identity.memberId,
      name: this.#settings.name,
      clientURLs: this.#settings.clientURLs,
      state: this.#opened.state,
      proposals: this.core.proposals,
      isLeader: () => this.isLeader,
      clock,
      log,
    });
  }
}

/** A watch message may exceed the size limit for requests by this much, as in etcd. */
const FRAGMENT_OVERHEAD_BYTES = 512 * 1024;
