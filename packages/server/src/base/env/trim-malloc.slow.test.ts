import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

const MIB = 1024 * 1024;
const BUFFERS_MIB = 24;
const REMAINING_BYTES_MAX = (BUFFERS_MIB / 2) * MIB;

/** Prints how much more memory is resident after a worker thread has exited. The settings are process-wide. */
const PROGRAM = `
  import { once } from "node:events";
  import { setTimeout as sleep } from "node:timers/promises";
  import { Worker } from "node:worker_threads";
  import { readAnonymousBytes } from "${new URL("process-usage.ts", import.meta.url)}";
  import { trimMalloc, trimMallocNow } from "${new URL("trim-malloc.ts", import.meta.url)}";

  const runWorker = (code) => once(new Worker(code, { eval: true, execArgv: [] }), "exit");
  trimMalloc();
  await sleep(100);
  // Freeing a large buffer makes glibc raise its thresholds, unless they have been set.
  await runWorker("Buffer.allocUnsafeSlow(30 * ${MIB})");
  const before = readAnonymousBytes();
  const fill = "globalThis.kept = Array.from({ length: ${BUFFERS_MIB} }, () => Buffer.alloc(${MIB}, 1))";
  await runWorker(fill);
  // A trim runs on a pool thread, which a busy host can delay.
  for (let i = 0; i < 100 && readAnonymousBytes() - before >= ${REMAINING_BYTES_MAX}; i++) {
    trimMallocNow();
    await sleep(100);
  }
  console.log(readAnonymousBytes() - before);
`;

/** Prints how many early trims two collections request, after a little and after much growth. */
const GROWTH_PROGRAM = `
  import { setTimeout as sleep } from "node:timers/promises";
  import { trimMalloc } from "${new URL("trim-malloc.ts", import.meta.url)}";

  const delays = [];
  const { setTimeout } = globalThis;
  performance.now = () => 0;
  globalThis.setTimeout = (callback, delayMs) => setTimeout(delays.push(delayMs) === 1 ? callback : () => {}, delayMs);
  // The second timer is set once the first trim has ended, and has the whole interval as its delay.
  for (; delays.length < 2; await sleep(10)) trimMalloc();
  const intervalMs = delays[1];
  globalThis.kept = [];
  const counts = [16, 80].map((mebibytes) => {
    kept.push(Buffer.alloc(mebibytes * ${MIB}, 1));
    trimMalloc();
    trimMalloc();
    return delays.splice(2).filter((delayMs) => delayMs < intervalMs).length;
  });
  console.log(JSON.stringify(counts));
`;

async function run(program: string): Promise<string> {
  const args = ["--conditions=source", "--input-type=module", "--eval", program];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const skip = header.glibcVersionRuntime === undefined && "needs glibc";

test("the buffers of a worker thread that has exited do not stay resident", { skip }, async () => {
  const stdout = await run(PROGRAM);
  assert.ok(Number.parseInt(stdout, 10) < REMAINING_BYTES_MAX, `${stdout} bytes remain`);
});

test("only a member that has grown much trims before the interval is over", { skip }, async () => {
  assert.deepEqual(JSON.parse(await run(GROWTH_PROGRAM)), [0, 1]);
});
