/** Completes what the command line says about a replacement from the cluster's members. */
import { plain } from "../../../diagnosis/findings-text.ts";
import type { MemberState } from "./cluster-view.ts";
import { membersCalled, nameOf, refusal, type Replacement } from "./next-step.ts";

/** The new member takes the old one's name and URLs if it has none of its own. */
export function beginReplacement(
  members: readonly MemberState[],
  { old, name, peerUrls }: Replacement,
): Replacement {
  const [known, twin] = membersCalled(members, old);
  const newName = name || known?.name || old;
  if (peerUrls.length > 0) {
    const isThere = members.some((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
    if (known === undefined && !isThere && !lacksOne(members)) throw unknown(members, old);
    return { old, name: newName, peerUrls };
  }
  if (twin !== undefined) {
    throw refusal(`several members are named ${plain(old)}: name the new one's --peer-urls, too`);
  }
  const newcomer =
    known ?? members.find((each) => each.isLearner && ["", newName].includes(each.name));
  if (newcomer === undefined) throw unknown(members, old);
  return { old, name: newName, peerUrls: newcomer.peerUrls };
}

/**
 * True if a member may have been removed by a replacement that was then interrupted. Clusters have an odd number of
 * voters, so that a mistyped name seldom passes for such a member.
 */
function lacksOne(members: readonly MemberState[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

function unknown(members: readonly MemberState[], old: string): Error {
  const names = members.map(nameOf).toSorted().join(", ");
  const more = lacksOne(members)
    ? "; to go on with a replacement that was interrupted, add --peer-urls, the new member's address"
    : "";
  return refusal(`${plain(old)}: no member has this name; there are ${names}${more}`);
}
