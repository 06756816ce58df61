/** A planned restore from an archive, and its description for every destination. */
import type {
  BackupArchive,
  PlannedRestore,
  RestoredPoint,
  RestoredState,
} from "@kvorum/server/offline";
import { isoTime } from "../../diagnosis/backup-summary.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import type { Io } from "../../io/io.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { formatKeyCount, pluralize } from "../../printers/format-key.ts";
import { formatTimestamp } from "../../printers/wall-time.ts";
import { formatPoint, type ResultFields } from "../shared/result-listing.ts";
import { withReplayProgress } from "./with-archive.ts";

export interface PlannedSource {
  readonly archive: BackupArchive;
  readonly plan: PlannedRestore;
}

export function formatPlanned({ plan }: PlannedSource): string {
  const { revisionMin: min, revisionMax: max, target, timeline } = plan;
  const revision = min === max ? `revision ${min}` : `a revision from ${min} to ${max}`;
  const state =
    target.timeMs === undefined
      ? revision
      : `the state at ${formatTimestamp(target.timeMs)} (${revision})`;
  return `${state} of timeline ${timeline}`;
}

export function formatDownload({
  plan: { snapshot, logObjects, logBytes },
}: PlannedSource): string {
  const base = `${formatPoint(snapshot.revision, snapshot.timeMs)}, ${humanizeBytes(snapshot.bytes)}`;
  return `It needs the snapshot of ${base}, and ${pluralize(logObjects, "log object")}, ${humanizeBytes(logBytes)}.`;
}

export function formatRestored({ revision, timeMs, timeline, keys }: RestoredPoint): string {
  return `${formatPoint(revision, timeMs)} of timeline ${timeline}, ${formatKeyCount(keys)}`;
}

/** A dry run has no `point`. It has the same fields, and those that only a replay can tell are null. */
export function sourceFields(
  { archive, plan }: PlannedSource,
  point?: RestoredPoint,
): ResultFields {
  const { revisionMin, revisionMax } = plan;
  return {
    dryRun: point === undefined,
    url: archive.url,
    timeline: plan.timeline,
    revision: point?.revision ?? (revisionMin === revisionMax ? revisionMin : null),
    revisionMin,
    revisionMax,
    time: isoTime(point?.timeMs ?? 0),
    keys: point?.keys ?? null,
    replayedEntries: point?.replayedEntries ?? null,
    snapshotRevision: plan.snapshot.revision,
    downloadBytes: plan.snapshot.bytes + plan.logBytes,
  };
}

/** Restores into temporary files, which exist while `work` runs. */
export function withRestoredState<T>(
  io: Io,
  { archive, plan }: PlannedSource,
  work: (state: RestoredState) => Promise<T>,
): Promise<T> {
  return withWorkDirectory(["."], async (workDirectory) => {
    const state = await withReplayProgress(io, `reading ${archive.url}`, (progress) =>
      archive.load(plan, { ...progress, workDirectory }),
    );
    try {
      return await work(state);
    } finally {
      await state.close();
    }
  });
}
