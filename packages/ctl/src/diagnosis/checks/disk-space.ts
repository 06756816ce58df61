/** Detects disks that are nearly full, which Kvorum members report in their status. */
import { answering } from "../observations.ts";
import type { Check } from "../finding.ts";

const SHORT = /^disk nearly full: (.*) left$/;

export const diskRoom: Check = {
  name: "disk-room",
  isQuick: true,
  examine: (facts) =>
    answering(facts).flatMap(([{ name }, { errors }]) =>
      errors.flatMap((text) => {
        const [, left] = SHORT.exec(text) ?? [];
        if (left === undefined) return [];
        return [
          {
            where: name,
            severity: "critical",
            problem: `its disk is nearly full: ${left} left`,
            next: [
              "free up space on the disk that holds its data directory; the member then resumes automatically",
            ],
          },
        ];
      }),
    ),
};
