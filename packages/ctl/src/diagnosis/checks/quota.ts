/** Detects databases that are close to their quota, at which the cluster rejects writes. */
import { humanizeBytes } from "../../go/humanize.ts";
import {
  answering,
  type ClusterFacts,
  type Fact,
  type MemberFacts,
  valueOf,
} from "../observations.ts";
import { type Check, ofEach } from "../finding.ts";

/** Members log warnings at the same thresholds. */
const WARNING_SHARE = 0.75;
const CRITICAL_SHARE = 0.9;

export interface Space {
  /** The bytes that count towards the quota. */
  readonly size: number;
  readonly quota: number;
}

/** False for etcd and for Kvorum before 0.3, whose free space counts towards the quota until a defragmentation. */
function reclaimsSpace({ about }: Pick<MemberFacts, "about">): boolean {
  return about !== undefined && !/^0\.[12]\./.test(about.version);
}

/** Members older than etcd 3.6 report their quota only in their metrics. */
export function spaceOf({ about, status, metrics }: MemberFacts): Fact<Space> {
  if ("missing" in status) return status;
  const { dbSize, dbSizeInUse, dbSizeQuota } = status.value;
  const size = reclaimsSpace({ about }) ? dbSizeInUse : dbSize;
  const quota = dbSizeQuota || valueOf(metrics)?.value("etcd_server_quota_backend_bytes");
  if (quota !== undefined) return { value: { size, quota } };
  return "missing" in metrics ? metrics : { missing: "its metrics do not include the quota" };
}

/** Returns the commands that compact all history and reclaim its space. */
export function makeRoom(facts: ClusterFacts): readonly string[] {
  const revisions = answering(facts).map(([, { header }]) => header?.revision ?? 0);
  const then = answering(facts).every(([member]) => reclaimsSpace(member))
    ? "if that frees too little, delete keys and compact again, or: kvorumctl config set quota-backend-bytes SIZE"
    : "kvorumctl defrag --cluster";
  return [`kvorumctl compaction ${Math.max(...revisions)}`, then];
}

export const space: Check = {
  name: "space",
  isQuick: true,
  examine: (facts) =>
    ofEach(facts, spaceOf, ({ size, quota }, { name }) => {
      if (size / quota < WARNING_SHARE) return [];
      const share = Math.floor((size / quota) * 100);
      return [
        {
          where: name,
          severity: size / quota < CRITICAL_SHARE ? "warning" : "critical",
          problem: `database at ${share}% of its quota of ${humanizeBytes(quota)}; at 100%, writes are rejected`,
          next: makeRoom(facts),
        },
      ];
    }),
};
