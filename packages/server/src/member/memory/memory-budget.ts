/**
 * Divides a member's memory. Replicated data and clients each get what the other leaves, and caches what both leave. Data and
 * clients are counted rather than sampled, so garbage, caches and allocator slack never cause a rejection.
 *
 * This directory holds the policy. `MemoryGuard` recomputes a `MemoryBudget` as the member runs, for V8's heap and for the
 * whole process. Each use of memory is limited in its own way:
 *
 * - Data (`measure-data.ts`) is the same on every member, so members exchange reports (`peer-memory.ts`), and a write that
 *   does not fit on some voter is rejected before it is proposed (`memory-guard.ts`).
 * - Clients hold connections, streams and watchers. The data must leave room for what they hold now, except for the clients
 *   that `ClientMemory` restrains (`MemoryBudget.reserve`).
 * - Caches shrink, and garbage is collected, as the process nears its limit (`memory-reclaimer.ts`).
 * - Requests and responses in flight have fixed shares (`fixed-budgets.ts`). `ReadAdmission` queues the large reads that do
 *   not fit, and `BufferBudget` bounds what all connections buffer.
 *
 * `ClientMemory`, `ReadAdmission` and `BufferBudget` act on connections, so they are in `transport/rpc/memory/`, and
 * `daemon/resource-limits.ts` connects them to this policy. `base/memory/` has the types that the layers share.
 */
import type { MemoryUsage } from "@kvorum/proto";
import {
  bothKinds,
  MEMORY_KINDS,
  type MemoryKind,
  type MemorySizes,
  NO_MEMORY,
  tighterKind,
  usedFraction,
} from "../../base/memory/memory-sizes.ts";

const MIB = 1024 * 1024;
/** The runtime, the storage engine and the smallest caches. */
const RUNTIME_BYTES: MemorySizes = { heap: 24 * MIB, process: 80 * MIB };
/** A member with very little memory takes less, and must still have room for some data. */
const RUNTIME_FRACTION_MAX = 0.4;
/**
 * The runtime and the data may take this much of a limit. The rest is for clients, reads, garbage and the next start. V8
 * aborts from 80% of its heap on, if collections take most of the time.
 */
const BUDGET_FRACTION: MemorySizes = { heap: 0.7, process: 0.65 };
/**
 * Clients and caches may raise the usage to this fraction, and clients always get the smaller one. A cgroup also pays for
 * the pages of the member's code, so a member stalls on page faults well before it is killed.
 */
const STEADY_FRACTION = 0.7;
const CLIENT_FRACTION_MIN: MemorySizes = { heap: 0.07, process: 0.1 };
/** Clients fill this fraction of their reservation, which is below the one from which they are restrained. */
const RESERVED_FRACTION_USED = 0.85;
/** Clients may have reserved all free memory, so any write reaches into it. Only this much of a limit counts. */
const REACHED_FRACTION = 0.025;
/** One entry or read may briefly raise the usage to this fraction, and may always take the smaller one. */
const PEAK_FRACTION = 0.8;
const SPARE_FRACTION_MIN = 0.1;

export class MemoryBudget {
  readonly limits: MemorySizes;
  readonly data: MemorySizes;
  /** The runtime and the data. */
  readonly needed: MemorySizes;
  readonly budgets: MemorySizes;
  readonly reserved: MemorySizes;

  constructor(limits: MemorySizes, data: MemorySizes, reserved: MemorySizes = NO_MEMORY) {
    this.reserved = reserved;
    this.limits = limits;
    this.data = data;
    this.needed = bothKinds(
      (kind) => data[kind] + Math.min(RUNTIME_BYTES[kind], limits[kind] * RUNTIME_FRACTION_MAX),
    );
    this.budgets = bothKinds((kind) =>
      Math.max(1, limits[kind] * BUDGET_FRACTION[kind] - this.#aboveMinimum(kind)),
    );
  }

  /**
   * Returns this budget with a reservation for clients that hold `held` now.
   *
   * The reservation follows the clients down at once, but grows only into memory that is free below `STEADY_FRACTION`. The
   * data may go on until it and the reservation take `BUDGET_FRACTION` plus `CLIENT_FRACTION_MIN`, which is more. So clients
   * that grow never exhaust the data's budget, and data that grows never takes what clients hold. Nothing has to tell a leak
   * from steady clients: a leak outgrows its reservation, is restrained, and from then on is not part of `held`.
   */
  reserve(held: MemorySizes): MemoryBudget {
    const reserved = bothKinds((kind) => {
      const available = Math.max(this.reserved[kind], this.#steadyBytes(kind));
      return Math.min(held[kind] / RESERVED_FRACTION_USED, available);
    });
    return new MemoryBudget(this.limits, this.data, reserved);
  }

  /** The reservation in the tighter budget, or 0 if it takes nothing from the data. */
  get bindingReservedBytes(): number {
    const { kind } = this.tightest;
    return this.#aboveMinimum(kind) > 0 ? this.reserved[kind] : 0;
  }

  /** True if the data has grown into the memory that clients have reserved, which their own growth cannot cause. */
  get hasReachedClients(): boolean {
    return MEMORY_KINDS.some(
      (kind) =>
        this.#aboveMinimum(kind) > 0 &&
        this.reserved[kind] > this.#steadyBytes(kind) + this.limits[kind] * REACHED_FRACTION,
    );
  }

  /** The used fraction of the tighter budget. */
  get ratio(): number {
    return usedFraction(this.needed, this.budgets);
  }

  get tightest(): MemoryUsage {
    const kind = tighterKind(this.needed, this.budgets);
    const [budgetBytes, limitBytes] = [this.budgets[kind], this.limits[kind]];
    return { kind, neededBytes: this.needed[kind], budgetBytes, limitBytes };
  }

  /** Data that nothing could refuse, such as a non-voter's, displaces even a reservation before it ends the member. */
  get forClients(): MemorySizes {
    return bothKinds((kind) => {
      const limit = this.limits[kind];
      const reserved = Math.min(this.reserved[kind], limit * PEAK_FRACTION - this.needed[kind]);
      return Math.max(this.#steadyBytes(kind), limit * CLIENT_FRACTION_MIN[kind], reserved);
    });
  }

  forCaches(clients: MemorySizes): MemorySizes {
    return bothKinds((kind) => Math.max(0, this.#steadyBytes(kind) - clients[kind]));
  }

  /** Returns what one entry or read may take for a short time. */
  spare(clients: MemorySizes): MemorySizes {
    return bothKinds((kind) => {
      const limit = this.limits[kind];
      const freeBytes = limit * PEAK_FRACTION - this.needed[kind] - clients[kind];
      return Math.max(freeBytes, limit * SPARE_FRACTION_MIN);
    });
  }

  #aboveMinimum(kind: MemoryKind): number {
    return Math.max(0, this.reserved[kind] - this.limits[kind] * CLIENT_FRACTION_MIN[kind]);
  }

  #steadyBytes(kind: MemoryKind): number {
    return this.limits[kind] * STEADY_FRACTION - this.needed[kind];
  }
}
