/**
 * Estimates the memory that a member needs, without garbage. Any sample is an upper bound, so a low one counts at once.
 * A high one counts only after a full collection, which the meter requests if the result could change a decision.
 */
import type { MemoryUsage } from "@kvorum/proto";
import type { ProcessMemory } from "../../env/process-memory.ts";

const MIB = 1024 * 1024;
/** V8 aborts from 80% on, if collections take most of the time. */
const HEAP_BUDGET_FRACTION = 0.7;
/** The rest is left for garbage, reads, deletions, compactions and the next start. */
const PROCESS_BUDGET_FRACTION = 0.65;
/** The runtime and the storage engine allocate about this much that V8 does not count. */
const NATIVE_BYTES = 48 * MIB;
/** An idle member has up to this much in buffers. */
const IDLE_BUFFER_BYTES = 16 * MIB;
const RESIDENT_FRACTION_MAX = 0.9;
/** Above this fraction of the limit, freed memory is returned to the kernel without delay. */
const TRIM_FRACTION = 0.75;
/** One request may raise the usage to this fraction of a limit, and may always take the smaller fraction. */
const PEAK_FRACTION = 0.8;
const SPARE_FRACTION_MIN = 0.05;
/** Memory is nearly exhausted from this fraction of a budget on. */
export const WARNING_RATIO = 0.8;
/** Objects that die during a collection survive it, so a smaller excess than this needs a second collection. */
const CERTAIN_RATIO = 1.1;
/** V8 frees dead buffers in the background, shortly after a collection. */
const SWEEP_MS = 150;
/** The pause between requested collections grows with the heap, as their cost does. */
const PAUSE_MS = 500;
const PAUSE_MS_PER_MIB = 10;
/** A member can stay at a high level for days, so it looks for a decrease less often than for an increase. */
const EXHAUSTED_PAUSES = 3;
const WARNING_PAUSES = 10;
/** V8 does not know how little room a full member has, so garbage of this fraction of its memory is collected soon. */
const GARBAGE_FRACTION_MAX = 0.06;
const GARBAGE_PAUSES = 0.1;
/** A store of up to this fraction of a limit leaves room for another one that fills its budget. */
const REPLACEABLE_FRACTION = 0.2;
const EMPTY_HEAP_BYTES = 32 * MIB;

/** Reports whether a member can load another store, of unknown size, while the current one serves reads. */
export function fitsSecondStore(process: ProcessMemory): boolean {
  const { heapBytes, indexBytes } = process.sample();
  const heap = Math.max(0, heapBytes - EMPTY_HEAP_BYTES);
  const fraction = Math.max(heap / process.heapBytesMax, (heap + indexBytes) / process.bytesMax);
  return fraction <= REPLACEABLE_FRACTION;
}

export interface MemoryMeterOptions {
  readonly process: ProcessMemory;
  /** The buffers of running reads, which have their own budget. */
  readonly readBytes: () => number;
  /** The sum of the budgets of the in-memory Raft log and the value cache. */
  readonly cachedBytesMax: number;
  /** Receives the size of the process while it is high and so has been measured without garbage, and otherwise 0. */
  readonly onHighUsage: (neededBytes: number) => void;
}

type Sizes = Readonly<Record<MemoryUsage["kind"], number>>;

interface Sample extends Sizes {
  /** The size of the process together with the buffers of writes in progress. */
  readonly total: number;
}

function lowest(a: Sizes, b: Sizes): Sizes {
  return { heap: Math.min(a.heap, b.heap), process: Math.min(a.process, b.process) };
}

export class MemoryMeter {
  readonly #options: MemoryMeterOptions;
  readonly #reservedBytes: () => number;
  readonly #limits: Sizes;
  readonly #budgets: Sizes;
  #needed: Sizes = { heap: 0, process: 0 };
  #latest: Sizes = this.#needed;
  /** The lowest sizes since a collection whose buffers are still being freed. */
  #sweep: { sizes: Sizes; readonly endMs: number } | undefined;
  /** The lowest total since the last collection. */
  #collectedTotal = 0;
  /** The buffers that have never been freed, such as those of an application that embeds the member. */
  #foreignBytes = Infinity;
  #isSuspected = false;
  #collections: number;
  #collectedMs = -Infinity;
  #measurements = 0;

  /** `reservedBytes` returns the heap that counts as needed, because work that cannot be rejected may take it. */
  constructor(options: MemoryMeterOptions, reservedBytes: () => number) {
    const { heapBytesMax, bytesMax, collections } = options.process;
    this.#options = options;
    this.#reservedBytes = reservedBytes;
    this.#collections = collections;
    this.#limits = { heap: heapBytesMax, process: bytesMax };
    this.#budgets = {
      heap: Math.floor(heapBytesMax * HEAP_BUDGET_FRACTION),
      process: Math.floor(bytesMax * PROCESS_BUDGET_FRACTION),
    };
  }

  /** The used fraction of the tighter budget. */
  get ratio(): number {
    return this.#ratioOf(this.#needed);
  }

  /** The number of results that have followed a collection. */
  get measurements(): number {
    return this.#measurements;
  }

  get tightest(): MemoryUsage {
    return this.usage(this.#needed.heap / this.#budgets.heap === this.ratio ? "heap" : "process");
  }

  usage(kind: MemoryUsage["kind"]): MemoryUsage {
    const [budgetBytes, limitBytes] = [this.#budgets[kind], this.#limits[kind]];
    return { kind, neededBytes: this.#needed[kind], budgetBytes, limitBytes };
  }

  /** Returns the memory that one request may take for a short time. */
  spareBytes(kind: MemoryUsage["kind"]): number {
    const limit = this.#limits[kind];
    // A low result is outdated while a high sample awaits its collection, as after a restart.
    const sizes = this.ratio < WARNING_RATIO ? this.#latest : this.#needed;
    return Math.max(limit * PEAK_FRACTION - sizes[kind], limit * SPARE_FRACTION_MIN);
  }

  /** `isRejecting` makes the meter look for a decrease more often. */
  tick(nowMs: number, isRejecting: boolean): void {
    const { process } = this.#options;
    const sizes = this.#sample();
    this.#latest = sizes;
    const ratio = this.#ratioOf(sizes);
    this.#needed = ratio < WARNING_RATIO ? sizes : lowest(this.#needed, sizes);
    if (ratio < 1) this.#isSuspected = false;
    if (process.collections !== this.#collections) {
      this.#collections = process.collections;
      this.#collectedMs = nowMs;
      this.#collectedTotal = Infinity;
      this.#sweep ??= { sizes, endMs: nowMs + SWEEP_MS };
    }
    this.#collectedTotal = Math.min(this.#collectedTotal, sizes.total);
    if (this.#sweep !== undefined) {
      this.#sweep.sizes = lowest(this.#sweep.sizes, sizes);
      if (nowMs < this.#sweep.endMs) return;
      this.#accept(this.#sweep.sizes);
      this.#sweep = undefined;
    }
    this.#options.onHighUsage(this.ratio < WARNING_RATIO ? 0 : this.#needed.process);
    const pauseMs = PAUSE_MS + (PAUSE_MS_PER_MIB * sizes.heap) / MIB;
    if (nowMs - this.#collectedMs <= this.#countPauses(sizes, isRejecting) * pauseMs) return;
    this.#collectedMs = nowMs;
    process.collect();
  }

  #countPauses(sizes: Sample, isRejecting: boolean): number {
    const ratio = this.#ratioOf(sizes);
    const growth = (sizes.total - this.#collectedTotal) / this.#limits.process;
    const isFull = ratio >= 1 || sizes.total >= this.#budgets.process;
    if (isFull && growth > GARBAGE_FRACTION_MAX) return GARBAGE_PAUSES;
    if (ratio < WARNING_RATIO && !isRejecting) return Infinity;
    if ([WARNING_RATIO, 1].some((level) => this.ratio < level && ratio >= level)) return 1;
    return isRejecting ? EXHAUSTED_PAUSES : WARNING_PAUSES;
  }

  #accept(sizes: Sizes): void {
    const ratio = this.#ratioOf(sizes);
    this.#isSuspected = !this.#isSuspected && this.ratio < 1 && ratio >= 1 && ratio < CERTAIN_RATIO;
    if (this.#isSuspected) {
      this.#collectedMs = -Infinity;
    } else {
      this.#needed = sizes;
      this.#measurements++;
    }
  }

  /**
   * The resident size alone would make a rejection last, because allocators keep freed memory. It only corrects the
   * count: down for buffers that were never touched, and up if the kernel is about to kill a member with a large store.
   */
  #sample(): Sample {
    const { process, readBytes, cachedBytesMax } = this.#options;
    const { heapBytes, bufferBytes, indexBytes } = process.sample();
    const reserved = this.#reservedBytes();
    const heap = heapBytes + reserved;
    const budget = this.#budgets.process;
    const buffers = Math.max(0, bufferBytes - readBytes());
    const unknownBytes = Math.max(0, bufferBytes - indexBytes - IDLE_BUFFER_BYTES);
    this.#foreignBytes = Math.min(this.#foreignBytes, unknownBytes);
    const retainedBytes = indexBytes + this.#foreignBytes;
    // Further buffers belong to writes in progress. Flow control bounds them, and no compaction would free them.
    const counted = NATIVE_BYTES + heap + Math.min(buffers, retainedBytes + cachedBytesMax);
    const total = NATIVE_BYTES + heap + buffers;
    const resident = total < budget / 2 ? undefined : process.residentBytes();
    if (resident === undefined) return { heap, process: counted, total };
    if (resident >= process.bytesMax * TRIM_FRACTION) process.trim();
    const isStoreLarge = NATIVE_BYTES + heap + retainedBytes >= budget / 2;
    const isCritical =
      isStoreLarge && resident - readBytes() >= process.bytesMax * RESIDENT_FRACTION_MAX;
    return {
      heap,
      process: Math.min(resident + reserved, Math.max(counted, isCritical ? budget : 0)),
      total: Math.min(resident + reserved, total),
    };
  }

  #ratioOf({ heap, process }: Sizes): number {
    return Math.max(heap / this.#budgets.heap, process / this.#budgets.process);
  }
}
