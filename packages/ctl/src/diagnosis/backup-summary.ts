/** Formats the state of continuous backup for `status` and `backup status`. */
import { BackupProgress, BackupState, type BackupStatus } from "@kvorum/proto";
import { addConnectionFlags } from "../advice/member-advice.ts";
import { formatAge } from "../printers/format-age.ts";
import { formatDivergence, hasDivergedRecently } from "./checks/backups.ts";
import { sanitize } from "./format-findings.ts";

/** Returns null for 0, which means never. */
export const isoTime = (timeMs = 0): string | null =>
  timeMs === 0 ? null : new Date(timeMs).toISOString();

export function formatAgo(timeMs: number, now: number): string {
  const age = formatAge(timeMs, now);
  return age === "now" ? "just now" : `${age} ago`;
}

export function formatLag(lagMs: number): string {
  if (lagMs === 0) return "none";
  return lagMs < 1000 ? `${lagMs}ms` : formatAge(0, lagMs);
}

/** Such as "restorable" or "no-quorum". Undefined if there is no state. */
function formatState({ state }: BackupStatus): string | undefined {
  const [name] = Object.entries(BackupState).find(([, value]) => value === state) ?? [];
  return state ? name?.toLowerCase().replace("_", "-") : undefined;
}

export function backupLine(status: BackupStatus, now: number): string {
  const { lagMs, progress } = status;
  const { url, restorableRevision, verifiedTime } = progress ?? BackupProgress.create({});
  const parts = [
    restorableRevision === 0 ? "nothing restorable yet" : `revision ${restorableRevision}`,
    `lag ${formatLag(lagMs)}`,
    verifiedTime === 0 ? "not verified yet" : `verified ${formatAgo(verifiedTime, now)}`,
  ];
  const divergence = hasDivergedRecently(status, now) && formatDivergence(status);
  return `Backup${url === "" ? "" : ` to ${sanitize(url)}`}: ${parts.join(", ")}${divergence ? `; ${sanitize(divergence)}` : ""}`;
}

/** Every field is always present, and is null if it has no value. */
export function backupJson(status: BackupStatus): Readonly<Record<string, unknown>> {
  const progress = status.progress ?? BackupProgress.create({});
  const { lastGap } = progress;
  const point = (revision: number, timeMs: number) =>
    revision === 0 ? null : { revision, time: isoTime(timeMs) };
  return {
    enabled: status.enabled,
    state: formatState(status) ?? null,
    archiver: status.archiver || null,
    url: progress.url || null,
    encrypted: progress.encrypted,
    timeline: status.timeline || null,
    lineage: status.lineage || null,
    divergedFrom: status.divergedFrom || null,
    restorable: point(progress.restorableRevision, progress.restorableTime),
    lagMs: status.lagMs,
    lagLimitMs: status.lagLimitMs || null,
    lastSnapshot: point(progress.snapshotRevision, progress.snapshotTime),
    lastVerified: isoTime(progress.verifiedTime),
    lastReplayed: isoTime(progress.replayedTime),
    verifyFailed: isoTime(progress.verifyFailedTime),
    gaps: progress.gapsTotal,
    lastGap:
      lastGap === undefined
        ? null
        : {
            after: point(lastGap.afterRevision, lastGap.afterTime),
            detected: isoTime(lastGap.detectedTime),
            reason: lastGap.reason,
          },
    spoolBytes: status.spoolBytes,
    spoolOverflowed: progress.spoolOverflowed,
    damage: progress.damage || null,
    error: addConnectionFlags(progress.error) || null,
    errorSince: isoTime(progress.errorSince),
  };
}
