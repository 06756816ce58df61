/**
 * Sends sessions of malformed HTTP/2 frames to the server's transport, for the given time. Fails if a session
 * fails, or if the heap has grown by the end.
 *
 * Usage: `node --conditions=source test/fuzz/http2.ts [--minutes=10] [--seed=N]`. With a seed,
 * only that session runs.
 */
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { runFuzzSession } from "../../packages/server/src/transport/rpc/testing/fuzz-session.ts";

const { values } = parseArgs({
  options: { minutes: { type: "string", default: "10" }, seed: { type: "string" } },
});
/**
 * Number of sessions before the baseline heap measurement, so that compiled code and warm caches do not count as leaks.
 */
const WARMUP_SESSIONS = 2000;
const HEAP_GROWTH_MIB_MAX = 8;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

const endMs = Date.now() + Number(values.minutes) * 60_000;
const first = Number(values.seed ?? Date.now() % 2 ** 31);

let sessions = 0;
let current = first;
process.on("uncaughtException", (error) => {
  console.error(`seed ${current} failed; reproduce it with --seed=${current}`, error);
  process.exit(1);
});
let baselineBytes = heapBytes();
for (let seed = first; ; seed++) {
  current = seed;
  await runFuzzSession(seed);
  sessions += 1;
  if (sessions === WARMUP_SESSIONS) baselineBytes = heapBytes();
  if (values.seed !== undefined || Date.now() >= endMs) break;
}
const growthMiB = (heapBytes() - baselineBytes) / 2 ** 20;
console.log(`${sessions} sessions from seed ${first}, heap grown by ${growthMiB.toFixed(1)} MiB`);
if (growthMiB > HEAP_GROWTH_MIB_MAX) process.exitCode = 1;
