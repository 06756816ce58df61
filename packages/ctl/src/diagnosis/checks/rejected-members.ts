/** Detects members that their peers reject because their release would skip part of the log. */
import type { RejectedMember } from "@kvorum/proto";
import { hexId } from "../../printers/table-data.ts";
import { responsiveMembers, type ClusterState, type MemberState } from "../observations.ts";
import type { Check } from "../finding.ts";

export const rejectedMembers: Check = {
  name: "refused",
  isQuick: true,
  examine: (state) =>
    state.members.flatMap((member) => {
      const rejection = findRejection(member, state);
      if (rejection === undefined) return [];
      const { release, needed } = rejection;
      return [
        {
          where: member.name,
          severity: "critical",
          problem: `runs Kvorum ${release}, so the other members reject it: it would miss part of the log`,
          next: [`on its host: install Kvorum ${needed} or newer, and restart the member`],
        },
      ];
    }),
};

/** Returns undefined if no peer rejects this member. */
export function findRejection(
  { id }: MemberState,
  state: ClusterState,
): RejectedMember | undefined {
  return responsiveMembers(state)
    .flatMap(([{ about }]) => about?.refused ?? [])
    .find((item) => item.id === hexId(id));
}
