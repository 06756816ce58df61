/** Detects members that use nearly all available memory and risk being OOM-killed. */
import { type Check, checkEachMember, kvorumMetric } from "../finding.ts";

const MAX_USED_RATIO = 0.85;

export const memory: Check = {
  name: "memory",
  examine: (state) =>
    checkEachMember(
      state,
      ({ metrics }) => kvorumMetric(metrics, "kvorum_memory_used_ratio"),
      (ratio, { name }) => {
        if (ratio < MAX_USED_RATIO) return [];
        return [
          {
            where: name,
            severity: "warning",
            problem: `uses ${Math.floor(ratio * 100)}% of the memory of its machine or container`,
            next: ["give it more memory, or remove keys and old versions: kvorumctl du --top 10"],
          },
        ];
      },
    ),
};
