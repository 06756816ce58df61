/** Detects MVCC history that is never compacted, which fills the database even if there are few keys. */
import { humanizeBytes } from "../../go/humanize.ts";
import {
  responsiveMembers,
  type ClusterState,
  type MemberState,
  valueOf,
} from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { processStartTime } from "../metrics.ts";
import { canSetClusterWide, hasAutoCompaction } from "./settings.ts";
import { freeSpaceSteps } from "./quota.ts";

const REVISIONS_MIN = 10_000;
/** The minimum number of retained revisions per key for a finding. */
const VERSIONS_MIN = 10;
/** A cluster that compacts is assumed to do so at least once a day. */
const DAY_MS = 86_400_000;

export const compaction: Check = { name: "compaction", examine };

function examine(state: ClusterState): readonly (Finding | Gap)[] {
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
  return [
    {
      where: CLUSTER,
      severity: "warning",
      problem: `the history is not being compacted: ${retained.toLocaleString("en")} revisions of ${keys} keys use ${size}`,
      next: [
        canSetClusterWide(state.members, "auto-compaction-retention")
          ? "kvorumctl config set auto-compaction-retention 1h, and for now:"
          : "set --auto-compaction-retention=1h on all members and restart them one at a time; for now:",
        ...freeSpaceSteps(state),
      ],
    },
  ];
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
