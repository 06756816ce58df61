const { availableParallelism } = require("node:os");
const { setFlagsFromString } = require("node:v8");

const V8_POOL_THREADS = 4;

/**
 * Tunes the garbage collector for request latency. Call it only once the server is serving: after a flag
 * change, V8 rejects all cached code, including Node's own.
 */
module.exports = function tuneGc() {
  // Let the heap double between marking cycles. By default, several cycles can run back to back.
  setFlagsFromString("--heap-growing-percent=100");

  // A parallel collection wakes V8's whole thread pool, and on few cores requests then wait for a CPU. Only Node's
  // command line can shrink the pool, and a portable shebang line cannot pass options.
  const options = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
  if (availableParallelism() > V8_POOL_THREADS || options.includes("--v8-pool-size")) return;
  for (const phase of ["scavenge", "compaction", "pointer-update"]) {
    setFlagsFromString(`--no-parallel-${phase}`);
  }
};
