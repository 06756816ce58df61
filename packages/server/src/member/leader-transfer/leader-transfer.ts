/**
 * Manages leader transfers. A leader transfers leadership when it stops, when its disk stalls, when it cannot send a
 * snapshot, and when another member has a higher priority. Raft handles elections after a leader fails.
 */
import type { Clock, Log } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import { formatId } from "../../store/membership/member.ts";
import { NONE } from "../../consensus/raft/messages.ts";
import type { Wal } from "../../consensus/wal/wal.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { Transport } from "../interfaces.ts";
import type { MaintenanceService } from "../services/maintenance-service.ts";
import { Candidates, FollowerLagTracker } from "./candidates.ts";
import { DiskStallDetector, DiskStallTransfer } from "./disk-stall-transfer.ts";
import { ExponentialBackoff } from "../../base/lib/exponential-backoff.ts";

export interface LeaderTransferOptions {
  readonly memberId: bigint;
  readonly voters: () => readonly { readonly id: bigint }[];
  readonly driver: RaftDriver;
  readonly reads: Pick<LinearizableReads, "readIndex">;
  readonly clock: Pick<Clock, "setTimer" | "monotonicMs">;
  readonly transport: Pick<Transport, "activeSince" | "leaderPriority" | "peer">;
  readonly wal: Pick<Wal, "last" | "inFlight">;
  readonly maintenance: Pick<MaintenanceService, "transferLeadership">;
  readonly electionTicks: number;
  readonly tickMs: number;
  readonly priority: number;
  readonly log: Log;
}

/** The reason for an automatic leader transfer. */
export type TransferReason = "disk" | "priority";

/** A transferee gets one election timeout to catch up, and one for its election. */
const ATTEMPT_TIMEOUTS = 2;
/** Backoff bounds, in election timeouts. */
const BACKOFF_INITIAL_TIMEOUTS = 30;
const BACKOFF_MAX_TIMEOUTS = 3600;

export class LeaderTransfer {
  /** The number of automatic transfers that this member has initiated, by reason. */
  readonly counts: Record<TransferReason, number> = { disk: 0, priority: 0 };
  readonly #options: LeaderTransferOptions;
  readonly #stallDetector: DiskStallDetector;
  readonly #lagTracker: FollowerLagTracker;
  readonly #candidates: Candidates;
  readonly #stallTransfer: DiskStallTransfer;
  readonly #preferred: PreferredLeader;
  #hasDelegatedSnapshots = false;

  constructor(options: LeaderTransferOptions) {
    this.#options = options;
    const { memberId, voters, transport, driver, wal, electionTicks, priority } = options;
    const matches = (): ReadonlyMap<bigint, number> => driver.matches();
    this.#stallDetector = new DiskStallDetector(wal, electionTicks);
    this.#lagTracker = new FollowerLagTracker({
      intervalTicks: electionTicks,
      isLeader: () => driver.isLeader,
      lastIndex: () => wal.last.index,
      matches,
    });
    const lagTracker = this.#lagTracker;
    const candidates = new Candidates({ memberId, voters, transport, matches, lagTracker });
    this.#candidates = candidates;
    this.#stallTransfer = new DiskStallTransfer({
      disk: this.#stallDetector,
      candidates,
      backoff: this.#createBackoff(),
      transferTo: (id) => this.#startTransfer(id, "disk"),
    });
    this.#preferred = new PreferredLeader({
      priority,
      candidates,
      isSendingSnapshot: () => driver.isSendingSnapshot,
      backoff: this.#createBackoff(),
      transferTo: (id) => void this.#transferByPriority(id),
    });
  }

  /** True while a WAL write has been in flight for longer than an election timeout. */
  get isDiskStalled(): boolean {
    return this.#stallDetector.stalledWrite !== undefined;
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { driver } = this.#options;
    this.#stallDetector.tick();
    this.#lagTracker.tick();
    if (!driver.isLeader || driver.basicStatus().leadTransferee !== NONE) return;
    if (this.isDiskStalled) this.#stallTransfer.tick(nowMs);
    else this.#preferred.tick(nowMs);
  }

  /**
   * If this member is the leader, transfers leadership to another voter, limited to `allowed` if given. Never rejects.
   */
  async transferLeadership(allowed?: readonly bigint[]): Promise<void> {
    const { maintenance, log } = this.#options;
    const transferee = this.#pickTransferee(allowed);
    if (transferee === undefined) return;
    // Abort the transfer if the transferee also stops, since the whole cluster may be shutting down.
    const isPossible = (): boolean => this.#candidates.canLead(transferee);
    await maintenance.transferLeadership(transferee, isPossible).catch((error: unknown) => {
      log.warn("leadership transfer failed", { error });
    });
  }

  /**
   * Transfers leadership before a shutdown, and then waits for up to an election timeout until the new leader has
   * committed an entry. Otherwise its first writes would have to wait for the slowest follower. Never rejects.
   */
  async resign(): Promise<void> {
    const { driver, reads, clock, electionTicks, tickMs } = this.#options;
    if (!driver.isLeader) return;
    await this.#transferToAny();
    if (driver.isLeader || driver.leader === NONE) return;
    const committed = Promise.resolve(reads.readIndex(false)).catch(() => undefined);
    await Promise.race([committed, sleep(clock, electionTicks * tickMs)]);
    // The followers propose their lost writes again only after that commit. A tick exceeds a round trip.
    await sleep(clock, tickMs);
  }

  /** Tries the candidates in turn, because a frozen one still counts as connected. */
  async #transferToAny(): Promise<void> {
    const { driver, clock, maintenance, log, electionTicks, tickMs } = this.#options;
    for (const { id } of this.#candidates.list()) {
      if (!driver.isLeader || !this.#candidates.canLead(id)) continue;
      const deadlineMs = clock.monotonicMs() + ATTEMPT_TIMEOUTS * electionTicks * tickMs;
      const hasSuccessor = (): boolean => !driver.isLeader && driver.leader !== NONE;
      const isPossible = (): boolean =>
        this.#candidates.canLead(id) && !hasSuccessor() && clock.monotonicMs() < deadlineMs;
      await maintenance.transferLeadership(id, isPossible).catch(() => {
        if (!hasSuccessor()) log.warn("leadership transfer failed", { to: formatId(id) });
      });
    }
  }

  /**
   * Transfers leadership so that another member sends the snapshots that this one cannot. Returns false if there is no
   * eligible transferee. Runs only once, because leadership would cycle forever if the other members were also corrupt.
   */
  delegateSnapshots(): boolean {
    if (this.#hasDelegatedSnapshots || this.#pickTransferee() === undefined) return false;
    this.#hasDelegatedSnapshots = true;
    void this.transferLeadership();
    return true;
  }

  /** Returns the best transferee, or undefined if this member is not the leader or no voter is eligible. */
  #pickTransferee(allowed?: readonly bigint[]): bigint | undefined {
    if (!this.#options.driver.isLeader) return undefined;
    const candidates = this.#candidates.list().filter(({ id }) => allowed?.includes(id) !== false);
    return candidates.find(({ id }) => this.#candidates.canLead(id))?.id;
  }

  /** A member that is low on disk space would only hand leadership back. etcd rejects the question. */
  async #transferByPriority(id: bigint): Promise<void> {
    const { transport, driver } = this.#options;
    const hasSpace = await transport
      .peer(id)
      ?.hasFreeSpace()
      .catch(() => true);
    const isIdle = driver.isLeader && driver.basicStatus().leadTransferee === NONE;
    if (hasSpace === true && isIdle) this.#startTransfer(id, "priority");
  }

  #startTransfer(id: bigint, reason: TransferReason): void {
    const { driver, log } = this.#options;
    const to = formatId(id);
    if (reason === "disk") log.warn("disk stall detected; transferring leadership", { to });
    else log.info("transferring leadership to a member with a higher priority", { to });
    this.counts[reason] += 1;
    driver.run((node) => node.transferLeader(id));
  }

  #createBackoff(): ExponentialBackoff {
    const electionTimeoutMs = this.#options.electionTicks * this.#options.tickMs;
    return new ExponentialBackoff({
      initialMs: BACKOFF_INITIAL_TIMEOUTS * electionTimeoutMs,
      maxMs: BACKOFF_MAX_TIMEOUTS * electionTimeoutMs,
    });
  }
}

export interface PreferredLeaderOptions {
  /** The local member's priority. */
  readonly priority: number;
  readonly candidates: Pick<Candidates, "list">;
  /** True while this member is sending a snapshot, which a new leader would have to restart. */
  readonly isSendingSnapshot: () => boolean;
  readonly backoff: ExponentialBackoff;
  readonly transferTo: (id: bigint) => void;
}

/** How long the transferee must stay caught up with this leader, in election timeouts. */
const CAUGHT_UP_TIMEOUTS_MIN = 10;

/**
 * Transfers leadership to a member with a higher `--leader-priority` once that member has kept up for a
 * while. If it does not remain the leader, further attempts back off exponentially.
 */
export class PreferredLeader {
  readonly #options: PreferredLeaderOptions;

  constructor(options: PreferredLeaderOptions) {
    this.#options = options;
  }

  /** Call on every tick while this member is the leader and no transfer is in progress. */
  tick(nowMs: number): void {
    const { priority, candidates, isSendingSnapshot, backoff, transferTo } = this.#options;
    if (!backoff.hasElapsed(nowMs)) return;
    const preferred = candidates
      .list(priority)
      .find((item) => item.priority > priority && item.caughtUpTimeouts >= CAUGHT_UP_TIMEOUTS_MIN);
    if (preferred === undefined || isSendingSnapshot()) return;
    backoff.start(nowMs);
    transferTo(preferred.id);
  }
}
