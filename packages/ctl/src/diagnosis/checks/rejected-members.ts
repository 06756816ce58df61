/** Detects members that their peers reject because their release would skip part of the log. */
import type { RefusedMember } from "@kvorum/proto";
import { hexId } from "../../printers/rows.ts";
import { answering, type ClusterFacts, type MemberFacts } from "../observations.ts";
import type { Check } from "../finding.ts";

export const refused: Check = {
  name: "refused",
  isQuick: true,
  examine: (facts) =>
    facts.members.flatMap((member) => {
      const refusal = refusalOf(member, facts);
      if (refusal === undefined) return [];
      const { release, needed } = refusal;
      return [
        {
          where: member.name,
          severity: "critical",
          problem: `runs Kvorum ${release}, so the other members reject it: it would miss part of the log`,
          next: [`on its machine: install Kvorum ${needed} or newer, and restart the member`],
        },
      ];
    }),
};

/** Returns undefined if no peer rejects this member. */
export function refusalOf({ id }: MemberFacts, facts: ClusterFacts): RefusedMember | undefined {
  return answering(facts)
    .flatMap(([{ about }]) => about?.refused ?? [])
    .find((one) => one.id === hexId(id));
}
