/** Records that the disk returned with other bytes than were written. */
import { type Check, ofEach, ownMetric } from "../finding.ts";

export const damage: Check = {
  name: "damage",
  examine: (facts) =>
    ofEach(
      facts,
      ({ deep }) => ownMetric(deep.afterHash, "kvorum_damaged_records"),
      (count, { name, endpoint }) => {
        if (count === 0) return [];
        return [
          {
            where: name,
            severity: "critical",
            problem: `${count === 1 ? "1 record is" : `${count} records are`} damaged on its disk`,
            next: [
              `see which: kvorumctl endpoint hashkv --endpoints=${endpoint}`,
              "put its value again from another member, and compact",
            ],
          },
        ];
      },
    ),
};
