/**
 * Sizes the heap by how often it is collected. By default, V8 grows the young generation to its maximum under any
 * steady load, and does not shrink it while the process allocates at all.
 */
const MIB = 1024 * 1024;
/**
 * V8 counts buffers, even short-lived ones, as growth of the heap, but collects them in a minor collection only once
 * there are 32 MiB. With less headroom than that, large requests would cause a full collection every few megabytes.
 */
const BUSY_HEADROOM = { bytes: 40 * MIB, percent: 100 };
const LIGHT_HEADROOM = { bytes: 16 * MIB, percent: 50 };
const PERCENT_STEP = 25;
const PERCENT_MAX = 400;
/** Collections that follow each other more closely than this are worth avoiding with more memory. */
const MINOR_INTERVAL_MS = 125;
const MAJOR_INTERVAL_MS = 2000;
/** The allocation rate is averaged over this time, so that a short job, such as a compaction, does not grow the heap. */
const RATE_WINDOW_MS = 2000;
/** A burst is over once no collections have been too frequent for this long. */
export const QUIET_MS = 10_000;
/** A young generation up to this size is not worth a full collection to shrink it. */
const YOUNG_BYTES_SMALL = 8 * MIB;
/** Growth stops before collections are this far apart, so the load that made the young generation grow has ended. */
const OVERSIZED_INTERVAL_MS = 4 * MINOR_INTERVAL_MS;
/** With minor collections this far apart, an ordinary full collection probably shrinks the young generation. */
const IDLE_INTERVAL_MS = 5000;
/** The first such collection can fail, because V8's allocation rate still includes the end of the burst. */
const IDLE_ATTEMPTS_MAX = 2;
/** Between recurring bursts, the young generation stays large, because shrinking it makes the next burst much slower. */
const SHRINK_INTERVAL_MS = 600_000;
const RSS_GROWTH_MAX = 1.25;
/** Known garbage is worth a full collection at this fraction of the RSS. */
const GARBAGE_FRACTION = 1 / 32;

export interface Heap {
  youngBytes(): number;
  usedBytes(): number;
  /** The total size of the long-lived data that is known to have become garbage. */
  freedBytes(): number;
  /** Returns undefined if the size cannot be read. */
  residentBytes(): number | undefined;
  allowYoungGrowth(isAllowed: boolean): void;
  /** Sets how far the heap may grow between full collections. It takes effect at the end of the next one. */
  setHeadroom(percent: number): void;
  /**
   * A memory-reducing collection shrinks the young generation although the process allocates. It also drops the hidden
   * classes of requests, and with them the optimized code of the whole request path.
   */
  setMemoryReducing(isReducing: boolean): void;
  /** Starts a full collection, which also shrinks the young generation of an idle process. */
  collect(): void;
  /** Schedules `onQuiet` in `QUIET_MS`, in place of a pending call. */
  restartQuietTimer(): void;
}

export class HeapSizer {
  readonly #heap: Heap;
  readonly #memoryBytes: number;
  #headroom = LIGHT_HEADROOM;
  #lastMinorMs = -Infinity;
  #minorIntervalMs = Infinity;
  /** The young generation's sizes at its collections, summed with an exponential decay over `RATE_WINDOW_MS`. */
  #recentYoungBytes = 0;
  #lastMajorMs = -Infinity;
  #isCollecting = false;
  #hadBurst = false;
  /** The ordinary collections since the last burst that were meant to shrink the young generation. */
  #idleAttempts = 0;
  #lastShrinkMs = -Infinity;
  /** The lowest RSS since the last requested collection. */
  #settledBytes = Infinity;
  /** The value of `Heap.freedBytes` at the last requested collection. */
  #collectedBytes = 0;

  constructor(heap: Heap, memoryBytes: number) {
    this.#heap = heap;
    this.#memoryBytes = memoryBytes;
    heap.allowYoungGrowth(false);
    // Startup leaves garbage and a large young generation. Shrinking it later would drop the request path's optimized code.
    this.#shrinkYoung();
  }

  onMinor(nowMs: number): void {
    const youngBytes = this.#heap.youngBytes();
    this.#minorIntervalMs = nowMs - this.#lastMinorMs;
    this.#lastMinorMs = nowMs;
    this.#recentYoungBytes *= Math.exp(-this.#minorIntervalMs / RATE_WINDOW_MS);
    this.#recentYoungBytes += youngBytes;
    const isTooSmall = (this.#recentYoungBytes / RATE_WINDOW_MS) * MINOR_INTERVAL_MS > youngBytes;
    // V8's own maximum ignores the limits of ancestor cgroups.
    const youngBytesMax = Math.max(this.#memoryBytes / 32, YOUNG_BYTES_SMALL / 2);
    this.#heap.allowYoungGrowth(isTooSmall && youngBytes < youngBytesMax);
    if (isTooSmall) this.#onBurst();
    // A worker thread that has just started may have let the young generation double beyond its limit.
    if (!this.#isCollecting && youngBytes >= 2 * youngBytesMax) this.#shrinkYoung();
    this.#setHeadroom();
  }

  onMajor(nowMs: number): void {
    if (this.#isCollecting) {
      this.#isCollecting = false;
      this.#heap.setMemoryReducing(false);
    } else if (nowMs - this.#lastMajorMs < MAJOR_INTERVAL_MS) {
      this.#headroom = BUSY_HEADROOM;
      this.#onBurst();
    }
    this.#lastMajorMs = nowMs;
    this.#setHeadroom();
  }

  onQuiet(nowMs: number): void {
    const bytes = this.#heap.residentBytes() ?? this.#settledBytes;
    const isYoungLarge = this.#heap.youngBytes() > YOUNG_BYTES_SMALL;
    const isHeapLarge = this.#headroom === BUSY_HEADROOM || isYoungLarge;
    const hasGarbage = this.#heap.freedBytes() - this.#collectedBytes > bytes * GARBAGE_FRACTION;
    // Large buffers, such as those of a snapshot, can leave garbage without having caused frequent collections.
    const isDue =
      hasGarbage || (this.#hadBurst && isHeapLarge) || bytes > this.#settledBytes * RSS_GROWTH_MAX;
    // Bursts tend to recur, so the collection that follows one leaves its headroom. Unused headroom takes no memory.
    if (!this.#hadBurst) this.#headroom = LIGHT_HEADROOM;
    this.#hadBurst = false;
    this.#heap.restartQuietTimer();
    this.#settledBytes = isDue ? Infinity : Math.min(this.#settledBytes, bytes);
    const intervalMs = Math.max(this.#minorIntervalMs, nowMs - this.#lastMinorMs);
    const isOversized = isYoungLarge && intervalMs > OVERSIZED_INTERVAL_MS;
    if (isOversized && intervalMs > IDLE_INTERVAL_MS && this.#idleAttempts < IDLE_ATTEMPTS_MAX) {
      this.#idleAttempts++;
      this.#collect();
    } else if (isOversized && nowMs - this.#lastShrinkMs > SHRINK_INTERVAL_MS) {
      this.#lastShrinkMs = nowMs;
      this.#shrinkYoung();
    } else if (isDue) this.#collect();
  }

  #onBurst(): void {
    this.#hadBurst = true;
    this.#idleAttempts = 0;
    this.#heap.restartQuietTimer();
  }

  /**
   * By default, several marking cycles can run back to back. The headroom is a percentage, so it is updated after every
   * collection as the heap grows.
   *
   * V8 grows the heap at most halfway to its maximum size, but that size ignores the limits of ancestor cgroups and
   * cannot be changed at run time. So the same rule is applied here to half of the memory.
   */
  #setHeadroom(): void {
    const used = this.#heap.usedBytes();
    const toPercent = (bytes: number): number =>
      PERCENT_STEP * Math.ceil((100 * bytes) / used / PERCENT_STEP);
    const percent = Math.min(
      PERCENT_MAX,
      Math.max(this.#headroom.percent, toPercent(this.#headroom.bytes)),
      Math.max(PERCENT_STEP, toPercent((this.#memoryBytes / 2 - used) / 2)),
    );
    this.#heap.setHeadroom(percent);
  }

  #shrinkYoung(): void {
    this.#headroom = LIGHT_HEADROOM;
    this.#heap.setMemoryReducing(true);
    this.#collect();
  }

  #collect(): void {
    this.#setHeadroom();
    this.#isCollecting = true;
    this.#collectedBytes = this.#heap.freedBytes();
    this.#heap.collect();
  }
}
