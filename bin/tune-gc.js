const { availableParallelism } = require("node:os");
const { setFlagsFromString } = require("node:v8");

const V8_POOL_THREADS = 4;

/**
 * Tunes the garbage collector for request latency. Call it once the daemon serves: V8 rejects cached code, Node's
 * own included, after a flag has changed.
 */
module.exports = function tuneGc() {
  // The heap may double before it is marked again. By default, several markings can follow each other at once.
  setFlagsFromString("--heap-growing-percent=100");

  // A parallel collection wakes V8's whole thread pool, and on few cores requests then wait for a CPU. Only Node's
  // command line can shrink the pool, and a portable shebang line cannot pass options.
  const options = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
  if (availableParallelism() > V8_POOL_THREADS || options.includes("--v8-pool-size")) return;
  for (const phase of ["scavenge", "compaction", "pointer-update"]) {
    setFlagsFromString(`--no-parallel-${phase}`);
  }
};
