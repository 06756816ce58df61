/**
 * Finds the revision that was current at a given time. Timestamps come from the clocks of all members, so they can
 * contradict revision order. A timestamp in the future is certainly wrong and is ignored. For any other conflict there
 * is no way to tell which clock was right, so the lookup fails, because a guess could restore the wrong data.
 */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { TimedPage } from "../revision-meta/revision-meta-page.ts";
import type { TimedRevision } from "../revision-meta/revision-meta-store.ts";
import type { HistoryView } from "./history-view.ts";

/** A timestamp counts as being in the future if it is more than this far ahead of the local clock. */
const CLOCK_SKEW_MS = 2000;

interface RevisionMatch extends TimedRevision {
  /** The earliest timestamp of all later revisions. */
  readonly laterMs: number;
}

/** Returns the newest revision with a timestamp ≤ `timeMs`, or undefined if the history does not go back that far. */
export async function lastRevisionUpTo(
  view: HistoryView,
  timeMs: number,
  nowMs: number,
): Promise<RevisionMatch | undefined> {
  const futureMs = futureThreshold(timeMs, nowMs);
  let found: RevisionMatch | undefined;
  let laterMs = Infinity;
  for await (const { span, read, oldest } of pagesNewestFirst(view)) {
    const { earliestMs = 0, latestMs = Infinity } = span ?? {};
    if (found === undefined && earliestMs > timeMs) {
      laterMs = Math.min(laterMs, earliestMs);
      continue;
    }
    if (found !== undefined && (latestMs <= found.timeMs || earliestMs > futureMs)) continue;
    const page = await read();
    for (
      let position = page.length - 1;
      position >= 0 && page.mainAt(position) >= oldest;
      position--
    ) {
      const [revision, timestampMs] = [page.mainAt(position), page.timeAt(position)];
      if (found === undefined && timestampMs > timeMs) {
        laterMs = Math.min(laterMs, timestampMs);
        continue;
      }
      found ??= { revision, timeMs: timestampMs, laterMs };
      // An exact match means that the caller passed the timestamp displayed for this revision.
      if (found.timeMs === timeMs || page.highWaterAt(position) <= found.timeMs) return found;
      if (timestampMs > found.timeMs && timestampMs <= futureMs) {
        throw clockConflictError(revision, found.revision);
      }
    }
    await view.slicer.pause();
  }
  if (found !== undefined || view.oldestRevision > 0) return found;
  // The first write creates revision 2.
  const isBeforeAll = view.state.currentRevision === 1 || (await view.getTimestamp(2)) > 0;
  return isBeforeAll ? { revision: 1, timeMs: 0, laterMs: Infinity } : undefined;
}

/** Throws unless the revision after `found` is known to be later than `timeMs`. */
export async function checkNextRevision(
  view: HistoryView,
  found: RevisionMatch,
  { timeMs, nowMs }: { readonly timeMs: number; readonly nowMs: number },
): Promise<void> {
  if (found.timeMs === timeMs || found.revision >= view.state.currentRevision) return;
  const next = found.revision + 1;
  const timestampMs = await view.getTimestamp(next);
  if (timestampMs > 0 && timestampMs <= Math.min(found.laterMs, futureThreshold(timeMs, nowMs))) {
    return;
  }
  const reason =
    timestampMs === 0 ? "has no timestamp" : "was written by a member whose clock was ahead";
  throw ambiguousTimeError(
    `revision ${next} ${reason}, so that time could refer to revision ${found.revision} or a later one`,
  );
}

const futureThreshold = (timeMs: number, nowMs: number): number =>
  Math.max(timeMs, nowMs) + CLOCK_SKEW_MS;

function clockConflictError(earlier: number, later: number): EtcdError {
  return ambiguousTimeError(
    `the members' clocks disagreed at that time: revision ${earlier} has a later timestamp than revision ${later}`,
  );
}

function ambiguousTimeError(reason: string): EtcdError {
  return new EtcdError(GrpcCode.FailedPrecondition, `${reason}; specify a revision instead`);
}

/**
 * Yields all revision metadata pages. Below `oldest`, a page is sparse: it holds only the revisions that still have a
 * version.
 */
async function* pagesNewestFirst(
  view: HistoryView,
): AsyncGenerator<TimedPage & { oldest: number }> {
  for (const page of view.revisionMeta.timedPages().toReversed()) {
    yield { ...page, oldest: view.compactedTo };
  }
  for (const reader of view.readers.toReversed()) {
    for (const page of (await reader.timedPages()).toReversed()) {
      yield { ...page, oldest: reader.segment.previous };
    }
  }
}
