/**
 * Splits backup work into short time slices and sleeps after each one while requests are being served.
 * Otherwise a thread that wakes up for a request would wait several milliseconds for the kernel to preempt
 * the backup thread, however low its priority.
 */
import type { BucketSource } from "../backup/bolt/bucket-source.ts";
import { nodeClock } from "../env/node-env.ts";

const SLICE_MS = 0.5;
const SLEEP_MS = 0.05;

/** Never notified, so that a wait on it always sleeps for the full timeout. */
const sleepCell = new Int32Array(new SharedArrayBuffer(4));

/**
 * Sleeps by blocking the current thread, which must be the backup thread. `requestCounter` changes with each
 * request served. Reading throws once `signal` is aborted.
 */
export function throttledSource(
  source: BucketSource,
  requestCounter: Int32Array,
  signal: AbortSignal,
): BucketSource {
  return {
    name: source.name,
    lengths: () => throttle(source.lengths(), requestCounter, signal),
    entries: () => throttle(source.entries(), requestCounter, signal),
  };
}

async function* throttle<T>(
  batches: AsyncIterable<T>,
  requestCounter: Int32Array,
  signal: AbortSignal,
): AsyncGenerator<T> {
  let sliceStartMs = nodeClock.monotonicMs();
  let lastCount = requestCounter[0];
  for await (const batch of batches) {
    signal.throwIfAborted();
    yield batch;
    if (nodeClock.monotonicMs() < sliceStartMs + SLICE_MS) continue;
    if (requestCounter[0] !== lastCount) Atomics.wait(sleepCell, 0, 0, SLEEP_MS);
    lastCount = requestCounter[0];
    sliceStartMs = nodeClock.monotonicMs();
  }
}
