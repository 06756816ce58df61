/** Detects clusters without a recent backup. Members track backups only since their last restart. */
import { answering, type ClusterFacts, type MemberFacts, valueOf } from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { startOf } from "../metrics.ts";

const DAYS_MAX = 7;
const DAY_MS = 86_400_000;
const LAST = "kvorum_last_backup_time_seconds";
const COUNT = "etcd_disk_backend_snapshot_duration_seconds_count";

export const backups: Check = { name: "backups", examine };

function examine(facts: ClusterFacts): readonly (Finding | Gap)[] {
  const all = answering(facts).map(([member]) => member);
  if (all.length < facts.members.length)
    return [gap("a member that is down may have served a backup")];
  const starts = all.map(({ metrics }) => startOf(valueOf(metrics)));
  if (starts.includes(undefined)) return [gap("not all members report their start time")];
  // A member may have served a backup before it started, so its start time counts as a possible backup.
  const known = Math.max(...starts.map(Number), ...all.map(lastOf));
  if (all.length === 0 || facts.now - known < DAYS_MAX * DAY_MS) return [];
  if (all.some(hasUndated)) return [gap("etcd does not report the time of its last snapshot")];
  return [
    {
      where: CLUSTER,
      severity: "warning",
      problem: "no snapshot has been saved",
      since: known,
      next: [
        "save one daily, and store it on another host:",
        "kvorumctl snapshot save backup.db",
        "if you use another backup method: kvorumctl doctor --skip backups",
      ],
    },
  ];
}

const gap = (reason: string): Gap => ({ where: CLUSTER, reason });

function lastOf({ metrics }: MemberFacts): number {
  return (valueOf(metrics)?.value(LAST) ?? 0) * 1000;
}

function hasUndated(member: MemberFacts): boolean {
  return lastOf(member) === 0 && (valueOf(member.metrics)?.value(COUNT) ?? 0) > 0;
}
