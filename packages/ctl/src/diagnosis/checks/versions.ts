/** Detects members that run different releases, as after an incomplete upgrade. */
import { responsiveMembers, type MemberState, formatRelease } from "../observations.ts";
import { type Check, CLUSTER } from "../finding.ts";
import { groupBy } from "../group-by.ts";

export const versions: Check = {
  name: "versions",
  examine: (state) => {
    const members = responsiveMembers(state).map(([member]) => member);
    const isKvorum = members.some(({ about }) => about !== undefined);
    const byRelease = groupBy(members, (member) => releaseName(member, isKvorum));
    if (byRelease.size < 2) return [];
    const parts = [...byRelease].map(
      ([release, group]) => `${release} (${group.map(({ name }) => name).join(", ")})`,
    );
    return [
      {
        where: CLUSTER,
        severity: "warning",
        problem: `members run different releases: ${parts.toSorted().join(", ")}`,
        next: ["complete the upgrade: install the newest release on the others, one by one"],
      },
    ];
  },
};

/** Kvorum 0.1.0 does not report its own version. */
function releaseName(member: MemberState, isKvorum: boolean): string {
  return isKvorum && member.about === undefined ? "kvorum 0.1.0" : (formatRelease(member) ?? "");
}
