/** Detects learners that have caught up but have not been promoted. */
import { hexId } from "../../printers/table-data.ts";
import { valueOf } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";
import { processStartTime } from "../metrics.ts";
import { applyLagByMember } from "./apply-lag.ts";

const MAX_LAG_ENTRIES = 1_000;

export const learners: Check = {
  name: "learners",
  examine: (state) => {
    const lag = applyLagByMember(state);
    return state.members.flatMap(({ id, name, isLearner, metrics }): Finding[] => {
      if (!isLearner || (lag.get(id) ?? Infinity) > MAX_LAG_ENTRIES) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: "is still a learner: it has caught up but has not been promoted",
          since: processStartTime(valueOf(metrics)),
          next: [`kvorumctl member promote ${hexId(id)}`],
        },
      ];
    });
  },
};
