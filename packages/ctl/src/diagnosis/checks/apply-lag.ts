/** Detects members that lag in applying the log. */
import { responsiveMembers, type ClusterState } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";

/** A member whose applied index is this far behind the commit index rejects requests. */
const ENTRIES_MAX = 5_000;

/** Returns the number of log entries that each responsive member has yet to apply, keyed by member ID. */
export function applyLagByMember(state: ClusterState): ReadonlyMap<bigint, number> {
  const all = responsiveMembers(state);
  const lastIndex = Math.max(0, ...all.map(([, { raftIndex }]) => raftIndex));
  return new Map(
    all.map(([{ id }, status]) => [id, Math.max(0, lastIndex - status.raftAppliedIndex)]),
  );
}

export const applyLag: Check = {
  name: "behind",
  isQuick: true,
  examine: (state) => {
    const all = applyLagByMember(state);
    return state.members.flatMap(({ id, name }): Finding[] => {
      const entries = all.get(id) ?? 0;
      if (entries <= ENTRIES_MAX) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `lagging ${entries.toLocaleString("en")} log entries behind the other members`,
          next: [
            "check whether it catches up: kvorumctl status --watch; its disk or network may be slow",
          ],
        },
      ];
    });
  },
};
