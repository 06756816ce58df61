/**
 * Copies the segment that precedes this member's history from another member.
 *
 *     peer's segments     ┤ 0–100 ├──┤ 100–300 ├──┤ 300–400
 *     own segments                     ┤ 200–300 ├──┤ 300–400       100–300 is fetched, and merged with 200–300
 *
 * Members compact at the same revisions, but merge their segments independently, so the fetched one may overlap our
 * own. It is downloaded to a temporary file and renamed once verified. Leftovers are removed at startup.
 */
import { PipelineWindow } from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import { OVERWRITE, withFile, writeFully } from "../../../base/env/file-io.ts";
import { sleep } from "../../../base/env/sleep.ts";
import type { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { mergeSegments } from "./rewrite-segments.ts";
import type { SegmentFiles } from "./segment-files.ts";
import type { SegmentSpan } from "./segment-format.ts";
import { type Segment, SegmentReader } from "./segment-reader.ts";

/** Bytes per request and per fsync. Kept small because WAL writes may have to wait for that fsync. */
export const CHUNK_BYTES: number = 512 * 1024;
/** Leaves most of the network and disk bandwidth on both members to Raft. */
const BYTES_PER_SECOND = 16 * 1024 * 1024;
/** Enough for that rate at a round trip of a second. */
const REQUESTS_MAX = 32;

/** A peer's segment. A purge on the peer changes its size and checksums. */
export interface OfferedSegment extends SegmentSpan {
  readonly bytes: number;
}

/** A peer's segments. They must not contain anything that this member has already purged. */
export interface SegmentSource {
  list(): Promise<readonly OfferedSegment[]>;
  read(segment: OfferedSegment, offset: number): Promise<Uint8Array>;
}

export interface Transfer {
  readonly files: SegmentFiles;
  readonly source: SegmentSource;
  readonly clock: Clock;
  readonly slicer: TimeSlicer;
  readonly signal: AbortSignal;
}

/** Resolves to a durable segment that also includes the `overlapped` segments. Does not remove their files. */
export async function fetchSegment(
  offered: OfferedSegment,
  overlapped: readonly Segment[],
  transfer: Transfer,
): Promise<Segment> {
  const { files, clock, slicer, signal } = transfer;
  const { previous, revision, timeMs, bytes } = offered;
  const fetched = { previous, revision, timeMs, bytes, path: files.downloadPath };
  try {
    await download(offered, fetched.path, transfer);
    await new SegmentReader(files.fs, fetched).verify(async () => {
      await slicer.pause();
      signal.throwIfAborted();
    });
    return overlapped.length === 0
      ? await files.install(fetched)
      : await mergeSegments(files, [fetched, ...overlapped], clock, slicer);
  } finally {
    await files.fs.remove(fetched.path);
  }
}

export async function download(
  offered: OfferedSegment,
  path: string,
  transfer: Omit<Transfer, "slicer">,
): Promise<void> {
  const { files, source, clock, signal } = transfer;
  const window = new PipelineWindow(1, REQUESTS_MAX);
  const request = (offset: number): Promise<Uint8Array> => {
    const startMs = clock.monotonicMs();
    const response = source.read(offered, offset);
    // A failure is thrown when its chunk is the next one.
    response.then(
      () => window.onResponse(clock.monotonicMs() - startMs),
      () => undefined,
    );
    return response;
  };
  await withFile(files.fs, path, OVERWRITE, async (file) => {
    const pending: Promise<Uint8Array>[] = [];
    for (let offset = 0; offset < offered.bytes;) {
      const count = Math.min(window.size, Math.ceil((offered.bytes - offset) / CHUNK_BYTES));
      while (pending.length < count) pending.push(request(offset + pending.length * CHUNK_BYTES));
      const chunk = await raceAbort(pending.shift()!, signal);
      // The peer decides the size of a chunk, and the later requests have assumed another one.
      if (chunk.length !== CHUNK_BYTES) pending.length = 0;
      if (chunk.length === 0) throw new Error(`the segment is truncated at ${offset} bytes`);
      await writeFully(file, chunk, offset);
      await file.datasync();
      offset += chunk.length;
      await sleep(clock, (chunk.length * 1000) / BYTES_PER_SECOND);
    }
    await file.sync();
  });
}

/**
 * Rejects as soon as `signal` is aborted. A purge waits for the transfer that it aborts, so the transfer must not block
 * on an unresponsive peer.
 */
export function raceAbort<T>(response: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason as Error);
    if (signal.aborted) onAbort();
    signal.addEventListener("abort", onAbort);
    void response.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
  });
}
