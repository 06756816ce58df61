/** Databases whose quota is taken up by free space. */
import { humanizeBytes } from "../../go/humanize.ts";
import { valueOf } from "../observations.ts";
import { type Check, type Finding, ofEach } from "../finding.ts";
import { spaceOf } from "./quota.ts";

/** The free part of the database that is worth a word. */
const FREE_MIN = 0.5;
/** The database's part of the quota. Free space in a smaller one harms nobody, because later writes use it. */
const SIZE_MIN = 0.5;

export const fragmentation: Check = {
  name: "fragmentation",
  examine: (facts) =>
    ofEach(facts, spaceOf, ({ size, quota }, { name, endpoint, status }): Finding[] => {
      const free = size - (valueOf(status)?.dbSizeInUse ?? size);
      if (size < SIZE_MIN * quota || free < FREE_MIN * size) return [];
      return [
        {
          where: name,
          severity: "warning",
          problem: `${humanizeBytes(free)} of its ${humanizeBytes(size)} are free, but count for its quota`,
          next: [`kvorumctl defrag --endpoints=${endpoint}`],
        },
      ];
    }),
};
