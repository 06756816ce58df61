/** A planned restore from an archive, and its description for every destination. */
import { formatTimestamp } from "@kvorum/proto/time";
import type {
  BackupArchive,
  FoundBackup,
  PlannedRestore,
  RestoredPoint,
  RestoredState,
} from "@kvorum/server/offline";
import type { CommandContext } from "../../command.ts";
import { isoTime } from "../../diagnosis/backup-summary.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import type { Io } from "../../io/io.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { formatKeyCount, pluralize } from "../../printers/format-key.ts";
import { formatPoint, type ResultFields } from "../shared/result-listing.ts";
import { optionalTimeFlag } from "../shared/time-flag.ts";
import { withArchive, withReplayProgress } from "./with-archive.ts";

export interface PlannedSource {
  readonly archive: BackupArchive;
  readonly plan: PlannedRestore;
}

export function withPlannedSource<T>(
  context: CommandContext,
  from: FoundBackup | undefined,
  work: (source: PlannedSource) => Promise<T>,
  clusterTimeline?: string,
): Promise<T> {
  const { flags, io } = context;
  // `snapshot restore` cannot select a point.
  const to = flags.has("to") ? optionalTimeFlag(flags, "to") : undefined;
  const timeline = (flags.has("timeline") && flags.string("timeline")) || undefined;
  return withArchive(context, from, async (archive) => {
    const point = { revision: to?.revision, timeMs: to?.time };
    // The dry run of a prefix lists its keys, so it must read them.
    const isPreview = flags.bool("dry-run") && !flags.changed("prefix");
    const plan = await archive.plan({ timeline, clusterTimeline, ...point }, { isPreview });
    if (plan.lacksIdentity) {
      io.err("Warning: the backup is encrypted; the restore itself needs --identity\n");
    }
    if (plan.isSuspect) {
      io.err(`Warning: the last "backup verify" of timeline ${plan.timeline} failed\n`);
    }
    return work({ archive, plan });
  });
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
    await using state = await withReplayProgress(io, `reading ${archive.url}`, (progress) =>
      archive.load(plan, { ...progress, workDirectory }),
    );
    return await work(state);
  });
}
