/**
 * Counts a member's work. Preload it with `node --import <this>?dir=<path>`. Each connection to the socket `<dir>/<pid>`
 * receives the counts since the previous one, as the JSON of a `Reading` (count-requests.ts).
 *
 * Counting calls turns V8's optimizing compiler off, so the counts do not depend on how warm the code is. They include the
 * allocations that the compiler would remove. From the first reading on, periodic timers do not fire, so the counts do not
 * depend on how long the requests take either.
 */
import { readFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";

const SAMPLING = {
  samplingInterval: 1024,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
};

/** Shorter timers belong to a request. */
const PERIODIC_MS = 20;
let isCounting = false;

function suspendPeriodicTimers() {
  for (const name of ["setTimeout", "setInterval"]) {
    const schedule = globalThis[name];
    globalThis[name] = (callback, delayMs, ...args) => {
      if (!(delayMs >= PERIODIC_MS)) return schedule(callback, delayMs, ...args);
      return schedule(() => isCounting || callback(...args), delayMs);
    };
  }
}

const sumAllocated = ({ selfSize, children }) =>
  children.reduce((sum, child) => sum + sumAllocated(child), selfSize);

function readTotals() {
  const writes = /^syscw: (\d+)$/m.exec(readFileSync("/proc/self/io", "latin1"))[1];
  return { turns: performance.nodeTiming.uvMetricsInfo.loopCount, writes: Number(writes) };
}

if (isMainThread) {
  suspendPeriodicTimers();
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true });
  let before;

  const read = async () => {
    isCounting = true;
    const { turns, writes } = readTotals();
    const sampled = before && (await session.post("HeapProfiler.stopSampling"));
    const calls = {};
    for (const { url, functions } of (await session.post("Profiler.takePreciseCoverage")).result) {
      for (const { functionName, ranges } of functions) {
        const name = url.startsWith("node:") ? `${url} ${functionName}` : functionName;
        if (ranges[0].count > 0)
          calls[name] = (Object.hasOwn(calls, name) ? calls[name] : 0) + ranges[0].count;
      }
    }
    const reading = before && {
      turns: turns - before.turns,
      writes: writes - before.writes,
      allocatedBytes: sumAllocated(sampled.profile.head),
      calls,
    };
    const text = JSON.stringify(reading ?? null);
    // This discards the calls that the reading itself has made.
    await session.post("Profiler.takePreciseCoverage");
    await session.post("HeapProfiler.startSampling", SAMPLING);
    before = readTotals();
    return text;
  };

  const path = join(new URL(import.meta.url).searchParams.get("dir"), String(process.pid));
  createServer((socket) => void read().then((text) => socket.end(text)))
    .listen(path)
    .unref();
}
