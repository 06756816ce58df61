/** Detects databases that will soon be full at the growth rate of the last day. */
import { humanizeBytes } from "../../go/humanize.ts";
import { type Observation, type MemberState, valueOf } from "../observations.ts";
import { type Check, type Finding, checkEachMember, kvorumMetric } from "../finding.ts";
import { processStartTime } from "../metrics.ts";
import { freeSpaceSteps, quotaUsage } from "./quota.ts";

const DAYS_MIN = 7;
const SIX_HOURS_MS = 6 * 3_600_000;

export const growth: Check = {
  name: "growth",
  examine: (state) =>
    checkEachMember(
      state,
      (member) => hourlyGrowth(member, state.now),
      (hourly, member): Finding[] => {
        const space = valueOf(quotaUsage(member));
        if (space === undefined || hourly <= 0) return [];
        const daily = hourly * 24;
        const days = Math.floor((space.quota - space.size) / daily);
        if (days >= DAYS_MIN || days < 0) return [];
        const when = days === 0 ? "within a day" : `in ${days === 1 ? "1 day" : `${days} days`}`;
        return [
          {
            where: member.name,
            severity: "warning",
            problem: `its database grows by ${humanizeBytes(daily)} a day and will be full ${when}; writes will then be rejected`,
            next: freeSpaceSteps(state),
          },
        ];
      },
    ),
};

function hourlyGrowth({ metrics, about }: MemberState, now: number): Observation<number> {
  const metric = kvorumMetric(metrics, "kvorum_db_hourly_growth_in_bytes");
  const age = now - (processStartTime(valueOf(metrics)) ?? 0);
  if ("value" in metric || about === undefined || age > SIX_HOURS_MS) return metric;
  return { missing: "available six hours after the member starts" };
}
