/** Detects clock skew. Certificates, tokens and history timestamps depend on accurate clocks. */
import type { ClusterState } from "../observations.ts";
import { type Check, checkEachMember } from "../finding.ts";

const MAX_SKEW_MS = 2_000;

export const clocks: Check = {
  name: "clocks",
  examine: (state) => {
    const median = medianClockOffset(state);
    return checkEachMember(
      state,
      ({ deep }) => deep.clock,
      ({ aheadMs, errorMs }, { name }) => {
        const skew = aheadMs - median;
        if (Math.abs(skew) - errorMs <= MAX_SKEW_MS) return [];
        const seconds = Math.round(Math.abs(skew) / 1000).toLocaleString("en");
        const direction = skew > 0 ? "ahead of" : "behind";
        return [
          {
            where: name,
            severity: "warning",
            problem: `its clock is about ${seconds} s ${direction} the other members' clocks`,
            next: ["on its host: timedatectl set-ntp true"],
          },
        ];
      },
    );
  },
};

function medianClockOffset({ members }: ClusterState): number {
  const all = members.flatMap(({ deep: { clock } }) =>
    "value" in clock ? [clock.value.aheadMs] : [],
  );
  return all.toSorted((a, b) => a - b)[Math.floor((all.length - 1) / 2)] ?? 0;
}
