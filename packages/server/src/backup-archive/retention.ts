/** Decides which objects are obsolete. It goes by log position and ancestry, never by member names or file times. */
import type { ObjectStore } from "../object-store/object-store.ts";
import { type Timeline, withoutObjects } from "./catalog.ts";
import {
  encodeDocument,
  gapName,
  type GapObject,
  parseSnapshotDataName,
  type SnapshotObject,
  timelineManifestName,
  type Verification,
} from "./layout.ts";
import { findHoles } from "./spans.ts";
import { endMs, isCurrent } from "./summary.ts";

/** An object is obsolete once either limit says so. 0 disables a limit. */
export interface RetentionPolicy {
  /** How far back every point stays restorable. */
  readonly ageMs: number;
  /** The number of full snapshots per timeline. */
  readonly count: number;
}

export interface Pruning {
  /** In the order of deletion, so that an interruption leaves no manifest without its data. */
  readonly stages: readonly (readonly string[])[];
  /** Written first, to explain the holes that the deletion makes. */
  readonly gaps: readonly GapObject[];
  /** Undefined if the whole timeline is deleted. */
  readonly remaining: Timeline | undefined;
}

/** Data without a manifest may belong to a running upload until it is this old. */
export const UPLOAD_AGE_MS_MAX: number = 24 * 3_600_000;

/** Returns the newest snapshot whose latest verification passed. */
export function findVerifiedSnapshot({
  snapshots,
  verifications,
}: Timeline): SnapshotObject | undefined {
  return snapshots.findLast(
    ({ index }) => verifications.findLast((each) => each.snapshotIndex === index)?.hasPassed,
  );
}

export function planRetention(
  timeline: Timeline,
  all: readonly Timeline[],
  policy: RetentionPolicy,
  nowMs: number,
): Pruning {
  const isExpired = policy.ageMs > 0 && endMs(timeline) < nowMs - policy.ageMs;
  const isReplayed = ({ verifications }: Timeline): boolean =>
    verifications.some(({ method, hasPassed }) => method === "replay" && hasPassed);
  const hasSuccessor = all.some(
    (other) =>
      other.manifest?.lineage === timeline.manifest?.lineage &&
      isCurrent(other, all) &&
      findVerifiedSnapshot(other) !== undefined &&
      (isReplayed(other) || !isReplayed(timeline)),
  );
  if (isExpired && hasSuccessor && !isCurrent(timeline, all)) return planDrop(timeline);
  return planTrim(timeline, findOldestKept(timeline, policy, nowMs)?.index ?? 0, nowMs);
}

export function planDrop({ id, objects, snapshots }: Timeline): Pruning {
  const manifests = snapshots.map(({ manifestName }) => manifestName);
  const last = timelineManifestName(id);
  const early = new Set([...manifests, last]);
  const others = objects.map(({ name }) => name).filter((name) => !early.has(name));
  return { stages: [manifests, others, [last]], gaps: [], remaining: undefined };
}

/** An unverified snapshot never displaces a verified one. */
function findOldestKept(
  timeline: Timeline,
  { ageMs, count }: RetentionPolicy,
  nowMs: number,
): SnapshotObject | undefined {
  const { snapshots } = timeline;
  const verified = findVerifiedSnapshot(timeline);
  if (verified === undefined) return undefined;
  // The start of the period needs the last snapshot before it. One that follows a recent snapshot has a wrong time.
  const isOld = ({ timeMs }: SnapshotObject): boolean => timeMs <= nowMs - ageMs;
  const recent = snapshots.findIndex((each) => !isOld(each) && each.timeMs <= nowMs);
  const candidates = recent < 0 ? snapshots : snapshots.slice(0, recent);
  const byAge = ageMs === 0 ? 0 : candidates.findLastIndex(isOld);
  const byCount = count === 0 ? 0 : snapshots.length - count;
  return snapshots[Math.min(Math.max(0, byAge, byCount), snapshots.indexOf(verified))];
}

/** Deletes what precedes the snapshot at `keptIndex`, except for the last chain that was verified by replay. */
function planTrim(timeline: Timeline, keptIndex: number, nowMs: number): Pruning {
  const { id, snapshots, logs, gaps, verifications, objects } = timeline;
  const replayed = verifications.findLast((each) => each.method === "replay" && each.hasPassed);
  const { snapshotIndex: pinnedFrom = 0, lastIndex: pinnedTo = 0 } = replayed ?? {};
  const isObsolete = (index: number): boolean => index < keptIndex && index !== pinnedFrom;
  const obsolete = snapshots.filter(({ index }) => isObsolete(index));
  const published = new Set(snapshots.map(({ name }) => name));
  const names = objects.map(({ name }) => name);
  const abandoned = names.filter((name) => {
    const startMs = parseSnapshotDataName(name) ?? nowMs;
    return !published.has(name) && startMs < nowMs - UPLOAD_AGE_MS_MAX;
  });
  // Going by name also covers the manifests and data of corrupt snapshots.
  const old = names.filter((name) => isObsolete(Number(/\/snapshots\/(\d+)-/.exec(name)?.[1])));
  const manifests = old.filter((name) => name.endsWith(".json"));
  const isPinned = (first: number, last: number): boolean => last > pinnedFrom && first <= pinnedTo;
  const oldLogs = logs.filter(({ first, index }) => index <= keptIndex && !isPinned(first, index));
  const oldVerifications = verifications.filter((each) =>
    verifications.some((later) => supersedes(later, each)),
  );
  const data = new Set([
    ...[...obsolete, ...oldLogs, ...oldVerifications].map(({ name }) => name),
    ...old.filter((name) => !name.endsWith(".json")),
    ...abandoned.filter((name) => !names.includes(name.replace(/\.db(\.age)?$/, ".json"))),
  ]);
  const trimmed = withoutObjects(timeline, new Set([...manifests, ...data]));
  const holes = findHoles(trimmed).filter(({ after }) => after.index < keptIndex);
  const starts = holes.map(({ after }) => after.index + 1);
  const oldGaps = gaps.filter(({ first }) => first <= keptIndex && !starts.includes(first));
  const added = starts
    .filter((first) => !gaps.some((gap) => gap.first === first))
    .map((first): GapObject => ({ name: gapName(id, first, "pruned"), first, cause: "pruned" }));
  const keptGaps = [...added, ...gaps.filter((gap) => !oldGaps.includes(gap))];
  const stages = [manifests, [...data], oldGaps.map(({ name }) => name)];
  return { stages, gaps: added, remaining: { ...trimmed, gaps: keptGaps } };
}

function supersedes(later: Verification, earlier: Verification): boolean {
  const isSameKind = later.method === earlier.method && later.hasPassed === earlier.hasPassed;
  return isSameKind && later.timeMs > earlier.timeMs && later.lastIndex >= earlier.lastIndex;
}

export async function executePruning(store: ObjectStore, { stages, gaps }: Pruning): Promise<void> {
  for (const { name, first, cause } of gaps) {
    await store.put(name, encodeDocument({ first, cause }));
  }
  for (const names of stages) if (names.length > 0) await store.delete(names);
}
