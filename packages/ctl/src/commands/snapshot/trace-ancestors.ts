/**
 * Finds the files in a directory that a new snapshot descends from, where no origin ID tells. The result goes into the new
 * file, so the next run compares only that one, and a verdict survives the compaction of the records that it rests on.
 */
import { randomBytes } from "node:crypto";
import type { SnapshotAncestors, SnapshotProvenance } from "@kvorum/proto";
import type { Ancestry } from "@kvorum/server/offline";

/** The provenance record has room for this many. */
const SPANS_MAX = 8;
/** Limits the downloads of one run. Several clusters with one ID may share the directory. */
const MISMATCHES_MAX = 3;

/** The revision comes first, so that a wrong clock cannot make newer data look old. */
export function compareAge(a: SnapshotProvenance, b: SnapshotProvenance): number {
  return a.revision - b.revision || a.timeMs - b.timeMs;
}

function hasSameOrigin(a: SnapshotProvenance, b: SnapshotProvenance): boolean {
  return a.originId !== undefined && a.originId === b.originId;
}

/** Reports whether the records show that `file` belongs to the history of `saved`. */
export function sharesHistory(file: SnapshotProvenance, saved: SnapshotProvenance): boolean {
  if (hasSameOrigin(file, saved)) return true;
  if (saved.ancestors === undefined) return false;
  const { id, spans } = saved.ancestors;
  return (
    file.ancestors?.id === id ||
    spans.some(([from, to]) => from <= file.timeMs && file.timeMs <= to)
  );
}

/** Returns the times of the consecutive files that are `included`, newest first. */
function toSpans(
  files: readonly SnapshotProvenance[],
  included: ReadonlySet<SnapshotProvenance>,
): SnapshotAncestors["spans"] {
  const spans: [number, number][] = [];
  const sorted = files.toSorted((a, b) => b.timeMs - a.timeMs);
  for (const [position, file] of sorted.entries()) {
    if (!included.has(file)) continue;
    if (included.has(sorted[position - 1]!)) spans.at(-1)![0] = file.timeMs;
    else spans.push([file.timeMs, file.timeMs]);
  }
  return spans.slice(0, SPANS_MAX);
}

/** Returns the newest file or, if that has a record of its ancestors, the last file of its history. */
function findNext(files: readonly SnapshotProvenance[]): SnapshotProvenance {
  const newest = files.reduce((a, b) => (a.timeMs < b.timeMs ? b : a));
  const id = newest.ancestors?.id;
  if (id === undefined) return newest;
  return files
    .filter(({ ancestors }) => ancestors?.id === id)
    .toSorted(compareAge)
    .at(-1)!;
}

/** `files` were complete before `saved` began, and are not known to have another origin. */
export async function traceAncestors(
  files: readonly SnapshotProvenance[],
  saved: SnapshotProvenance,
  compare: (file: SnapshotProvenance) => Promise<Ancestry>,
): Promise<SnapshotAncestors> {
  const found = new Set<SnapshotProvenance>();
  const corrupt: SnapshotProvenance[] = [];
  let undecided = files.filter((file) => file.ancestors || !hasSameOrigin(file, saved));
  let inherited: SnapshotAncestors | undefined;
  let revisionMax = Infinity;
  for (let mismatches = 0; undecided.length > 0 && mismatches < MISMATCHES_MAX;) {
    const file = findNext(undecided);
    const { ancestors } = file;
    // The revision fell after this file, so the cluster was emptied or restored, whatever it holds today.
    const hasFallen = file.revision > revisionMax;
    const ancestry = hasSameOrigin(file, saved)
      ? "ancestor"
      : hasFallen
        ? "diverged"
        : await compare(file);
    undecided = undecided.filter((other) => other !== file);
    if (ancestry === "corrupt") {
      corrupt.push(file);
      continue;
    }
    if (ancestry === "expendable") {
      found.add(file);
      // The file may be another cluster's, so its ancestors need their own evidence. The files that it ruled out stay so.
      if (ancestors === undefined) revisionMax = file.revision;
      else
        undecided = undecided.filter(
          (other) => sharesHistory(other, file) || other.timeMs > ancestors.examinedMs,
        );
      continue;
    }
    undecided = undecided.filter((other) => !sharesHistory(other, file));
    if (ancestry !== "ancestor") {
      mismatches++;
      // The older files without a record probably belong to the same history as this one.
      if (ancestors === undefined) undecided = undecided.filter((other) => other.ancestors);
      continue;
    }
    for (const other of files) if (other === file || sharesHistory(other, file)) found.add(other);
    if (ancestors === undefined) revisionMax = file.revision;
    else undecided = undecided.filter(({ timeMs }) => timeMs > ancestors.examinedMs);
    inherited ??= ancestors;
  }
  for (const file of corrupt) found.delete(file);
  // A corrupt file would count as a backup again if it shared the ID.
  const id = (corrupt.length === 0 ? inherited?.id : undefined) ?? randomBytes(8).toString("hex");
  const others = files.filter((file) => file.ancestors?.id !== id && !hasSameOrigin(file, saved));
  const examinedMs = files.reduce((max, { timeMs }) => Math.max(max, timeMs), 0);
  return { id, spans: toSpans(others, found), examinedMs };
}
