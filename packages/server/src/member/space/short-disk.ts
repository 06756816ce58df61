/**
 * Monitors free disk space. If this member is low on space and the others can form a quorum without it, it
 * transfers leadership and keeps replicating for as long as it can. Otherwise it requests the NOSPACE alarm,
 * so that the cluster accepts only deletions.
 */
import { quorumOf } from "@kvorum/proto";
import type { DiskRoom } from "../../env/disk-room.ts";
import type { Log } from "../../env/env.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Transport } from "../ports.ts";

export interface ShortDiskOptions {
  readonly memberId: bigint;
  /** The disks of the data directory and the WAL. If empty, nothing is monitored. */
  readonly rooms: readonly DiskRoom[];
  readonly state: Pick<StateMachine, "cluster">;
  readonly transport: Pick<Transport, "activeSince" | "peer">;
  /** Transfers leadership to one of these members, if this member is the leader. Never rejects. */
  readonly handOver: (heirs: readonly bigint[]) => Promise<void>;
  readonly log: Log;
}

const INTERVAL_MS = 1_000;
const MIB = 1024 * 1024;

export class ShortDisk {
  readonly #options: ShortDiskOptions;
  #isShort = false;
  #needsAlarm = false;
  #nextMs = 0;
  #isLooking = false;

  constructor(options: ShortDiskOptions) {
    this.#options = options;
  }

  /** True while free space is so low that this member should accept no new data. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** True while a write is blocked waiting for free space, so that this member is falling behind. */
  get isFull(): boolean {
    return this.#options.rooms.some(({ isFull }) => isFull);
  }

  /** True while the whole cluster must stop accepting new data, because its quorum depends on this member. */
  get needsAlarm(): boolean {
    return this.#needsAlarm;
  }

  /** Free bytes on the fuller disk, or undefined if unknown. */
  get freeBytes(): number | undefined {
    const free = this.#options.rooms.flatMap(({ space }) => (space ? [space.freeBytes] : []));
    return free.length === 0 ? undefined : Math.min(...free);
  }

  /** Stops waiting for free space. Call on shutdown. */
  giveUp(): void {
    for (const room of this.#options.rooms) room.giveUp();
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    if (nowMs < this.#nextMs || this.#isLooking || this.#options.rooms.length === 0) return;
    this.#nextMs = nowMs + INTERVAL_MS;
    this.#isLooking = true;
    this.#look()
      .catch((error: unknown) =>
        this.#options.log.warn("failed to check free disk space", { error }),
      )
      .finally(() => {
        this.#isLooking = false;
      });
  }

  async #look(): Promise<void> {
    const { memberId, rooms, handOver, state } = this.#options;
    for (const room of rooms) await room.measure();
    this.#note(rooms.some(({ isShort }) => isShort));
    if (!this.#isShort) return;
    const others = await this.#othersWithRoom();
    const voters = state.cluster.voters();
    const isVoter = voters.some(({ id }) => id === memberId);
    this.#needsAlarm = isVoter && others.length < quorumOf(voters.length);
    if (others.length > 0) await handOver(others);
  }

  #note(isShort: boolean): void {
    const { log } = this.#options;
    if (isShort && !this.#isShort) {
      log.warn("the disk is nearly full", {
        "free-mib": Math.floor((this.freeBytes ?? 0) / MIB),
        remedy: "free up disk space; the member recovers automatically",
      });
    }
    if (!isShort && this.#isShort) log.info("the disk has enough free space again");
    this.#isShort = isShort;
    if (!isShort) this.#needsAlarm = false;
  }

  /** Returns the other voters that are connected and have free space. */
  async #othersWithRoom(): Promise<readonly bigint[]> {
    const { memberId, state, transport } = this.#options;
    const others = state.cluster.voters().filter(({ id }) => id !== memberId);
    const answers = others.map(async ({ id }) => {
      if (transport.activeSince(id) === undefined) return [];
      // Older releases do not support this request.
      const hasRoom = await transport
        .peer(id)
        ?.hasRoom()
        .catch(() => true);
      return hasRoom === true ? [id] : [];
    });
    return (await Promise.all(answers)).flat();
  }
}
