/** Detects members that use nearly all available memory and risk being OOM-killed. */
import { type Check, ofEach, ownMetric } from "../finding.ts";

const SHARE_MAX = 0.85;

export const memory: Check = {
  name: "memory",
  examine: (facts) =>
    ofEach(
      facts,
      ({ metrics }) => ownMetric(metrics, "kvorum_memory_used_ratio"),
      (share, { name }) => {
        if (share < SHARE_MAX) return [];
        return [
          {
            where: name,
            severity: "warning",
            problem: `uses ${Math.floor(share * 100)}% of the memory of its machine or container`,
            next: ["give it more memory, or remove keys and old versions: kvorumctl du --top 10"],
          },
        ];
      },
    ),
};
