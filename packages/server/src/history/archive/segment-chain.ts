import type { Segment } from "./segment-reader.ts";

/** Larger segments are not merged, because it would be slow and save little. */
const MERGE_BYTES_MAX = 16 * 1024 * 1024;
/** The retention period is divided into this many time windows. The segments in each window are merged. */
const WINDOWS = 24;

/**
 * Returns the contiguous chain of segments that ends at `revision`, oldest first. A merged segment takes
 * precedence over its inputs, which a crash may have left behind.
 */
export function findChain(segments: readonly Segment[], revision: number): Segment[] {
  const byEnd = new Map<number, Segment>();
  for (const segment of segments) {
    if (segment.previous >= segment.revision) continue;
    const other = byEnd.get(segment.revision);
    if (other === undefined || segment.previous < other.previous) {
      byEnd.set(segment.revision, segment);
    }
  }
  const chain: Segment[] = [];
  for (let next = byEnd.get(revision); next !== undefined; next = byEnd.get(next.previous)) {
    chain.unshift(next);
  }
  return chain;
}

/** Returns how many of the oldest segments must be removed to satisfy the age and size limits. */
export function countExpired(
  segments: readonly Segment[],
  { oldestMs, bytesMax }: { readonly oldestMs: number; readonly bytesMax: number },
): number {
  let remaining = segments.reduce((sum, { bytes }) => sum + bytes, 0);
  let count = 0;
  for (const { timeMs, bytes } of segments) {
    if (timeMs >= oldestMs && remaining <= bytesMax) break;
    remaining -= bytes;
    count++;
  }
  return count;
}

/** Returns the first run of two or more small segments in the same completed time window, or an empty array. */
export function mergeCandidates(segments: readonly Segment[], retentionMs: number): Segment[] {
  const windowIndex = ({ timeMs }: Segment): number => Math.floor((timeMs * WINDOWS) / retentionMs);
  const last = segments.at(-1);
  let run: Segment[] = [];
  for (const segment of segments) {
    const isSmall = segment.bytes <= MERGE_BYTES_MAX && windowIndex(segment) !== windowIndex(last!);
    const isSameWindow = run.length === 0 || windowIndex(segment) === windowIndex(run[0]!);
    if (isSmall && isSameWindow) {
      run.push(segment);
      continue;
    }
    if (run.length > 1) return run;
    run = isSmall ? [segment] : [];
  }
  return run.length > 1 ? run : [];
}
