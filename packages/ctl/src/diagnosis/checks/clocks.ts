/** Detects clock skew. Certificates, tokens and history timestamps depend on accurate clocks. */
import type { ClusterFacts } from "../observations.ts";
import { type Check, ofEach } from "../finding.ts";

const APART_MAX_MS = 2_000;

export const clocks: Check = {
  name: "clocks",
  examine: (facts) => {
    const middle = medianOf(facts);
    return ofEach(
      facts,
      ({ deep }) => deep.clock,
      ({ aheadMs, errorMs }, { name }) => {
        const apart = aheadMs - middle;
        if (Math.abs(apart) - errorMs <= APART_MAX_MS) return [];
        const seconds = Math.round(Math.abs(apart) / 1000).toLocaleString("en");
        const way = apart > 0 ? "ahead of" : "behind";
        return [
          {
            where: name,
            severity: "warning",
            problem: `its clock is about ${seconds} s ${way} the other members' clocks`,
            next: ["on its host: timedatectl set-ntp true"],
          },
        ];
      },
    );
  },
};

function medianOf({ members }: ClusterFacts): number {
  const all = members.flatMap(({ deep: { clock } }) =>
    "value" in clock ? [clock.value.aheadMs] : [],
  );
  return all.toSorted((a, b) => a - b)[Math.floor((all.length - 1) / 2)] ?? 0;
}
