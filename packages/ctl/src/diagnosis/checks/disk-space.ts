/** Disks that are nearly full. Members of Kvorum say so in their status. */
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
              "make room on the disk of its data directory; the member then goes on by itself",
            ],
          },
        ];
      }),
    ),
};
