/** Detects members that run different releases, as after an incomplete upgrade. */
import { answering, type MemberFacts, releaseOf } from "../observations.ts";
import { type Check, CLUSTER } from "../finding.ts";
import { grouped } from "../group-by.ts";

export const versions: Check = {
  name: "versions",
  examine: (facts) => {
    const members = answering(facts).map(([member]) => member);
    const isKvorum = members.some(({ about }) => about !== undefined);
    const byRelease = grouped(members, (member) => nameOf(member, isKvorum));
    if (byRelease.size < 2) return [];
    const texts = [...byRelease].map(
      ([release, own]) => `${release} (${own.map(({ name }) => name).join(", ")})`,
    );
    return [
      {
        where: CLUSTER,
        severity: "warning",
        problem: `members run different releases: ${texts.toSorted().join(", ")}`,
        next: ["complete the upgrade: install the newest release on the others, one by one"],
      },
    ];
  },
};

/** Kvorum 0.1.0 does not report its own version. */
function nameOf(member: MemberFacts, isKvorum: boolean): string {
  return isKvorum && member.about === undefined ? "kvorum 0.1.0" : (releaseOf(member) ?? "");
}
