/** Detects clusters without a recent backup. Members track backups only since their last restart. */
import {
  responsiveMembers,
  type ClusterState,
  type MemberState,
  valueOf,
} from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { processStartTime } from "../metrics.ts";

const DAYS_MAX = 7;
const DAY_MS = 86_400_000;
const LAST_BACKUP_METRIC = "kvorum_last_backup_time_seconds";
const SNAPSHOT_COUNT_METRIC = "etcd_disk_backend_snapshot_duration_seconds_count";

export const backups: Check = { name: "backups", examine };

function examine(state: ClusterState): readonly (Finding | Gap)[] {
  const responsive = responsiveMembers(state).map(([member]) => member);
  if (responsive.length < state.members.length) {
    return [gap("a member that is down may have served a backup")];
  }
  const starts = responsive.map(({ metrics }) => processStartTime(valueOf(metrics)));
  if (starts.includes(undefined)) return [gap("not all members report their start time")];
  // A member may have served a backup just before its last restart, so treat its start time as a possible backup time.
  const latestPossible = Math.max(...starts.map(Number), ...responsive.map(lastBackupTime));
  if (responsive.length === 0 || state.now - latestPossible < DAYS_MAX * DAY_MS) return [];
  if (responsive.some(hasUndatedBackup)) {
    return [gap("etcd does not report the time of its last snapshot")];
  }
  return [
    {
      where: CLUSTER,
      severity: "warning",
      problem: "no snapshot has been saved",
      since: latestPossible,
      next: [
        "save one daily, and store it on another host:",
        "kvorumctl snapshot save backup.db",
        "if you use another backup method: kvorumctl doctor --skip backups",
      ],
    },
  ];
}

const gap = (reason: string): Gap => ({ where: CLUSTER, reason });

function lastBackupTime({ metrics }: MemberState): number {
  return (valueOf(metrics)?.value(LAST_BACKUP_METRIC) ?? 0) * 1000;
}

function hasUndatedBackup(member: MemberState): boolean {
  return (
    lastBackupTime(member) === 0 && (valueOf(member.metrics)?.value(SNAPSHOT_COUNT_METRIC) ?? 0) > 0
  );
}
