/** Judges a backup that could be restored: its age, and whether it is complete. */
import { provenanceWarnings, type SnapshotProvenance } from "@kvorum/proto";
import type { TimelineSummary } from "../../store/archive/summary.ts";
import type { InspectedReplay, RestoredPoint } from "../../features/backup/restore/api.ts";

export interface BackupAssessment {
  readonly clusterId: string | undefined;
  /** The latest time at which the cluster is known to have had the restored state. */
  readonly timeMs: number | undefined;
  /** The cause and remedy of a problem that a restore only warns of, but that fails a verification. */
  readonly defect: string | undefined;
  readonly comparedHashes?: number | undefined;
}

export interface ArchiveFacts {
  readonly restored: RestoredPoint;
  readonly summary: TimelineSummary | undefined;
  readonly replay: Omit<InspectedReplay, "chunks"> | undefined;
  /** False if the operator chose the point, so that damage elsewhere does not matter. */
  readonly isLatest: boolean;
}

type Warn = (message: string) => void;

export function assessSnapshot(
  name: string,
  provenance: SnapshotProvenance | undefined,
  warn: Warn,
): BackupAssessment {
  const problems = provenanceWarnings(provenance).map((text) => `${name}: ${text}`);
  for (const problem of problems) warn(problem);
  const defect =
    problems[0] && `${problems[0]}; use another backup, or omit --verify to inspect it`;
  return { clusterId: provenance?.clusterId, timeMs: provenance?.timeMs, defect };
}

export function assessArchive(
  { restored, summary, replay, isLatest }: ArchiveFacts,
  warn: Warn,
): BackupAssessment {
  const { timeline, revision, timeMs } = restored;
  const damage = [...(summary?.problems ?? [])];
  for (const { cause, after } of summary?.holes ?? []) {
    if (cause === "missing") {
      damage.push(
        `log objects of timeline ${timeline} are missing after revision ${after.revision}`,
      );
    } else if (cause === "unavailable") {
      warn(
        `timeline ${timeline} has a gap after revision ${after.revision}, which was never archived`,
      );
    }
  }
  for (const problem of damage) warn(problem);
  const problem = damage[0] ?? replay?.badObjects.map((name) => `${name} is missing or corrupt`)[0];
  // An idle cluster keeps recording that nothing has changed.
  const end = summary?.spans.at(-1)?.end;
  return {
    clusterId: summary?.clusterId || undefined,
    timeMs: isLatest && end?.revision === revision ? Math.max(timeMs, end.timeMs) : timeMs,
    defect:
      isLatest && problem !== undefined
        ? `revision ${revision} can be restored, but ${problem}: check the archive with kvorumctl backup verify`
        : undefined,
    comparedHashes: replay?.comparedHashes,
  };
}
