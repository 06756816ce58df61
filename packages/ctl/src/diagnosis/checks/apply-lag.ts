/** Members that apply the log later than the others. */
import { answering, type ClusterFacts } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";

/** A member this far behind what is committed refuses requests. */
const ENTRIES_MAX = 5_000;

/** How many entries of the log each answering member has yet to apply, by its id. */
export function entriesBehind(facts: ClusterFacts): ReadonlyMap<bigint, number> {
  const all = answering(facts);
  const end = Math.max(0, ...all.map(([, { raftIndex }]) => raftIndex));
  return new Map(all.map(([{ id }, status]) => [id, Math.max(0, end - status.raftAppliedIndex)]));
}

export const behind: Check = {
  name: "behind",
  isQuick: true,
  examine: (facts) => {
    const all = entriesBehind(facts);
    return facts.members.flatMap(({ id, name }): Finding[] => {
      const entries = all.get(id) ?? 0;
      if (entries <= ENTRIES_MAX) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `${entries.toLocaleString("en")} entries of the log behind the others`,
          next: ["see if it catches up: kvorumctl status --watch; its disk or network may be slow"],
        },
      ];
    });
  },
};
