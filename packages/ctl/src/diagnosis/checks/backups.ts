/** Checks that the cluster is backed up, continuously or by saved snapshots. */
import { BackupProgress, BackupState, type BackupStatus } from "@kvorum/proto";
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { resumeStep } from "../../advice/resume-backup.ts";
import { findRecordedSettings } from "../recorded-settings.ts";
import { formatAge } from "../../printers/format-age.ts";
import { examineMembers, findBackupStatus } from "../backup-members.ts";
import { type Check, CLUSTER, type Finding, type Gap, type Note } from "../finding.ts";
import { processStartTime } from "../metrics.ts";
import {
  type ClusterState,
  isKvorum,
  isMigrating,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../observations.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const VERIFICATION_AGE_MS_MAX = 2 * DAY_MS;

export const ENABLE_STEP: Step = step`enable continuous backup: ${kvorumctl("config set", ["backup-to", "s3://BUCKET/PATH"])} (or file:///PATH), or start the members with --backup-to`;
const LOG_STEP = "look for backup errors in the archiver's log";

/** Detects continuous backup that is failing, lagging, incomplete or unverified, or that depends on who archives. */
export const archive: Check = {
  name: "archive",
  isQuick: true,
  examine: (state) => {
    const status = findBackupStatus(state);
    if (status === undefined) return [];
    const results = [...examineArchive(status, state.now), ...examineMembers(state, status)];
    // Voters begin to archive when the migration is finalized, so this must not hold it up.
    const awaitsFinalize = isMigrating(state) && status.state === BackupState.WAITING;
    return awaitsFinalize ? results.map((result) => ({ ...result, isAdvisory: true })) : results;
  },
};

export function examineArchive(status: BackupStatus, now: number): readonly (Finding | Gap)[] {
  const progress = status.progress ?? BackupProgress.create({});
  return [
    ...examineState(status, progress, now),
    ...examineDamage(progress),
    ...examineGaps(progress, now),
    ...examineVerification(progress, now),
  ].map((finding) => ({ where: CLUSTER, ...finding }));
}

type Problem = Omit<Finding, "where">;

/** Only `RESTORABLE` passes. */
function examineState(
  status: BackupStatus,
  { error, errorSince, restorableRevision }: BackupProgress,
  now: number,
): (Problem | Omit<Gap, "where">)[] {
  const { archiver, lagMs, member } = status;
  const critical = (problem: string, ...next: Step[]): Problem[] => [
    { severity: "critical", problem, next },
  ];
  const warning = (problem: string, ...next: Step[]): Problem[] => [
    { severity: "warning", problem, next },
  ];
  switch (status.state) {
    case BackupState.RESTORABLE:
      return [];
    case BackupState.NO_QUORUM:
      return warning(
        "the state of continuous backup is unknown: no member has confirmed it with a quorum",
        step`see which members are running: ${kvorumctl("status")}`,
      );
    case BackupState.WAITING:
      return critical(`new writes are not backed up: ${error}`);
    case BackupState.NO_ARCHIVER:
      return critical(
        "continuous backup has no archiver, so new writes are not backed up",
        "check that the cluster has a leader and that a member with a backup location is running",
      );
    case BackupState.SILENT:
      return critical(
        `the archiver ${archiver} has stopped reporting, and no other member has taken over`,
        `check that ${archiver} is running, and that the other members have a backup location`,
      );
    case BackupState.FAILING: {
      const problem = `continuous backup is failing on ${archiver}: ${error}`;
      const next = ["archiving resumes by itself once the cause is fixed"];
      return [{ severity: "critical", problem, since: errorSince || undefined, next }];
    }
    case BackupState.NO_SNAPSHOT:
      return warning(
        restorableRevision === 0
          ? "nothing can be restored yet: the first full snapshot is not archived"
          : `the writes after revision ${restorableRevision} cannot be restored until a full snapshot is archived`,
        step`wait for it: ${kvorumctl("backup now")}`,
      );
    case BackupState.UNCHECKED:
      return member?.snapshot?.error
        ? critical(member.snapshot.error, step`start a new chain: ${kvorumctl("backup now")}`)
        : warning(
            `${archiver} has not confirmed yet that the archive matches this cluster's history`,
            `try again shortly; if it lasts, ${LOG_STEP}`,
          );
    case BackupState.LAGGING: {
      const problem = `continuous backup lags: the writes of the last ${formatAge(0, lagMs)} cannot be restored yet`;
      const next = [`check that ${archiver} is running, and its bandwidth to the archive`];
      return [{ severity: "warning", problem, since: now - lagMs, next }];
    }
    default:
      return warning(
        `continuous backup is in a state that this release does not know (${status.state})`,
        "upgrade kvorumctl",
      );
  }
}

function examineDamage({ damage }: BackupProgress): Problem[] {
  if (!damage) return [];
  const next = [step`see what can be restored: ${kvorumctl("backup list")}`];
  return [{ severity: "warning", problem: `the archive is damaged: ${damage}`, next }];
}

function examineGaps({ spoolOverflowed, lastGap }: BackupProgress, now: number): Problem[] {
  const problems: Problem[] = [];
  if (spoolOverflowed) {
    problems.push({
      severity: "critical",
      problem: "the backup spool has overflowed, so the archive will have a gap",
      next: ["make the archive reachable; to cover longer outages, raise --backup-spool-bytes"],
    });
  }
  // A gap that was dated by a clock far ahead must not be reported until that date.
  if (lastGap !== undefined && Math.abs(now - lastGap.detectedTime) < DAY_MS) {
    problems.push({
      severity: "warning",
      problem:
        lastGap.afterRevision === 0
          ? `earlier backups are lost: ${lastGap.reason}`
          : `the backup has a gap after revision ${lastGap.afterRevision}: ${lastGap.reason}`,
      since: lastGap.detectedTime,
      next: [step`see what can be restored: ${kvorumctl("backup list")}`],
    });
  }
  return problems;
}

function examineVerification(
  { verifyFailedTime, verifiedTime, snapshotTime }: BackupProgress,
  now: number,
): Problem[] {
  const verify = kvorumctl("backup verify");
  if (verifyFailedTime > 0) {
    const problem = "the last verification of the backup failed";
    const next = [
      step`name the problems: ${verify}`,
      step`start a new chain: ${kvorumctl("backup now")}`,
      "put back or prune the objects that it has named, and verify again",
    ];
    return [{ severity: "critical", problem, since: verifyFailedTime, next }];
  }
  // The archiver verifies its first snapshot right after uploading it.
  const isOverdue =
    verifiedTime > 0
      ? now - verifiedTime > VERIFICATION_AGE_MS_MAX
      : snapshotTime > 0 && now - snapshotTime > HOUR_MS;
  if (!isOverdue) return [];
  const problem =
    verifiedTime > 0
      ? `the backup has not been verified for ${formatAge(verifiedTime, now)}`
      : "the backup has never been verified";
  return [{ severity: "warning", problem, next: [verify, LOG_STEP] }];
}

/** The alerts KvorumBackupMissing and KvorumBackupStopped have the same limits. */
const BACKUP_DAYS_MAX = 7;
const STOPPED_DAYS = 2;
const LAST_BACKUP_METRIC = "kvorum_last_backup_time_seconds";
const SNAPSHOT_COUNT_METRIC = "etcd_disk_backend_snapshot_duration_seconds_count";

/** Detects clusters without a recent backup. */
export const backups: Check = {
  name: "backups",
  examine: examineBackups,
  listNotes: stoppedBackupNotes,
};

function examineBackups(state: ClusterState): readonly (Finding | Gap)[] {
  // The archive check reports whether continuous backup works.
  const status = findBackupStatus(state);
  if (status !== undefined) return examineDivergence(status, state);
  const responsive = responsiveMembers(state).map(([member]) => member);
  if (responsive.length < state.members.length) {
    return [gap("a member that is down may have served a backup")];
  }
  const starts = responsive.map(({ metrics }) => processStartTime(valueOf(metrics)));
  if (starts.includes(undefined)) return [gap("not all members report their start time")];
  // etcd forgets its snapshots at a restart, so a start time is a possible backup time.
  const latestPossible = Math.max(...starts.map(Number), ...responsive.map(lastBackupTime));
  if (responsive.length === 0 || state.now - latestPossible < BACKUP_DAYS_MAX * DAY_MS) return [];
  if (responsive.some(hasUndatedBackup)) {
    return [gap("etcd does not report the time of its last snapshot")];
  }
  const problem = "no snapshot has been saved";
  const enable = responsive.some(({ about }) => about?.hasEndedBackup)
    ? step`continuous backup is off; ${resumeStep(findRecordedSettings(state))}`
    : ENABLE_STEP;
  const next = [
    ...(responsive.every(isKvorum)
      ? [enable, "or save a snapshot daily, and store it on another host:"]
      : ["save one daily, and store it on another host:"]),
    kvorumctl("snapshot save", ["backup.db"]),
    step`if you use another backup method: ${kvorumctl("doctor", [], { skip: "backups" })}`,
  ];
  return [{ where: CLUSTER, severity: "warning", problem, since: latestPossible, next }];
}

/** A weekly job is healthy, so the alert's shorter limit must not change the exit status. */
function stoppedBackupNotes(state: ClusterState): readonly Note[] {
  const responsive = responsiveMembers(state).map(([member]) => member);
  if (findBackupStatus(state) !== undefined || !responsive.every(isKvorum)) return [];
  const lastMs = Math.max(0, ...responsive.map(lastBackupTime));
  if (lastMs === 0 || state.now - lastMs <= STOPPED_DAYS * DAY_MS) return [];
  const next = [
    "if one was due, check the job's log, such as journalctl -u kvorum-snapshot, or save one by hand:",
    kvorumctl("snapshot save", ["backup.db"]),
  ];
  const text = `the last snapshot was saved ${formatAge(lastMs, state.now)} ago`;
  return [{ kind: "backup", text, next }];
}

export function hasDivergedRecently({ divergedTime }: BackupStatus, now: number): boolean {
  return divergedTime > 0 && Math.abs(now - divergedTime) < DAY_MS;
}

/** Returns undefined unless the cluster has left a timeline for another history. */
export function formatDivergence({ divergedFrom }: BackupStatus): string | undefined {
  if (divergedFrom === "") return undefined;
  return `timeline ${divergedFrom} may hold acknowledged writes that this cluster lacks, as after reverting or copying disks`;
}

/** The archive is the only evidence if all disks were reverted. */
function examineDivergence(status: BackupStatus, state: ClusterState): readonly Finding[] {
  const endpoint = responsiveMembers(state)[0]?.[0].endpoint;
  const problem = formatDivergence(status);
  if (problem === undefined || !hasDivergedRecently(status, state.now)) return [];
  const { url = "", encrypted = false } = status.progress ?? {};
  const source = { from: url, identity: encrypted && "FILE" };
  const next = [
    "compare the two, before retention removes it:",
    kvorumctl("backup restore", [], {
      ...source,
      timeline: status.divergedFrom,
      output: "other.db",
    }).standalone(),
    kvorumctl("snapshot save", ["cluster.db"], { endpoints: endpoint }),
    kvorumctl("diff", ["cluster.db", "other.db"]).standalone(),
  ];
  return [{ where: CLUSTER, severity: "warning", problem, since: status.divergedTime, next }];
}

const gap = (reason: string): Gap => ({ where: CLUSTER, reason });

function lastBackupTime({ metrics }: MemberState): number {
  return (valueOf(metrics)?.value(LAST_BACKUP_METRIC) ?? 0) * 1000;
}

/** A Kvorum member that reports no time has served only failed or unconfirmed snapshots. */
function hasUndatedBackup(member: MemberState): boolean {
  return (
    member.about === undefined &&
    lastBackupTime(member) === 0 &&
    (valueOf(member.metrics)?.value(SNAPSHOT_COUNT_METRIC) ?? 0) > 0
  );
}
