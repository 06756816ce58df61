import {
  constants,
  type NodeGCPerformanceDetail,
  type PerformanceEntry,
  PerformanceObserver,
} from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { trimMalloc } from "./trim-malloc.ts";

const MIB = 1024 * 1024;
const V8_POOL_THREADS = 4;
/**
 * V8 counts buffers, even short-lived ones, as growth of the heap, but collects them in a minor collection only once
 * there are 32 MiB. With less headroom than that, large requests would cause a full collection every few megabytes.
 */
const BUSY_HEADROOM = { bytes: 48 * MIB, percent: 100 };
const LIGHT_HEADROOM = { bytes: 16 * MIB, percent: 50 };
const PERCENT_STEP = 25;
const PERCENT_MAX = 400;
/** Collections that follow each other more closely than this are worth avoiding with more memory. */
const MINOR_INTERVAL_MS = 250;
const MAJOR_INTERVAL_MS = 2000;
/** Until the young generation has grown, it promotes the requests in flight, which brings on full collections. */
const FAST_GROWTH = 4;
/** A burst is over once no collections have been that frequent for this long. */
const BURST_END_MS = 10_000;
/** A young generation up to this size is not worth a full collection to shrink it. */
const YOUNG_BYTES_SMALL = 8 * MIB;
/** Growth stops before collections are this far apart, so the load that made the young generation grow has ended. */
const OVERSIZED_INTERVAL_MS = 2 * MINOR_INTERVAL_MS;
/** With minor collections this far apart, an ordinary full collection probably shrinks the young generation. */
const IDLE_INTERVAL_MS = 5000;
/** The first such collection can fail, because V8's allocation rate still includes the end of the burst. */
const IDLE_ATTEMPTS_MAX = 2;
/** Between recurring bursts, the young generation stays large, because shrinking it makes the next burst much slower. */
const SHRINK_INTERVAL_MS = 600_000;
const RSS_GROWTH_MAX = 1.25;
/** V8 starts incremental marking once buffers have grown by 64 MiB. */
const MARKING_TRIGGER_BYTES = 65 * MIB;

/** A quarter of V8's default. Compiling still earlier costs more CPU time than it saves. */
const INTERRUPT_BUDGET_BYTES = 16 * 1024;
/** Much of the code that runs in this time, such as that of startup and catch-up, is not needed again. */
const STARTUP_MS = 10_000;

type Collection = PerformanceEntry & { readonly detail: NodeGCPerformanceDetail };

const flags = new Map<string, number | boolean>();

function setFlag(name: string, value: number | boolean): void {
  if (flags.get(name) === value) return;
  flags.set(name, value);
  if (typeof value === "number") setFlagsFromString(`--${name}=${value}`);
  else setFlagsFromString(value ? `--${name}` : `--no-${name}`);
}

function youngBytes(): number {
  return getHeapSpaceStatistics().find((space) => space.space_name === "new_space")!.space_size;
}

/** Returns undefined if /proc cannot be read, for example because no file descriptor is left. */
function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch {
    return undefined;
  }
}

/**
 * Sizes the heap by how often it is collected. By default, V8 grows the young generation to its maximum under any
 * steady load, and does not shrink it while the process allocates at all.
 */
class HeapSizer {
  readonly #memoryBytes: number;
  #headroom = LIGHT_HEADROOM;
  #lastMinorMs = -Infinity;
  #minorIntervalMs = Infinity;
  #lastMajorMs = -Infinity;
  #isShrinking = false;
  #hadBurst = false;
  /** The ordinary collections since the last burst that were meant to shrink the young generation. */
  #idleAttempts = 0;
  #lastShrinkMs = -Infinity;
  /** The lowest RSS since the last shrinking. It starts at 0, because startup leaves garbage. */
  #settledBytes = 0;
  readonly #quiet = setTimeout(() => this.#onQuiet(), BURST_END_MS).unref();

  constructor(memoryBytes: number) {
    this.#memoryBytes = memoryBytes;
    this.#setYoungGrowth(1);
    this.#setHeadroom();
    process.on("worker", (worker) => worker.once("online", () => this.#setYoungGrowth(1)));
  }

  onCollection({ detail, startTime }: Collection): void {
    if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.#onMajor(startTime);
    else if (detail.kind === constants.NODE_PERFORMANCE_GC_MINOR) this.#onMinor(startTime);
    this.#setHeadroom();
  }

  #onMinor(nowMs: number): void {
    this.#minorIntervalMs = nowMs - this.#lastMinorMs;
    this.#lastMinorMs = nowMs;
    const wantedGrowth = MINOR_INTERVAL_MS / this.#minorIntervalMs;
    this.#setYoungGrowth(wantedGrowth);
    if (wantedGrowth > 1) this.#onBurst();
    // The headroom takes effect only after the next full collection, so a heavy load must not wait for two of them.
    if (wantedGrowth > FAST_GROWTH) this.#headroom = BUSY_HEADROOM;
    // A worker thread that has just started may have let the young generation double beyond its limit.
    if (!this.#isShrinking && youngBytes() >= 2 * this.#youngBytesMax) this.#shrinkYoung();
  }

  #onMajor(nowMs: number): void {
    if (!this.#isShrinking && nowMs - this.#lastMajorMs < MAJOR_INTERVAL_MS) {
      this.#headroom = BUSY_HEADROOM;
      this.#onBurst();
    }
    this.#lastMajorMs = nowMs;
    if (this.#isShrinking) setFlag("optimize-for-size", false);
    this.#isShrinking = false;
    trimMalloc();
  }

  #onBurst(): void {
    this.#hadBurst = true;
    this.#idleAttempts = 0;
    this.#quiet.refresh();
  }

  /** Large buffers, such as those of a snapshot, can leave garbage without having caused frequent collections. */
  #onQuiet(): void {
    const bytes = residentBytes() ?? this.#settledBytes;
    const isYoungLarge = youngBytes() > YOUNG_BYTES_SMALL;
    const isHeapLarge = this.#headroom === BUSY_HEADROOM || isYoungLarge;
    const isDue = (this.#hadBurst && isHeapLarge) || bytes > this.#settledBytes * RSS_GROWTH_MAX;
    // Bursts tend to recur, so the collection that follows one leaves its headroom. Unused headroom takes no memory.
    if (!this.#hadBurst) this.#headroom = LIGHT_HEADROOM;
    this.#hadBurst = false;
    this.#quiet.refresh();
    this.#settledBytes = isDue ? Infinity : Math.min(this.#settledBytes, bytes);
    const nowMs = performance.now();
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

  /** V8's own maximum ignores the limits of ancestor cgroups. */
  get #youngBytesMax(): number {
    return Math.max(this.#memoryBytes / 32, YOUNG_BYTES_SMALL / 2);
  }

  /** V8 resets the factor to 2 whenever a worker thread starts, so its last value cannot be remembered. */
  #setYoungGrowth(wanted: number): void {
    const growth = Math.min(wanted, this.#youngBytesMax / youngBytes());
    const factor = growth > FAST_GROWTH ? FAST_GROWTH : growth > 1 ? 2 : 1;
    setFlagsFromString(`--semi-space-growth-factor=${factor}`);
  }

  /**
   * Sets how far the heap grows between marking cycles; by default, several can run back to back. V8 reads the flag
   * at the end of a full collection, so it is updated after every collection as the heap grows.
   *
   * V8 grows the heap at most halfway to its maximum size, but that size ignores the limits of ancestor cgroups and
   * cannot be changed at run time. So the same rule is applied here to half of the memory.
   */
  #setHeadroom(): void {
    const used = getHeapStatistics().used_heap_size;
    const toPercent = (bytes: number): number =>
      PERCENT_STEP * Math.ceil((100 * bytes) / used / PERCENT_STEP);
    const percent = Math.min(
      PERCENT_MAX,
      Math.max(this.#headroom.percent, toPercent(this.#headroom.bytes)),
      Math.max(PERCENT_STEP, toPercent((this.#memoryBytes / 2 - used) / 2)),
    );
    setFlag("heap-growing-percent", percent);
  }

  /**
   * Makes V8 shrink the young generation although the process allocates. This is the last resort: such a collection
   * also drops the hidden classes of requests, and with them the optimized code of the whole request path.
   */
  #shrinkYoung(): void {
    this.#headroom = LIGHT_HEADROOM;
    setFlag("optimize-for-size", true);
    this.#collect();
  }

  /**
   * Starts an incremental collection, which also shrinks the young generation of an idle process. Node.js can request
   * only collections that block the event loop throughout, so a large buffer provokes this one. Its pages are never touched.
   */
  #collect(): void {
    this.#setHeadroom();
    this.#isShrinking = true;
    try {
      Buffer.allocUnsafeSlow(MARKING_TRIGGER_BYTES);
    } catch {
      // The address space is limited. The next regular collection takes its place.
    }
  }
}

/**
 * Node.js 20 has no mid-tier compiler, and by default optimizes the request path only after tens of thousands of requests.
 * At 20 requests a second, that takes about half an hour. Later releases do not have this flag.
 */
function optimizeEarlier(): void {
  if (!process.versions.node.startsWith("20.")) return;
  setTimeout(() => setFlag("interrupt-budget", INTERRUPT_BUDGET_BYTES), STARTUP_MS).unref();
}

/**
 * Tunes the garbage collector and the compiler for request latency and memory use. Call it only once the server is
 * serving: after a flag change, V8 rejects all cached code, including Node's own.
 */
export function tuneGc(memoryBytes: number, cores: number): void {
  const sizer = new HeapSizer(memoryBytes);
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) sizer.onCollection(entry as Collection);
  }).observe({ entryTypes: ["gc"] });
  // Code that runs rarely, such as an election, would otherwise be compiled again when it is most urgent.
  setFlag("flush-bytecode", false);
  optimizeEarlier();

  // A parallel collection wakes V8's whole thread pool, and on few cores requests then wait for a CPU. Only Node's
  // command line can shrink the pool, and a portable shebang line cannot pass options.
  const options = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (cores > V8_POOL_THREADS || options.includes("--v8-pool-size")) return;
  for (const phase of ["scavenge", "compaction", "pointer-update"]) {
    setFlagsFromString(`--no-parallel-${phase}`);
  }
}
