/**
 * The entry point of a worker thread that creates snapshot files, started by `SnapshotThreads`. It opens the database
 * that the main thread has open and reads it as of the last checkpoint. For each request it reports the file size and
 * then sends the file in chunks. The main thread returns each chunk once its memory can be reused.
 */
import { once } from "node:events";
import { platform, setPriority } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { isBytes } from "@kvorum/proto";
import { openSnapshotStream, type SnapshotStream } from "./snapshot-stream.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { createFileSystem } from "../../base/env/root-file-system.ts";
import { mayDeniedCallKill } from "../../base/env/own-service.ts";
import { assert } from "../../base/lib/assert.ts";
import { readCheckpointPosition } from "../state/checkpoint-position.ts";
import { etcdBuckets } from "./etcd-buckets.ts";
import { CorruptRecordError, type VersionId } from "../mvcc/records/corrupt-records.ts";
import { EngineView } from "../storage/engine-view.ts";
import type { Engine } from "../storage/engine.ts";
import { openSecondary } from "../storage/engines.ts";
import type { FileCorruption, FileHeader, FileRequest, StopRequest } from "./snapshot-threads.ts";

/** Larger chunks are cheaper for both threads, but sending them delays other work on the same CPU. */
const CHUNK_BYTES = 256 * 1024;
/**
 * The main thread returns a chunk only after sending the message that contains the chunk's end, and that message may
 * need bytes from the next chunk. At least one of any two consecutive chunks is large, so this limit always allows a
 * message to complete. The extra chunks keep a busy event loop supplied for a whole iteration.
 */
const CHUNKS_IN_FLIGHT_MAX = 12;
/**
 * Gives this thread half the CPU share of other threads. With a smaller share, saving a busy member would pin
 * obsolete data for minutes.
 */
const NICENESS = 3;

const port = parentPort;
assert(port !== null, "this module must run in a worker thread");
try {
  // Linux has per-thread priorities; elsewhere this would affect the whole process.
  if (platform() === "linux" && !mayDeniedCallKill()) setPriority(NICENESS);
} catch {
  // A seccomp filter denied the call, or the process already has a lower priority. The thread works either way.
}

const host = { clock: nodeClock, fs: createFileSystem() };

/** The number of chunks of the current file that the main thread has not returned yet. */
let chunksInFlight = 0;
let release: SnapshotStream["release"] = () => undefined;
let work = Promise.resolve();
const shutdown = new AbortController();
/** See `Thread.mayHaveOpen`. */
const mayHaveOpen = workerData as Int32Array;

port.on("message", (message: FileRequest | StopRequest | Uint8Array) => {
  if (isBytes(message)) {
    chunksInFlight--;
    release(Buffer.from(message.buffer));
  } else if (message === "stop") {
    shutdown.abort();
    void work.catch(() => undefined).then(() => port.close());
  } else {
    // If this rejects, the thread exits and the reader of the file gets the error.
    work = work.then(() => createFile(message));
  }
});

async function createFile(request: FileRequest): Promise<void> {
  const engine = await openSecondary(host, request.directory);
  try {
    await send(engine, request);
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
    port!.postMessage({ corruptVersions: error.versions } satisfies FileCorruption);
  } finally {
    await engine.close();
    Atomics.store(mayHaveOpen, 0, 0);
    Atomics.notify(mayHaveOpen, 0);
  }
}

async function send(
  engine: Engine,
  { requestCounter, isPartial, provenance }: FileRequest,
): Promise<void> {
  const omitted: VersionId[] = [];
  const view = new EngineView(engine);
  const buckets = await etcdBuckets(view, isPartial ? omitted : undefined);
  const throttled = buckets.map((bucket) => ({
    name: bucket.name,
    lengths: () => throttle(bucket.lengths(), requestCounter),
    entries: () => throttle(bucket.entries(), requestCounter),
  }));
  const stream = await openSnapshotStream(throttled, CHUNK_BYTES, provenance, omitted);
  chunksInFlight = 0;
  release = (chunk) => stream.release(chunk);
  const header = { totalBytes: stream.totalBytes, position: readCheckpointPosition(view) };
  port!.postMessage({ ...header, leftOut: omitted } satisfies FileHeader);
  for await (const chunk of stream.chunks) {
    // Wait before sending, not after, because the last chunks of a fully read file are never returned.
    while (chunksInFlight >= CHUNKS_IN_FLIGHT_MAX) {
      await once(port!, "message");
      shutdown.signal.throwIfAborted();
    }
    chunksInFlight++;
    port!.postMessage(chunk, [chunk.buffer as ArrayBuffer]);
  }
  release = () => undefined;
}

const SLICE_MS = 0.5;
const SLEEP_MS = 0.05;

/** Never notified, so that a wait on it always sleeps for the full timeout. */
const sleepCell = new Int32Array(new SharedArrayBuffer(4));

/**
 * Splits the work into short time slices and sleeps after each one while requests are being served.
 * Otherwise a thread that wakes up for a request would wait several milliseconds for the kernel to preempt
 * this thread, however low its priority.
 *
 * Sleeps by blocking the current thread, which must be the snapshot thread. `requestCounter` changes with each
 * request served. Reading throws once the thread stops.
 */
async function* throttle<T>(
  batches: AsyncIterable<T>,
  requestCounter: Int32Array,
): AsyncGenerator<T> {
  let sliceStartMs = nodeClock.monotonicMs();
  let lastCount = requestCounter[0];
  for await (const batch of batches) {
    shutdown.signal.throwIfAborted();
    yield batch;
    if (nodeClock.monotonicMs() < sliceStartMs + SLICE_MS) continue;
    if (requestCounter[0] !== lastCount) Atomics.wait(sleepCell, 0, 0, SLEEP_MS);
    lastCount = requestCounter[0];
    sliceStartMs = nodeClock.monotonicMs();
  }
}
