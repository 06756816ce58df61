/** Detects disks that are nearly full, which Kvorum members report in their status. */
import { responsiveMembers } from "../observations.ts";
import type { Check } from "../finding.ts";

const LOW_DISK_PATTERN = /^disk nearly full: (.*) left$/;

export const diskSpace: Check = {
  name: "disk-room",
  isQuick: true,
  examine: (state) =>
    responsiveMembers(state).flatMap(([{ name }, { errors }]) =>
      errors.flatMap((text) => {
        const [, left] = LOW_DISK_PATTERN.exec(text) ?? [];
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
