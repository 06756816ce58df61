/**
 * Splits backup work into short time slices and sleeps after each one while requests are being served.
 * Otherwise a thread that wakes up for a request would wait several milliseconds for the kernel to preempt
 * the backup thread, however low its priority.
 */
import type { BucketSource } from "../backup/bolt/bucket-source.ts";
import { nodeClock } from "../env/node-env.ts";

const SLICE_MS = 0.5;
const REST_MS = 0.05;

/** Never notified, so that a wait on it always sleeps for the full timeout. */
const bed = new Int32Array(new SharedArrayBuffer(4));

/**
 * Sleeps by blocking the current thread, which must be the backup thread. `requestCounter` changes with each
 * request served. Reading throws once `signal` is aborted.
 */
export function restingSource(
  source: BucketSource,
  answers: Int32Array,
  ending: AbortSignal,
): BucketSource {
  return {
    name: source.name,
    lengths: () => resting(source.lengths(), answers, ending),
    entries: () => resting(source.entries(), answers, ending),
  };
}

async function* resting<T>(
  batches: AsyncIterable<T>,
  answers: Int32Array,
  ending: AbortSignal,
): AsyncGenerator<T> {
  let restedMs = nodeClock.monotonicMs();
  let answered = answers[0];
  for await (const batch of batches) {
    ending.throwIfAborted();
    yield batch;
    if (nodeClock.monotonicMs() < restedMs + SLICE_MS) continue;
    if (answers[0] !== answered) Atomics.wait(bed, 0, 0, REST_MS);
    answered = answers[0];
    restedMs = nodeClock.monotonicMs();
  }
}
