/** Detects databases in which free space consumes much of the quota. */
import { humanizeBytes } from "../../go/humanize.ts";
import { valueOf } from "../observations.ts";
import { type Check, type Finding, checkEachMember } from "../finding.ts";
import { quotaUsage } from "./quota.ts";

/** The minimum free fraction of the database for a finding. */
const FREE_MIN = 0.5;
/**
 * The minimum database size as a fraction of the quota. Below it, free space is harmless because later writes reuse it.
 */
const SIZE_MIN = 0.5;

export const fragmentation: Check = {
  name: "fragmentation",
  examine: (state) =>
    checkEachMember(state, quotaUsage, ({ size, quota }, { name, endpoint, status }): Finding[] => {
      const free = size - (valueOf(status)?.dbSizeInUse ?? size);
      if (size < SIZE_MIN * quota || free < FREE_MIN * size) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `${humanizeBytes(free)} of its ${humanizeBytes(size)} is free space that counts toward its quota`,
          next: [`kvorumctl defrag --endpoints=${endpoint}`],
        },
      ];
    }),
};
