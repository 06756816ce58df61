/** Checks that all members have the same settings and release. */
import { CLUSTER_QUOTA_BYTES_MIN, CLUSTER_SETTINGS, COMPARED_SETTINGS } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import {
  type ClusterState,
  type MemberState,
  isMigrating,
  valueOf,
  responsiveMembers,
  formatRelease,
  quotaUsage,
} from "../observations.ts";
import { type Check, CLUSTER, type Finding, checkEachMember } from "../finding.ts";
import { isSecurityDifference } from "./security-settings.ts";

const RETENTION = "auto-compaction-retention";
const QUOTA = "quota-backend-bytes";
/** `config set` accepts this setting only together with the retention. */
const MODE = "auto-compaction-mode";
/** Only a leader with this flag admits the members that have it. */
const AUTO_JOIN = "auto-join";

/** Detects differences in settings that must be the same on all members. */
export const settings: Check = {
  name: "settings",
  examine: (state) => [
    ...checkEachMember(
      state,
      ({ deep }) => deep.settings,
      () => [],
    ),
    ...[...COMPARED_SETTINGS, AUTO_JOIN]
      .filter((name) => !isSecurityDifference(state, name))
      .flatMap((name) => findDifferences(state, name)),
  ],
};

/**
 * Returns undefined if the member does not report the setting, which may then have its default or come from an
 * environment variable.
 */
function settingValue(member: MemberState, name: string): string | undefined {
  if (name === AUTO_JOIN) return member.about?.autoJoin?.toString();
  // Members report their quota even if their settings are unknown.
  const quota = name === QUOTA ? valueOf(quotaUsage(member))?.quota : undefined;
  return quota === undefined ? valueOf(member.deep.settings)?.get(name) : String(quota);
}

function findDifferences({ members }: ClusterState, name: string): readonly Finding[] {
  const known = members.flatMap((member) => {
    const value = settingValue(member, name);
    return value === undefined ? [] : [{ value, name: member.name }];
  });
  const byValue = Map.groupBy(known, ({ value }) => value);
  if (byValue.size < 2) return [];
  // 0 turns a setting off, so it loses a tie. For auto-compaction it always loses, because it is only the default.
  const weigh = (value: string, count: number): number =>
    value !== "0" ? count : name === RETENTION ? 0 : count - 0.5;
  const [[mostCommon] = [""]] = [...byValue].toSorted(
    ([x, a], [y, b]) => weigh(y, b.length) - weigh(x, a.length),
  );
  const parts = [...byValue].map(
    ([value, holders]) => `${value} (${holders.map((holder) => holder.name).join(", ")})`,
  );
  const problem = `--${name} differs between members: ${parts.join(", ")}`;
  const advised = name === QUOTA ? toClusterQuota(Number(mostCommon)) : mostCommon;
  const next = [
    canSetClusterWide(members, name)
      ? kvorumctl("config set", [name, advised])
      : "give all members the same value, and restart them one by one",
  ];
  return [{ where: CLUSTER, severity: "warning", problem, next }];
}

/** Returns the nearest value that `config set` accepts. The flag has no minimum, and a member without a quota reports 0. */
function toClusterQuota(bytes: number): string {
  return bytes > 0 ? String(Math.max(bytes, CLUSTER_QUOTA_BYTES_MIN)) : "none";
}

/** True if the setting can be changed cluster-wide. etcd only supports flags. */
export function canSetClusterWide(members: readonly MemberState[], name: string): boolean {
  const isSetting = (CLUSTER_SETTINGS as readonly string[]).includes(name) && name !== MODE;
  return (
    isSetting && !isMigrating({ members }) && members.every(({ about }) => about !== undefined)
  );
}

/**
 * Reports whether auto-compaction is enabled. Undefined if unknown, because it may be set by an environment variable.
 */
export function hasAutoCompaction({ deep }: MemberState): boolean | undefined {
  const retention = valueOf(deep.settings)?.get("auto-compaction-retention");
  return retention === undefined ? undefined : !/^(?:0[a-z]*)?$/.test(retention);
}

/** Detects members that run different releases, as after an incomplete upgrade. */
export const versions: Check = {
  name: "versions",
  examine: (state) => {
    if (isMigrating(state)) return unfinishedMigration(state);
    const members = responsiveMembers(state).map(([member]) => member);
    const byRelease = Map.groupBy(members, formatRelease);
    if (byRelease.size < 2) return [];
    const parts = [...byRelease].map(
      ([release, group]) => `${release} (${group.map(({ name }) => name).join(", ")})`,
    );
    const problem = `members run different releases: ${parts.toSorted().join(", ")}`;
    const next = ["complete the upgrade: install the newest release on the others, one by one"];
    return [{ where: CLUSTER, severity: "warning", problem, next }];
  },
};

/** A shadow member may run for months, but a mixed cluster lacks most of Kvorum's features. */
function unfinishedMigration({ members }: ClusterState): readonly Finding[] {
  if (members.every(({ about }) => about?.migration?.isShadow !== false)) return [];
  const problem = "the migration from etcd has not been finalized";
  return [{ where: CLUSTER, severity: "warning", problem, next: [kvorumctl("migrate status")] }];
}
