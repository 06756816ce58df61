import {
  type HashKVRequest,
  type HashKVResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  type LocalReport,
  EtcdError,
  GrpcCode,
} from "@kvorum/proto";
import type { Clock, Log } from "../../base/env/env.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { type Message, NONE, type NodeId } from "../../consensus/raft/messages.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { BootstrapOptions } from "../bootstrap/bootstrap.ts";
import { HOW_TO_RESTORE } from "../bootstrap/recovery-hints.ts";
import {
  EarlierRestoreFilter,
  isOtherOrigin,
  isUnusedRestore,
} from "../bootstrap/repeated-restore.ts";
import type { DivergenceMonitor } from "../divergence/divergence-monitor.ts";
import type { StableLog } from "../log/stable-log.ts";
import { type Measurements, timed } from "../measurements.ts";
import type { MemberCore } from "../member-core.ts";
import type { Identity } from "../member-options.ts";
import type {
  DiskBudget,
  EraseStep,
  LogReport,
  MemoryReport,
  OfferedSegment,
  PeerHandler,
  SegmentChunkRequest,
  SnapshotSource,
} from "../interfaces.ts";
import type { LowDiskMonitor } from "../space/low-disk-monitor.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";
import type { LeaseService } from "./lease-service.ts";
import type { LastBackup } from "../last-backup.ts";
import type { MaintenanceService } from "./maintenance-service.ts";
import type { MembershipService } from "./membership-service.ts";
import { ExtensionPoint, rejectAsStarting } from "../extension-point.ts";

/** Decides on the removals that the log does not record, such as those of a rescue. */
export interface RemovalPolicy {
  /** True if the peer must be treated as removed, although the log does not say so. */
  isExcluded(id: bigint): boolean;
  /** A peer reports that this member was removed. Calls `handle` unless the report has another explanation. */
  checkRemoval(reporterId: bigint, handle: (isConfirmed: boolean) => void): void;
}

/** The peer requests that key history serves. */
export type HistoryRequests = Pick<PeerHandler, "erase" | "historySegments" | "historyChunk">;
/** The peer request that live restore serves. */
export type RestoreRequests = Pick<PeerHandler, "restoreSpace">;
/** The peer request that the daemon serves. */
export type DiagnosisRequests = Pick<PeerHandler, "diagnose">;

/** The parts of the member that peer requests use. */
interface PeerServiceMember {
  readonly identity: Identity;
  readonly leaderId: bigint;
  readonly isLeader: boolean;
  readonly core: Pick<MemberCore, "driver" | "failover" | "snapshots" | "transport">;
  readonly membership: Pick<MembershipService, "promoteAsLeader">;
  readonly leases: Pick<LeaseService, "renewAsLeader" | "timeToLiveAsLeader">;
  readonly lastBackup: Pick<LastBackup, "record">;
  readonly maintenance: Pick<MaintenanceService, "hashKV">;
  readonly disk: Pick<LowDiskMonitor, "isLow">;
  readonly memory: Pick<MemoryGuard, "exchange" | "fault">;
  readonly divergence: Pick<DivergenceMonitor, "receive" | "requireSameHistory" | "respond">;
}

export interface PeerServiceOptions {
  readonly identity: Identity;
  readonly stableLog: StableLog;
  readonly fetchMembership: BootstrapOptions["fetchMembership"];
  /** A function, because this service is created before the member is fully constructed. */
  readonly member: () => PeerServiceMember;
  readonly state: StateMachine;
  readonly clock: Clock;
  readonly log: Log;
  readonly measurements: Measurements;
  readonly onRemoved: () => void;
}

/** A new non-voter may learn that it is too small only after the leader has begun to send it a snapshot. */
async function* whileDataFits(
  chunks: AsyncIterable<Uint8Array>,
  memory: PeerServiceMember["memory"],
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (memory.fault !== undefined) throw snapshotRejected(memory.fault.message);
    yield chunk;
  }
}

/**
 * `hasSameId` is true if the other cluster has the same cluster ID, which happens if the same members bootstrapped it
 * with the same token.
 */
function describeMismatch(
  peer: ClusterMember,
  hasSameId: boolean,
): { readonly msg: string; readonly remedy: string } {
  // This member cannot tell which side has the real data, or the quorum to change the membership.
  const remedy =
    'keep the data of both, and run "kvorumctl status" against each for the steps that compare and reunite them';
  if (hasSameId) {
    return {
      msg: "a peer's cluster was bootstrapped again without the existing data; this member keeps its data and will not join it",
      remedy,
    };
  }
  if (peer.clientURLs.length > 0) {
    return {
      msg: "a peer now belongs to another cluster; this member keeps its data and continues",
      remedy,
    };
  }
  // A member that was added at run time has no name until it starts.
  if (peer.name !== "") {
    return {
      msg: "an initial member was bootstrapped or restored differently, and belongs to another cluster",
      remedy: "give all members the same --initial-cluster and --initial-cluster-token",
    };
  }
  return {
    msg: "a new member's URL points to another cluster",
    remedy:
      "move the new member's data aside and start it with --initial-cluster-state=existing; " +
      `if the URL is wrong, run "kvorumctl member update ${formatId(peer.id)} --peer-urls=URL"`,
  };
}

export class PeerService implements PeerHandler {
  readonly removalPolicy: ExtensionPoint<RemovalPolicy> = new ExtensionPoint<RemovalPolicy>({
    isExcluded: () => false,
    checkRemoval: (_reporterId, handle) => handle(true),
  });
  readonly historyRequests: ExtensionPoint<HistoryRequests> = new ExtensionPoint<HistoryRequests>({
    erase: rejectAsStarting,
    historySegments: rejectAsStarting,
    historyChunk: rejectAsStarting,
  });
  readonly restoreRequests: ExtensionPoint<RestoreRequests> = new ExtensionPoint<RestoreRequests>({
    restoreSpace: rejectAsStarting,
  });
  readonly diagnosisRequests: ExtensionPoint<DiagnosisRequests> =
    new ExtensionPoint<DiagnosisRequests>({ diagnose: rejectAsStarting });
  readonly #options: PeerServiceOptions;
  /** Peers that have wrongly reported this member as removed. */
  readonly #falseReporters = new Set<bigint>();
  readonly #earlierRestores: EarlierRestoreFilter;

  constructor(options: PeerServiceOptions) {
    this.#options = options;
    this.#earlierRestores = new EarlierRestoreFilter({
      ...options,
      isUnused: () => options.member().leaderId === NONE && isUnusedRestore(options.stableLog),
    });
  }

  get clusterVersion(): string | undefined {
    return this.#options.state.cluster.version;
  }

  get originId(): bigint | undefined {
    return this.#options.state.cluster.originId;
  }

  get neededRelease(): string {
    return this.#options.state.cluster.neededRelease;
  }

  get neededCapabilities(): readonly string[] {
    return this.#options.state.cluster.neededCapabilities;
  }

  members(): ClusterMember[] {
    return this.#options.state.cluster.members();
  }

  isPeer(id: bigint): boolean {
    return this.#options.member().core.transport.peer(id) !== undefined;
  }

  isRemoved(id: bigint): boolean {
    const { state } = this.#options;
    return state.cluster.isRemoved(id) || this.removalPolicy.methods.isExcluded(id);
  }

  removedFromCluster(reporterId: bigint, isFinal = false): void {
    if (isFinal) return this.#handleRemovalReport(reporterId, { isConfirmed: true });
    this.removalPolicy.methods.checkRemoval(reporterId, (isConfirmed) =>
      this.#handleRemovalReport(reporterId, { isConfirmed }),
    );
  }

  /**
   * Ignores the report while this member is in contact with its leader, because the peer must then have been
   * partitioned and forced into a single-member cluster. If this member really was removed, it loses contact with the
   * leader, and its peers repeat the report a second later.
   */
  #handleRemovalReport(reporterId: bigint, { isConfirmed }: { isConfirmed: boolean }): void {
    const { log, onRemoved } = this.#options;
    if (!this.#hasLeaderContact()) return isConfirmed ? onRemoved() : undefined;
    if (this.#falseReporters.has(reporterId)) return;
    this.#falseReporters.add(reporterId);
    log.error(
      "a peer reports that this member was removed, but its cluster is healthy; ignoring the report",
      {
        "remote-peer-id": formatId(reporterId),
        remedy:
          "the peer was probably rescued or started with --force-new-cluster, and is a second cluster: " +
          'stop one of the two sides; "kvorumctl status" shows them',
      },
    );
  }

  #hasLeaderContact(): boolean {
    const { leaderId, isLeader, core } = this.#options.member();
    return isLeader || (leaderId !== NONE && core.transport.activeSince(leaderId) !== undefined);
  }

  /**
   * Logs the mismatch but does not stop, because the peer may be misconfigured or its URL may be wrong. This
   * member still has its data and serves what it can.
   */
  reportClusterMismatch(id: bigint, clusterId: bigint): void {
    const { log, state } = this.#options;
    const peer = state.cluster.member(id);
    if (peer === undefined) return;
    const localClusterId = this.#options.member().identity.clusterId;
    const { msg, remedy } = describeMismatch(peer, clusterId === localClusterId);
    // Do not suggest --force-new-cluster for a restored member that has never had a leader. That member is probably the
    // misconfigured one, and forcing it would split the cluster.
    const lastResort = isUnusedRestore(this.#options.stableLog)
      ? ""
      : "; if quorum is lost and only this member has the data, stop the others and start this member once with --force-new-cluster";
    log.error(msg, {
      "remote-peer-id": formatId(id),
      "remote-peer-urls": peer.peerURLs,
      "remote-peer-cluster-id": formatId(clusterId),
      "local-member-cluster-id": formatId(localClusterId),
      remedy: remedy + lastResort,
      "remedy-after-restore": HOW_TO_RESTORE,
    });
  }

  /** Ignores snapshot messages, which carry no data here. Snapshots arrive through `receiveSnapshot`. */
  receive(messages: Message[], originId?: bigint): void {
    const { divergence, isLeader } = this.#options.member();
    const { state, stableLog: log } = this.#options;
    const local = { cluster: state.cluster, isLeader, log };
    if (originId !== undefined) {
      const sender = state.cluster.member(messages[0]?.from ?? NONE);
      if (isOtherOrigin(originId, local) || !this.#earlierRestores.accepts(originId, sender)) {
        return;
      }
    }
    divergence.receive(messages.filter(({ type }) => type !== "MsgSnap"));
  }

  /** Rejects a snapshot that Raft would reject anyway, and any snapshot while another is being installed. */
  async receiveSnapshot(message: Message, source: SnapshotSource): Promise<void> {
    const { core, divergence, memory } = this.#options.member();
    await divergence.requireSameHistory(message.from);
    const index = message.snapshot?.metadata.index ?? 0;
    if (index <= this.#options.state.applied.index) throw snapshotRejected(`${index} is not newer`);
    if (core.driver.isInstalling) throw snapshotRejected("another one is being installed");
    const { clock, measurements } = this.#options;
    const input = typeof source === "function" ? source : whileDataFits(source, memory);
    await timed(clock, measurements.receiveSnapshot, () => core.snapshots.receive(message, input));
    core.driver.receiveSnapshot(message);
  }

  reportUnreachable(id: NodeId): void {
    this.#options.member().core.driver.run((node) => node.reportUnreachable(id));
  }

  reportDown(id: NodeId): void {
    this.#options.member().core.failover.onPeerDown(id);
  }

  async promoteMember(id: bigint): Promise<void> {
    await this.#options.member().membership.promoteAsLeader(id);
  }

  async leaseRenew(id: bigint): Promise<number> {
    return this.#options.member().leases.renewAsLeader(id);
  }

  async leaseTimeToLive(request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse> {
    return this.#options.member().leases.timeToLiveAsLeader(request);
  }

  async hashKV(request: HashKVRequest, signal?: AbortSignal): Promise<HashKVResponse> {
    return this.#options.member().maintenance.hashKV(request, { forComparison: true, signal });
  }

  hasFreeSpace(): Promise<boolean> {
    return Promise.resolve(!this.#options.member().disk.isLow);
  }

  announceBackup(timeMs: number): Promise<void> {
    return this.#options.member().lastBackup.record(timeMs);
  }

  exchangeMemory(report: MemoryReport): Promise<MemoryReport> {
    return Promise.resolve(this.#options.member().memory.exchange(report));
  }

  restoreSpace(totalBytes: number): Promise<DiskBudget[]> {
    return this.restoreRequests.methods.restoreSpace(totalBytes);
  }

  diagnose(): Promise<LocalReport> {
    return this.diagnosisRequests.methods.diagnose();
  }

  erase(step: EraseStep): Promise<boolean> {
    return this.historyRequests.methods.erase(step);
  }

  compareLog(report: LogReport): Promise<LogReport> {
    return Promise.resolve(this.#options.member().divergence.respond(report));
  }

  historySegments(index: number): Promise<OfferedSegment[]> {
    return this.historyRequests.methods.historySegments(index);
  }

  historyChunk(request: SegmentChunkRequest): Promise<Uint8Array> {
    return this.historyRequests.methods.historyChunk(request);
  }
}

function snapshotRejected(reason: string): EtcdError {
  return new EtcdError(GrpcCode.FailedPrecondition, `snapshot rejected: ${reason}`);
}
