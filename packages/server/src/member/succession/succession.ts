/**
 * Manages leader transfers. A leader transfers leadership when it stops, when its disk stalls, when it cannot
 * send a snapshot, and when another member has a higher priority. Raft handles elections after a leader
 * fails.
 */
import type { Log } from "../../env/env.ts";
import { formatId } from "../../membership/member.ts";
import { NONE } from "../../raft/messages.ts";
import type { Wal } from "../../wal/wal.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import type { Transport } from "../ports.ts";
import type { MaintenanceService } from "../services/maintenance-service.ts";
import { Candidates } from "./candidates.ts";
import { DiskRetreat } from "./disk-retreat.ts";
import { FollowerPace } from "./follower-pace.ts";
import { GrowingPause } from "./growing-pause.ts";
import { HangingDisk } from "./hanging-disk.ts";
import { PreferredLeader } from "./preferred-leader.ts";

export interface SuccessionOptions {
  readonly memberId: bigint;
  readonly voters: () => readonly { readonly id: bigint }[];
  readonly driver: RaftDriver;
  readonly transport: Pick<Transport, "activeSince" | "leaderPriority">;
  readonly wal: Pick<Wal, "last" | "underWay">;
  readonly maintenance: Pick<MaintenanceService, "transferLeadership">;
  readonly electionTicks: number;
  readonly tickMs: number;
  readonly priority: number;
  readonly log: Log;
}

/** The reason for an automatic leader transfer. */
export type HandoverReason = "disk" | "priority";

/** Backoff bounds, in election timeouts. */
const PAUSE_FIRST = 30;
const PAUSE_LONGEST = 3600;

export class Succession {
  /** The number of automatic transfers that this member has initiated, by reason. */
  readonly counts: Record<HandoverReason, number> = { disk: 0, priority: 0 };
  readonly #options: SuccessionOptions;
  readonly #disk: HangingDisk;
  readonly #pace: FollowerPace;
  readonly #candidates: Candidates;
  readonly #retreat: DiskRetreat;
  readonly #preferred: PreferredLeader;
  #hasLeftSnapshots = false;

  constructor(options: SuccessionOptions) {
    this.#options = options;
    const { memberId, voters, transport, driver, wal, electionTicks, priority } = options;
    const matches = (): ReadonlyMap<bigint, number> => driver.matches();
    this.#disk = new HangingDisk(wal, electionTicks);
    this.#pace = new FollowerPace({
      roundTicks: electionTicks,
      isLeader: () => driver.isLeader,
      lastIndex: () => wal.last.index,
      matches,
    });
    const candidates = new Candidates({ memberId, voters, transport, matches, pace: this.#pace });
    this.#candidates = candidates;
    this.#retreat = new DiskRetreat({
      disk: this.#disk,
      candidates,
      pause: this.#createPause(),
      handOverTo: (id) => this.#ask(id, "disk"),
    });
    this.#preferred = new PreferredLeader({
      priority,
      candidates,
      isSendingSnapshot: () => driver.isSendingSnapshot,
      pause: this.#createPause(),
      handOverTo: (id) => this.#ask(id, "priority"),
    });
  }

  /** True while a WAL write has been in flight for longer than an election timeout. */
  get isDiskHanging(): boolean {
    return this.#disk.write !== undefined;
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { driver } = this.#options;
    this.#disk.tick();
    this.#pace.tick();
    if (!driver.isLeader || driver.basicStatus().leadTransferee !== NONE) return;
    if (this.isDiskHanging) this.#retreat.tick(nowMs);
    else this.#preferred.tick(nowMs);
  }

  /**
   * If this member is the leader, transfers leadership to another voter, limited to `allowed` if given. Never
   * rejects.
   */
  async handOver(heirs?: readonly bigint[]): Promise<void> {
    const { maintenance, log } = this.#options;
    const successor = this.#successor(heirs);
    if (successor === undefined) return;
    // Abort the transfer if the transferee also stops, since the whole cluster may be shutting down.
    const possible = (): boolean => this.#candidates.canLead(successor);
    await maintenance.transferLeadership(successor, possible).catch((error: unknown) => {
      log.warn("leadership transfer failed", { error });
    });
  }

  /**
   * Transfers leadership so that another member sends snapshots. Returns false if there is no eligible
   * transferee. Runs only once, because leadership would cycle forever if the other members were also
   * corrupt.
   */
  leaveSnapshots(): boolean {
    if (this.#hasLeftSnapshots || this.#successor() === undefined) return false;
    this.#hasLeftSnapshots = true;
    void this.handOver();
    return true;
  }

  /** Returns the best transferee, or undefined if this member is not the leader or no voter is eligible. */
  #successor(heirs?: readonly bigint[]): bigint | undefined {
    if (!this.#options.driver.isLeader) return undefined;
    const candidates = this.#candidates.list().filter(({ id }) => heirs?.includes(id) !== false);
    return candidates.find(({ id }) => this.#candidates.canLead(id))?.id;
  }

  #ask(id: bigint, reason: HandoverReason): void {
    const { driver, log } = this.#options;
    const to = formatId(id);
    if (reason === "disk") log.warn("disk stall detected; transferring leadership", { to });
    else log.info("transferring leadership to a member with a higher priority", { to });
    this.counts[reason] += 1;
    driver.run((node) => node.transferLeader(id));
  }

  #createPause(): GrowingPause {
    const electionTimeoutMs = this.#options.electionTicks * this.#options.tickMs;
    return new GrowingPause({
      firstMs: PAUSE_FIRST * electionTimeoutMs,
      longestMs: PAUSE_LONGEST * electionTimeoutMs,
    });
  }
}
