const { availableParallelism } = require("node:os");
const { PerformanceObserver } = require("node:perf_hooks");
const { getHeapStatistics, setFlagsFromString } = require("node:v8");

const V8_POOL_THREADS = 4;
/**
 * V8 counts buffers, even short-lived ones, as growth of the heap, but collects them in a minor collection only once
 * there are 32 MiB. With less headroom than that, large requests would cause a full collection every few megabytes.
 */
const HEADROOM_BYTES_MIN = 48 * 1024 * 1024;
const PERCENT_STEP = 25;
const PERCENT_MAX = 400;
/** V8 sizes its heap to half of the memory that it detects, but to no less than this. */
const HEAP_BYTES_MIN = 256 * 1024 * 1024;

let growthPercent;

/**
 * Lets the heap at least double between marking cycles; by default, several can run back to back. V8 reads the flag
 * at the end of a full collection, so it is updated after every collection as the heap grows.
 *
 * V8 grows the heap at most halfway to its maximum size, but that size ignores the limits of ancestor cgroups and
 * cannot be changed at run time. So the same rule is applied here to `heapBytesMax`.
 */
function setHeadroom(heapBytesMax) {
  const used = getHeapStatistics().used_heap_size;
  const toPercent = (bytes) => PERCENT_STEP * Math.ceil((100 * bytes) / used / PERCENT_STEP);
  const next = Math.min(
    PERCENT_MAX,
    Math.max(100, toPercent(HEADROOM_BYTES_MIN)),
    Math.max(PERCENT_STEP, toPercent((heapBytesMax - used) / 2)),
  );
  if (next !== growthPercent) setFlagsFromString(`--heap-growing-percent=${next}`);
  growthPercent = next;
}

/**
 * Tunes the garbage collector for request latency. Call it only once the server is serving: after a flag
 * change, V8 rejects all cached code, including Node's own.
 */
module.exports = function tuneGc({ memoryBytes = Infinity, cores = availableParallelism() } = {}) {
  const update = () => setHeadroom(Math.max(memoryBytes / 2, HEAP_BYTES_MIN));
  update();
  new PerformanceObserver(update).observe({ entryTypes: ["gc"] });

  // A parallel collection wakes V8's whole thread pool, and on few cores requests then wait for a CPU. Only Node's
  // command line can shrink the pool, and a portable shebang line cannot pass options.
  const options = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
  if (cores > V8_POOL_THREADS || options.includes("--v8-pool-size")) return;
  for (const phase of ["scavenge", "compaction", "pointer-update"]) {
    setFlagsFromString(`--no-parallel-${phase}`);
  }
};
