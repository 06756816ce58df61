/**
 * Records the stalls of a server's event loop. Preload it with `node --import <this>?file=<path>`. A timer fires every
 * two milliseconds. When it fires late, a line is appended to the file:
 *
 *     {"atMs": when it fired (Unix), "ms": how late, "ranMs": …, "waitedMs": …}
 *
 * Since the previous timer, the thread ran for `ranMs` and waited for a CPU for `waitedMs`, according to the kernel.
 * The wait is caused by the host, not by the server. Any remaining time was spent in disk I/O, or the host itself was
 * paused.
 */
import { appendFileSync, openSync, readSync } from "node:fs";

const PERIOD_MS = 2;
const NOTED_MS = 5;
const NANOS_PER_MS = 1e6;

const file = new URL(import.meta.url).searchParams.get("file");
// The main thread's ID equals the process ID.
const schedstat = openSync(`/proc/self/task/${process.pid}/schedstat`);
const text = Buffer.alloc(128);

/** Returns the total time that this thread has spent running and waiting for a CPU. */
function threadTimes() {
  const length = readSync(schedstat, text, 0, text.length, 0);
  const [ran, waited] = text.latin1Slice(0, length).split(" ").map(Number);
  return { ranMs: ran / NANOS_PER_MS, waitedMs: waited / NANOS_PER_MS };
}

function since(before, after) {
  return { ranMs: after.ranMs - before.ranMs, waitedMs: after.waitedMs - before.waitedMs };
}

let lastMs = performance.now();
let last = threadTimes();

setInterval(() => {
  const nowMs = performance.now();
  const now = threadTimes();
  const late = nowMs - lastMs - PERIOD_MS;
  if (late >= NOTED_MS) {
    const stall = { atMs: Date.now(), ms: late, ...since(last, now) };
    appendFileSync(file, `${JSON.stringify(stall)}\n`);
  }
  lastMs = nowMs;
  last = now;
}, PERIOD_MS).unref();
