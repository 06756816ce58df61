/** Finds the restorable parts of a timeline. A span is a snapshot plus the unbroken log that follows it. */
import type { GapCause, GapObject, LogObject, SnapshotObject, Verification } from "./layout.ts";
import type { Position } from "../state/checkpoint-position.ts";

/** Snapshots, logs and gaps are sorted by their first index. */
export interface TimelineObjects {
  readonly snapshots: readonly SnapshotObject[];
  readonly logs: readonly LogObject[];
  readonly gaps: readonly GapObject[];
  readonly verifications: readonly Verification[];
}

export interface Span {
  /** At least one. */
  readonly snapshots: readonly SnapshotObject[];
  readonly start: Position;
  readonly end: Position;
}

export interface Hole {
  /** The last restorable point before the hole. */
  readonly after: Position;
  /** The first restorable point after it, if there is one yet. */
  readonly before: Position | undefined;
  /** `missing` means that no record explains it, so objects were lost. */
  readonly cause: GapCause | "missing";
}

/** Returns the objects that continue the log after `index` without a hole. They may overlap. */
export function contiguousLogs(logs: readonly LogObject[], index: number): LogObject[] {
  const chain: LogObject[] = [];
  let reached = index;
  for (const object of logs) {
    if (object.first > reached + 1) break;
    if (object.index > index) chain.push(object);
    reached = Math.max(reached, object.index);
  }
  return chain;
}

/** Returns the position with the highest index, or among those the latest. */
export function latest(first: Position, others: Iterable<Position>): Position {
  let { index, revision, timeMs } = first;
  for (const other of others) {
    const isLater = other.index > index || (other.index === index && other.timeMs > timeMs);
    if (isLater) ({ index, revision, timeMs } = other);
  }
  return { index, revision, timeMs };
}

export function findSpans({ snapshots, logs }: TimelineObjects): Span[] {
  const spans: Span[] = [];
  for (let position = 0; position < snapshots.length;) {
    const first = snapshots[position]!;
    const logEnd = latest(first, contiguousLogs(logs, first.index));
    const covered = snapshots.slice(position).filter(({ index }) => index <= logEnd.index);
    spans.push({ snapshots: covered, start: latest(first, []), end: latest(logEnd, covered) });
    position += covered.length;
  }
  return spans;
}

/** Returns the last entry that is known to have existed. Gaps and verifications prove entries that no object holds. */
export function lastKnownIndex({ snapshots, logs, gaps, verifications }: TimelineObjects): number {
  let last = gaps.at(-1)?.first ?? 0;
  for (const { index } of [...snapshots, ...logs]) last = Math.max(last, index);
  for (const { lastIndex } of verifications) last = Math.max(last, lastIndex);
  return last;
}

export function findHoles(timeline: TimelineObjects): Hole[] {
  const spans = findSpans(timeline);
  const lastIndex = lastKnownIndex(timeline);
  return spans.flatMap(({ snapshots, end }, position) => {
    if (end.index === lastIndex) return [];
    const before = spans[position + 1]?.start;
    // An upload can succeed without the archiver learning of it, so the log may extend into a recorded gap.
    const recorded = timeline.gaps.findLast(
      ({ first, isStart }) => !isStart && snapshots.at(-1)!.index < first && first <= end.index + 1,
    );
    const cause = recorded?.cause ?? (isPruned(timeline, end, before) ? "pruned" : "missing");
    return [{ after: end, before, cause }];
  });
}

/**
 * A stalled former archiver can publish a snapshot after its successor has pruned the log that followed it. A verified
 * chain that retention has kept must still be complete.
 */
function isPruned(
  { gaps, verifications }: TimelineObjects,
  after: Position,
  before?: Position,
): boolean {
  const endIndex = before?.index ?? Infinity;
  return (
    gaps.some(({ first, isStart }) => isStart && endIndex <= first) &&
    !verifications.some((each) => each.snapshotIndex <= after.index && after.index < each.lastIndex)
  );
}
