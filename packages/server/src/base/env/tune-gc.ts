import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { type Heap, HeapSizer, QUIET_MS } from "./heap-sizer.ts";
import { freedIndexBytes } from "./index-buffers.ts";
import { startCollection } from "./start-collection.ts";
import { trimMalloc } from "./trim-malloc.ts";

const V8_POOL_THREADS = 4;

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

const flags = new Map<string, number | boolean>();

function setFlag(name: string, value: number | boolean): void {
  if (flags.get(name) === value) return;
  flags.set(name, value);
  if (typeof value === "number") setFlagsFromString(`--${name}=${value}`);
  else setFlagsFromString(value ? `--${name}` : `--no-${name}`);
}

const v8Heap: Omit<Heap, "restartQuietTimer"> = {
  youngBytes: () =>
    getHeapSpaceStatistics().find((space) => space.space_name === "new_space")!.space_size,
  usedBytes: () => getHeapStatistics().used_heap_size,
  freedBytes: freedIndexBytes,
  residentBytes() {
    try {
      return process.memoryUsage.rss();
    } catch {
      // Reading /proc fails if no file descriptor is left.
      return undefined;
    }
  },
  // V8 resets the factor to 2 whenever a worker thread starts, so `setFlag` must not remember its last value.
  allowYoungGrowth: (isAllowed) =>
    setFlagsFromString(`--semi-space-growth-factor=${isAllowed ? 2 : 1}`),
  setHeadroom: (percent) => setFlag("heap-growing-percent", percent),
  setMemoryReducing: (isReducing) => setFlag("optimize-for-size", isReducing),
  collect: startCollection,
};

function sizeHeap(memoryBytes: number): void {
  const quiet = setTimeout(() => sizer.onQuiet(performance.now()), QUIET_MS).unref();
  process.on("worker", (worker) => worker.once("online", () => v8Heap.allowYoungGrowth(false)));
  new PerformanceObserver((list) => {
    for (const { detail, startTime } of list.getEntries() as Collection[]) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MINOR) sizer.onMinor(startTime);
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      sizer.onMajor(startTime);
      trimMalloc();
    }
  }).observe({ entryTypes: ["gc"] });
  // The observer comes first, because in a small heap the collection that this starts is synchronous.
  const sizer = new HeapSizer({ ...v8Heap, restartQuietTimer: () => quiet.refresh() }, memoryBytes);
}

/**
 * Tunes the garbage collector and the compiler for request latency and memory use. Call it only once the server is
 * serving: after a flag change, V8 rejects all cached code, including Node's own.
 */
export function tuneGc(memoryBytes: number, cores: number): void {
  sizeHeap(memoryBytes);
  // Code that runs rarely, such as an election, would otherwise be compiled again when it is most urgent.
  setFlag("flush-bytecode", false);

  // A parallel collection wakes V8's whole thread pool, and on few cores requests then wait for a CPU. Only Node's
  // command line can shrink the pool, and a portable shebang line cannot pass options.
  const options = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (cores > V8_POOL_THREADS || options.includes("--v8-pool-size")) return;
  for (const phase of ["scavenge", "compaction", "pointer-update"]) {
    setFlagsFromString(`--no-parallel-${phase}`);
  }
}
