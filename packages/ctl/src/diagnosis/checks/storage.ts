/** Checks of the database size against the quota. */
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import {
  isKvorum,
  responsiveMembers,
  type ClusterState,
  type Observation,
  type MemberState,
  valueOf,
  quotaUsage,
} from "../observations.ts";
import {
  type Check,
  checkEachMember,
  type Finding,
  kvorumMetric,
  CLUSTER,
  type Gap,
  TOO_EARLY,
} from "../finding.ts";
import { processStartTime } from "../metrics.ts";
import { EARLY_COMPACTION_REVISIONS } from "@kvorum/proto";
import type { Usage } from "../../keyspace/usage.ts";
import { formatKey, pluralize } from "../../printers/format-key.ts";
import { canSetClusterWide, hasAutoCompaction } from "./configuration.ts";

/** Fractions of the quota in use. Members log warnings at the same thresholds. */
const WARNING_RATIO = 0.75;
const CRITICAL_RATIO = 0.9;

/** Returns the compaction and the removal that may have to follow it. Repeating a compaction would fail. */
export function compactionSteps(state: ClusterState, removal: Step): Step[] {
  const responsive = responsiveMembers(state);
  const revision = Math.max(0, ...responsive.map(([, { header }]) => header?.revision ?? 0));
  if (responsive.some(([member]) => getCompactRevision(member) === revision)) {
    return [step`all old versions are compacted; ${removal}`];
  }
  return [
    kvorumctl("compaction", [revision || "REVISION"]),
    step`if that frees too little, ${removal}`,
  ];
}

/** Returns the commands that compact all history and reclaim its space. */
export function freeSpaceSteps(state: ClusterState): readonly Step[] {
  const steps = compactionSteps(
    state,
    step`delete keys and compact again, or: ${kvorumctl("config set", ["quota-backend-bytes", "SIZE"])}`,
  );
  const needsDefrag = !responsiveMembers(state).every(([member]) => isKvorum(member));
  return [
    ...(needsDefrag ? [...steps.slice(0, -1), kvorumctl("defrag", [], { cluster: true })] : steps),
    ...usageSteps(state),
    ...earlyCompactionSteps(state),
  ];
}

function usageSteps({ largestPrefixes }: ClusterState): Step[] {
  if (largestPrefixes === undefined) return [];
  const describe = ({ name, bytes, oldBytes = 0 }: Usage): string =>
    `${formatKey(name)} uses ${humanizeBytes(bytes)}${oldBytes === 0 ? "" : ` (${humanizeBytes(oldBytes)} in old versions)`}`;
  return [
    ...largestPrefixes.map(describe),
    step`to see what uses the space: ${kvorumctl("du", [], { "old-versions": true, depth: "2", top: "10" })}`,
  ];
}

const EARLY_COMPACTION = "early-compaction-keep";

/** Only `doctor` reads the settings. */
function earlyCompactionSteps({ members, largestPrefixes = [] }: ClusterState): Step[] {
  const kept = members.flatMap(({ deep }) => valueOf(deep.settings)?.get(EARLY_COMPACTION) ?? []);
  if (kept.length === 0 || !canSetClusterWide(members, EARLY_COMPACTION)) return [];
  const command = kvorumctl("config set", [EARLY_COMPACTION, EARLY_COMPACTION_REVISIONS]);
  const revisions = Math.max(...kept.map(Number));
  if (revisions === 0) return [step`to compact before the quota is full from now on: ${command}`];
  const isMostlyOld = largestPrefixes.some(({ bytes, oldBytes = 0 }) => 2 * oldBytes > bytes);
  return isMostlyOld && revisions > EARLY_COMPACTION_REVISIONS
    ? [step`early compaction keeps the last ${revisions} revisions; to keep fewer: ${command}`]
    : [];
}

/** True if a member can name the largest prefixes, and a finding is likely to concern the quota. */
export function isQuotaAtRisk(state: ClusterState): boolean {
  if (!state.members.some(isKvorum)) return false;
  const hasAlarm = state.members.some(({ about }) =>
    about?.health?.alarms.some(({ alarm }) => alarm === "NOSPACE"),
  );
  const checks = "value" in state.keys ? [space, growth, compaction] : [space];
  return (
    hasAlarm || checks.some(({ examine }) => examine(state).some((result) => "problem" in result))
  );
}

/** Detects databases that are close to their quota. At the quota, the cluster rejects writes. */
export const space: Check = {
  name: "space",
  isQuick: true,
  examine: (state) =>
    checkEachMember(state, quotaUsage, ({ size, quota }, { name }) => {
      if (size / quota < WARNING_RATIO) return [];
      const percent = Math.floor((size / quota) * 100);
      const severity = size / quota < CRITICAL_RATIO ? "warning" : "critical";
      const problem = `database at ${percent}% of its quota of ${humanizeBytes(quota)}; at 100%, writes are rejected`;
      const next = freeSpaceSteps(state);
      return [{ where: name, severity, problem, next }];
    }),
};

const DAYS_UNTIL_FULL_MIN = 7;
const SIX_HOURS_MS = 6 * 3_600_000;

/** Detects databases that will soon be full at the growth rate of the last day. */
export const growth: Check = {
  name: "growth",
  examine: (state) =>
    checkEachMember(
      state,
      (member) => hourlyGrowth(member, state.now),
      (hourly, member): Finding[] => {
        const space = valueOf(quotaUsage(member));
        if (space === undefined || hourly <= 0) return [];
        const daily = hourly * 24;
        const days = Math.floor((space.quota - space.size) / daily);
        if (days >= DAYS_UNTIL_FULL_MIN || days < 0) return [];
        const when = days === 0 ? "within a day" : `in ${pluralize(days, "day")}`;
        const problem = `its database grows by ${humanizeBytes(daily)} a day and will be full ${when}; writes will then be rejected`;
        const next = freeSpaceSteps(state);
        return [{ where: member.name, severity: "warning", problem, next }];
      },
    ),
};

function hourlyGrowth({ metrics, about }: MemberState, now: number): Observation<number> {
  const metric = kvorumMetric(metrics, "kvorum_db_hourly_growth_in_bytes");
  const age = now - (processStartTime(valueOf(metrics)) ?? 0);
  if ("value" in metric || about === undefined || age > SIX_HOURS_MS) return metric;
  return { missing: TOO_EARLY };
}

/** The minimum free fraction of the database for a finding. */
const FREE_MIN = 0.5;
/**
 * The minimum database size as a fraction of the quota. Below it, free space is harmless because later writes reuse it.
 */
const SIZE_MIN = 0.5;

/** Detects databases in which free space consumes much of the quota. */
export const fragmentation: Check = {
  name: "fragmentation",
  examine: (state) =>
    checkEachMember(state, quotaUsage, ({ size, quota }, { name, endpoint, status }): Finding[] => {
      const free = size - (valueOf(status)?.dbSizeInUse ?? size);
      if (size < SIZE_MIN * quota || free < FREE_MIN * size) return [];
      const problem = `${humanizeBytes(free)} of its ${humanizeBytes(size)} is free space that counts toward its quota`;
      const next = [kvorumctl("defrag", [], { endpoints: endpoint })];
      return [{ where: name, severity: "warning", problem, next }];
    }),
};

const REVISIONS_MIN = 10_000;
/** The minimum number of retained revisions per key for a finding. */
const VERSIONS_MIN = 10;
/** A cluster that compacts is assumed to do so at least once a day. */
const DAY_MS = 86_400_000;

/** Detects MVCC history that is never compacted, which fills the database even if there are few keys. */
export const compaction: Check = { name: "compaction", examine: examineCompaction };

function examineCompaction(state: ClusterState): readonly (Finding | Gap)[] {
  const responsive = responsiveMembers(state);
  if (responsive.length === 0) return [];
  if ("missing" in state.keys) return [{ where: CLUSTER, reason: state.keys.missing }];
  const compacted = responsive.flatMap(([member]) => getCompactRevision(member) ?? []);
  if (compacted.length === 0) {
    return [{ where: CLUSTER, reason: "no member reports its last compaction" }];
  }
  const lastCompactRevision = Math.max(0, ...compacted);
  const retained =
    Math.max(...responsive.map(([, { header }]) => header?.revision ?? 0)) - lastCompactRevision;
  const isExcessive = retained >= REVISIONS_MIN && retained >= VERSIONS_MIN * state.keys.value;
  if (!isExcessive || !isCompactionInactive(state, lastCompactRevision)) return [];
  const size = humanizeBytes(Math.max(...responsive.map(([, { dbSizeInUse }]) => dbSizeInUse)));
  const keys = state.keys.value.toLocaleString("en");
  const problem = `the history is not being compacted: ${retained.toLocaleString("en")} revisions of ${keys} keys use ${size}`;
  const next = [
    canSetClusterWide(state.members, "auto-compaction-retention")
      ? step`${kvorumctl("config set", ["auto-compaction-retention", "1h"])}, and for now:`
      : "set --auto-compaction-retention=1h on all members and restart them one at a time; for now:",
    ...freeSpaceSteps(state),
  ];
  return [{ where: CLUSTER, severity: "warning", problem, next }];
}

function getCompactRevision({ deep: { hash }, metrics }: MemberState): number | undefined {
  return (
    valueOf(hash)?.compactRevision ??
    valueOf(metrics)?.value("etcd_debugging_mvcc_compact_revision")
  );
}

/**
 * Reports whether neither a client nor a member appears to be compacting. `lastCompactRevision` is 0 if there has never
 * been a compaction.
 */
function isCompactionInactive(
  { members, now }: ClusterState,
  lastCompactRevision: number,
): boolean {
  const up = members.filter(({ status }) => "value" in status);
  const automatic = up.map(hasAutoCompaction);
  if (automatic.includes(true)) return false;
  if (lastCompactRevision === 0 && automatic.every((isEnabled) => isEnabled === false)) return true;
  // All members compact together, so the longest-running member has seen the most compactions.
  const starts = up.map(({ metrics }) => processStartTime(valueOf(metrics)) ?? now);
  const times = up.map(
    ({ metrics }) => valueOf(metrics)?.value("etcd_debugging_mvcc_db_compaction_last") ?? 0,
  );
  return now - Math.max(Math.min(...starts), ...times.map((seconds) => seconds * 1000)) > DAY_MS;
}
