/** Detects records that are corrupt on disk. */
import { type Check, checkEachMember, kvorumMetric } from "../finding.ts";

export const corruption: Check = {
  name: "damage",
  examine: (state) =>
    checkEachMember(
      state,
      ({ deep }) => kvorumMetric(deep.metricsAfterHash, "kvorum_damaged_records"),
      (count, { name, endpoint }) => {
        if (count === 0) return [];
        return [
          {
            where: name,
            severity: "critical",
            problem: `${count === 1 ? "1 record is" : `${count} records are`} corrupt on its disk`,
            next: [
              `identify the keys: kvorumctl endpoint hashkv --endpoints=${endpoint}`,
              "read each value from another member, put it again, and compact",
            ],
          },
        ];
      },
    ),
};
