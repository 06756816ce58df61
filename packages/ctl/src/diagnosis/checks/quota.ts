/** Detects databases that are close to their quota. At the quota, the cluster rejects writes. */
import { humanizeBytes } from "../../go/humanize.ts";
import {
  responsiveMembers,
  type ClusterState,
  type Observation,
  type MemberState,
  valueOf,
} from "../observations.ts";
import { type Check, checkEachMember } from "../finding.ts";

/** Members log warnings at the same thresholds. */
const WARNING_RATIO = 0.75;
const CRITICAL_RATIO = 0.9;

export interface QuotaUsage {
  /** The bytes that count toward the quota. */
  readonly size: number;
  readonly quota: number;
}

/**
 * Returns false for etcd and for Kvorum before 0.3, where free space counts toward the quota until the next
 * defragmentation.
 */
function reclaimsSpace({ about }: Pick<MemberState, "about">): boolean {
  return about !== undefined && !/^0\.[12]\./.test(about.version);
}

/** Members older than etcd 3.6 report their quota only in their metrics. */
export function quotaUsage({ about, status, metrics }: MemberState): Observation<QuotaUsage> {
  if ("missing" in status) return status;
  const { dbSize, dbSizeInUse, dbSizeQuota } = status.value;
  const size = reclaimsSpace({ about }) ? dbSizeInUse : dbSize;
  const quota = dbSizeQuota || valueOf(metrics)?.value("etcd_server_quota_backend_bytes");
  if (quota !== undefined) return { value: { size, quota } };
  return "missing" in metrics ? metrics : { missing: "its metrics do not include the quota" };
}

/** Returns the commands that compact all history and reclaim its space. */
export function freeSpaceSteps(state: ClusterState): readonly string[] {
  const revisions = responsiveMembers(state).map(([, { header }]) => header?.revision ?? 0);
  const nextStep = responsiveMembers(state).every(([member]) => reclaimsSpace(member))
    ? "if that frees too little, delete keys and compact again, or: kvorumctl config set quota-backend-bytes SIZE"
    : "kvorumctl defrag --cluster";
  return [`kvorumctl compaction ${Math.max(...revisions)}`, nextStep];
}

export const space: Check = {
  name: "space",
  isQuick: true,
  examine: (state) =>
    checkEachMember(state, quotaUsage, ({ size, quota }, { name }) => {
      if (size / quota < WARNING_RATIO) return [];
      const percent = Math.floor((size / quota) * 100);
      return [
        {
          where: name,
          severity: size / quota < CRITICAL_RATIO ? "warning" : "critical",
          problem: `database at ${percent}% of its quota of ${humanizeBytes(quota)}; at 100%, writes are rejected`,
          next: freeSpaceSteps(state),
        },
      ];
    }),
};
