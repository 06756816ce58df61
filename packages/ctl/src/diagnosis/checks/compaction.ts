/** Detects MVCC history that is never compacted, which fills the database even if there are few keys. */
import { humanizeBytes } from "../../go/humanize.ts";
import { answering, type ClusterFacts, type MemberFacts, valueOf } from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { startOf } from "../metrics.ts";
import { canSet, compactsItself } from "./settings.ts";
import { makeRoom } from "./quota.ts";

const REVISIONS_MIN = 10_000;
/** The minimum number of retained revisions per key for a finding. */
const VERSIONS_MIN = 10;
/** A cluster that compacts is assumed to do so at least once a day. */
const DAY_MS = 86_400_000;

export const compaction: Check = { name: "compaction", examine };

function examine(facts: ClusterFacts): readonly (Finding | Gap)[] {
  const all = answering(facts);
  if (all.length === 0) return [];
  if ("missing" in facts.keys) return [{ where: CLUSTER, reason: facts.keys.missing }];
  const compacted = all.flatMap(([member]) => compactRevisionOf(member) ?? []);
  if (compacted.length === 0) {
    return [{ where: CLUSTER, reason: "no member reports its last compaction" }];
  }
  const last = Math.max(0, ...compacted);
  const kept = Math.max(...all.map(([, { header }]) => header?.revision ?? 0)) - last;
  const isMuch = kept >= REVISIONS_MIN && kept >= VERSIONS_MIN * facts.keys.value;
  if (!isMuch || !isAbandoned(facts, last)) return [];
  const size = humanizeBytes(Math.max(...all.map(([, { dbSizeInUse }]) => dbSizeInUse)));
  const keys = facts.keys.value.toLocaleString("en");
  return [
    {
      where: CLUSTER,
      severity: "warning",
      problem: `the history is not being compacted: ${kept.toLocaleString("en")} revisions of ${keys} keys use ${size}`,
      next: [
        canSet(facts.members, "auto-compaction-retention")
          ? "kvorumctl config set auto-compaction-retention 1h, and for now:"
          : "set --auto-compaction-retention=1h on all members and restart them one at a time; for now:",
        ...makeRoom(facts),
      ],
    },
  ];
}

function compactRevisionOf({ deep: { hash }, metrics }: MemberFacts): number | undefined {
  return (
    valueOf(hash)?.compactRevision ??
    valueOf(metrics)?.value("etcd_debugging_mvcc_compact_revision")
  );
}

/**
 * Returns false if a client or a member may still be compacting. `last` is 0 if there has never been a
 * compaction.
 */
function isAbandoned({ members, now }: ClusterFacts, last: number): boolean {
  const up = members.filter(({ status }) => "value" in status);
  const automatic = up.map(compactsItself);
  if (automatic.includes(true)) return false;
  if (last === 0 && automatic.every((one) => one === false)) return true;
  // All members compact together, so the longest-running member has seen the most compactions.
  const starts = up.map(({ metrics }) => startOf(valueOf(metrics)) ?? now);
  const times = up.map(
    ({ metrics }) => valueOf(metrics)?.value("etcd_debugging_mvcc_db_compaction_last") ?? 0,
  );
  return now - Math.max(Math.min(...starts), ...times.map((seconds) => seconds * 1000)) > DAY_MS;
}
