/** Chooses the timeline, the snapshot and the log objects for a restore, or explains why there are none. */
import { formatTimestamp } from "../env/timestamp.ts";
import { ArchiveError } from "./archive-error.ts";
import { findTimeline, type Timeline } from "./catalog.ts";
import type { LogObject, Position, SnapshotObject } from "./layout.ts";
import {
  contiguousLogs,
  findHoles,
  findSpans,
  lastKnownIndex,
  latest,
  type Span,
} from "./spans.ts";
import { endMs, isCurrent } from "./summary.ts";

/** Without a revision or a time, the target is the end of the current timeline. */
export interface RestoreTarget {
  /** An ID or a unique prefix of one. */
  readonly timeline?: string | undefined;
  /** The timeline of the cluster that is restored into. Without `timeline`, only it and its ancestors qualify. */
  readonly clusterTimeline?: string | undefined;
  readonly revision?: number | undefined;
  readonly timeMs?: number | undefined;
  /** Set by planning, in place of "the end". */
  readonly index?: number | undefined;
}

export interface RestorePlan {
  readonly timeline: Timeline;
  readonly target: RestoreTarget;
  readonly snapshot: SnapshotObject;
  readonly logs: readonly LogObject[];
  /**
   * The last known position at or before the target, and the first at or after it. Replay stops between them, except
   * that a time can lie further on if the archiver lagged behind the leader.
   */
  readonly before: Position;
  readonly after: Position;
}

/** The target, as a value of one field of `Position`. */
interface Goal {
  readonly field: "index" | "revision" | "timeMs";
  readonly value: number;
}

interface Candidate {
  readonly timeline: Timeline;
  readonly span: Span;
}

/** `cause` explains why objects were removed from `timelines`, and replaces the explanation in an error. */
export function planRestore(
  timelines: readonly Timeline[],
  target: RestoreTarget,
  cause?: string,
): RestorePlan {
  const searched = selectTimelines(timelines, target);
  const goal = toGoal(target, searched[0]!);
  const { field, value } = goal;
  const candidates = searched.flatMap((timeline) =>
    findSpans(timeline).map((span) => ({ timeline, span })),
  );
  const covering = candidates.filter(
    ({ span }) => span.start[field] <= value && value <= span.end[field],
  );
  const owners = [...new Set(covering.map(({ timeline }) => timeline))];
  if (owners.length > 1) throw ambiguityError(`contain ${describeGoal(goal)}`, owners);
  const chosen = covering[0];
  if (chosen === undefined) {
    const problem = cause ?? explainUnreachable(goal, searched);
    throw new ArchiveError(`${problem}; ${describeNearest(goal, timelines, searched)}`);
  }
  const rivals = searched.filter((other) => hasStartedBeside(chosen.timeline, other));
  if (rivals.length > 0) {
    const predicate = `ran side by side, and only the last contains ${describeGoal(goal)}`;
    throw ambiguityError(predicate, [...rivals, chosen.timeline]);
  }
  const pinned = { ...target, timeline: chosen.timeline.id };
  return planInSpan(chosen, goal, field === "index" ? { ...pinned, index: value } : pinned);
}

/** True if `timeline` may be a trial, because an offline restore started it while `other` kept running. */
function hasStartedBeside({ manifest }: Timeline, other: Timeline): boolean {
  if (manifest === undefined || manifest.replaces !== "") return false;
  const { startMs } = manifest;
  return (other.manifest?.startMs ?? Infinity) < startMs && startMs <= endMs(other);
}

/** Returns all timelines if the archive lacks the one with this ID. */
function withAncestors(all: readonly Timeline[], id: string | undefined): readonly Timeline[] {
  const ids = new Set([id]);
  for (const next of ids) {
    const manifest = all.find((timeline) => timeline.id === next)?.manifest;
    if (manifest !== undefined) ids.add(manifest.parent).add(manifest.replaces);
  }
  const related = all.filter((timeline) => ids.has(timeline.id));
  return related.length === 0 ? all : related;
}

function selectTimelines(all: readonly Timeline[], target: RestoreTarget): Timeline[] {
  if (target.timeline !== undefined) return [findTimeline(all, target.timeline)];
  const timelines = withAncestors(all, target.clusterTimeline);
  if (target.revision !== undefined || target.timeMs !== undefined) return [...timelines];
  const current = timelines.filter((timeline) => isCurrent(timeline, timelines));
  if (current.length === 1) return current;
  throw ambiguityError("are current", current.length === 0 ? timelines : current);
}

function toGoal({ revision, timeMs, index }: RestoreTarget, timeline: Timeline): Goal {
  if (revision !== undefined) return { field: "revision", value: revision };
  if (timeMs !== undefined) return { field: "timeMs", value: timeMs };
  return { field: "index", value: index ?? lastKnownIndex(timeline) };
}

function planInSpan(
  { timeline, span }: Candidate,
  { field, value }: Goal,
  target: RestoreTarget,
): RestorePlan {
  const snapshot = span.snapshots.findLast((candidate) => candidate[field] <= value)!;
  let [before, after] = [latest(snapshot, []), latest(snapshot, [])];
  const logs: LogObject[] = [];
  for (const object of contiguousLogs(timeline.logs, snapshot.index)) {
    const isReached = field === "timeMs" ? after.timeMs > value : after[field] >= value;
    if (isReached && object.first > after.index) break;
    logs.push(object);
    if (!isReached) after = latest(after, [object]);
    if (object[field] <= value && object.index <= after.index) before = latest(before, [object]);
  }
  return { timeline, target, snapshot, logs, before, after };
}

function ambiguityError(predicate: string, timelines: readonly Timeline[]): ArchiveError {
  const described = timelines.map((timeline) => {
    const members = timeline.manifest?.members.join(", ") ?? "unknown";
    return `${timeline.id} (members ${members}; last written ${formatTime(endMs(timeline))})`;
  });
  return new ArchiveError(
    `${timelines.length} timelines ${predicate}: ${described.join(" and ")}; choose one with --timeline`,
  );
}

function explainUnreachable(goal: Goal, timelines: readonly Timeline[]): string {
  const { field, value } = goal;
  const what = describeGoal(goal);
  const hole = timelines
    .flatMap(findHoles)
    .find(({ after, before }) => after[field] < value && value < (before?.[field] ?? Infinity));
  const corruption = timelines.flatMap(({ problems }) => problems)[0]?.message;
  if (hole?.cause === "unavailable") return `${what} is in a gap that was never archived`;
  if (hole?.cause === "pruned") return `${what} has been pruned`;
  if (hole !== undefined) return `${what} needs log objects that are missing from the archive`;
  const spans = timelines.flatMap(findSpans);
  if (spans.length > 0 && spans.every(({ end }) => end[field] < value)) {
    return `${what} is after the end of the backup`;
  }
  if (corruption !== undefined) return `${what} cannot be restored: ${corruption}`;
  if (spans.length === 0) return `timeline ${timelines[0]!.id} has no full snapshot`;
  return spans.every(({ start }) => start[field] > value)
    ? `${what} is before the oldest backup`
    : `no timeline contains ${what}`;
}

/** Prefers the timelines that were searched. Log indexes are comparable only within one timeline. */
function describeNearest(
  { field, value }: Goal,
  all: readonly Timeline[],
  searched: readonly Timeline[],
): string {
  const describe = ({ position, id }: Boundary): string => {
    const timeline = all.length > 1 ? `--timeline ${id} ` : "";
    return `${timeline}--to ${position.revision} (${formatTime(position.timeMs)})`;
  };
  const sorted = findBoundaries(searched).sort((a, b) => a.position[field] - b.position[field]);
  const earlier = sorted.findLast(({ position }) => position[field] <= value);
  const later = sorted.find(({ position }) => position[field] > value);
  if (earlier !== undefined && later !== undefined) {
    return `the nearest restorable points are ${describe(earlier)} and ${describe(later)}`;
  }
  const nearest = earlier ?? later ?? findBoundaries(all).at(-1);
  if (nearest === undefined) return "the archive has no restorable point";
  return `the nearest restorable point is ${describe(nearest)}`;
}

interface Boundary {
  readonly id: string;
  readonly position: Position;
}

function findBoundaries(timelines: readonly Timeline[]): Boundary[] {
  return timelines.flatMap((timeline) =>
    findSpans(timeline)
      .flatMap(({ start, end }) => [start, end])
      .map((position) => ({ id: timeline.id, position })),
  );
}

function describeGoal({ field, value }: Goal): string {
  if (field === "index") return "the latest state";
  return field === "revision" ? `revision ${value}` : formatTime(value);
}

/** ISO 8601 with milliseconds, which `--to` accepts. */
function formatTime(timeMs: number): string {
  return formatTimestamp(timeMs).replace(/\d{3}Z$/, "Z");
}
