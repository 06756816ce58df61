/**
 * Monitors free disk space. If this member is low on space and the others can form a quorum without it, it
 * transfers leadership and keeps replicating for as long as it can. Otherwise it requests the NOSPACE alarm,
 * so that the cluster accepts only deletions.
 */
import { quorumSize } from "@kvorum/proto";
import type { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import type { Log } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Transport } from "../interfaces.ts";

export interface LowDiskMonitorOptions {
  readonly memberId: bigint;
  /** The disks of the data directory and the WAL. If empty, nothing is monitored. */
  readonly disks: readonly DiskSpaceMonitor[];
  readonly state: Pick<StateMachine, "clock" | "cluster" | "history">;
  readonly transport: Pick<Transport, "activeSince" | "peer">;
  /** Transfers leadership to one of these members, if this member is the leader. Never rejects. */
  readonly transferLeadership: (transferees: readonly bigint[]) => Promise<void>;
  readonly log: Log;
}

const INTERVAL_MS = 1_000;
const INTERVAL_MS_MAX = 10_000;
const MIB = 1024 * 1024;
/** A disk is measured before a writer of this speed could fill it. */
const FILL_BYTES_PER_MS = 2 * MIB;

export class LowDiskMonitor {
  readonly #options: LowDiskMonitorOptions;
  #isLow = false;
  #needsAlarm = false;
  #nextMs = 0;
  #isChecking = false;

  constructor(options: LowDiskMonitorOptions) {
    this.#options = options;
  }

  /** True while free space is so low that this member should accept no new data. */
  get isLow(): boolean {
    return this.#isLow;
  }

  /** True while a write is blocked waiting for free space, so that this member is falling behind. */
  get isFull(): boolean {
    return this.#options.disks.some(({ isFull }) => isFull);
  }

  /** True while the whole cluster must stop accepting new data, because its quorum depends on this member. */
  get needsAlarm(): boolean {
    return this.#needsAlarm;
  }

  /** Free bytes on the fuller disk, or undefined if unknown. */
  get freeBytes(): number | undefined {
    const free = this.#options.disks.flatMap(({ space }) => (space ? [space.freeBytes] : []));
    return free.length === 0 ? undefined : Math.min(...free);
  }

  /** Stops waiting for free space. Call on shutdown. */
  stopWaiting(): void {
    for (const disk of this.#options.disks) disk.stopRetrying();
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const isDue = nowMs >= this.#nextMs || (this.isFull && !this.#isLow);
    if (!isDue || this.#isChecking || this.#options.disks.length === 0) return;
    const fillMs = this.#isLow ? 0 : (this.freeBytes ?? 0) / FILL_BYTES_PER_MS;
    this.#nextMs = nowMs + Math.max(INTERVAL_MS, Math.min(fillMs, INTERVAL_MS_MAX));
    this.#isChecking = true;
    this.#check()
      .catch((error: unknown) =>
        this.#options.log.warn("failed to check free disk space", { error }),
      )
      .finally(() => {
        this.#isChecking = false;
      });
  }

  async #check(): Promise<void> {
    const { memberId, disks, transferLeadership, state } = this.#options;
    if (state.history !== undefined && state.history.bytes > 0) {
      // The history's lock may be held by work that is itself waiting for space.
      await Promise.race([state.history.yieldSpace(), sleep(state.clock, INTERVAL_MS)]);
    }
    for (const disk of disks) await disk.measure();
    this.#update(disks.some(({ isLow }) => isLow));
    if (!this.#isLow) return;
    const others = await this.#peersWithSpace();
    const voters = state.cluster.voters();
    const isVoter = voters.some(({ id }) => id === memberId);
    this.#needsAlarm = isVoter && others.length < quorumSize(voters.length);
    if (others.length > 0) await transferLeadership(others);
  }

  #update(isLow: boolean): void {
    const { log } = this.#options;
    if (isLow && !this.#isLow) {
      log.warn("the disk is nearly full", {
        "free-mib": Math.floor((this.freeBytes ?? 0) / MIB),
        remedy: "free up disk space; the member recovers automatically",
      });
    }
    if (!isLow && this.#isLow) log.info("the disk has enough free space again");
    this.#isLow = isLow;
    if (!isLow) this.#needsAlarm = false;
  }

  /** Returns the other voters that are connected and have free space. */
  async #peersWithSpace(): Promise<readonly bigint[]> {
    const { memberId, state, transport } = this.#options;
    const others = state.cluster.voters().filter(({ id }) => id !== memberId);
    const responses = others.map(async ({ id }) => {
      if (transport.activeSince(id) === undefined) return [];
      // etcd does not support this request, so assume that the peer has space if it fails.
      const hasSpace = await transport
        .peer(id)
        ?.hasFreeSpace()
        .catch(() => true);
      return hasSpace === true ? [id] : [];
    });
    return (await Promise.all(responses)).flat();
  }
}
