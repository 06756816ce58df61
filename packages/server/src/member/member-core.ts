/**
 * Builds and wires a member's core: the proposal and read paths into Raft, the apply path into the state machine,
 * checkpoints and snapshots. Circular dependencies are wired through callbacks that resolve their target when called.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { formatDurationMs } from "@kvorum/proto/go";
import type { Timer } from "../base/env/env.ts";
import { toError } from "../base/lib/error-code.ts";
import type { ClusterMember } from "../store/membership/member.ts";
import { type Entry, type Message, NONE } from "../consensus/raft/messages.ts";
import type { RawNode } from "../consensus/raft/raw-node.ts";
import { AppendPacer } from "./log/append-pacer.ts";
import { ApplyQueue, type LongApply } from "./log/apply-queue.ts";
import { DuplicateFilter } from "./log/duplicate-filter.ts";
import { EntryApplier, type StoreSwitch } from "./log/entry-applier.ts";
import { Failover } from "./log/failover.ts";
import { LogLookahead } from "./log/log-lookahead.ts";
import { campaignTermMin } from "./bootstrap/repeated-restore.ts";
import { CannotApplyError } from "../store/state/cannot-apply-error.ts";
import { authorize } from "../store/state/entry-kinds.ts";
import { LinearizableReads } from "./log/linearizable-reads.ts";
import { entriesAfter } from "./log/logged-members.ts";
import { LostProposals } from "./log/lost-proposals.ts";
import { Proposals } from "./log/proposals.ts";
import { RaftDriver } from "./log/raft-driver.ts";
import { createRaftNode } from "./log/raft-node.ts";
import { ReplicationMonitor } from "./log/replication-monitor.ts";
import { RequestIds } from "./log/request-ids.ts";
import { timed } from "./measurements.ts";
import {
  electionTimeoutMs,
  type MemberSettings,
  type MemberDeps,
  requestTimeoutMs,
} from "./member-options.ts";
import type { OpenedMember } from "./open-member.ts";
import type { PeerHandler, Transport } from "./interfaces.ts";
import type { RaftRequest } from "../store/state/raft-request.ts";
import { CatchUpTracker } from "./snapshots/catch-up-tracker.ts";
import { Checkpointer, type LogArchive, NO_LOG_ARCHIVE } from "./snapshots/checkpointer.ts";
import { getReplicatedIndex } from "./snapshots/lagging-members.ts";
import { RetainedLog } from "./snapshots/retained-log.ts";
import { installSnapshot, SnapshotTransfer } from "./snapshots/snapshot-transfer.ts";
import type { ClusterRules } from "./cluster-rules.ts";
import { ExtensionPoint, rejectAsStarting } from "./extension-point.ts";

export interface MemberContext {
  readonly settings: MemberSettings;
  readonly deps: MemberDeps;
  readonly opened: OpenedMember;
  readonly host: PeerHandler;
  readonly onTick: (nowMs: number) => void;
  readonly onSnapshotApplied: () => void;
  /**
   * Transfers leadership so that another member sends snapshots instead. Returns false if there is no
   * eligible transferee.
   */
  readonly delegateSnapshots: () => boolean;
  readonly onRemoved: () => void;
  /** Applying pauses while this returns true. Its owner must then call `applyQueue.resume`. */
  readonly isApplyThrottled: () => boolean;
  readonly storeBytes: () => number;
  readonly rules: ClusterRules;
  readonly onFatal: (error: unknown) => void;
}

export class MemberCore {
  readonly ids: RequestIds;
  readonly node: RawNode;
  readonly transport: Transport;
  readonly proposals: Proposals;
  readonly duplicates: DuplicateFilter;
  readonly reads: LinearizableReads;
  readonly lookahead: LogLookahead;
  readonly driver: RaftDriver;
  readonly replication: ReplicationMonitor;
  readonly failover: Failover;
  readonly applyQueue: ApplyQueue;
  readonly checkpointer: Checkpointer;
  readonly snapshots: SnapshotTransfer;
  readonly retainedLog: RetainedLog;
  readonly catchUps: CatchUpTracker;
  readonly logArchive: ExtensionPoint<LogArchive> = new ExtensionPoint(NO_LOG_ARCHIVE);
  readonly storeSwitch: ExtensionPoint<StoreSwitch> = new ExtensionPoint<StoreSwitch>({
    isStaging: () => false,
    switchStore: rejectAsStarting,
  });
  readonly #context: MemberContext;
  readonly #pacer: AppendPacer;
  readonly #applier: EntryApplier;
  readonly #lostProposals: LostProposals;
  readonly #snapshotRetries = new Set<Timer>();

  constructor(context: MemberContext) {
    this.#context = context;
    const { settings, deps, opened } = context;
    const { state, stableLog, identity } = opened;
    const { clock, log } = deps.env;
    const id = identity.memberId;
    this.ids = new RequestIds(id, clock.wallMs());
    this.reads = new LinearizableReads({
      clock,
      ids: this.ids,
      timeoutMs: requestTimeoutMs(settings),
      onQueued: () => this.driver.wake(),
      appliedIndex: () => state.applied.index,
    });
    this.proposals = this.#createProposals();
    this.#lostProposals = new LostProposals(this.proposals);
    this.node = createRaftNode({
      id,
      settings,
      stableLog,
      applied: state.applied.index,
      campaignTermMin: campaignTermMin(stableLog, clock.wallMs()),
      env: deps.env,
    });
    this.#pacer = new AppendPacer({
      clock,
      electionTicks: settings.electionTicks,
      node: this.node,
      run: (action) => this.driver.run(action),
      queuedBytes: (id) => this.transport.queuedBytes?.(id) ?? 0,
    });
    this.retainedLog = this.#createRetainedLog();
    this.catchUps = this.#createCatchUpTracker();
    this.lookahead = this.#createLookahead();
    this.transport = deps.connect(identity, context.host);
    this.duplicates = new DuplicateFilter({ node: this.node, state, transport: this.transport });
    this.replication = new ReplicationMonitor({
      node: this.node,
      transport: this.transport,
      settings,
      log,
    });
    this.snapshots = new SnapshotTransfer({
      state,
      transport: this.transport,
      clock,
      stageStore: () => opened.store.stageStore(),
      delegateSnapshots: context.delegateSnapshots,
      storeBytes: context.storeBytes,
      log,
    });
    this.#applier = new EntryApplier({
      memberId: id,
      state,
      proposals: this.proposals,
      transport: this.transport,
      learnersMax: settings.flags["max-learners"],
      log,
      applyConfChange: (change) => this.node.applyConfChange(change),
      rules: context.rules,
      onRemoved: context.onRemoved,
      storeSwitch: this.storeSwitch.methods,
    });
    this.applyQueue = this.#createApplyQueue();
    this.checkpointer = this.#createCheckpointer();
    this.driver = this.#createDriver();
    this.failover = new Failover({ driver: this.driver, clock, tickMs: settings.tickMs });
  }

  /** The applied state. */
  get state(): OpenedMember["state"] {
    return this.#context.opened.state;
  }

  /** The cluster's members as of the applied index. */
  get members(): readonly ClusterMember[] {
    return this.#context.opened.state.cluster.members();
  }

  #createProposals(): Proposals {
    const { settings, deps, opened } = this.#context;
    return new Proposals({
      clock: deps.env.clock,
      scheduler: opened.state.scheduler,
      ids: this.ids,
      timeoutMs: requestTimeoutMs(settings),
      requestBytesMax: settings.requestBytesMax,
      onQueued: () => this.driver.wake(),
      authorize: (request) => this.#authorize(request),
      rules: this.#context.rules,
      reads: this.reads,
      timeoutError: (startMs) => this.#timeoutError(startMs),
    });
  }

  /** Returns the number of keys that apply visits because they are attached to a lease. */
  #authorize(request: RaftRequest): number {
    const { state } = this;
    if (state.auth.isEnabled) authorize(state, request);
    return request.kind === "leaseRevoke" ? state.lessor.keysOf(request.message.ID).size : 0;
  }

  #createRetainedLog(): RetainedLog {
    const { deps, opened } = this.#context;
    const retained = new RetainedLog({
      env: deps.env,
      path: `${opened.store.dataDirectory}/member/retained-log.tmp`,
      stableLog: opened.stableLog,
      onRead: () => this.#pacer.resume(),
    });
    this.node.raft.log.backlog = {
      term: (index) => retained.term(index),
      entries: (index) => retained.entries(index),
      spend: (bytes) => this.#pacer.spend(bytes),
      resume: () => this.#pacer.resume(),
    };
    return retained;
  }

  #createCatchUpTracker(): CatchUpTracker {
    const { settings, deps, opened, storeBytes } = this.#context;
    return new CatchUpTracker({
      env: deps.env,
      node: this.node,
      stableLog: opened.stableLog,
      retained: this.retainedLog,
      disk: deps.disks?.data,
      electionTimeoutMs: electionTimeoutMs(settings),
      storeBytes,
      isConnected: (id) => this.transport.activeSince(id) !== undefined,
    });
  }

  #createLookahead(): LogLookahead {
    const { settings, deps, opened } = this.#context;
    return new LogLookahead({
      state: opened.state,
      log: this.node.raft.log,
      reads: this.reads,
      clock: deps.env.clock,
      timeoutMs: requestTimeoutMs(settings),
    });
  }

  #createApplyQueue(): ApplyQueue {
    const { settings, deps, onFatal } = this.#context;
    const { clock, log } = deps.env;
    const slowMs = settings.flags["warning-apply-duration"];
    return new ApplyQueue({
      clock,
      apply: (entry) => this.#apply(entry),
      work: () => this.#context.opened.state.store.counts.applyWork,
      onApplied: (index) => {
        this.reads.onApplied(index);
        this.checkpointer.onApplied();
      },
      isPaused: () => this.checkpointer.isBehind || this.#context.isApplyThrottled(),
      slowMs,
      onSlow: (tookMs) =>
        log.warn("apply request took too long", {
          took: formatDurationMs(tookMs),
          "expected-duration": formatDurationMs(slowMs),
        }),
      onFatal: (error, index) => {
        const failure = index === undefined ? error : CannotApplyError.from(index, error);
        this.state.refuseCheckpoints(toError(failure));
        onFatal(failure);
      },
    });
  }

  #createCheckpointer(): Checkpointer {
    const { settings, deps, opened, onFatal } = this.#context;
    const { measurements, state, stableLog, wal } = opened;
    const { clock } = deps.env;
    return new Checkpointer({
      clock,
      backend: () => state.backend,
      stableLog,
      wal,
      checkpoint: async () => {
        const written = await timed(clock, measurements.checkpoint, () => state.checkpoint());
        // The log must not be released while a crash would still lead back to the store before a live restore.
        await state.activated;
        return written;
      },
      retainedAfter: () => this.logArchive.methods.retainedAfter(),
      neededAfter: () =>
        Math.min(this.#replicatedIndex(), this.logArchive.methods.unarchivedAfter()),
      retain: (index) => this.catchUps.retain(index),
      storeBytes: this.#context.storeBytes,
      raftApplied: () => this.driver.basicStatus().applied,
      snapshotCount: settings.snapshotCount,
      catchupEntries: settings.catchupEntries,
      logBytesMax: settings.logBytesMax,
      onCaughtUp: () => this.applyQueue.resume(),
      onFatal,
    });
  }

  #replicatedIndex(): number {
    const { deps, opened } = this.#context;
    const nowMs = deps.env.clock.monotonicMs();
    const { cluster } = opened.state;
    const self = cluster.member(opened.identity.memberId);
    const connectedMs = cluster
      .members()
      // Read replicas need not reach each other.
      .filter(({ id, isReadReplica }) => id !== self?.id && !(isReadReplica && self?.isReadReplica))
      .map(({ id }) => this.transport.activeSince(id))
      .map((sinceMs) => (sinceMs === undefined ? undefined : nowMs - sinceMs));
    const leaderMs = nowMs - (this.driver.leaderKnownMs ?? nowMs);
    return getReplicatedIndex({ matches: this.driver.matches(), connectedMs, leaderMs });
  }

  #createDriver(): RaftDriver {
    const { settings, deps, opened, onFatal, onTick } = this.#context;
    return new RaftDriver({
      id: opened.identity.memberId,
      node: this.node,
      stableLog: opened.stableLog,
      wal: opened.wal,
      peers: this.replication,
      clock: deps.env.clock,
      proposals: this.proposals,
      duplicates: this.duplicates,
      reads: this.reads,
      tickMs: settings.tickMs,
      applyEntries: (entries, done) => this.applyQueue.push(entries, done),
      onOverwritten: (entries) => this.#lostProposals.onOverwritten(entries),
      installSnapshot: (message) => this.#installSnapshot(message),
      sendSnapshot: (message) => this.#sendSnapshot(message),
      onLeaderChange: (leader, isLeader) => this.#onLeaderChange(leader, isLeader),
      onTick: (nowMs) => {
        this.#pacer.tick();
        this.replication.tick();
        this.duplicates.prune();
        onTick(nowMs);
      },
      onFatal,
    });
  }

  #apply(entry: Entry): LongApply | undefined {
    const { observer } = this.#context.deps;
    this.#lostProposals.onApplied(entry.term);
    const longApply = this.#applier.apply(entry);
    observer?.applied(entry);
    return longApply;
  }

  /** A new leader refreshes every lease, because only the previous leader knew when each was last renewed. */
  #onLeaderChange(leader: bigint, isLeader: boolean): void {
    const { settings, deps, opened } = this.#context;
    const { lessor } = opened.state;
    const { term } = this.driver.basicStatus();
    deps.env.log.info("leader changed", {
      leader: leader.toString(16),
      term,
      "is-leader": isLeader,
    });
    if (!isLeader) {
      if (lessor.isPrimary) lessor.demote();
      return;
    }
    lessor.promote(electionTimeoutMs(settings));
    deps.observer?.becameLeader(term);
  }

  #sendSnapshot(message: Message): void {
    const { log, clock } = this.#context.deps.env;
    const report = (status: "SnapshotFinish" | "SnapshotFailure"): void => {
      this.driver.run((node) => node.reportSnapshot(message.to, status));
    };
    const to = message.to.toString(16);
    log.info("sending database snapshot", { to });
    this.snapshots.send(message, this.catchUps.onSnapshot(message.to)).then(
      () => {
        log.info("sent database snapshot", { to });
        this.catchUps.onSnapshotEnd(message.to);
        report("SnapshotFinish");
      },
      (error: unknown) => {
        log.warn("failed to send database snapshot", { to, error });
        if (this.reads.isStopped) return;
        this.driver.run((node) => node.reportUnreachable(message.to));
        const delayMs = this.catchUps.onSnapshotEnd(message.to, toError(error).message);
        if (delayMs === 0) return report("SnapshotFailure");
        // Raft sends the next snapshot as soon as it learns of the failure.
        const { term } = this.node;
        const timer = clock.setTimer(delayMs, () => {
          this.#snapshotRetries.delete(timer);
          if (this.node.term === term) report("SnapshotFailure");
        });
        this.#snapshotRetries.add(timer);
      },
    );
  }

  async #installSnapshot(message: Message): Promise<void> {
    const { opened, deps } = this.#context;
    const { log } = deps.env;
    this.applyQueue.skipAll();
    this.checkpointer.suspend();
    await this.applyQueue.waitForLongApply();
    const { state, stableLog } = opened;
    const unapplied = entriesAfter(stableLog, state.applied.index);
    this.#lostProposals.onLogReplaced(unapplied, message.snapshot?.metadata.index ?? 0);
    const mustRestart = deps.fitsSecondStore?.() === false;
    const target = { ...opened, snapshots: this.snapshots, mustRestart };
    const metadata = await installSnapshot(message, target);
    this.checkpointer.reset(metadata.index);
    this.#connectPeers();
    this.reads.onApplied(metadata.index);
    this.#context.onSnapshotApplied();
    log.info("applied snapshot", { index: metadata.index, term: metadata.term });
  }

  /** Connects to all members in the replicated state. */
  #connectPeers(): void {
    const { state, identity } = this.#context.opened;
    for (const member of state.cluster.members()) {
      if (member.id !== identity.memberId) this.transport.addPeer(member.id, member.peerURLs);
    }
  }

  /** Connects to the bootstrap peers and to all members in the replicated state. */
  connect(): void {
    const { opened } = this.#context;
    for (const remote of opened.remotes) this.transport.addPeer(remote.id, remote.peerURLs);
    this.#connectPeers();
  }

  /** Fails pending requests at once. `components` settles when the rest of the member no longer needs the store. */
  async stop(components: Promise<unknown>): Promise<void> {
    this.driver.stop();
    this.applyQueue.stop();
    this.proposals.stop();
    this.reads.stop();
    for (const timer of this.#snapshotRetries) timer.cancel();
    await Promise.all([this.transport.close(), components]);
    await this.driver.waitForInstall();
    await this.checkpointer.stop();
    await this.retainedLog.clear();
    await this.snapshots.close();
    this.state.store.close();
  }

  /** Returns the most likely cause of a timeout, classified as in etcd. */
  #timeoutError(startMs: number): EtcdError {
    const { leader, leaderKnownMs } = this.driver;
    const { settings, opened } = this.#context;
    if (leader === NONE) return EtcdError.from(EtcdErrors.noLeader);
    const lostMs = (leaderKnownMs ?? 0) - 2 * electionTimeoutMs(settings);
    if (leaderKnownMs !== undefined && startMs > lostMs && startMs < leaderKnownMs) {
      return EtcdError.from(EtcdErrors.timeoutDueToLeaderFail);
    }
    const activeSince = this.transport.activeSince(leader);
    const isConnected =
      leader === opened.identity.memberId || (activeSince !== undefined && activeSince < startMs);
    return EtcdError.from(isConnected ? EtcdErrors.timeout : EtcdErrors.timeoutDueToConnectionLost);
  }
}
