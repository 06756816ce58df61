/** Detects learners that have caught up but have not been promoted. */
import { hexId } from "../../printers/rows.ts";
import { valueOf } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";
import { startOf } from "../metrics.ts";
import { entriesBehind } from "./apply-lag.ts";

const BEHIND_MAX = 1_000;

export const learners: Check = {
  name: "learners",
  examine: (facts) => {
    const behind = entriesBehind(facts);
    return facts.members.flatMap(({ id, name, isLearner, metrics }): Finding[] => {
      if (!isLearner || (behind.get(id) ?? Infinity) > BEHIND_MAX) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: "is still a learner: it has caught up but has not been promoted",
          since: startOf(valueOf(metrics)),
          next: [`kvorumctl member promote ${hexId(id)}`],
        },
      ];
    });
  },
};
